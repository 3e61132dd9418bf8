"""The root and the devices of part 8C. Times in operations are in milliseconds."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS, Address, Config, Node, Ticket, Timer
from grading.lab8_tail.workload.fakes import LoadGenerator, Series, jittered, result_of, series_of
from labs.lab8_tail.leaf_base import RunSlice, SliceDone
from labs.lab8_tail.protocol import Cancel, Query, Reply

MAX_RETRIES = 2


class Queries(Series, frozen=True):
    """A series of queries. With two leaves, each query is a tied request."""

    leaves: tuple[Address, ...] = (Address("leaf1"),)
    shards: int = 1
    """Each request consists of one query for each of this many shards."""
    slices: int = 1
    batch: bool = False
    ms: float = 10
    """The device's time for one slice."""
    spread: float = 0.0
    gap: float = 2
    """The time between the two copies of a tied request."""
    cancel_after: float | None = None
    """When the root cancels the query for shard 0."""
    retry_after: float | None = None
    """How long the root waits for a reply before it retries."""
    linger: int = 600


class SendCopy(Timer, frozen=True):
    leaf: Address
    query: Query


class Abandon(Timer, frozen=True):
    query: Query


class Retry(Timer, frozen=True):
    query: Query


class TyingRoot(LoadGenerator):
    """Sends plain or tied queries, and cancels and retries them as the scenario specifies."""

    unanswered: dict[tuple[str, int], Queries]

    def on_start(self) -> None:
        super().on_start()
        self.unanswered = {}

    def on_queries(self, queries: Queries, ticket: Ticket) -> None:
        self.start_series(queries, ticket, queries.linger * MS)

    def issue(self, series: Queries, request: str) -> None:
        for shard in range(series.shards):
            query = Query(request, shard, request, slices=series.slices, batch=series.batch)
            self.unanswered[request, shard] = series
            self._send_copies(series, query)
            if series.cancel_after is not None and shard == 0:
                self.set_timer(Abandon(query), int(series.cancel_after * MS))

    def _send_copies(self, series: Queries, query: Query) -> None:
        first, second = (*series.leaves, None)[:2]
        assert first is not None
        self.send(first, replace(query, twin=second))
        if second is not None:
            self.set_timer(SendCopy(second, replace(query, twin=first)), int(series.gap * MS))
        if series.retry_after is not None and query.retry < MAX_RETRIES:
            self.set_timer(Retry(query), int(series.retry_after * MS))

    def on_send_copy(self, timer: SendCopy) -> None:
        self.send(timer.leaf, timer.query)

    def on_abandon(self, timer: Abandon) -> None:
        query = timer.query
        if (series := self.unanswered.get((query.search, query.shard))) is not None:
            for leaf in series.leaves:
                self.send(leaf, Cancel(query.search, query.shard))

    def on_retry(self, timer: Retry) -> None:
        query = timer.query
        if (series := self.unanswered.get((query.search, query.shard))) is not None:
            self._send_copies(series, replace(query, retry=query.retry + 1))

    def on_reply(self, reply: Reply, sender: Address) -> None:
        self.unanswered.pop((reply.search, reply.shard), None)


class DeviceConfig(Config, frozen=True):
    queries: dict[str, Queries]


class SliceEnded(Timer, frozen=True):
    leaf: Address
    done: SliceDone


class Device(Node):
    """Executes slices. The judges check that a leaf gives it only one at a time."""

    config: DeviceConfig

    def slice_time(self, work: RunSlice) -> int:
        """Return the slice's service time in microseconds."""
        query, name = work.query, series_of(work.query.search)[0]
        script = self.config.queries.get(name) or Queries(name)
        key = query.search, query.shard, work.index, self.address
        return jittered(script.ms, script.spread, *key)

    def on_run_slice(self, work: RunSlice, sender: Address) -> None:
        query = work.query
        result = result_of(query.text, query.shard) if work.index + 1 == query.slices else ""
        self.set_timer(SliceEnded(sender, SliceDone(work.token, result)), self.slice_time(work))

    def on_slice_ended(self, timer: SliceEnded) -> None:
        self.send(timer.leaf, timer.done)
