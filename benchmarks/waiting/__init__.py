"""Benchmarks of how long students wait for results."""
