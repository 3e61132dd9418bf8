"""A node's timers. This module reads no clock, so the caller passes the time."""

from __future__ import annotations

from heapq import heappop, heappush
from typing import Final

from distlab.core.values import SECOND, Timer

_PAUSE: Final = SECOND
_AWAKE_EVERY: Final = SECOND // 4
_LISTENING: Final = 2 * SECOND


class Timers:
    """The timers that are set. Setting a timer that equals an existing one replaces its expiry time."""

    def __init__(self) -> None:
        self._set: dict[Timer, int] = {}
        """The number of each timer's valid heap entry. Its other entries are stale."""
        self._heap: list[tuple[int, int, Timer, int]] = []
        self._number = 0

    def set(self, timer: Timer, due: int, cause: int) -> None:
        """Set the timer to expire at ``due``. ``cause`` is the ID of the event that sets it."""
        self._number += 1
        self._set[timer] = self._number
        heappush(self._heap, (due, self._number, timer, cause))

    def cancel(self, timer: Timer) -> None:
        self._set.pop(timer, None)

    def next_due(self) -> int | None:
        """Return the time at which the next timer expires, or None if none is set."""
        heap = self._heap
        while heap and self._set.get(heap[0][2]) != heap[0][1]:
            heappop(heap)
        return heap[0][0] if heap else None

    def may_be_due(self, now: int) -> bool:
        """Return False if no timer has expired by ``now``. This fast check may return True for a stale entry."""
        return bool(self._heap) and self._heap[0][0] <= now

    def pop_due(self, now: int) -> tuple[Timer, int] | None:
        """Remove the next timer that has expired by ``now``; returns it with its cause, or None."""
        while self.may_be_due(now):
            _, number, timer, cause = heappop(self._heap)
            if self._set.get(timer) == number:
                del self._set[timer]
                return timer, cause
        return None


class DetectorTimers(Timers):
    """The timers of a node that gives up on silent peers. After the node's own pause, none fires for a while.

    Reading the queued messages first would not be enough, because the peers may have been paused too. The clock still
    shows the pause, so leases expire on time.
    """

    def __init__(self) -> None:
        super().__init__()
        self._awake_at: int | None = None
        self._held_until = 0

    def next_due(self) -> int | None:
        """Also wake the node regularly, so that it can tell a pause from idleness."""
        soon, due = (self._awake_at or 0) + _AWAKE_EVERY, super().next_due()
        return soon if due is None else min(soon, max(due, self._held_until))

    def may_be_due(self, now: int) -> bool:
        if self._awake_at is not None and (pause := now - self._awake_at) > _PAUSE:
            # In proportion to the pause, so that a throttled node still gets to its timers.
            remaining = self._held_until - self._awake_at
            self._held_until = now + max(remaining, min(pause // 3, _LISTENING))
        self._awake_at = now
        return now >= self._held_until and super().may_be_due(now)
