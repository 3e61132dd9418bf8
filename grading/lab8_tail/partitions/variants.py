"""Correct balancers that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.grade.mutants import Variants
from labs.lab8_tail.balancer import STREAK, Balancer
from labs.lab8_tail.fleet import Copy, Drop, Shadow

variant = Variants("E")


def _is_moving(report):
    return any(server.incoming for server in report.servers)


@variant()
class SeveralMovesAtOnce(Balancer):
    """Plans up to ``max_copies`` moves of different partitions, each against the state after the previous ones."""

    def _start_move(self, report, serving):
        copies, planned = list[Copy](), dict(serving)
        while len(copies) < self.config.max_copies and (
            move := super()._start_move(report, planned)
        ):
            partition, target = move[0].partition, planned[move[0].server]
            if any(copy.partition == partition for copy in copies):
                break
            source = max(planned.values(), key=lambda server: self._load(report, server))
            remaining = tuple(p for p in source.partitions if p != partition)
            planned[source.name] = replace(source, partitions=remaining)
            planned[target.name] = replace(target, partitions=(*target.partitions, partition))
            copies += move
        return copies


@variant()
class MovesWhileItHelps(Balancer):
    """Keeps moving partitions for as long as a move narrows the gap between the busiest and the idlest server."""

    def _start_move(self, report, serving):
        by_load = sorted(serving.values(), key=lambda server: self._load(report, server))
        idlest, busiest = by_load[0], by_load[-1]
        gap = self._load(report, busiest) - self._load(report, idlest)
        movable = [p for p in busiest.partitions if p not in idlest.partitions]
        useful = [p for p in movable if 0 < report.loads[p] < gap]
        if _is_moving(report) or not useful:
            return []
        return [Copy(min(useful, key=lambda p: abs(2 * report.loads[p] - gap)), idlest.name)]


@variant()
class MovesSmallestPartition(Balancer):
    """Moves the smallest partition that has any load, and stops as soon as the goal is met."""

    def _start_move(self, report, serving):
        loads = {name: self._load(report, server) for name, server in serving.items()}
        busiest, idlest = max(loads, key=loads.__getitem__), min(loads, key=loads.__getitem__)
        limit = 1.1 * sum(loads.values()) / len(loads) + max(report.loads)
        if _is_moving(report) or loads[busiest] <= limit:
            return []
        movable = set(serving[busiest].partitions) - set(serving[idlest].partitions)
        return [Copy(min((report.loads[p], p) for p in movable if report.loads[p])[1], idlest)]


@variant()
class DropsFromProbationFirst(Balancer):
    """Finishes a move by dropping the replica of a server on probation, if the partition has one."""

    def _finish_moves(self, report, serving):
        drops = []
        for drop in super()._finish_moves(report, serving):
            holders = [s.name for s in report.servers if drop.partition in s.partitions]
            source = next((name for name in holders if name not in serving), drop.server)
            drops.append(Drop(drop.partition, source))
        return drops


@variant()
class ShadowsEveryThirdRound(Balancer):
    """Sends shadow requests only in every third round."""

    def decide(self, report):
        commands = super().decide(report)
        return [c for c in commands if report.round % 3 == 0 or not isinstance(c, Shadow)]


@variant()
class EagerProbation(Balancer):
    """Starts a probation after two rounds above three times the median, and ends it after one round below that."""

    def _update_streak(self, server, typical):
        if server.latency is None:
            return
        if server.on_probation:
            self.streaks[server.name] = STREAK * (server.latency < 3 * typical)
        else:
            streak = self.streaks[server.name] + STREAK / 2
            self.streaks[server.name] = streak * (server.latency > 3 * typical)


@variant()
class ReluctantProbation(Balancer):
    """Starts a probation after five rounds at ten times the median, and ends it after five at twice the median."""

    def _update_streak(self, server, typical):
        if server.latency is not None:
            slowdown = server.latency / typical
            continues = slowdown <= 2 if server.on_probation else slowdown >= 10
            self.streaks[server.name] = (self.streaks[server.name] + STREAK / 4.5) * continues


@variant()
class SmoothsRecovery(Balancer):
    """Ends a probation when an exponentially weighted moving average of the shadow latencies is low enough."""

    averages: dict[str, float]

    def on_start(self):
        super().on_start()
        self.averages = {}

    def _update_streak(self, server, typical):
        if not server.on_probation:
            self.averages.pop(server.name, None)
            super()._update_streak(server, typical)
        elif server.latency is not None:
            previous = self.averages.get(server.name, server.latency)
            self.averages[server.name] = 0.4 * previous + 0.6 * server.latency
            self.streaks[server.name] = STREAK * (self.averages[server.name] < 3 * typical)
