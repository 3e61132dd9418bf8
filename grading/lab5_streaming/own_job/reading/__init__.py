"""Reads a job's files from stored positions. :mod:`distlab.streams` parses their lines."""
