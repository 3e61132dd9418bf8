"""Bounds a round by time, because a checkpoint's barrier waits behind the rounds that are under way.

Only the task that runs a step knows how slow it is. Each task therefore tells the source how many events a round
may have, and the source uses the lowest number. Like TCP's slow start, that number begins at one and then doubles.
"""

from __future__ import annotations

import time
from collections.abc import Callable

from distlab.core import Message
from grading.lab5_streaming.own_job.stages import Settings

ROUND_SECONDS = 0.1
_EVENTS_PER_ROW = 10


class JobPace(Message, frozen=True):
    """The most events that the sender can handle in one round."""

    events: int


def clock_for(settings: Settings) -> Callable[[], float]:
    """Return a clock in seconds. A node's own clock stands still in a handler, and a simulated step takes no time."""
    return time.perf_counter if settings.seed is None else lambda: 0.0


def most_events(settings: Settings) -> int:
    """A round may have more events than rows, because filters and sums send fewer rows than they get."""
    return _EVENTS_PER_ROW * settings.batch


class Pacer:
    def __init__(self, limit: int) -> None:
        self.events = 1
        self._limit = limit

    def update(self, events: int, seconds: float) -> None:
        """Adapt :attr:`events` to the time that a round has taken."""
        if seconds > ROUND_SECONDS / 2:
            fitting = int(events * ROUND_SECONDS / seconds)
        else:  # a round may be short because the input had no more
            fitting = max(self.events, 2 * events)
        self.events = max(1, min(fitting, self._limit))
