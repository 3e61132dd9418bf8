"""Service times that do not depend on the program, and the base class of the load generators."""

from __future__ import annotations

from hashlib import blake2b
from typing import Any

from distlab.core import MS, Node, Ok, Operation, Ticket, Timer


def fraction(*key: object) -> float:
    """Return a number from 0 to 1 that depends only on the key.

    Two programs therefore see the same service time for the same request. A random stream would not guarantee this,
    because one extra message shifts all of its later draws.
    """
    return int.from_bytes(blake2b(repr(key).encode(), digest_size=4).digest()) / 2**32


def jittered(ms: float, spread: float, *key: object) -> int:
    """Return ``ms`` in microseconds, changed by up to the fraction ``spread`` in either direction."""
    return int(ms * MS * (1 + spread * (2 * fraction(*key) - 1))) if spread else int(ms * MS)


def result_of(text: str, shard: int) -> str:
    """Return the result of searching a shard for a text."""
    return f"{text}/{shard}"


class Series(Operation, frozen=True):
    """``count`` requests, one every ``every`` milliseconds. They are sent whether or not earlier ones were answered."""

    name: str
    count: int = 1
    every: float = 10

    def id_of(self, number: int) -> str:
        return self.name if self.count == 1 else f"{self.name}-{number + 1}"


def series_of(request: str) -> tuple[str, int]:
    """Return the name of a request's series, and its number in the series, counting from 0."""
    name, _, number = request.partition("-")
    return name, int(number) - 1 if number.isdecimal() else 0


class NextRequest(Timer, frozen=True):
    ticket: Ticket
    number: int


class SeriesEnded(Timer, frozen=True):
    ticket: Ticket


class LoadGenerator(Node):
    """An open-loop client. A subclass passes its operations to ``start_series`` and overrides ``issue``."""

    series: dict[Ticket, Series]

    def on_start(self) -> None:
        self.series = {}

    def issue(self, series: Any, request: str) -> None:
        """Send one request of the series."""

    def start_series(self, series: Series, ticket: Ticket, linger: int) -> None:
        """Send the series' requests, and finish the operation ``linger`` microseconds after the last one."""
        self.series[ticket] = series
        self.set_timer(SeriesEnded(ticket), int((series.count - 1) * series.every * MS) + linger)
        self.on_next_request(NextRequest(ticket, 0))

    def on_next_request(self, timer: NextRequest) -> None:
        series = self.series[timer.ticket]
        self.issue(series, series.id_of(timer.number))
        if timer.number + 1 < series.count:
            self.set_timer(NextRequest(timer.ticket, timer.number + 1), int(series.every * MS))

    def on_series_ended(self, timer: SeriesEnded) -> None:
        self.finish(timer.ticket, Ok())
