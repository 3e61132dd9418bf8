"""Chooses what a student sees of a *selection* of parts: their files, graders and pages, and the entry pages."""
