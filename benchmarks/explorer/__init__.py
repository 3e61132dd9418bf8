"""Benchmarks of the state-space explorer."""
