"""Known bugs of part 8E."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS
from distlab.grade.mutants import Mutants
from labs.lab8_tail.balancer import Balancer
from labs.lab8_tail.fleet import Copy, Drop, EndProbation, Shadow, StartProbation

mutant = Mutants("E")


@mutant("TL-S7")
class DropsBeforeCopyCompletes(Balancer):
    """The balancer counts an incoming copy as a replica, and drops the source while the copy is in progress."""

    def _finish_moves(self, report, serving):
        servers = tuple(replace(s, partitions=s.partitions + s.incoming) for s in report.servers)
        return super()._finish_moves(replace(report, servers=servers), serving)


@mutant("TL-S7")
class SuspendsLastReplica(Balancer):
    """The balancer puts a slow server on probation even if it has the only serving replica of a partition."""

    def _can_suspend(self, report, server, serving):
        return super()._can_suspend(report, replace(server, partitions=()), serving)


@mutant("TL-S7")
class RoundsProbationLimitUp(Balancer):
    """The balancer checks the share of servers on probation before it adds one, so it can exceed the limit."""

    def _can_suspend(self, report, server, serving):
        suspended = len(report.servers) - len(serving)
        is_below = 100 * suspended < self.config.max_probation_percent * len(report.servers)
        others = [other for other in serving.values() if other is not server]
        return is_below and all(any(p in s.partitions for s in others) for p in server.partitions)


@mutant("TL-S7")
class DropsOnlyServingReplica(Balancer):
    """To finish a move, the balancer drops the busiest serving replica, even if the other two are on probation."""

    def _finish_moves(self, report, serving):
        drops = []
        for drop in super()._finish_moves(report, serving):
            active = [s for s in serving.values() if drop.partition in s.partitions]
            drops.append(
                Drop(drop.partition, max(active, key=lambda s: self._load(report, s)).name)
            )
        return drops


@mutant("TL-S7")
class IgnoresCopiesInProgress(Balancer):
    """The balancer does not look at incoming partitions, so it starts the same copy again in the next round."""

    def _start_move(self, report, serving):
        servers = tuple(replace(server, incoming=()) for server in report.servers)
        return super()._start_move(replace(report, servers=servers), serving)


@mutant("TL-L6")
class BalancesPartitionCounts(Balancer):
    """The balancer equalizes the numbers of partitions instead of their loads, so a hot spot remains."""

    def decide(self, report):
        return super().decide(replace(report, loads=(1,) * len(report.loads)))


@mutant("TL-L6")
class ChasesPerfectBalance(Balancer):
    """The balancer moves a partition whenever a server is 10% above the mean, so a large one circulates forever."""

    def _start_move(self, report, serving):
        loads = {name: self._load(report, server) for name, server in serving.items()}
        busiest, idlest = max(loads, key=loads.__getitem__), min(loads, key=loads.__getitem__)
        is_even = loads[busiest] <= 1.1 * sum(loads.values()) / len(loads)
        if is_even or any(server.incoming for server in report.servers):
            return []
        movable = [p for p in serving[busiest].partitions if p not in serving[idlest].partitions]
        return [Copy(max(movable, key=report.loads.__getitem__), idlest)]


@mutant("TL-L6")
class ForgetsMovesOnRestart(Balancer):
    """The balancer finishes only the moves that it remembers, so a restart leaves an extra replica behind."""

    started: frozenset[int] = frozenset()

    def _start_move(self, report, serving):
        copies = super()._start_move(report, serving)
        self.started |= {copy.partition for copy in copies}
        return copies

    def _finish_moves(self, report, serving):
        return [d for d in super()._finish_moves(report, serving) if d.partition in self.started]


@mutant("TL-L6")
class WaitsForFailedCopy(Balancer):
    """The balancer waits for its copy to complete before it starts another, and never notices that it has failed."""

    is_moving: bool = False

    def _start_move(self, report, serving):
        copies = [] if self.is_moving else super()._start_move(report, serving)
        self.is_moving |= bool(copies)
        return copies

    def _finish_moves(self, report, serving):
        drops = super()._finish_moves(report, serving)
        self.is_moving &= not drops
        return drops


@mutant("TL-L7")
class SendsNoShadowRequests(Balancer):
    """A server on probation gets no shadow requests, so the balancer never learns that it has recovered."""

    def decide(self, report):
        return [command for command in super().decide(report) if not isinstance(command, Shadow)]


@mutant("TL-L7")
class SpikesAddUp(Balancer):
    """A healthy round does not reset the count of slow rounds, so separate spikes start a probation."""

    def _update_streak(self, server, typical):
        before = self.streaks[server.name]
        super()._update_streak(server, typical)
        if not server.on_probation:
            self.streaks[server.name] = max(before, self.streaks[server.name])


@mutant("TL-L7")
class ComparesWithMeanLatency(Balancer):
    """The balancer compares a server with the mean latency, which the slow servers themselves raise."""

    mean: float = 0

    def _update_probation(self, report, serving):
        self.mean = sum(server.latency or 0 for server in serving.values()) / len(serving)
        return super()._update_probation(report, serving)

    def _update_streak(self, server, typical):
        super()._update_streak(server, self.mean)


@mutant("TL-L7")
class FixedLatencyThreshold(Balancer):
    """A server counts as slow above 50 ms, so the balancer removes capacity when all servers slow down."""

    def _update_streak(self, server, typical):
        super()._update_streak(server, 10 * MS)


@mutant("TL-L7")
class RestartEndsProbation(Balancer):
    """The balancer keeps the slow servers in its memory, so after a restart it ends their probation."""

    suspended: frozenset[str] = frozenset()

    def decide(self, report):
        commands = super().decide(report)
        self.suspended |= {c.server for c in commands if isinstance(c, StartProbation)}
        unknown = [s for s in report.servers if s.on_probation and s.name not in self.suspended]
        return commands + [EndProbation(server.name) for server in unknown]
