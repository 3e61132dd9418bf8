"""Gives every step its values in one order, whatever the parallelism, the crashes and the speed of the tasks.

The source reads the input in *rounds*. For each round, every task sends one *parcel* of rows to each subtask that it
feeds, even an empty one. A subtask waits for all parcels of a round, and handles their rows in the order of their
*stamps*. Barriers travel between rounds, so no checkpoint has to save a parcel.

A stamp is a row's place in the sequential run of :mod:`distlab.streams.plain`. It has three parts:

* The watermark at that moment. For the result of a timer or window, that is one less than the result's time.
* A number that counts the source's rows, or ``AFTER_RECORDS`` for such a result.
* A path. A timer or window starts it with its stage and key, and each stage adds its number and a counter.
"""

from __future__ import annotations

import pickle
from collections import deque
from collections.abc import Callable, Hashable, Iterator, Sequence
from itertools import count
from operator import itemgetter
from random import Random
from typing import Any, NamedTuple

from distlab.jobs import JobFailed, key_text
from distlab.streams.encoding import pickled
from distlab.streams.event_time import END
from labs.lab5_streaming.stream import MAX_PARALLELISM, Key, Records, key_group, records_of

AFTER_RECORDS = END
_PIECE = 1 << 20
"""A parcel travels in pieces of this many bytes, so that it fits in messages."""
_CACHED_ROUTES = 1 << 16

Row = tuple[int, int, tuple[Any, ...], str, Any, int, Any]
"""The three parts of the stamp, the key's text, the key, the event time, and the value as its stage expects it."""
Route = tuple[str, Callable[[Row], None]]
"""A key's text, and the function that adds a row to its subtask's parcel."""


class Round(NamedTuple):
    events: int
    """The number of events that the source has read for this round."""
    watermark: int
    """The watermark after them."""
    is_last: bool


class Outlet:
    """Collects a round's rows for the subtasks of one stage."""

    def __init__(self, deal: Callable[[Records, Random], dict[int, Records]], targets: int) -> None:
        """``deal`` is the solution's partitioner. It decides the subtask of each key group."""
        self.routes: dict[Any, Route] = {}
        keys = _key_of_each_group()
        shares = deal(records_of((key, 0, None) for key in keys), Random(0))
        self._parcels: dict[Key, list[Row]] = {}
        """Each subtask's rows, under a key that the partitioner sends there."""
        self._by_group: dict[int, list[Row]] = {}
        for share in filter(len, shares.values()):
            rows = self._parcels[share.keys[0]] = []
            self._by_group.update(dict.fromkeys(map(key_group, share.keys), rows))
        if (len(self._parcels), len(self._by_group)) != (targets, len(keys)):
            raise JobFailed(
                "the partitioner of part 5A1 has lost a key group, or left a subtask without one"
            )

    def route(self, key: Any) -> Route:
        """Return the key's route, and add it to :attr:`routes`. Raises ``TypeError`` if it cannot be a key."""
        text = key_text(key)
        if len(self.routes) >= _CACHED_ROUTES:
            self.routes.clear()
        route = self.routes[key] = text, self._by_group[key_group(text)].append
        return route

    def batches(self, header: Round) -> Iterator[Records]:
        """Yield the parcels. Each record is a piece, with a flag that marks the parcel's last one."""
        pieces: list[list[tuple[Key, int, Any]]] = []
        for key, rows in self._parcels.items():
            blob = pickled((*header, rows))
            rows.clear()
            for number, start in enumerate(range(0, len(blob), _PIECE)):
                if number == len(pieces):
                    pieces.append([])
                end = start + _PIECE
                pieces[number].append((key, 0, (blob[start:end], end >= len(blob))))
        return map(records_of, pieces)


def _key_of_each_group() -> list[Key]:
    keys: dict[int, Key] = {}
    for key in map(str, count()):
        keys.setdefault(key_group(key), key)
        if len(keys) == MAX_PARALLELISM:
            break
    return list(keys.values())


class Inbox:
    """Holds a subtask's parcels until all channels have delivered the round."""

    def __init__(self, channels: int) -> None:
        self._channels = channels
        self._pieces: dict[Hashable, list[bytes]] = {}
        self._parcels: dict[Hashable, deque[bytes]] = {}

    @property
    def is_empty(self) -> bool:
        return not (self._pieces or self._parcels)

    def put(self, channel: Hashable, pieces: Sequence[tuple[bytes, bool]]) -> None:
        for piece, is_last in pieces:
            self._pieces.setdefault(channel, []).append(piece)
            if is_last:
                parcel = b"".join(self._pieces.pop(channel))
                self._parcels.setdefault(channel, deque()).append(parcel)

    def complete_rounds(self) -> Iterator[tuple[Round, list[Row]]]:
        while len(self._parcels) == self._channels:
            rows: list[Row] = []
            rounds = set()
            for channel, parcels in list(self._parcels.items()):
                *fields, own = pickle.loads(parcels.popleft())
                rounds.add(Round(*fields))
                rows += own
                if not parcels:
                    del self._parcels[channel]
            if len(rounds) > 1:
                raise JobFailed("a channel of part 5A1 has lost, repeated or reordered a batch")
            # Only the source's rows, which have no path, are already in order.
            if self._channels > 1 or (rows and rows[0][2]):
                rows.sort(key=itemgetter(0, 1, 2))
            yield rounds.pop(), rows
