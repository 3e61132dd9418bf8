"""Exams of part 4B."""
