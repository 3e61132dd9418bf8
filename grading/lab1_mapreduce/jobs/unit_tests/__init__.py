"""Exams of part 1A's functions, of dealing rows, and of single masters and workers."""
