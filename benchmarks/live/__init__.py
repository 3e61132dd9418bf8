"""Benchmarks of the live runtime."""
