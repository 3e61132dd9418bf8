"""Mutants of part 2E with bugs in the controller: failover, and when decisions are committed and announced."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Ok, Ticket
from distlab.grade.mutants import Mutants
from labs.lab2_log.brokers import Alive, AlterPartition, Heard, PartitionAltered
from labs.lab2_log.controller import CLUSTER_KEY, Controller, Tend
from labs.lab2_log.metadata import Command, ElectPreferred, Fence, Prefer, decoded, encoded
from labs.lab2_log.quorum import Cas, Put
from labs.lab2_log.raft import Raft

mutant = Mutants("E")


@mutant("RL-S7", code="2E-m23", source="controller epochs: a zombie controller's older command")
class SaysFirst(Controller):
    """The controller announces a decision before the quorum has committed it. If it is deposed, its successor may
    decide differently for the same version.
    """

    def write_next_decision(self) -> None:
        super().write_next_decision()
        if self.pending_metadata is not None and self.committed_metadata is not None:
            self.committed_metadata, self.cluster = (
                self.pending_metadata,
                decoded(self.pending_metadata),
            )
            self.pending_metadata = None
            self.announce_partition_states()
            self.reply_to_decided_requests()

    def observe_quorum(self) -> None:
        text, cluster = self.committed_metadata, self.cluster
        super().observe_quorum()
        if self.is_active and text is not None:
            self.committed_metadata, self.cluster = text, cluster


@mutant("RL-S7")
class ResignsOnlyInNewTerm(Controller):
    """The controller resigns only when the Raft term changes, so it stays active after it has lost its quorum."""

    def observe_quorum(self) -> None:
        status = Raft.probe(self)
        if status.role == "leader" or status.term != self.controller_epoch:
            super().observe_quorum()


@mutant("RL-S7")
class StartsFromNothing(Controller):
    """A newly active controller starts from the initial cluster state instead of the committed one."""

    def become_active(self) -> None:
        if self.committed_metadata is not None:
            before, self.committed_metadata = (
                self.committed_metadata,
                encoded(self.initial_cluster()),
            )
            self.write_to_quorum(Cas(CLUSTER_KEY, before, self.committed_metadata))
            self.cluster = self.initial_cluster()
        super().become_active()


@mutant("RL-S7")
class AnswersBeforeItIsDecided(Controller):
    """The controller replies to AlterPartition before the quorum has committed the change. If it is deposed, the
    leader uses an ISR that was never committed.
    """

    def write_next_decision(self) -> None:
        super().write_next_decision()
        if self.pending_metadata is not None:
            cluster, self.cluster = self.cluster, decoded(self.pending_metadata)
            self.reply_to_decided_requests()
            self.cluster = cluster


@mutant("RL-L2")
class HasHeardNobody(Controller):
    """A newly active controller fences every broker, because it has not yet received their heartbeats."""

    def become_active(self) -> None:
        super().become_active()
        self.last_broker_heartbeat = dict.fromkeys(self.cluster.brokers, 0)


@mutant("RL-L4")
class NeverFences(Controller):
    """The controller never fences a broker, so a failed leader is never replaced."""

    def queue_decision(self, command: Command) -> None:
        if not isinstance(command, Fence):
            super().queue_decision(command)


@mutant("RL-L4")
class TellsOnce(Controller):
    """The controller never resends LeaderAndIsr, so after a lost message a broker never learns that it is the
    leader.
    """

    def announce_partition_states(self) -> None:
        super().announce_partition_states()
        for name, state in self.cluster.partitions.items():
            for broker, known in self.cluster.brokers.items():
                self.acknowledged_versions[broker, known.life, name] = state.version


@mutant("RL-C2")
class TellsForEver(Controller):
    """The controller ignores ``Heard`` acknowledgements, so it resends LeaderAndIsr forever."""

    def on_heard(self, word: Heard, sender: Address) -> None:
        pass


@mutant("RL-L1")
class HasHeardInAnotherLife(Controller):
    """The controller counts acknowledgements from a broker's earlier incarnation, so a restarted broker never
    receives the partition state.
    """

    def on_heard(self, word: Heard, sender: Address) -> None:
        known = self.cluster.brokers.get(sender)
        for life in (*known.former, known.life, word.life) if known else (word.life,):
            super().on_heard(Heard(word.partition, word.version, life), sender)

    def on_alive(self, word: Alive, sender: Address) -> None:
        for (broker, _, partition), version in list(self.acknowledged_versions.items()):
            if broker == sender:
                key = (sender, word.life, partition)
                self.acknowledged_versions[key] = max(
                    self.acknowledged_versions.get(key, -1), version
                )
        super().on_alive(word, sender)


@mutant("RL-C2")
class WritesHeartbeats(Controller):
    """The controller writes every broker heartbeat to the quorum's log."""

    def on_alive(self, word: Alive, sender: Address) -> None:
        super().on_alive(word, sender)
        if self.is_active:
            self.write_to_quorum(Put(f"last/{sender}", str(self.monotonic())))


@mutant("RL-S7")
class KeepsItToItself(Controller):
    """The controller writes only its first decision to the quorum and keeps the rest in memory, so a failover loses
    them.
    """

    def write_next_decision(self) -> None:
        if self.committed_metadata is None or not self.queued_decisions:
            super().write_next_decision()
            return
        self.write_to_quorum = lambda operation: None  # type: ignore[method-assign]
        super().write_next_decision()
        del self.write_to_quorum
        if self.pending_metadata is not None:
            self.committed_metadata, self.cluster = (
                self.pending_metadata,
                decoded(self.pending_metadata),
            )
            self.pending_metadata = None
            self.announce_partition_states()
            self.reply_to_decided_requests()

    def observe_quorum(self) -> None:
        text, cluster = self.committed_metadata, self.cluster
        super().observe_quorum()
        if self.is_active and text is not None:
            self.committed_metadata, self.cluster = text, cluster


@mutant("RL-L4")
class WaitsForItsLastWord(Controller):
    """A deposed controller keeps its pending write, and waits for it forever when it becomes active again."""

    def resign_as_controller(self) -> None:
        written = getattr(self, "pending_metadata", None)
        super().resign_as_controller()
        self.pending_metadata = written


@mutant("RL-L4")
class HeardOfOne(Controller):
    """The controller tracks one acknowledged version per broker instead of one per partition, so it skips updates
    for partitions with lower versions.
    """

    def on_heard(self, word: Heard, sender: Address) -> None:
        for name in self.cluster.partitions:
            super().on_heard(structs.replace(word, partition=name), sender)


@mutant("RL-L4")
class NeverTellsTheOperator(Controller):
    """The controller carries out ElectPreferred but never replies to the operator."""

    def reply_to_decided_requests(self) -> None:
        self.pending_elect_requests = []
        super().reply_to_decided_requests()


@mutant("RL-L4", kind="safety", source="kafka-leader-election, KIP-460")
class TellsTheOperatorAtOnce(Controller):
    """The controller replies to ElectPreferred before holding the election, so the operator gets the old leader."""

    def on_elect_preferred(self, wanted: ElectPreferred, ticket: Ticket) -> None:
        if self.is_active and wanted.partition in self.cluster.partitions:
            self.finish(ticket, Ok(self.cluster.partitions[wanted.partition].leader))
            self.queue_decision(Prefer(wanted.partition))
        else:
            super().on_elect_preferred(wanted, ticket)


@mutant("RL-L4", kind="safety")
class AnyDecisionWillDo(Controller):
    """The controller replies to ElectPreferred when an earlier decision commits, before the election itself has
    been committed.
    """

    has_written: bool

    def write_next_decision(self) -> None:
        if self.pending_metadata is None and self.pending_elect_requests and self.has_written:
            self.reply_to_decided_requests()
        super().write_next_decision()
        self.has_written = self.pending_metadata is not None

    def resign_as_controller(self) -> None:
        super().resign_as_controller()
        self.has_written = False


@mutant("RL-L2")
class BlamesTheBrokers(Controller):
    """After a pause, the controller treats the paused time as missed heartbeats and fences every broker."""

    def on_tend(self, timer: Tend) -> None:
        self.last_session_check = self.monotonic()
        super().on_tend(timer)


@mutant("RL-L2")
class HasNoPatience(Controller):
    """The controller fences a broker after half the session timeout, so a brief network delay changes leaders."""

    def on_tend(self, timer: Tend) -> None:
        super().on_tend(timer)
        for broker, known in self.cluster.brokers.items() if self.is_active else ():
            if (
                self.monotonic() - self.last_broker_heartbeat.get(broker, self.monotonic())
                > self.config.session // 2
            ):
                self.queue_decision(Fence(broker, known.life))


@mutant("RL-L4")
class LeavesThemWaiting(Controller):
    """A deposed controller drops pending ElectPreferred requests without replying."""

    def resign_as_controller(self) -> None:
        self.pending_elect_requests = []
        super().resign_as_controller()


@mutant("RL-S7")
class StandbyAnswers(Controller):
    """An inactive controller replies to AlterPartition with its own, possibly stale, state."""

    def on_alter_partition(self, request: AlterPartition, sender: Address) -> None:
        super().on_alter_partition(request, sender)
        if not self.is_active and request.partition in self.cluster.partitions:
            state = self.cluster.partitions[request.partition]
            self.send(sender, PartitionAltered(request.id, state))


@mutant("RL-L2")
class RemembersItsFormerOffice(Controller):
    """A controller that becomes active again uses heartbeat times from its previous term, so it fences healthy
    brokers.
    """

    def resign_as_controller(self) -> None:
        last = getattr(self, "last_broker_heartbeat", {})
        super().resign_as_controller()
        self.last_broker_heartbeat = last

    def become_active(self) -> None:
        last = self.last_broker_heartbeat
        super().become_active()
        self.last_broker_heartbeat |= last


@mutant("RL-S9")
class AnswersNoLeader(Controller):
    """The controller processes AlterPartition but never replies to it."""

    def reply_to_decided_requests(self) -> None:
        self.pending_alter_requests = {}
        super().reply_to_decided_requests()


@mutant("RL-L4")
class HearsEchoes(Controller):
    """The controller counts late heartbeats from a broker's earlier incarnation, so it does not replace a failed
    leader while they arrive.
    """

    def on_alive(self, word: Alive, sender: Address) -> None:
        super().on_alive(word, sender)
        self.last_broker_heartbeat[sender] = self.monotonic()


@mutant("RL-L4")
class EndsItTwice(Controller):
    """A deposed controller fails a pending ElectPreferred but keeps its ticket, and later finishes it a second
    time.
    """

    def resign_as_controller(self) -> None:
        electing = self.pending_elect_requests
        super().resign_as_controller()
        self.pending_elect_requests = electing


@mutant("RL-C2", kind="cost")
class HearsTheFirstVersions(Controller):
    """The controller stops recording ``Heard`` once the leader has changed, so it resends later decisions forever."""

    def on_heard(self, word: Heard, sender: Address) -> None:
        if self.cluster.partitions[word.partition].leader_epoch < 2:
            super().on_heard(word, sender)


@mutant("RL-L2")
class DefaultSessionTimeout(Controller):
    """The controller fences a broker after the default of 200 ms instead of the configured session timeout."""

    def on_tend(self, timer: Tend) -> None:
        config, self.config = self.config, structs.replace(self.config, session=200 * MS)
        super().on_tend(timer)
        self.config = config


@mutant("RL-L4")
class SessionsOnTheWallClock(Controller):
    """The controller measures session timeouts on the wall clock, so it does not fence a failed leader after the
    clock has been set back.
    """

    def monotonic(self) -> int:
        return self.now()


@mutant("RL-L4")
class FinishesOnlyTheLastElection(Controller):
    """A deposed controller finishes only the latest of its pending ElectPreferred operations."""

    def resign_as_controller(self) -> None:
        self.pending_elect_requests = self.pending_elect_requests[-1:]
        super().resign_as_controller()
