"""Isolation: from a history of transactions to the levels that it violates, each with its cycle in plain words.

``isolation(history)`` judges :mod:`~distlab.check.transactions` over list-append and read-modify-write registers;
``as_text`` and ``to_svg`` draw what it found. To judge transactions of another kind, build their ``Dependencies`` and
search them with ``find_cycle``.
"""

from distlab.check.isolation.cycles import Sort, cyclic_core, find_cycle
from distlab.check.isolation.dependencies import Dependencies
from distlab.check.isolation.drawing import as_text, to_svg
from distlab.check.isolation.explain import because
from distlab.check.isolation.facts import WR
from distlab.check.isolation.levels import Anomaly, Isolation, Level, isolation

__all__ = [
    "WR",
    "Anomaly",
    "Dependencies",
    "Isolation",
    "Level",
    "Sort",
    "as_text",
    "because",
    "cyclic_core",
    "find_cycle",
    "isolation",
    "to_svg",
]
