"""Assigns one key's records to windows by testing the windows' definitions, without timers or watermarks."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from distlab.streams.plan import Windows

_ALL_TIME = 10**18
"""Every event time is closer to 1970 than this."""


class Member(NamedTuple):
    """A record. Sorting puts these in the order of time, and then of arrival."""

    time: int
    arrival: int
    pickled: bytes


Filled = tuple[int, int, list[Member]]
"""A window's start, its end and its members."""


class FixedWindows:
    """A window starts at every slide, and has the times with ``start <= time < start + size``."""

    def __init__(self, shape: Windows) -> None:
        self._size = shape.size
        reach = _ALL_TIME // shape.slide * shape.slide
        self._starts = range(shape.offset - reach, reach, shape.slide)
        self._members = defaultdict[int, list[Member]](list)

    def add(self, member: Member, closed: int) -> bool:
        """Add the record to its windows that end after ``closed``, and return whether there are any."""
        ended = bisect_right(self._starts, max(member.time, closed) - self._size)
        begun = bisect_right(self._starts, member.time)
        for start in self._starts[ended:begun]:
            self._members[start].append(member)
        return ended < begun

    def filled(self) -> Iterator[Filled]:
        for start, members in self._members.items():
            yield start, start + self._size, sorted(members)


class Sessions:
    """A session is a longest series of records in which each comes less than the gap after the previous one."""

    def __init__(self, shape: Windows) -> None:
        self._gap = shape.size
        self._open: list[Member] = []
        self._lasts: list[int] = []
        """The time of the last record of each open session, in order."""
        self._closed: list[Filled] = []

    def add(self, member: Member, closed: int) -> bool:
        self._close(closed)
        time = member.time
        place = bisect_right(self._open, member)
        has_successor = place < len(self._open) and self._open[place].time - time < self._gap
        if not has_successor and time + self._gap <= closed:
            return False
        self._open.insert(place, member)
        followed = slice(
            bisect_right(self._lasts, time - self._gap), bisect_right(self._lasts, time)
        )
        self._lasts[followed] = [] if has_successor else [time]
        return True

    def filled(self) -> Iterator[Filled]:
        self._close(2 * _ALL_TIME)
        return iter(self._closed)

    def _close(self, until: int) -> None:
        count = bisect_right(self._lasts, until - self._gap)
        taken = 0
        for last in self._lasts[:count]:
            members = self._open[taken : bisect_left(self._open, (last + 1,))]
            self._closed.append((members[0].time, last + self._gap, members))
            taken += len(members)
        del self._open[:taken], self._lasts[:count]
