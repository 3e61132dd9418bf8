"""Merges files and partitions, which are both called *splits*, by event time, so that none makes another one late.

The next event is always the earliest of the splits' next events. That rule has no memory, so the splits' positions
are all that a checkpoint needs to repeat the same order. Only a followed split that stays silent is passed over.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterator, Sequence
from itertools import chain
from typing import Protocol

from distlab.streams.events import Event
from distlab.streams.lines import Position

IDLE_SECONDS = 5
"""How long the other splits' events wait for a followed one that has event times, but no new record."""
_LOOK_SECONDS = 0.1
_MAX_IDLE_FILES = 32
"""With more splits, each is closed after a look at its first event, until that event's turn comes."""


class Split(Protocol):
    name: str
    has_times: bool

    def runs(self, after: Position, index: int) -> Iterator[Sequence[Event]]:
        """Open the split, and yield as :func:`distlab.streams.events.event_runs` does."""
        ...

    def progress(self) -> tuple[int, int]:
        """Return the amount that has been read, and the whole amount."""
        ...

    def close(self) -> None: ...


class MergedInput:
    """Iterating yields each event, or None while a followed input has none. Raises ``UnusableJob`` for a bad line."""

    def __init__(
        self, splits: Sequence[Split], positions: Sequence[Position], clock: Callable[[], float]
    ) -> None:
        self.splits = splits
        self.positions = list(positions)
        """For each split, the position after the last event that was yielded."""
        self.has_ended = False
        self._clock = clock
        self._open: dict[int, Iterator[Event | None]] = {}
        self._heads: list[Event] = []
        self._silent_since: dict[int, float] = {}
        self._events = self._single() if len(splits) == 1 else self._merged()

    def __iter__(self) -> Iterator[Event | None]:
        return self._events

    def close(self) -> None:
        for split in self.splits:
            split.close()

    def _single(self) -> Iterator[Event | None]:
        positions = self.positions
        for event in self._events_of(0):
            if event:
                positions[0] = event[2]
            yield event
        self.has_ended = True

    def _merged(self) -> Iterator[Event | None]:
        for index, split in enumerate(self.splits):
            self._read_head(index)
            if len(self.splits) > _MAX_IDLE_FILES and index not in self._silent_since:
                self._open.pop(index, None)
                split.close()
        look_at = 0.0
        while self._heads or self._silent_since:
            # A silence of all splits does not count, or the first one to speak would make the others late.
            if not self._heads:
                self._silent_since = dict.fromkeys(self._silent_since, self._clock())
            if self._silent_since and self._clock() >= look_at:
                for index in list(self._silent_since):
                    self._read_head(index)
                look_at = self._clock() + _LOOK_SECONDS
            if not self._heads or (self._silent_since and self._is_waiting()):
                look_at = 0.0
                yield None
                continue
            event = heapq.heappop(self._heads)
            self.positions[event[1]] = event[2]
            yield event
            self._read_head(event[1])
        self.has_ended = True

    def _is_waiting(self) -> bool:
        recently = self._clock() - IDLE_SECONDS
        silent = self._silent_since.items()
        return any(since > recently and self.splits[index].has_times for index, since in silent)

    def _read_head(self, index: int) -> None:
        if index not in self._open:
            self._open[index] = self._events_of(index)
        for event in self._open[index]:
            if event is None:
                self._silent_since.setdefault(index, self._clock())
                return
            heapq.heappush(self._heads, event)
            break
        else:
            del self._open[index]
        self._silent_since.pop(index, None)

    def _events_of(self, index: int) -> Iterator[Event | None]:
        runs = self.splits[index].runs(self.positions[index], index)
        return chain.from_iterable(run or (None,) for run in runs)
