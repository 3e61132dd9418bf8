"""Correct implementations of part 5D that differ from the reference solution. The grader must accept them."""
