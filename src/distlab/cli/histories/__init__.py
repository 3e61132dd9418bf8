"""The commands that record and check the history of any system."""
