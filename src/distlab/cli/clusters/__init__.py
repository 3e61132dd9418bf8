"""Runs live clusters from the command line: their folders, their screens and ``distlab serve``."""
