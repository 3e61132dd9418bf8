"""The cache server of part 8F."""

from __future__ import annotations

from random import Random

from msgspec import field

from distlab.core import Address, Config, Node, Ok, Operation, Ticket
from labs.lab8_tail.caches import Resize, Stats

CONTROLLER = Address("controller")


class ReportRequests(Operation, frozen=True):
    """The cache server sends one ``Stats``."""

    count: int
    blocker: str
    """The backend that replies last in most of the requests."""
    slowest_ms: int = 300
    used_percent: dict[str, int] = field(default_factory=dict)
    """How much of its allocation each backend uses. The default is all of it."""


class CacheConfig(Config, frozen=True):
    allocations: dict[str, int]


class CacheServer(Node):
    config: CacheConfig
    allocations: dict[str, int]
    reports: int

    def on_start(self) -> None:
        self.allocations, self.reports = dict(self.config.allocations), 0

    def on_report_requests(self, report: ReportRequests, ticket: Ticket) -> None:
        self.reports += 1
        random, observations = Random(self.reports), []
        # No two latencies in a run are equal, so the counts do not depend on how ties are broken.
        for step in random.sample(range(20, 20 + report.slowest_ms * 20), report.count):
            latency, (last, other) = (
                50 * step + self.reports % 50,
                random.sample(list(self.allocations), 2),
            )
            blocker = report.blocker if random.random() < 0.8 else last
            observations.append({other: latency // 2, blocker: latency})
        used = {
            b: size * report.used_percent.get(b, 100) // 100 for b, size in self.allocations.items()
        }
        self.send(CONTROLLER, Stats(tuple(observations), dict(self.allocations), used))
        self.finish(ticket, Ok())

    def on_resize(self, resize: Resize, sender: Address) -> None:
        if set(resize.allocations) == set(self.allocations):
            self.allocations = resize.allocations
