"""The messages and the base class of RobinHood's controller (part F).

Each request queries several backends in parallel, and each backend has its own share of one cache. The cache server
reports to the controller in the background and applies a ``Resize`` whenever one arrives. No request waits for the
controller, so the allocations simply stop changing if the controller fails.
"""

from __future__ import annotations

from distlab.core import SECOND, Address, Config, Message, Node, Timer

Observation = dict[str, int]
"""One request: the latency of each backend that it queried, in microseconds. The request takes the longest of them."""


class Stats(Message, frozen=True):
    """Cache server to controller: the cache's current state, and the requests since the previous ``Stats``."""

    observations: tuple[Observation, ...]
    allocations: dict[str, int]
    """The bytes of the cache that each backend may use."""
    used: dict[str, int]
    """The bytes of the cache that each backend uses."""


class Resize(Message, frozen=True):
    """Controller to cache server: the new allocation of every backend, in bytes."""

    allocations: dict[str, int]


class RoundTimer(Timer, frozen=True):
    pass


class ControllerConfig(Config, frozen=True):
    """The configuration of the controller."""

    cache: Address
    """The cache server."""
    floor: int = 0
    """The smallest allocation that a backend may have, in bytes."""
    period: int = 5 * SECOND
    """The time between two rounds, in microseconds."""


class ControllerBase(Node):
    """Your controller overrides ``run_round``."""

    config: ControllerConfig

    def on_start(self) -> None:
        self.set_timer(RoundTimer(), self.config.period)

    def run_round(self) -> None:
        """Adjust the allocations. This method is called once in each period."""

    def on_round_timer(self, timer: RoundTimer) -> None:
        self.set_timer(timer, self.config.period)
        self.run_round()
