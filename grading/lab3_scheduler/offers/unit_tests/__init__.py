"""Exams of part 3F."""
