"""Benchmarks of lab 3's schedulers."""
