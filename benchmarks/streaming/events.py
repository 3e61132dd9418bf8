"""The streaming benchmark's events: the same for every system. Standard library only: peers have a Python of their own.

Events are drawn once, by seed, and then read round and round, each time with later times: making them costs next to
nothing, and nobody is measured by how fast he draws random numbers. The unit of event time is a millisecond.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from random import Random
from typing import Any

EVENTS = 100_000
"""Of one round of one source."""
ROUND = 10_000
"""How long a round is, in event time."""
PAGES = 1_000

Columns = tuple[tuple[Any, ...], tuple[int, ...], tuple[int, ...]]
"""Keys, times, values."""
Streams = dict[str, Columns]
"""By name: "" for visits; persons, auctions and bids."""


@lru_cache(maxsize=8)
def drawn(load: str, source: int) -> Streams:
    """One round of a source's events."""
    return (visits if load == "visits" else nexmark)(Random(source), source)


def visits(random: Random, source: int) -> Streams:
    """Who reads what on a web site: (page, time, bytes sent). Some pages are read more than others."""
    pages = tuple([f"/page/{int(random.random() ** 2 * PAGES)}" for _ in range(EVENTS)])
    times = tuple([n * ROUND // EVENTS for n in range(EVENTS)])
    return {"": (pages, times, tuple([random.randrange(50_000) for _ in range(EVENTS)]))}


def nexmark(random: Random, source: int) -> Streams:
    """Of 50 events one is a new person (id), three are auctions (seller, id), the others bids (auction, price).

    As in Nexmark's generator, most auctions and bids are of what is new.
    """
    found: dict[str, list[tuple[int, int, int]]] = {"persons": [], "auctions": [], "bids": []}
    first = source * EVENTS
    for n in range(EVENTS):
        epoch, place = divmod(n, 50)
        time = n * ROUND // EVENTS
        if place == 0:
            found["persons"].append((first + epoch, time, 0))
        elif place < 4:
            seller = epoch - int(random.expovariate(0.05))
            found["auctions"].append((first + max(0, seller), time, first + n))
        else:
            auction = 3 * epoch - int(random.expovariate(0.02))
            found["bids"].append((first + max(0, auction), time, random.randrange(100, 10_000)))
    return {name: tuple(zip(*rows, strict=True)) for name, rows in found.items()}  # type: ignore[misc]


def batches(streams: Streams, count: int, size: int, begin: int = 0) -> Iterator[Streams]:
    """The events from number ``begin`` to ``count``, ``size`` at a time: a multiple of 50 that divides ``EVENTS``."""
    for at in range(begin, count, size):
        later, place = at // EVENTS * ROUND, at % EVENTS
        batch = {}
        for name, (keys, times, values) in streams.items():
            here = len(keys) * place // EVENTS
            cut = slice(here, here + len(keys) * size // EVENTS)
            batch[name] = keys[cut], tuple([time + later for time in times[cut]]), values[cut]
        yield batch
