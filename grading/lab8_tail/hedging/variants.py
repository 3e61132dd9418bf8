"""Correct roots that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, Timer
from distlab.grade.mutants import Variants
from labs.lab8_tail.protocol import Cancel, QueryFailed, Search
from labs.lab8_tail.root import HEDGE_COST, HedgeTimer, Root

variant = Variants("B")


class ShardTimer(Timer, frozen=True):
    search: str
    shard: int


def _percentile(root, kind, percent):
    """Return the class's recent percentile without any margin, or the default delay."""
    recent = root.latencies[kind].snapshot(root.monotonic()) if kind in root.latencies else None
    if recent is None or recent.count() < root.config.min_samples:
        return root.config.default_delay
    return int(recent.percentile(percent))


@variant()
class HedgesAtP90(Root):
    """Hedges at the 90th percentile, rounded down, and computes it for every search."""

    def _hedging_delay(self, kind):
        return _percentile(self, kind, 90)


@variant()
class HedgesAtP99(Root):
    """Hedges at the 99th percentile, and computes it only every 100 ms."""

    def _hedging_delay(self, kind):
        now = self.monotonic()
        if kind not in self.delays or now - self.delays[kind][1] >= 100 * MS:
            self.delays[kind] = _percentile(self, kind, 99) + 1, now
        return self.delays[kind][0]


@variant()
class TimerForEachShard(Root):
    """Sets one hedge timer for each shard, and ignores the timers of shards that have replied."""

    def on_search(self, search: Search, sender):
        super().on_search(search, sender)
        self.cancel_timer(HedgeTimer(search.id))
        for shard in self.pending[search.id].in_flight if search.id in self.pending else ():
            self.set_timer(ShardTimer(search.id, shard), self._hedging_delay(search.kind))

    def on_shard_timer(self, timer: ShardTimer):
        pending = self.pending.get(timer.search)
        if pending is not None and timer.shard in pending.in_flight:
            self._hedge(pending, timer.shard)


@variant()
class FloatHedgeTokens(Root):
    """Counts the budget in floating-point tokens, and earns a fraction of a token with each attempt."""

    def _earn_budget(self, first_attempts):
        tokens = self.budget / HEDGE_COST
        for _ in range(first_attempts):
            tokens = min(tokens + self.config.hedge_percent / 100, self.config.hedge_burst)
        self.budget = tokens * HEDGE_COST  # type: ignore[assignment]


@variant()
class WaitsForDeadlineAfterErrors(Root):
    """After an error, hedges only when the hedge timer fires, and sends a tainted page only at the deadline."""

    def on_query_failed(self, failure: QueryFailed, sender):
        pending = self.pending.get(failure.search)
        if pending is not None and failure.shard in pending.in_flight:
            pending.in_flight[failure.shard].remove(sender)


@variant()
class KeepsAskingForBudget(Root):
    """If the budget denies a hedge, tries again every 5 ms, and chooses a random replica in another domain."""

    def on_hedge_timer(self, timer: HedgeTimer):
        super().on_hedge_timer(timer)
        self.set_timer(timer, 5 * MS)

    def _backup(self, shard):
        primary, *others = self.config.shards[shard]
        leaves = [other.leaf for other in others if other.domain != primary.domain]
        return self.random.choice(leaves) if leaves else None


@variant()
class CancelsEveryReplica(Root):
    """Sends a cancellation to every replica of a shard, including the winner and those that got no attempt."""

    def _cancel_attempts(self, pending, shard, winner=None):
        del pending.in_flight[shard]
        for replica in self.config.shards[shard]:
            self.send(replica.leaf, Cancel(pending.search.id, shard))


@variant()
class NoHedgeAfterError(Root):
    """Gives up a shard when its only attempt fails, because hedges are meant for slow attempts."""

    def _hedge(self, pending, shard):
        if pending.in_flight[shard]:
            super()._hedge(pending, shard)


@variant()
class HedgeBudgetStartsEmpty(Root):
    """Starts without any budget, so it hedges only after enough first attempts."""

    def on_start(self):
        super().on_start()
        self.budget = 0


class _KeepsExactSamples(Root):
    """Computes the exact ``PERCENT``-th percentile of the whole window, and adds ``ERROR`` times the allowed error."""

    PERCENT: int
    ERROR: int
    samples: dict[str, list[tuple[int, int]]]

    def on_start(self):
        super().on_start()
        self.samples = {}

    def _record_latency(self, pending):
        now = self.monotonic()
        self.samples.setdefault(pending.search.kind, []).append((now, now - pending.started))

    def _hedging_delay(self, kind):
        oldest = self.monotonic() - self.config.window
        self.samples[kind] = [one for one in self.samples.get(kind, ()) if one[0] >= oldest]
        recent = sorted(latency for _, latency in self.samples[kind])
        delay = self.config.default_delay
        if len(recent) >= self.config.min_samples:
            delay = recent[-(-self.PERCENT * len(recent) // 100) - 1]
        return max(0, delay + self.ERROR * (delay * 5 // 100 + 1 * MS))


@variant(replaces="root:Root")
class HedgesAsEarlyAsAllowed(_KeepsExactSamples):
    """Hedges 5% plus 1 ms before the exact 90th percentile."""

    PERCENT, ERROR = 90, -1


@variant(replaces="root:Root")
class HedgesAsLateAsAllowed(_KeepsExactSamples):
    """Hedges 5% plus 1 ms after the exact 99th percentile."""

    PERCENT, ERROR = 99, 1
