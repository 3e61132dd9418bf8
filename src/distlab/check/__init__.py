"""Checkers: pure functions that take a recorded history and return a verdict with supporting evidence."""

from distlab.check.basic import bounded_liveness, each_effect_once, equal_outputs, is_prefix
from distlab.check.history import Entry, History
from distlab.check.verdict import Finding, Verdict, broken, kept, never, unknown
from distlab.core.plot import Plot

__all__ = [
    "Entry",
    "Finding",
    "History",
    "Plot",
    "Verdict",
    "bounded_liveness",
    "broken",
    "each_effect_once",
    "equal_outputs",
    "is_prefix",
    "kept",
    "never",
    "unknown",
]
