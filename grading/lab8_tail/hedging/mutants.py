"""Known bugs of part 8B."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS, Address, Timer
from distlab.grade.mutants import Mutants
from labs.lab8_tail.protocol import Cancel, Page, QueryFailed, Reply, Search
from labs.lab8_tail.root import HEDGE_COST, DeadlineTimer, HedgeTimer, Root

mutant = Mutants("B")


class FlushHedge(Timer, frozen=True):
    search: str
    shard: int
    leaf: Address


def _delay_at(root, kind, percent):
    return int(root.latencies[kind].snapshot(root.monotonic()).percentile(percent) * 1.02) + 1


@mutant("TL-S2", source="Fess #3440")
class TimeoutIsNotTainted(Root):
    """At the deadline, the root sends the results that it has without marking the page as tainted."""

    def send(self, to, message):
        if isinstance(message, Page):
            message = replace(message, missing=(), tainted=False)
        super().send(to, message)


@mutant("TL-S2")
class ResultsInArrivalOrder(Root):
    """The page lists the results in the order in which the replies arrived."""

    arrived: tuple[str, ...] = ()

    def _answer(self, pending):
        self.arrived = tuple(pending.results.values())
        super()._answer(pending)
        self.arrived = ()

    def send(self, to, message):
        is_combined = isinstance(message, Page) and self.arrived
        super().send(to, replace(message, results=self.arrived) if is_combined else message)


@mutant("TL-S2")
class AnswersAtFirstMissingShard(Root):
    """When all attempts for one shard have failed, the root sends the page without waiting for the other shards."""

    def on_query_failed(self, failure: QueryFailed, sender):
        super().on_query_failed(failure, sender)
        pending = self.pending.get(failure.search)
        if pending and failure.shard not in {*pending.in_flight, *pending.results}:
            self._answer(pending)


@mutant("TL-S2")
class NoDeadlineUnlessIdempotent(Root):
    """Only a search that may be hedged gets timers, so a search that is not idempotent can wait forever."""

    def on_deadline_timer(self, timer: DeadlineTimer):
        if self.pending[timer.search].search.idempotent:
            super().on_deadline_timer(timer)


@mutant("TL-S3", source="Elasticsearch #22789")
class CachesTimedOutSearch(Root):
    """The root caches the results of a search that timed out, and later serves them as a complete page."""

    def on_deadline_timer(self, timer: DeadlineTimer):
        pending = self.pending[timer.search]
        super().on_deadline_timer(timer)
        if pending.search.idempotent:
            self.cache.put(
                pending.search.text, tuple(r for _, r in sorted(pending.results.items()))
            )


@mutant("TL-S3")
class CachesAfterErrors(Root):
    """The root caches every page that it sends before the deadline, even if both replicas of a shard failed."""

    def _answer(self, pending):
        if pending.search.idempotent and not pending.in_flight:
            self.cache.put(
                pending.search.text, tuple(r for _, r in sorted(pending.results.items()))
            )
        super()._answer(pending)


@mutant("TL-S3")
class CacheIgnoresIdempotence(Root):
    """The root answers a search that is not idempotent from the cache, so the search never runs."""

    def on_search(self, search: Search, sender):
        if (results := self.cache.get(search.text)) is not None:
            self.send(sender, Page(search.id, results))
        else:
            super().on_search(search, sender)


@mutant("TL-S4")
class HedgesToNextReplica(Root):
    """The hedge goes to the second replica, even if it is in the primary's rack."""

    def _backup(self, shard):
        return self.config.shards[shard][1].leaf


@mutant("TL-S4")
class RetriesUnsafeSearch(Root):
    """After an error, the root tries another replica without checking that the search is idempotent."""

    def on_query_failed(self, failure: QueryFailed, sender):
        if (pending := self.pending.get(failure.search)) is not None:
            search, pending.search = pending.search, replace(pending.search, idempotent=True)
            self._hedge(pending, failure.shard)
            pending.search = search
        super().on_query_failed(failure, sender)


@mutant("TL-S4")
class HedgesAgainAfterError(Root):
    """The hedge timer does not check whether an error has already caused a hedge for the shard."""

    def on_hedge_timer(self, timer: HedgeTimer):
        self.pending[timer.search].hedged.clear()
        super().on_hedge_timer(timer)


@mutant("TL-C2", source="failsafe-go #141")
class EmptyBudgetCancelsOriginal(Root):
    """When the budget denies a hedge, the root treats that as an error and cancels the first attempt."""

    def on_hedge_timer(self, timer: HedgeTimer):
        super().on_hedge_timer(timer)
        pending = self.pending[timer.search]
        if pending.search.idempotent and self.budget < HEDGE_COST:
            for shard in [shard for shard in pending.in_flight if shard not in pending.hedged]:
                self._cancel_attempts(pending, shard)


@mutant("TL-C2")
class HedgeBudgetHasNoCap(Root):
    """Unused budget accumulates without limit, so a long healthy period pays for a flood of hedges."""

    def _earn_budget(self, first_attempts):
        self.budget += first_attempts * self.config.hedge_percent


@mutant("TL-C2")
class HedgeAfterErrorIsFree(Root):
    """A hedge that follows an error is not charged to the budget."""

    def on_query_failed(self, failure: QueryFailed, sender):
        budget = self.budget
        super().on_query_failed(failure, sender)
        self.budget = budget


@mutant("TL-C2")
class CacheHitsEarnBudget(Root):
    """A search earns budget even if it is answered from the cache and sends no attempt."""

    def on_search(self, search: Search, sender):
        super().on_search(search, sender)
        if search.id not in self.pending:
            self._earn_budget(len(self.config.shards))


@mutant("TL-L1", source="erpc #418")
class FirstErrorCancelsOthers(Root):
    """The first response for a shard wins even if it is an error, so the other attempt is canceled."""

    def on_query_failed(self, failure: QueryFailed, sender):
        pending = self.pending.get(failure.search)
        if pending is None or len(pending.in_flight.get(failure.shard, ())) < 2:
            super().on_query_failed(failure, sender)
            return
        self._cancel_attempts(pending, failure.shard, winner=sender)
        if not pending.in_flight:
            self._answer(pending)


@mutant("TL-L1")
class OneHistogramForAllClasses(Root):
    """All request classes share one histogram, so a fast class waits as long as a slow one before it hedges."""

    def _record_latency(self, pending):
        search, pending.search = pending.search, replace(pending.search, kind="all")
        super()._record_latency(pending)
        pending.search = search

    def _hedging_delay(self, kind):
        return super()._hedging_delay("all")


@mutant("TL-L1")
class HedgesAtMedian(Root):
    """The hedging delay is the median latency, so half of all attempts ask for a hedge."""

    def _compute_delay(self, kind):
        if (delay := super()._compute_delay(kind)) == self.config.default_delay:
            return delay
        return _delay_at(self, kind, 50)


@mutant("TL-L1")
class HedgesAtMaximum(Root):
    """The hedging delay is the largest recent latency, so one outlier delays all hedges."""

    def _compute_delay(self, kind):
        if (delay := super()._compute_delay(kind)) == self.config.default_delay:
            return delay
        return _delay_at(self, kind, 100)


@mutant("TL-L1")
class MeasuresFromHedge(Root):
    """When a hedge wins, the sample is the hedge's own latency, so the slow samples vanish and the delay shrinks."""

    sent_at: dict[tuple[str, int, str], int]

    def on_start(self):
        super().on_start()
        self.sent_at = {}

    def _send_attempt(self, pending, shard, leaf):
        self.sent_at[pending.search.id, shard, leaf] = self.monotonic()
        super()._send_attempt(pending, shard, leaf)

    def on_reply(self, reply: Reply, sender):
        if (pending := self.pending.get(reply.search)) is not None:
            pending.started = self.sent_at[reply.search, reply.shard, sender]
        super().on_reply(reply, sender)


@mutant("TL-L1")
class IgnoresMinSamples(Root):
    """The root computes the hedging delay from the first few samples instead of using the default delay."""

    def _compute_delay(self, kind):
        recent = self.latencies[kind].snapshot(self.monotonic()) if kind in self.latencies else None
        if recent is None or not recent.count():
            return self.config.default_delay
        return _delay_at(self, kind, 95)


@mutant("TL-L1")
class EarnsBudgetPerSearch(Root):
    """A search earns the budget of one attempt, however many shards it queries, so the budget runs out early."""

    def _earn_budget(self, first_attempts):
        super()._earn_budget(1)


@mutant("TL-L1")
class MeasuresWithWallClock(Root):
    """The root timestamps its samples with the wall clock, so they all expire when that clock jumps forward."""

    def monotonic(self):
        return self.now()


@mutant("TL-C3", source="Teku #11011")
class CancelMissesBufferedHedge(Root):
    """Hedges wait briefly in a send buffer. A cancellation does not look there, so a hedge is sent after the reply."""

    def _send_attempt(self, pending, shard, leaf):
        if pending.in_flight.get(shard):
            self.set_timer(FlushHedge(pending.search.id, shard, leaf), 1 * MS)
        else:
            super()._send_attempt(pending, shard, leaf)

    def on_flush_hedge(self, timer: FlushHedge):
        if (pending := self.pending.get(timer.search)) is not None:
            super()._send_attempt(pending, timer.shard, timer.leaf)


@mutant("TL-C3")
class CancelsOnlyPrimary(Root):
    """The root cancels the first attempt when the hedge wins, but not the hedge when the first attempt wins."""

    def send(self, to, message):
        if not isinstance(message, Cancel) or to == self.config.shards[message.shard][0].leaf:
            super().send(to, message)


@mutant("TL-C3")
class NoCancelAtDeadline(Root):
    """The root sends a tainted page at the deadline, but leaves the unfinished attempts running."""

    def on_deadline_timer(self, timer: DeadlineTimer):
        self.pending[timer.search].in_flight.clear()
        super().on_deadline_timer(timer)
