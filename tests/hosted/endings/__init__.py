"""Connections that a fault ends, both between real network namespaces and in the simulator."""
