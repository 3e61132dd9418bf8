"""Operating-system services: durable files, locks, resource limits, sockets and the fork server."""
