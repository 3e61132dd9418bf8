"""Draws the logs of a partition's successive leaders."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from distlab.grade.rules import luck

EPOCHS = 5
"""Each epoch has its own leader, so its log may continue one that later leaders had abandoned."""


class Span(NamedTuple):
    """A batch's epoch and offsets."""

    epoch: int
    base: int
    end: int


class LeaderLog(NamedTuple):
    batches: tuple[Span, ...]
    committed: int
    """The offset below which all in-sync replicas have the records."""
    high_watermark: int
    """The offset below which the leader knows that the records are committed."""


def end_of(batches: tuple[Span, ...]) -> int:
    return batches[-1].end if batches else 0


@lru_cache(maxsize=8)
def history(seed: int) -> list[LeaderLog]:
    """Return the leader's log for each epoch."""
    random = luck(seed, "history")
    logs = []
    candidates: list[tuple[Span, ...]] = [()]
    committed = 0  # counted in batches
    for epoch in range(EPOCHS):
        parent = random.choice(candidates)
        batches = parent[: random.randint(committed, len(parent))]
        for _ in range(random.choice([0, 1, 2, 3]) if epoch else random.randint(2, 6)):
            base = end_of(batches)
            batches += (Span(epoch, base, base + random.choice([1, 1, 2])),)
        if random.random() < 0.5:
            # A commit shows that all in-sync replicas have dropped the other logs.
            committed = random.randint(committed, len(batches))
            candidates.clear()
        candidates.append(batches)
        known = random.randint(0, committed)
        logs.append(LeaderLog(batches, end_of(batches[:committed]), end_of(batches[:known])))
    return logs
