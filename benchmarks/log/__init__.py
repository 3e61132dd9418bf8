"""Benchmarks of lab 2's replicated log."""
