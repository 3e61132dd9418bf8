"""Known bugs of part 8F."""

from __future__ import annotations

from collections import Counter

from distlab.grade.mutants import Mutants
from labs.lab8_tail.caches import Resize, Stats
from labs.lab8_tail.robinhood import Controller, blocking_counts, reallocate

mutant = Mutants("F")
COUNTS, REALLOCATE = "robinhood:blocking_counts", "robinhood:reallocate"


def _between(observations, low, high, latency=max):
    """Return the requests between two percentiles, which are given in thousandths."""
    requests = sorted(observations, key=lambda latencies: latency(latencies.values()))
    return requests[len(requests) * low // 1000 : len(requests) * high // 1000]


def _blockers(requests):
    return dict(Counter(max(latencies, key=latencies.get) for latencies in requests))


@mutant("RH-S1", replaces=COUNTS)
def counts_queries(observations):
    """Every backend that a slow request queried is counted, not only the one that replied last."""
    return dict(Counter(b for latencies in _between(observations, 985, 995) for b in latencies))


@mutant("RH-S1", replaces=COUNTS)
def counts_outliers(observations):
    """The counts include the slowest 0.5% of the requests, which have no effect on the 99th percentile."""
    return _blockers(_between(observations, 985, 1000))


@mutant("RH-S1", replaces=COUNTS)
def sums_parallel_latencies(observations):
    """The requests are sorted by the sum of their queries' latencies, although the queries run in parallel."""
    return _blockers(_between(observations, 985, 995, latency=sum))


@mutant("RH-S1", replaces=COUNTS)
def counts_every_tied_backend(observations):
    """If two backends reply last together, both are counted."""
    tail = _between(observations, 985, 995)
    return dict(Counter(b for one in tail for b in one if one[b] == max(one.values())))


@mutant("RH-S2", replaces=REALLOCATE)
def winner_takes_pool(allocations, used, counts, floor):
    """The backend with the highest count receives the whole pool."""
    return reallocate(allocations, used, dict(Counter(counts).most_common(1)), floor)


@mutant("RH-S2", replaces=REALLOCATE)
def loses_rounding_remainder(allocations, used, counts, floor):
    """Each share is rounded down and the remainder is lost, so the cache shrinks in every round."""
    result = reallocate(allocations, used, counts, floor)
    if result == allocations:
        return result
    kept = {backend: max(floor, size - size // 100) for backend, size in allocations.items()}
    claims = {b: counts.get(b, 0) * (allocations[b] <= 1.3 * used[b]) for b in allocations}
    pool = sum(allocations.values()) - sum(kept.values())
    return {b: size + pool * claims[b] // sum(claims.values()) for b, size in kept.items()}


@mutant("RH-S2", replaces=REALLOCATE)
def raises_to_floor_afterwards(allocations, used, counts, floor):
    """The floor is applied after the pool has been distributed, so the allocations exceed the cache's size."""
    return {b: max(floor, size) for b, size in reallocate(allocations, used, counts, 0).items()}


@mutant("RH-S3", replaces=REALLOCATE)
def ignores_unused_space(allocations, used, counts, floor):
    """A backend receives its share even if it does not fill the space that it already has."""
    return reallocate(allocations, allocations, counts, floor)


@mutant("RH-S3", replaces=REALLOCATE)
def compares_use_with_70_percent(allocations, used, counts, floor):
    """A backend is excluded if 30% of its allocation is unused, rather than if the allocation is 30% above its use."""
    full = {b: size if used[b] >= 0.7 * size else 0 for b, size in allocations.items()}
    return reallocate(allocations, full, counts, floor)


@mutant("RH-S3", replaces=REALLOCATE)
def underused_backend_keeps_all(allocations, used, counts, floor):
    """A backend that does not fill its allocation is left out of the round, so it never gives up its unused space."""
    active = {b: size for b, size in allocations.items() if size <= 1.3 * used[b]}
    return allocations | reallocate(active, used, counts, floor)


@mutant("RH-S4")
class KeepsOldObservations(Controller):
    """The controller never clears its requests, so old requests still count after the blocker has changed."""

    def run_round(self):
        observations = self.observations
        super().run_round()
        self.observations = observations


@mutant("RH-S4")
class UsesOnlyLastReport(Controller):
    """Each report replaces the requests of the previous one, even within one round."""

    def on_stats(self, stats: Stats, sender):
        self.observations = []
        super().on_stats(stats, sender)


@mutant("RH-S4")
class TrustsOwnAllocations(Controller):
    """The controller continues from its own last Resize, although the cache server may never have received it."""

    sizes: dict[str, int] | None = None

    def run_round(self):
        counts, self.observations = blocking_counts(self.observations), []
        if counts and self.latest is not None:
            sizes = self.sizes or self.latest.allocations
            self.sizes = reallocate(sizes, self.latest.used, counts, self.config.floor)
            self.send(self.config.cache, Resize(self.sizes))


@mutant("RH-S4")
class ClearsOnlyAfterResize(Controller):
    """A round without counts returns before it clears the requests, so they count in the next round."""

    def run_round(self):
        if blocking_counts(self.observations):
            super().run_round()


@mutant("RH-L1", replaces=COUNTS)
def counts_all_queries(observations):
    """The counts are the backends' query rates, so the cache goes to the most popular backend."""
    return dict(Counter(backend for latencies in observations for backend in latencies))


@mutant("RH-L1", replaces=COUNTS)
def sorts_slowest_first(observations):
    """The requests are sorted in descending order, so the counts come from the fastest requests."""
    return _blockers(_between(observations, 985, 995, latency=lambda values: -max(values)))


@mutant("RH-L1", replaces=COUNTS)
def counts_first_reply(observations):
    """The controller counts the backend that replied first in each slow request, instead of the last."""
    return dict(Counter(min(one, key=one.get) for one in _between(observations, 985, 995)))
