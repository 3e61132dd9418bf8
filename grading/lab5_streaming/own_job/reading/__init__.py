"""Reads a job's inputs from stored positions. :mod:`distlab.streams` parses their lines."""
