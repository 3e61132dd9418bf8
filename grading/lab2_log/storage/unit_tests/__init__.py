"""Exams of part 2A."""
