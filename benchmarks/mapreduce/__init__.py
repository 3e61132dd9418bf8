"""Benchmarks of lab 1's MapReduce."""
