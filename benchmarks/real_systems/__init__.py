"""Checks the consistency of real systems under faults."""
