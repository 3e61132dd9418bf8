"""Correct recipes that behave differently from the reference. The grader must accept them all."""
