"""Bugs of the controllers round the decisions: who decides, when it is decided, who is told."""

from __future__ import annotations

from msgspec import structs

from distlab.core import Address, Ok, Ticket
from distlab.grade.mutants import Mutants
from labs.lab2_log.brokers import Alive, AlterPartition, Heard, PartitionAltered
from labs.lab2_log.controller import CLUSTER, Controller, Tend
from labs.lab2_log.metadata import Command, ElectPreferred, Fence, Prefer, decoded, encoded
from labs.lab2_log.quorum import Cas, Put

mutant = Mutants("E")


@mutant("RL-S7", code="2E-m23", source="controller epochs: a zombie controller's older command")
class SaysFirst(Controller):
    """The controller announces a decision before the quorum has committed it. If it is deposed, its successor may
    decide differently for the same version.
    """

    def decide(self) -> None:
        super().decide()
        if self.written is not None and self.text is not None:
            self.text, self.cluster = self.written, decoded(self.written)
            self.written = None
            self.tell()
            self.answer()

    def look(self) -> None:
        text, cluster = self.text, self.cluster
        super().look()
        if self.is_active and text is not None:
            self.text, self.cluster = text, cluster


@mutant("RL-S7")
class StartsFromNothing(Controller):
    """A newly active controller starts from the initial cluster state instead of the committed one."""

    def become_active(self) -> None:
        if self.text is not None:
            before, self.text = self.text, encoded(self.beginning())
            self.write(Cas(CLUSTER, before, self.text))
            self.cluster = self.beginning()
        super().become_active()


@mutant("RL-S7")
class AnswersBeforeItIsDecided(Controller):
    """The controller replies to AlterPartition before the quorum has committed the change. If it is deposed, the
    leader uses an ISR that was never committed.
    """

    def decide(self) -> None:
        super().decide()
        if self.written is not None:
            cluster, self.cluster = self.cluster, decoded(self.written)
            self.answer()
            self.cluster = cluster


@mutant("RL-L2")
class HasHeardNobody(Controller):
    """A newly active controller fences every broker, because it has not yet received their heartbeats."""

    def become_active(self) -> None:
        super().become_active()
        self.last = dict.fromkeys(self.cluster.brokers, 0)


@mutant("RL-L4")
class NeverFences(Controller):
    """The controller never fences a broker, so a failed leader is never replaced."""

    def wish(self, command: Command) -> None:
        if not isinstance(command, Fence):
            super().wish(command)


@mutant("RL-L4")
class TellsOnce(Controller):
    """The controller never resends LeaderAndIsr, so after a lost message a broker never learns that it is the
    leader.
    """

    def tell(self) -> None:
        super().tell()
        for name, state in self.cluster.partitions.items():
            for broker, known in self.cluster.brokers.items():
                self.heard[broker, known.life, name] = state.version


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
        for (broker, _, partition), version in list(self.heard.items()):
            if broker == sender:
                key = (sender, word.life, partition)
                self.heard[key] = max(self.heard.get(key, -1), version)
        super().on_alive(word, sender)


@mutant("RL-C2")
class WritesHeartbeats(Controller):
    """The controller writes every broker heartbeat to the quorum's log."""

    def on_alive(self, word: Alive, sender: Address) -> None:
        super().on_alive(word, sender)
        if self.is_active:
            self.write(Put(f"last/{sender}", str(self.monotonic())))


@mutant("RL-S7")
class KeepsItToItself(Controller):
    """The controller writes only its first decision to the quorum and keeps the rest in memory, so a failover loses
    them.
    """

    def decide(self) -> None:
        if self.text is None or not self.wishes:
            super().decide()
            return
        self.write = lambda operation: None  # type: ignore[method-assign]
        super().decide()
        del self.write
        if self.written is not None:
            self.text, self.cluster = self.written, decoded(self.written)
            self.written = None
            self.tell()
            self.answer()

    def look(self) -> None:
        text, cluster = self.text, self.cluster
        super().look()
        if self.is_active and text is not None:
            self.text, self.cluster = text, cluster


@mutant("RL-L4")
class WaitsForItsLastWord(Controller):
    """A deposed controller keeps its pending write, and waits for it forever when it becomes active again."""

    def leave_office(self) -> None:
        written = getattr(self, "written", None)
        super().leave_office()
        self.written = written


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

    def answer(self) -> None:
        self.electing = []
        super().answer()


@mutant("RL-L4", kind="safety", source="kafka-leader-election, KIP-460")
class TellsTheOperatorAtOnce(Controller):
    """The controller replies to ElectPreferred before holding the election, so the operator gets the old leader."""

    def on_elect_preferred(self, wanted: ElectPreferred, ticket: Ticket) -> None:
        if self.is_active and wanted.partition in self.cluster.partitions:
            self.finish(ticket, Ok(self.cluster.partitions[wanted.partition].leader))
            self.wish(Prefer(wanted.partition))
        else:
            super().on_elect_preferred(wanted, ticket)


@mutant("RL-L4", kind="safety")
class AnyDecisionWillDo(Controller):
    """The controller replies to ElectPreferred when an earlier decision commits, before the election itself has
    been committed.
    """

    has_written: bool

    def decide(self) -> None:
        if self.written is None and self.electing and self.has_written:
            self.answer()
        super().decide()
        self.has_written = self.written is not None

    def leave_office(self) -> None:
        super().leave_office()
        self.has_written = False


@mutant("RL-L2")
class BlamesTheBrokers(Controller):
    """After a pause, the controller treats the paused time as missed heartbeats and fences every broker."""

    def on_tend(self, timer: Tend) -> None:
        self.tended = self.monotonic()
        super().on_tend(timer)


@mutant("RL-L2")
class HasNoPatience(Controller):
    """The controller fences a broker after half the session timeout, so a brief network delay changes leaders."""

    def on_tend(self, timer: Tend) -> None:
        super().on_tend(timer)
        for broker, known in self.cluster.brokers.items() if self.is_active else ():
            if (
                self.monotonic() - self.last.get(broker, self.monotonic())
                > self.config.session // 2
            ):
                self.wish(Fence(broker, known.life))


@mutant("RL-L4")
class LeavesThemWaiting(Controller):
    """A deposed controller drops pending ElectPreferred requests without replying."""

    def leave_office(self) -> None:
        self.electing = []
        super().leave_office()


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

    def leave_office(self) -> None:
        last = getattr(self, "last", {})
        super().leave_office()
        self.last = last

    def become_active(self) -> None:
        last = self.last
        super().become_active()
        self.last |= last


@mutant("RL-S9")
class AnswersNoLeader(Controller):
    """The controller processes AlterPartition but never replies to it."""

    def answer(self) -> None:
        self.alterations = {}
        super().answer()


@mutant("RL-L4")
class HearsEchoes(Controller):
    """The controller counts late heartbeats from a broker's earlier incarnation, so it does not replace a failed
    leader while they arrive.
    """

    def on_alive(self, word: Alive, sender: Address) -> None:
        super().on_alive(word, sender)
        self.last[sender] = self.monotonic()


@mutant("RL-L4")
class EndsItTwice(Controller):
    """A deposed controller fails a pending ElectPreferred but keeps its ticket, and later finishes it a second
    time.
    """

    def leave_office(self) -> None:
        electing = self.electing
        super().leave_office()
        self.electing = electing


@mutant("RL-C2", kind="cost")
class HearsTheFirstVersions(Controller):
    """The controller stops recording ``Heard`` once the leader has changed, so it resends later decisions forever."""

    def on_heard(self, word: Heard, sender: Address) -> None:
        if self.cluster.partitions[word.partition].leader_epoch < 2:
            super().on_heard(word, sender)
