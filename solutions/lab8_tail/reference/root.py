"""The root of the search service, with hedged requests (part B).

A page needs a reply from every shard, so it is as slow as the slowest of them. The root therefore sends a second
attempt, called a hedge, to another replica when the first one takes unusually long. A budget limits the hedges,
because under overload every attempt takes long, and hedging all of them would double the load.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from distlab.core import MS, Address, Node, Timer
from labs.lab8_tail.histogram import SlidingHistogram
from labs.lab8_tail.protocol import Cancel, Page, Query, QueryFailed, Reply, RootConfig, Search
from labs.lab8_tail.result_cache import ResultCache

# BEGIN SOLUTION 8B: define your timers, and the state that you keep for each search
HEDGE_COST = 100
"""The budget is counted in hundredths of a hedge, so that it is an exact integer."""
PERCENTILE = 95
HISTOGRAM_ERROR = 1.02
"""Without this factor, a delay that is rounded down would hedge every request if all latencies are equal."""
REFRESH = 50 * MS
"""How long a computed hedging delay is reused."""


class HedgeTimer(Timer, frozen=True):
    search: str


class DeadlineTimer(Timer, frozen=True):
    search: str


@dataclass
class PendingSearch:
    """A search that has not been answered yet."""

    search: Search
    client: Address
    started: int
    in_flight: dict[int, list[Address]] = field(default_factory=dict)
    """For each shard that may still get a result, the leaves that have not replied."""
    hedged: set[int] = field(default_factory=set)
    results: dict[int, str] = field(default_factory=dict)


# END SOLUTION


class Root(Node):
    """Sends each search to all shards, and combines their results."""

    config: RootConfig
    cache: ResultCache
    # BEGIN SOLUTION 8B: declare your fields
    pending: dict[str, PendingSearch]
    latencies: dict[str, SlidingHistogram]
    """The recent latencies of each request class."""
    delays: dict[str, tuple[int, int]]
    """The hedging delay of each request class, and the time at which it was computed."""
    budget: int
    # END SOLUTION

    def on_start(self) -> None:
        self.cache = ResultCache(self.config.cache_size)
        # BEGIN SOLUTION 8B: initialize your fields
        self.pending, self.latencies, self.delays = {}, {}, {}
        self.budget = self.config.hedge_burst * HEDGE_COST
        # END SOLUTION

    def on_search(self, search: Search, sender: Address) -> None:
        # BEGIN SOLUTION 8B: answer from the cache, or query the primary of every shard
        if search.idempotent and (results := self.cache.get(search.text)) is not None:
            self.send(sender, Page(search.id, results))
            return
        pending = self.pending[search.id] = PendingSearch(search, sender, self.monotonic())
        for shard, replicas in enumerate(self.config.shards):
            self._send_attempt(pending, shard, replicas[0].leaf)
        self._earn_budget(len(self.config.shards))
        self.set_timer(DeadlineTimer(search.id), search.timeout)
        self.set_timer(HedgeTimer(search.id), self._hedging_delay(search.kind))
        # END SOLUTION

    def on_reply(self, reply: Reply, sender: Address) -> None:
        # BEGIN SOLUTION 8B: use the first reply for each shard, and ignore the others
        pending = self.pending.get(reply.search)
        if pending is None or reply.shard not in pending.in_flight:
            return
        pending.results[reply.shard] = reply.result
        self._record_latency(pending)
        self._cancel_attempts(pending, reply.shard, winner=sender)
        if not pending.in_flight:
            self._answer(pending)
        # END SOLUTION

    def on_query_failed(self, failure: QueryFailed, sender: Address) -> None:
        # BEGIN SOLUTION 8B: only this attempt has ended
        pending = self.pending.get(failure.search)
        if pending is None or failure.shard not in pending.in_flight:
            return
        pending.in_flight[failure.shard].remove(sender)
        self._hedge(pending, failure.shard)
        if not pending.in_flight[failure.shard]:
            del pending.in_flight[failure.shard]
        if not pending.in_flight:
            self._answer(pending)
        # END SOLUTION

    # BEGIN SOLUTION 8B: add the handlers of your timers, and any helper methods that you need
    def on_hedge_timer(self, timer: HedgeTimer) -> None:
        pending = self.pending[timer.search]
        for shard in pending.in_flight:
            self._hedge(pending, shard)

    def on_deadline_timer(self, timer: DeadlineTimer) -> None:
        self._answer(self.pending[timer.search])

    def _send_attempt(self, pending: PendingSearch, shard: int, leaf: Address) -> None:
        search = pending.search
        pending.in_flight.setdefault(shard, []).append(leaf)
        self.send(leaf, Query(search.id, shard, search.text, search.kind))

    def _hedge(self, pending: PendingSearch, shard: int) -> None:
        """Send the shard's second attempt, if that is safe and the budget allows it."""
        backup = self._backup(shard)
        if not pending.search.idempotent or backup is None or shard in pending.hedged:
            return
        if self.budget >= HEDGE_COST:
            self.budget -= HEDGE_COST
            pending.hedged.add(shard)
            self._send_attempt(pending, shard, backup)

    def _backup(self, shard: int) -> Address | None:
        """Return a replica that is not in the primary's failure domain."""
        primary, *others = self.config.shards[shard]
        return next((other.leaf for other in others if other.domain != primary.domain), None)

    def _earn_budget(self, first_attempts: int) -> None:
        earned = first_attempts * self.config.hedge_percent
        self.budget = min(self.budget + earned, self.config.hedge_burst * HEDGE_COST)

    def _record_latency(self, pending: PendingSearch) -> None:
        # Measure from the first attempt even if the hedge won. Otherwise the slow samples would be missing, and the
        # delay would keep shrinking.
        now, kind = self.monotonic(), pending.search.kind
        if kind not in self.latencies:
            self.latencies[kind] = SlidingHistogram(self.config.window)
        self.latencies[kind].record(now, now - pending.started)

    def _hedging_delay(self, kind: str) -> int:
        now = self.monotonic()
        if kind not in self.delays or now - self.delays[kind][1] > REFRESH:
            self.delays[kind] = self._compute_delay(kind), now
        return self.delays[kind][0]

    def _compute_delay(self, kind: str) -> int:
        if kind in self.latencies:
            recent = self.latencies[kind].snapshot(self.monotonic())
            latency = recent.percentile(PERCENTILE)
            if latency is not None and recent.count() >= self.config.min_samples:
                return int(latency * HISTOGRAM_ERROR) + 1
        return self.config.default_delay

    def _cancel_attempts(
        self, pending: PendingSearch, shard: int, winner: Address | None = None
    ) -> None:
        for leaf in pending.in_flight.pop(shard):
            if leaf != winner:
                self.send(leaf, Cancel(pending.search.id, shard))

    def _answer(self, pending: PendingSearch) -> None:
        search = pending.search
        del self.pending[search.id]
        self.cancel_timer(HedgeTimer(search.id))
        self.cancel_timer(DeadlineTimer(search.id))
        for shard in list(pending.in_flight):
            self._cancel_attempts(pending, shard)
        results = tuple(pending.results[shard] for shard in sorted(pending.results))
        missing = tuple(s for s in range(len(self.config.shards)) if s not in pending.results)
        if search.idempotent and not missing:
            self.cache.put(search.text, results)
        self.send(pending.client, Page(search.id, results, missing, tainted=bool(missing)))

    # END SOLUTION
