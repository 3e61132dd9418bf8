"""The timers that the variants of several parts use."""

from __future__ import annotations

from distlab.core import Timer


class Later(Timer, frozen=True):
    """The timer that runs a deferred step of a checkpoint."""

    checkpoint: int


class React(Timer, frozen=True):
    """The timer that handles a deferred Abort or Decline."""

    checkpoint: int
