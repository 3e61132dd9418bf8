"""Benchmarks of lab 5's streaming runtime."""
