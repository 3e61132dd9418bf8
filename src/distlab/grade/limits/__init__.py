"""Limits on a student's program: CPU time, memory, endless loops and signals."""
