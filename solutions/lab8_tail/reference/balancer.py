"""A balancer for micro-partitions, with probation of slow servers (part E).

Each server holds many small partitions, so load can move in small steps. A move has two steps: copy the partition,
and drop a replica once the copy is complete. Every report describes the whole fleet, so a balancer that decides from
the report rather than from its memory also finishes the moves that it began before a crash.
"""

from __future__ import annotations

from collections import Counter
from statistics import median

from labs.lab8_tail.fleet import (
    BalancerBase,
    Command,
    Copy,
    Drop,
    EndProbation,
    Report,
    ServerReport,
    Shadow,
    StartProbation,
)

# BEGIN SOLUTION 8E: add any constants that you need
SLOW, HEALTHY = 5, 3
"""A server is slow above ``SLOW`` times the median latency, and healthy below ``HEALTHY`` times the median."""
STREAK = 3
"""The number of consecutive measurements that start or end a probation."""
# END SOLUTION


class Balancer(BalancerBase):
    """Moves partitions away from overloaded servers, and puts slow servers on probation."""

    # BEGIN SOLUTION 8E: declare your fields
    streaks: Counter[str]
    """For each server, the consecutive measurements that call for starting or ending its probation."""
    # END SOLUTION

    def on_start(self) -> None:
        # BEGIN SOLUTION 8E: initialize your fields
        self.streaks = Counter()
        # END SOLUTION

    def decide(self, report: Report) -> list[Command]:
        """Return the commands for this round. The fleet executes them in order."""
        # BEGIN SOLUTION 8E: start and end probations, finish moves, and start new moves
        serving = {server.name: server for server in report.servers if not server.on_probation}
        commands = self._update_probation(report, serving)
        if drops := self._finish_moves(report, serving):
            return commands + drops
        return commands + self._start_move(report, serving)
        # END SOLUTION

    # BEGIN SOLUTION 8E: add any helper methods that you need
    def _update_probation(self, report: Report, serving: dict[str, ServerReport]) -> list[Command]:
        """Return the commands for probations, and update ``serving`` to the state after them."""
        typical = median(server.latency or 0 for server in serving.values())
        commands: list[Command] = []
        for server in report.servers:
            self._update_streak(server, typical)
            is_due = self.streaks[server.name] >= STREAK
            if is_due and server.on_probation:
                commands.append(EndProbation(server.name))
                serving[server.name], self.streaks[server.name] = server, 0
            elif is_due and self._can_suspend(report, server, serving):
                commands.append(StartProbation(server.name))
                del serving[server.name], self.streaks[server.name]
            if server.name not in serving:
                commands.append(Shadow(server.name))
        return commands

    def _update_streak(self, server: ServerReport, typical: float) -> None:
        if server.latency is None:
            return
        if server.on_probation:
            continues = server.latency < HEALTHY * typical
        else:
            continues = server.latency > SLOW * typical
        self.streaks[server.name] = self.streaks[server.name] + 1 if continues else 0

    def _can_suspend(
        self, report: Report, server: ServerReport, serving: dict[str, ServerReport]
    ) -> bool:
        limit = len(report.servers) * self.config.max_probation_percent // 100
        others = [other for other in serving.values() if other.name != server.name]
        available = {partition for other in others for partition in other.partitions}
        return len(report.servers) - len(others) <= limit and set(server.partitions) <= available

    def _finish_moves(self, report: Report, serving: dict[str, ServerReport]) -> list[Drop]:
        """Drop one replica of each partition that has too many, preferably from its busiest serving server."""
        drops: list[Drop] = []
        copies = Counter(partition for server in report.servers for partition in server.partitions)
        for partition in [p for p, count in copies.items() if count > self.config.replicas]:
            holders = [server for server in report.servers if partition in server.partitions]
            active = [server for server in holders if server.name in serving]
            candidates = active if len(active) > 1 else [s for s in holders if s not in active]
            source = max(candidates, key=lambda server: self._load(report, server))
            drops.append(Drop(partition, source.name))
        return drops

    def _start_move(self, report: Report, serving: dict[str, ServerReport]) -> list[Copy]:
        """Copy a partition from the busiest server to the idlest one. One move at a time cannot overshoot."""
        if any(server.incoming for server in report.servers):
            return []
        loads = {name: self._load(report, server) for name, server in serving.items()}
        busiest, idlest = max(loads, key=loads.__getitem__), min(loads, key=loads.__getitem__)
        if loads[busiest] <= sum(loads.values()) / len(loads) + max(report.loads):
            return []
        movable = [p for p in serving[busiest].partitions if p not in serving[idlest].partitions]
        return [Copy(max(movable, key=report.loads.__getitem__), idlest)]

    def _load(self, report: Report, server: ServerReport) -> int:
        return sum(report.loads[partition] for partition in server.partitions)

    # END SOLUTION
