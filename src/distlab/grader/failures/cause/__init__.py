"""Finds the function in the student's files that caused a failure (:mod:`.locator`)."""
