"""RobinHood's cache controller (part F; Berger et al., OSDI 2018).

Only the slowest 1.5% of the requests can affect the blocking counts, so a heap selects them
without sorting the rest. The reclaimed bytes are divided by sequential apportionment: each backend
takes its share of what is left, so the last one takes the remainder and no byte is lost.
"""

from __future__ import annotations

import heapq
from collections import Counter
from collections.abc import Sequence

from distlab.core import Address
from labs.lab8_tail.caches import ControllerBase, Observation, Resize, Stats

TAIL_START_PER_MILLE = 985
TAIL_END_PER_MILLE = 995
TAX_PERCENT = 1
MAX_UNUSED_PERCENT = 30
"""A backend receives nothing if its allocation exceeds its use by more than this."""


def blocking_counts(observations: Sequence[Observation]) -> dict[str, int]:
    """Count how often each backend replied last between the 98.5th and 99.5th percentiles."""
    total = len(observations)
    tail = total - total * TAIL_START_PER_MILLE // 1000
    outliers = total - total * TAIL_END_PER_MILLE // 1000
    slowest = heapq.nlargest(tail, observations, key=lambda request: max(request.values()))
    return dict(Counter(max(request, key=request.__getitem__) for request in slowest[outliers:]))


def apportion(amount: int, weights: dict[str, int]) -> dict[str, int]:
    """Divide ``amount`` in proportion to positive weights, into integers with exactly that sum."""
    shares = {}
    weight_left = sum(weights.values())
    for name, weight in weights.items():
        shares[name] = amount * weight // weight_left
        amount -= shares[name]
        weight_left -= weight
    return shares


def reallocate(
    allocations: dict[str, int], used: dict[str, int], counts: dict[str, int], floor: int
) -> dict[str, int]:
    """Return the allocations after one round, in whole bytes, without modifying the arguments."""
    claims = {
        name: counts[name]
        for name, size in allocations.items()
        if counts.get(name, 0) > 0 and 100 * size <= (100 + MAX_UNUSED_PERCENT) * used[name]
    }
    if not claims:
        return dict(allocations)
    kept = {
        name: max(floor, size - size * TAX_PERCENT // 100) for name, size in allocations.items()
    }
    grants = apportion(sum(allocations.values()) - sum(kept.values()), claims)
    return {name: size + grants.get(name, 0) for name, size in kept.items()}


class Controller(ControllerBase):
    """Collects the cache server's statistics, and resizes the allocations once in each period."""

    batch: list[Stats]
    """The reports since the previous round, in order of arrival."""

    def on_start(self) -> None:
        super().on_start()
        self.batch = []

    def on_stats(self, stats: Stats, sender: Address) -> None:
        self.batch.append(stats)

    def run_round(self) -> None:
        """Send a ``Resize`` if the requests since the previous round change the allocations."""
        batch, self.batch = self.batch, []
        counts = blocking_counts([request for stats in batch for request in stats.observations])
        if not counts:
            return
        latest = batch[-1]
        allocations = reallocate(latest.allocations, latest.used, counts, self.config.floor)
        if allocations != latest.allocations:
            self.send(self.config.cache, Resize(allocations))
