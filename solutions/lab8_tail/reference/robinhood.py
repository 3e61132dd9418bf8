"""RobinHood's cache controller (part F; Berger et al., OSDI 2018).

An ordinary cache gives its memory to the most popular data. RobinHood gives it to the backends that the slow requests
are waiting for, which reduces those backends' load until they no longer cause the tail.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from distlab.core import Address
from labs.lab8_tail.caches import ControllerBase, Observation, Resize, Stats


def blocking_counts(observations: Sequence[Observation]) -> dict[str, int]:
    """Return each backend's request blocking count. A backend whose count is 0 may be omitted.

    With the n requests sorted by latency, fastest first, the requests between the 98.5th and the 99.5th percentile
    are ``requests[n * 985 // 1000 : n * 995 // 1000]``. Do not modify the argument.
    """
    # BEGIN SOLUTION 8F: count the backend that replied last in each of these requests
    requests = sorted(observations, key=lambda latencies: max(latencies.values()))
    tail = requests[len(requests) * 985 // 1000 : len(requests) * 995 // 1000]
    return dict(Counter(max(latencies, key=latencies.__getitem__) for latencies in tail))
    # END SOLUTION


def reallocate(
    allocations: dict[str, int], used: dict[str, int], counts: dict[str, int], floor: int
) -> dict[str, int]:
    """Return the allocations after one round, in whole bytes. Do not modify the arguments.

    ``allocations`` and ``used`` have an entry for every backend, and no allocation is below ``floor``. A backend that
    is missing from ``counts`` has a count of 0.
    """
    # BEGIN SOLUTION 8F: take 1% from every backend, and distribute it among those that can use it
    claims = {
        backend: counts[backend]
        for backend, size in allocations.items()
        if counts.get(backend) and 10 * size <= 13 * used[backend]
    }
    if not claims:
        return dict(allocations)
    result = {backend: max(floor, size - size // 100) for backend, size in allocations.items()}
    pool, unpaid = sum(allocations.values()) - sum(result.values()), sum(claims.values())
    for backend, count in claims.items():
        # Dividing what is left, rather than the original pool, loses no bytes to rounding.
        share = pool * count // unpaid
        result[backend] += share
        pool, unpaid = pool - share, unpaid - count
    return result
    # END SOLUTION


class Controller(ControllerBase):
    """Collects the cache server's statistics, and resizes the allocations once in each period."""

    # BEGIN SOLUTION 8F: declare your fields
    observations: list[Observation]
    """The requests that were reported since the previous round."""
    latest: Stats | None
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 8F: initialize your fields
        self.observations, self.latest = [], None
        # END SOLUTION

    def on_stats(self, stats: Stats, sender: Address) -> None:
        # BEGIN SOLUTION 8F: keep what the next round needs
        self.observations += stats.observations
        self.latest = stats
        # END SOLUTION

    def run_round(self) -> None:
        """Send a ``Resize`` to ``config.cache``, based on the requests that were reported since the previous round."""
        # BEGIN SOLUTION 8F: change nothing without fresh counts
        counts = blocking_counts(self.observations)
        self.observations = []
        if counts and self.latest is not None:
            sizes = reallocate(self.latest.allocations, self.latest.used, counts, self.config.floor)
            self.send(self.config.cache, Resize(sizes))
        # END SOLUTION
