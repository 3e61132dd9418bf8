"""The client and the scripted leaves of part 8B. Times in operations are in milliseconds."""

from __future__ import annotations

from msgspec import field

from distlab.core import MS, Address, Config, Node, Ticket, Timer
from grading.lab8_tail.workload.fakes import LoadGenerator, Series, jittered, result_of, series_of
from labs.lab8_tail.protocol import Cancel, Page, Query, QueryFailed, Reply, Search

ROOT = Address("root")


class Searches(Series, frozen=True):
    """A series of searches, and how the leaves respond to them."""

    text: str = ""
    """The text of every search. By default, each search has its own text."""
    kind: str = "web"
    idempotent: bool = True
    timeout: int = 200
    ms: float = 10
    """The usual service time."""
    spread: float = 0.0
    """The fraction by which a service time may differ from ``ms``."""
    primary: dict[str, float] = field(default_factory=dict)
    """Planted service times of primaries, by shard number. A negative time ends in an error."""
    backup: dict[str, float] = field(default_factory=dict)
    """Planted service times of the other replicas."""
    planted_every: int = 1
    """The planted times apply to one of this many searches."""


class Client(LoadGenerator):
    def on_searches(self, searches: Searches, ticket: Ticket) -> None:
        self.start_series(searches, ticket, (searches.timeout + 20) * MS)

    def issue(self, series: Searches, request: str) -> None:
        text, timeout = series.text or request, series.timeout * MS
        self.send(ROOT, Search(request, text, series.kind, series.idempotent, timeout))

    def on_page(self, page: Page, sender: Address) -> None:
        """The judges read the page from the trace."""


class ScriptConfig(Config, frozen=True):
    searches: dict[str, Searches]
    primary_of: tuple[int, ...]
    """The shards of which this leaf is the primary."""


class Served(Timer, frozen=True):
    search: str
    shard: int


class ScriptedLeaf(Node):
    """A leaf without a queue: each query takes exactly the time that the scenario specifies."""

    config: ScriptConfig
    responses: dict[Served, Reply | QueryFailed]

    def on_start(self) -> None:
        self.responses = {}

    def service_time(self, query: Query) -> int:
        """Return the query's service time in microseconds, which is negative if the query fails."""
        name, number = series_of(query.search)
        script = self.config.searches.get(name) or Searches(name)
        planted = script.primary if query.shard in self.config.primary_of else script.backup
        if str(query.shard) in planted and (number + 1) % script.planted_every == 0:
            return int(planted[str(query.shard)] * MS)
        return jittered(script.ms, script.spread, query.search, query.shard, self.address)

    def on_query(self, query: Query, sender: Address) -> None:
        time, timer = self.service_time(query), Served(query.search, query.shard)
        reply = Reply(query.search, query.shard, result_of(query.text, query.shard))
        self.responses[timer] = QueryFailed(query.search, query.shard) if time < 0 else reply
        self.set_timer(timer, abs(time))

    def on_cancel(self, cancel: Cancel, sender: Address) -> None:
        self.cancel_timer(Served(cancel.search, cancel.shard))
        self.responses.pop(Served(cancel.search, cancel.shard), None)

    def on_served(self, timer: Served) -> None:
        self.send(ROOT, self.responses.pop(timer))
