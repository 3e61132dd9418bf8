"""The fleet of part 8E: one node that plays all servers."""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Address, Config, Node, Ok, Operation, Ticket, Timer
from grading.lab8_tail.partitions.facts import BALANCER, FleetState
from grading.lab8_tail.workload.fakes import fraction, jittered
from labs.lab8_tail.fleet import BalancerConfig, Commands, Report, ServerReport, Shadow

ROUND = 100 * MS
QUIET_ROUNDS = 20
"""The number of rounds in the goal state, without any command but ``Shadow``, after which a run ends."""


class SetLoad(Operation, frozen=True):
    """The load of these partitions changes."""

    partitions: tuple[int, ...]
    load: int


class SetSlowdown(Operation, frozen=True):
    """These servers become ``factor`` times as slow as a healthy server."""

    servers: tuple[str, ...]
    factor: float


class FailCopies(Operation, frozen=True):
    """The next copies fail."""

    count: int


class Settle(Operation, frozen=True):
    """The fleet waits until the balancer has reached the goal state and stopped."""


class FleetConfig(Config, frozen=True):
    placement: tuple[tuple[int, ...], ...]
    """The numbers of the servers that have each partition at the start."""
    loads: tuple[int, ...]
    servers: int
    rules: BalancerConfig
    last_change: int
    """The time of the scenario's last operation or fault."""


class NextRound(Timer, frozen=True):
    pass


class Fleet(Node):
    config: FleetConfig
    report: Report
    """The latest report."""
    commands: tuple[Any, ...]
    loads: list[int]
    slowdowns: dict[str, float]
    copies: dict[tuple[str, int], int]
    """The round in which each copy ends."""
    failing_copies: int
    quiet_rounds: int
    settling: Ticket

    def on_start(self) -> None:
        config = self.config
        self.loads, self.slowdowns, self.copies = list(config.loads), {}, {}
        self.commands, self.failing_copies, self.quiet_rounds = (), 0, 0
        servers = (
            ServerReport(f"s{n}", tuple(p for p, at in enumerate(config.placement) if n in at))
            for n in range(1, config.servers + 1)
        )
        self.report = Report(0, tuple(servers), config.loads)
        self.settling = self.begin(Settle())
        self.set_timer(NextRound(), ROUND // 2)

    def on_set_load(self, change: SetLoad, ticket: Ticket) -> None:
        for partition in change.partitions:
            self.loads[partition % len(self.loads)] = change.load
        self.finish(ticket, Ok())

    def on_set_slowdown(self, change: SetSlowdown, ticket: Ticket) -> None:
        self.slowdowns |= dict.fromkeys(change.servers, change.factor)
        self.finish(ticket, Ok())

    def on_fail_copies(self, change: FailCopies, ticket: Ticket) -> None:
        self.failing_copies += change.count
        self.finish(ticket, Ok())

    def on_commands(self, response: Commands, sender: Address) -> None:
        if response.round == self.report.round:
            self.commands = response.commands

    def on_next_round(self, timer: NextRound) -> None:
        state = FleetState(self.report, self.config.rules)
        self._count_quiet_round(state)
        if self.quiet_rounds > QUIET_ROUNDS:
            self.finish(self.settling, Ok())
            return
        for command in self.commands:
            state.apply(command)
        number, self.commands = self.report.round + 1, ()
        self._advance_copies(state, number)
        servers = tuple(self._report_of(state, name, number) for name in state.complete)
        self.report = Report(number, servers, tuple(self.loads))
        self.send(BALANCER, self.report)
        self.set_timer(timer, ROUND)

    def _count_quiet_round(self, state: FleetState) -> None:
        is_quiet = (
            (self.report.round - 1) * ROUND > self.config.last_change
            and not self.copies
            and all(isinstance(command, Shadow) for command in self.commands)
            and state.imbalance() is None
        )
        self.quiet_rounds = self.quiet_rounds + 1 if is_quiet else 0

    def _advance_copies(self, state: FleetState, number: int) -> None:
        for name, incoming in state.incoming.items():
            for partition in sorted(incoming):
                duration = 1 + int(3 * fraction(name, partition))
                if self.copies.setdefault((name, partition), number + duration) > number:
                    continue
                del self.copies[name, partition]
                incoming.remove(partition)
                if self.failing_copies:
                    self.failing_copies -= 1
                else:
                    state.complete[name].add(partition)

    def _report_of(self, state: FleetState, name: str, number: int) -> ServerReport:
        latency = jittered(10 * self.slowdowns.get(name, 1), 0.15, name, number)
        is_measured = name not in state.probation or name in state.shadowed
        return ServerReport(
            name,
            tuple(sorted(state.complete[name])),
            tuple(sorted(state.incoming[name])),
            name in state.probation,
            latency if is_measured else None,
        )
