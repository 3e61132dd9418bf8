"""Benchmarks of the history checkers."""
