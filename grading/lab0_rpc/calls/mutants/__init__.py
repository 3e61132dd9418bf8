"""Mutants of part 0B: of the client, of the server, and of its sessions."""
