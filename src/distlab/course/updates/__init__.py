"""Tells the user's work from what was installed, and merges it with a later release."""
