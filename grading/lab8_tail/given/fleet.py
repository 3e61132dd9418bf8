"""The load reports and the commands of the balancer (part E).

The fleet of servers sends one ``Report`` in each round. It executes the balancer's commands in order, and the next
report shows their effects.
"""

from __future__ import annotations

from distlab.core import Address, Config, Message, Node


class ServerReport(Message, frozen=True):
    """The state of one server."""

    name: str
    partitions: tuple[int, ...]
    """The partitions of which the server has a complete replica."""
    incoming: tuple[int, ...] = ()
    """The partitions that are being copied to the server."""
    on_probation: bool = False
    """A server on probation keeps its replicas, but does not serve them."""
    latency: int | None = None
    """The latency in the last round, in microseconds. None on probation, unless the server got a shadow request."""


class Report(Message, frozen=True):
    """Fleet to balancer: the state of all servers at the start of a round."""

    round: int
    servers: tuple[ServerReport, ...]
    loads: tuple[int, ...]
    """The load that one replica of partition 0, partition 1 and so on puts on its server. It may be 0."""


class Copy(Message, frozen=True):
    """Start to copy a partition to a server that does not have it.

    The partition is ``incoming`` for up to three rounds. It then moves to ``partitions``, or disappears if the copy
    has failed.
    """

    partition: int
    server: str


class Drop(Message, frozen=True):
    """Delete the server's complete replica of a partition."""

    partition: int
    server: str


class StartProbation(Message, frozen=True):
    """Stop sending clients' requests to the server."""

    server: str


class EndProbation(Message, frozen=True):
    """Send clients' requests to the server again."""

    server: str


class Shadow(Message, frozen=True):
    """Send copies of requests to a server on probation for one round, so that the next report has its latency."""

    server: str


Command = Copy | Drop | StartProbation | EndProbation | Shadow


class Commands(Message, frozen=True):
    """Balancer to fleet: the response to a report."""

    round: int
    commands: tuple[Command, ...]


class BalancerConfig(Config, frozen=True):
    """The configuration of the balancer."""

    replicas: int = 2
    """The number of complete replicas that each partition needs."""
    max_copies: int = 3
    """The maximum number of copies that may be in progress at the same time."""
    max_probation_percent: int = 25
    """The largest share of the servers that may be on probation."""


class BalancerBase(Node):
    """Your balancer overrides ``decide``."""

    config: BalancerConfig

    def decide(self, report: Report) -> list[Command]:
        """Return the commands for this round."""
        return []

    def on_report(self, report: Report, sender: Address) -> None:
        self.send(sender, Commands(report.round, tuple(self.decide(report))))
