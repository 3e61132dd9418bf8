"""Exams of part 4F1."""
