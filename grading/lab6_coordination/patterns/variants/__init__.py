"""Correct implementations of the patterns that behave differently from the reference. The grader must accept them."""
