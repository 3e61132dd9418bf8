"""Judges of spans and of log levels, and the situations that they need."""
