"""The timers that the variants of several parts use."""

from __future__ import annotations

from distlab.core import Timer


class Moment(Timer, frozen=True):
    """A timer that fires when a delayed action is due."""

    number: int = 0
