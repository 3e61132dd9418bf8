"""Benchmarks of what the graders find."""
