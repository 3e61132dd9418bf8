"""What the grader, the live run and the playground of lab 13 have in common."""
