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
    raise NotImplementedError("8F: count the backend that replied last in each of these requests")


def reallocate(
    allocations: dict[str, int], used: dict[str, int], counts: dict[str, int], floor: int
) -> dict[str, int]:
    """Return the allocations after one round, in whole bytes. Do not modify the arguments.

    ``allocations`` and ``used`` have an entry for every backend, and no allocation is below ``floor``. A backend that
    is missing from ``counts`` has a count of 0.
    """
    raise NotImplementedError(
        "8F: take 1% from every backend, and distribute it among those that can use it"
    )


class Controller(ControllerBase):
    """Collects the cache server's statistics, and resizes the allocations once in each period."""

    # TODO 8F: declare your fields

    def on_start(self) -> None:
        super().on_start()
        raise NotImplementedError("8F: initialize your fields")

    def on_stats(self, stats: Stats, sender: Address) -> None:
        raise NotImplementedError("8F: keep what the next round needs")

    def run_round(self) -> None:
        """Send a ``Resize`` to ``config.cache``, based on the requests that were reported since the previous round."""
        raise NotImplementedError("8F: change nothing without fresh counts")
