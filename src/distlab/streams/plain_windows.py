"""Assigns one key's records to windows by testing the windows' definitions."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from typing import NamedTuple

from distlab.streams.plan import Windows

_ALL_TIME = 10**18
"""Every event time is closer to 1970 than this."""


class Member(NamedTuple):
    """A record. Sorting puts these in the order of time, and then of arrival."""

    time: int
    arrival: int
    pickled: bytes


Filled = tuple[int, list[Member]]
"""A window's start and its members."""


class FixedWindows:
    """A window starts at every slide, and has the times with ``start <= time < start + size``."""

    def __init__(self, shape: Windows) -> None:
        self._size = shape.size
        reach = _ALL_TIME // shape.slide * shape.slide
        self._starts = range(shape.offset - reach, reach, shape.slide)
        self._members: dict[int, list[Member]] = {}

    def add(self, member: Member, closed: int) -> list[int]:
        """Add the record to its windows that end after ``closed``, and return their ends."""
        ended = bisect_right(self._starts, max(member.time, closed) - self._size)
        starts = self._starts[ended : bisect_right(self._starts, member.time)]
        for start in starts:
            self._members.setdefault(start, []).append(member)
        return [start + self._size for start in starts]

    def close(self, end: int) -> Filled | None:
        """Remove and return the window with this end. All earlier ones must be closed."""
        start = end - self._size
        return start, sorted(self._members.pop(start))


class Sessions:
    """A session is a longest series of records in which each comes less than the gap after the previous one."""

    def __init__(self, shape: Windows) -> None:
        self._gap = shape.size
        self._open: list[Member] = []

    def add(self, member: Member, closed: int) -> list[int]:
        place = bisect_right(self._open, member)
        if self._has_successor(member.time, place):
            end = max(member.time + self._gap, closed + 1)  # its session ends later than this
        elif (end := member.time + self._gap) <= closed:
            return []
        self._open.insert(place, member)
        return [end]

    def close(self, end: int) -> Filled | None:
        last = end - self._gap
        count = bisect_left(self._open, (last + 1,))
        if not count or self._open[count - 1].time != last or self._has_successor(last, count):
            return None
        members = self._open[:count]
        del self._open[:count]
        return members[0].time, members

    def _has_successor(self, time: int, place: int) -> bool:
        return place < len(self._open) and self._open[place].time - time < self._gap
