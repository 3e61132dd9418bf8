"""Benchmarks of lab 4's two-phase commit, compared with PostgreSQL."""
