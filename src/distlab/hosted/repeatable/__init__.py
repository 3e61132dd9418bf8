"""Removes what would differ between two runs of a program: memory addresses, hash seeds and the machine's identity."""
