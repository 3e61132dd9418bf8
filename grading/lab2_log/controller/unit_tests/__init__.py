"""Exams of part 2E."""
