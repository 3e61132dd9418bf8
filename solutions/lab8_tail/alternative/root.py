"""The root of the search service, with one hedging timer per shard (part B).

A shard becomes due for a hedge when its first attempt fails or outlasts the recent 95th percentile
of its class. It then joins a backlog, which is served whenever the token bucket can pay for a
hedge. The backlog is served newest first, because the newest shard usually has the most time left
to benefit. A page is sent as soon as none of its attempts is in flight, or else at the deadline.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from distlab.core import Address, Node, Timer
from labs.lab8_tail.histogram import SlidingHistogram
from labs.lab8_tail.protocol import Cancel, Page, Query, QueryFailed, Reply, RootConfig, Search
from labs.lab8_tail.result_cache import ResultCache

HEDGE_PERCENTILE = 95
HEDGE_COST = 100
"""The tokens that one hedge costs. Each first attempt earns ``hedge_percent`` tokens."""


class HedgeDue(Timer, frozen=True):
    """The first attempt for this shard has been in flight for the hedging delay."""

    search: str
    shard: int


class SearchDeadline(Timer, frozen=True):
    """The search must be answered now."""

    search: str


@dataclass
class ShardState:
    """The progress of one shard of one search."""

    backup: Address | None
    """The leaf for the hedge, or None if the shard may not be hedged any more."""
    in_flight: list[Address] = field(default_factory=list)
    result: str | None = None


@dataclass
class OpenSearch:
    """A search that has not been answered."""

    search: Search
    client: Address
    arrived: int
    shards: list[ShardState]


class Root(Node):
    """Sends each search to all shards, and combines their results."""

    config: RootConfig
    cache: ResultCache
    searches: dict[str, OpenSearch]
    latencies: dict[str, SlidingHistogram]
    tokens: int
    backlog: dict[HedgeDue, None]
    """The hedges that wait for tokens, oldest first. The dictionary serves as an ordered set."""

    def on_start(self) -> None:
        self.cache = ResultCache(self.config.cache_size)
        self.searches = {}
        self.latencies = {}
        self.tokens = self.config.hedge_burst * HEDGE_COST
        self.backlog = {}

    def on_search(self, search: Search, sender: Address) -> None:
        cached = self.cache.get(search.text) if search.idempotent else None
        if cached is not None:
            self.send(sender, Page(search.id, cached))
            return
        shards = [
            ShardState(self._choose_backup(shard) if search.idempotent else None)
            for shard in range(len(self.config.shards))
        ]
        pending = self.searches[search.id] = OpenSearch(search, sender, self.monotonic(), shards)
        self.set_timer(SearchDeadline(search.id), search.timeout)
        delay = self._hedging_delay(search.kind)
        for shard, replicas in enumerate(self.config.shards):
            self._send_attempt(pending, shard, replicas[0].leaf)
            if shards[shard].backup is not None:
                self.set_timer(HedgeDue(search.id, shard), delay)
        earned = self.config.hedge_percent * len(shards)
        self.tokens = min(self.tokens + earned, self.config.hedge_burst * HEDGE_COST)
        self._serve_backlog()

    def on_reply(self, reply: Reply, sender: Address) -> None:
        pending = self._end_attempt(reply, sender)
        if pending is None:
            return
        pending.shards[reply.shard].result = reply.result
        now = self.monotonic()
        self._latencies_of(pending.search.kind).record(now, now - pending.arrived)
        self._stop_shard(pending, reply.shard)
        self._answer_if_settled(pending)

    def on_query_failed(self, failure: QueryFailed, sender: Address) -> None:
        pending = self._end_attempt(failure, sender)
        if pending is None:
            return
        if pending.shards[failure.shard].backup is not None:
            hedge = HedgeDue(failure.search, failure.shard)
            self.cancel_timer(hedge)
            self.on_hedge_due(hedge)
        self._answer_if_settled(pending)

    def on_hedge_due(self, hedge: HedgeDue) -> None:
        self.backlog[hedge] = None
        self._serve_backlog()

    def on_search_deadline(self, deadline: SearchDeadline) -> None:
        self._answer(self.searches[deadline.search])

    def _choose_backup(self, shard: int) -> Address | None:
        """Return a random replica outside the primary's failure domain, if there is one."""
        primary, *others = self.config.shards[shard]
        leaves = [replica.leaf for replica in others if replica.domain != primary.domain]
        return self.random.choice(leaves) if leaves else None

    def _latencies_of(self, kind: str) -> SlidingHistogram:
        """Return the latency samples of a request class."""
        return self.latencies.setdefault(kind, SlidingHistogram(self.config.window))

    def _hedging_delay(self, kind: str) -> int:
        """Return how long a first attempt of this class may take before it is hedged."""
        recent = self._latencies_of(kind).snapshot(self.monotonic())
        delay = recent.percentile(HEDGE_PERCENTILE)
        if delay is None or recent.count() < self.config.min_samples:
            return self.config.default_delay
        return round(delay)

    def _serve_backlog(self) -> None:
        """Send as many of the waiting hedges as the budget allows, newest first."""
        while self.backlog and self.tokens >= HEDGE_COST:
            hedge, _ = self.backlog.popitem()
            pending = self.searches[hedge.search]
            state = pending.shards[hedge.shard]
            assert state.backup is not None
            self.tokens -= HEDGE_COST
            self._send_attempt(pending, hedge.shard, state.backup)
            state.backup = None

    def _send_attempt(self, pending: OpenSearch, shard: int, leaf: Address) -> None:
        """Query one leaf for one shard."""
        search = pending.search
        pending.shards[shard].in_flight.append(leaf)
        self.send(leaf, Query(search.id, shard, search.text, search.kind))

    def _end_attempt(self, outcome: Reply | QueryFailed, leaf: Address) -> OpenSearch | None:
        """Mark an attempt as ended. Return its search, or None if the outcome is not needed."""
        pending = self.searches.get(outcome.search)
        if pending is None or leaf not in pending.shards[outcome.shard].in_flight:
            return None
        pending.shards[outcome.shard].in_flight.remove(leaf)
        return pending

    def _stop_shard(self, pending: OpenSearch, shard: int) -> None:
        """Cancel the shard's attempts, and its hedge if that has not been sent."""
        hedge = HedgeDue(pending.search.id, shard)
        self.cancel_timer(hedge)
        self.backlog.pop(hedge, None)
        in_flight = pending.shards[shard].in_flight
        while in_flight:
            self.send(in_flight.pop(), Cancel(pending.search.id, shard))

    def _answer_if_settled(self, pending: OpenSearch) -> None:
        """Answer the search if none of its attempts is in flight."""
        if not any(state.in_flight for state in pending.shards):
            self._answer(pending)

    def _answer(self, pending: OpenSearch) -> None:
        """Send the page, cache it if it may be reused, and forget the search."""
        search = pending.search
        del self.searches[search.id]
        self.cancel_timer(SearchDeadline(search.id))
        results = tuple(state.result for state in pending.shards if state.result is not None)
        missing = tuple(shard for shard, state in enumerate(pending.shards) if state.result is None)
        for shard in missing:
            self._stop_shard(pending, shard)
        if search.idempotent and not missing:
            self.cache.put(search.text, results)
        self.send(pending.client, Page(search.id, results, missing, tainted=bool(missing)))
