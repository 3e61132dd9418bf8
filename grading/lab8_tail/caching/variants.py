"""Correct controllers that differ from the reference. The grader must accept them all."""

from __future__ import annotations

import heapq
from collections import Counter

from distlab.grade.mutants import Variants
from labs.lab8_tail.caches import Resize, Stats
from labs.lab8_tail.robinhood import Controller, blocking_counts

variant = Variants("F")
COUNTS, REALLOCATE = "robinhood:blocking_counts", "robinhood:reallocate"


def _collect(allocations, used, counts, floor, tax):
    """Return the allocations after the tax, the pool, and the counts of the backends that may receive something."""
    claims = {b: n for b, n in counts.items() if n and allocations[b] <= 1.3 * used[b]}
    kept = {b: max(floor, size - tax(size)) if claims else size for b, size in allocations.items()}
    return kept, sum(allocations.values()) - sum(kept.values()), claims


@variant(replaces=COUNTS)
def selects_tail_with_heap(observations):
    """Selects the slowest requests with a heap, and breaks ties between backends by name."""
    n = len(observations)
    slowest = heapq.nlargest(n - n * 985 // 1000, observations, key=lambda one: max(one.values()))
    tail = slowest[n - n * 995 // 1000 :]
    return Counter(max(one, key=lambda backend: (one[backend], backend)) for one in tail)


@variant(replaces=COUNTS)
def lists_zero_counts(observations):
    """Returns a count for every backend that was queried, even if it is 0."""
    return {backend: 0 for one in observations for backend in one} | blocking_counts(observations)


@variant(replaces=REALLOCATE)
def largest_remainders(allocations, used, counts, floor):
    """Rounds the 1% to the nearest byte, and gives the leftover bytes to the largest remainders."""
    sizes, pool, claims = _collect(allocations, used, counts, floor, lambda size: round(size / 100))
    total = sum(claims.values())
    leftover = pool - sum(pool * count // total for count in claims.values())
    for rank, backend in enumerate(sorted(claims, key=lambda b: -(pool * claims[b] % total))):
        sizes[backend] += pool * claims[backend] // total + (rank < leftover)
    return sizes


@variant(replaces=REALLOCATE)
def remainder_to_top_blocker(allocations, used, counts, floor):
    """Rounds the 1% up, uses floating-point shares, and gives the leftover bytes to the highest count."""
    sizes, pool, claims = _collect(allocations, used, counts, floor, lambda size: -(-size // 100))
    for backend, count in claims.items():
        sizes[backend] += int(pool * (count / sum(claims.values())))
    if claims:
        sizes[max(claims, key=claims.get)] += sum(allocations.values()) - sum(sizes.values())
    return sizes


@variant()
class ResizesInEveryRound(Controller):
    """Sends the latest reported allocations again in a round without counts."""

    def run_round(self):
        if self.latest is not None and not blocking_counts(self.observations):
            self.send(self.config.cache, Resize(self.latest.allocations))
        super().run_round()


@variant()
class SkipsUnchangedResize(Controller):
    """Sends no Resize if the round changes no allocation."""

    def send(self, to, message):
        if self.latest is None or message.allocations != self.latest.allocations:
            super().send(to, message)


@variant()
class RepeatsLastResize(Controller):
    """Repeats its last Resize in a round without counts, in case that message was lost."""

    last: Resize | None = None

    def send(self, to, message):
        self.last = message
        super().send(to, message)

    def run_round(self):
        if self.last is not None and not blocking_counts(self.observations):
            self.send(self.config.cache, self.last)
        super().run_round()


@variant()
class KeepsOnlyBlockers(Controller):
    """Stores only each request's blocker and latency, and forgets the cache's state after each round."""

    def on_stats(self, stats: Stats, sender):
        self.latest = stats
        self.observations += [
            dict([max(one.items(), key=lambda q: q[1])]) for one in stats.observations
        ]

    def run_round(self):
        super().run_round()
        self.latest = None


@variant(replaces=REALLOCATE)
def rounds_as_far_as_allowed(allocations, used, counts, floor):
    """Moves bytes from one receiver to another until one of them is within a byte of the allowed error of ``2 * n``."""
    kept, pool, claims = _collect(allocations, used, counts, floor, lambda size: size / 100)
    sizes = largest_remainders(allocations, used, counts, floor)
    if len(claims) >= 2:
        giver, taker, *_ = claims
        error = {b: sizes[b] - kept[b] - pool * n / sum(claims.values()) for b, n in claims.items()}
        room = 2 * len(allocations) + min(error[giver], -error[taker])
        moved = min(int(room), sizes[giver] - floor)
        sizes[giver] -= moved
        sizes[taker] += moved
    return sizes
