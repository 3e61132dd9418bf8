"""The stages of a grading, which look for failures. :mod:`.stage` defines their interface."""
