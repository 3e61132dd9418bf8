"""The timers that the variants of several parts use."""

from __future__ import annotations

from distlab.core import Timer


class Later(Timer, frozen=True):
    path: str
