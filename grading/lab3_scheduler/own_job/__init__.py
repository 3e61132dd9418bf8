"""Runs a user's MapReduce job on the kept cluster, as one array for each phase. No points depend on this package."""

PARTS = ("A", "C")
