"""Exams of part 2G."""
