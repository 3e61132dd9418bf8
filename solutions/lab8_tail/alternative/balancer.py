"""A balancer that runs several moves at once, with probation of slow servers (part E).

Moves are planned against projected loads: those that the servers will have when every move in
progress has finished. Each new move lowers the sum of the squares of these loads, so concurrent
moves cannot overshoot. The balancer remembers the source of each move. After a restart, it takes
the busiest server that has the partition as the source instead.

A server enters or leaves probation after three consecutive measurements beyond a threshold. The
gap between the two thresholds keeps a borderline server from alternating between the states.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from statistics import fmean, median

from labs.lab8_tail.fleet import (
    BalancerBase,
    Command,
    Copy,
    Drop,
    EndProbation,
    Report,
    Shadow,
    StartProbation,
)

SLOW_RATIO = 5.0
RECOVERED_RATIO = 2.5
STREAK = 3
"""The number of consecutive measurements that start or end a probation."""
TOLERANCE = 1.05
"""A server sheds load while it exceeds this multiple of the mean plus the largest partition."""


@dataclass
class Health:
    """A server's latest measurements since it last entered or left probation."""

    on_probation: bool
    ratios: list[float] = field(default_factory=list)


@dataclass
class Layout:
    """The state of the fleet, as changed by the commands of this round so far."""

    sizes: tuple[int, ...]
    """The load of one replica of each partition."""
    servers: list[str]
    probation: set[str]
    holders: list[list[str]]
    """The servers that have a complete replica of each partition."""
    copies: list[Copy]
    """The copies in progress."""

    @classmethod
    def of(cls, report: Report) -> Layout:
        """Return the state that a report describes."""
        layout = cls(report.loads, [], set(), [[] for _ in report.loads], [])
        for server in report.servers:
            layout.servers.append(server.name)
            if server.on_probation:
                layout.probation.add(server.name)
            for partition in server.partitions:
                layout.holders[partition].append(server.name)
            layout.copies += [Copy(partition, server.name) for partition in server.incoming]
        return layout

    def loads(self) -> dict[str, int]:
        """Return the load of each server's complete replicas."""
        loads = dict.fromkeys(self.servers, 0)
        for size, holders in zip(self.sizes, self.holders, strict=True):
            for name in holders:
                loads[name] += size
        return loads

    def partitions_of(self, name: str) -> list[int]:
        """Return the partitions of which the server has a complete replica."""
        return [partition for partition, holders in enumerate(self.holders) if name in holders]

    def is_served_without(self, partition: int, name: str) -> bool:
        """Return whether a serving server other than ``name`` has the partition."""
        return bool(set(self.holders[partition]) - self.probation - {name})


class Balancer(BalancerBase):
    """Moves partitions away from overloaded servers, and puts slow servers on probation."""

    health: dict[str, Health]
    sources: dict[int, str]
    """The server that each moving partition is meant to leave."""

    def on_start(self) -> None:
        self.health = {}
        self.sources = {}

    def decide(self, report: Report) -> list[Command]:
        """Return the commands for this round. The fleet executes them in order."""
        self._measure(report)
        layout = Layout.of(report)
        return [
            *self._end_probations(layout),
            *self._start_probations(layout),
            *(Shadow(name) for name in sorted(layout.probation)),
            *self._finish_moves(layout),
            *self._start_moves(layout),
        ]

    def _measure(self, report: Report) -> None:
        """Record each server's latency relative to the median of the serving servers."""
        latencies = [
            server.latency
            for server in report.servers
            if not server.on_probation and server.latency is not None
        ]
        typical = median(latencies) if latencies else 0
        for server in report.servers:
            health = self.health.get(server.name)
            if health is None or health.on_probation != server.on_probation:
                health = self.health[server.name] = Health(server.on_probation)
            if server.latency is not None and typical > 0:
                health.ratios = [*health.ratios, server.latency / typical][-STREAK:]

    def _streaks(self, on_probation: bool) -> dict[str, list[float]]:
        """Return the measurements of the servers in this state that have enough of them."""
        return {
            name: health.ratios
            for name, health in self.health.items()
            if health.on_probation == on_probation and len(health.ratios) == STREAK
        }

    def _end_probations(self, layout: Layout) -> list[EndProbation]:
        """Return the recovered servers to service."""
        streaks = self._streaks(on_probation=True)
        recovered = [name for name, ratios in streaks.items() if max(ratios) <= RECOVERED_RATIO]
        layout.probation.difference_update(recovered)
        return [EndProbation(name) for name in recovered]

    def _start_probations(self, layout: Layout) -> list[StartProbation]:
        """Put as many slow servers on probation as is safe, slowest first."""
        streaks = self._streaks(on_probation=False)
        slow = [name for name, ratios in streaks.items() if min(ratios) >= SLOW_RATIO]
        limit = len(layout.servers) * self.config.max_probation_percent // 100
        commands = []
        for name in sorted(slow, key=lambda name: streaks[name][-1], reverse=True):
            if len(layout.probation) < limit and all(
                layout.is_served_without(partition, name)
                for partition in layout.partitions_of(name)
            ):
                layout.probation.add(name)
                commands.append(StartProbation(name))
        return commands

    def _finish_moves(self, layout: Layout) -> list[Drop]:
        """Drop the surplus replicas that completed copies have created."""
        commands = []
        for partition, holders in enumerate(layout.holders):
            while len(holders) > self.config.replicas:
                spare = [name for name in holders if layout.is_served_without(partition, name)]
                source = self._source_of(partition, spare, layout.loads())
                holders.remove(source)
                commands.append(Drop(partition, source))
        return commands

    def _source_of(self, partition: int, candidates: list[str], loads: dict[str, int]) -> str:
        """Return the planned source of a move if it is a candidate, or else the busiest one."""
        planned = self.sources.get(partition)
        return max(candidates, key=lambda name: (name == planned, loads[name]))

    def _start_moves(self, layout: Layout) -> list[Copy]:
        """Fill the free copy slots with moves away from overloaded servers."""
        commands = []
        while len(layout.copies) < self.config.max_copies:
            move = self._best_move(layout, self._projected_loads(layout))
            if move is None:
                break
            source, copy = move
            self.sources[copy.partition] = source
            layout.copies.append(copy)
            commands.append(copy)
        return commands

    def _projected_loads(self, layout: Layout) -> dict[str, int]:
        """Return the load of each serving server after all moves in progress."""
        loads = layout.loads()
        for copy in layout.copies:
            source = self._source_of(copy.partition, layout.holders[copy.partition], loads)
            loads[source] -= layout.sizes[copy.partition]
            loads[copy.server] += layout.sizes[copy.partition]
        return {name: load for name, load in loads.items() if name not in layout.probation}

    def _best_move(self, layout: Layout, loads: dict[str, int]) -> tuple[str, Copy] | None:
        """Return the source and the copy of the move that evens the loads most, if any does."""
        limit = TOLERANCE * fmean(loads.values()) + max(layout.sizes, default=0)
        moving = {copy.partition for copy in layout.copies}
        best, best_gain = None, 0
        for source in (name for name, load in loads.items() if load > limit):
            for partition in layout.partitions_of(source):
                targets = [name for name in loads if name not in layout.holders[partition]]
                if partition in moving or not targets:
                    continue
                target = min(targets, key=lambda name: loads[name])
                size = layout.sizes[partition]
                # The sum of the squared loads falls by twice this amount.
                gain = size * (loads[source] - loads[target] - size)
                if gain > best_gain:
                    best, best_gain = (source, Copy(partition, target)), gain
        return best
