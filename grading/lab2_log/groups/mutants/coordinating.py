"""Bugs of part G2: fences with holes, promises that are not in the log, members that are waited for or thrown out."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address
from distlab.grade.mutants import Mutants
from labs.lab2_log.coordinator import (
    COMPLETING,
    EMPTY,
    PREPARING,
    STABLE,
    Coordinator,
    Group,
    GroupMember,
    RebalanceDue,
    Session,
)
from labs.lab2_log.group_log import Entry, GroupRecord, Lead, OffsetRecord
from labs.lab2_log.groups import (
    INCONSISTENT_PROTOCOL,
    NONE,
    REBALANCE_IN_PROGRESS,
    UNKNOWN_MEMBER,
    Assigned,
    Heartbeat,
    HeartbeatAnswer,
    Joined,
    JoinGroup,
    LeaveGroup,
    OffsetCommit,
    OffsetCommitted,
    Position,
    SyncGroup,
)

mutant = Mutants("G2")


@mutant("CG-S2", code="m3", source="KIP-447, KIP-1251")
class AnyGeneration(Coordinator):
    """Members are asked for their names, not for their generation: a zombie that joins again is let in with what it
    knew, and puts the offset back behind what others have processed."""

    def may_not_commit(self, group: Group, ask: OffsetCommit) -> str:
        return NONE if ask.member in group.members else UNKNOWN_MEMBER


@mutant("CG-S2", source="KIP-447")
class AnybodyCommits(Coordinator):
    """Whoever names the group may commit: a zombie that was thrown out overwrites its successor."""

    def may_not_commit(self, group: Group, ask: OffsetCommit) -> str:
        return NONE

    def note_speaking(self, group: Group, member: GroupMember) -> None:
        if member in group.members.values():
            super().note_speaking(group, member)

    def on_offset_commit(self, ask: OffsetCommit, sender: Address) -> None:
        group = self.groups.get(ask.group)
        if group is not None and ask.member not in group.members and not self.refusal():
            group.unanswered[ask.member, ask.id] = sender
            self.journal.write(self, OffsetRecord(group.name, ask.positions, ask.member, ask.id))
        else:
            super().on_offset_commit(ask, sender)


@mutant("CG-S2")
class NoCommitInARebalance(Coordinator):
    """Takes no commits from the moment in which a rebalance begins: what was processed meanwhile is read again."""

    def may_not_commit(self, group: Group, ask: OffsetCommit) -> str:
        error = super().may_not_commit(group, ask)
        return REBALANCE_IN_PROGRESS if not error and group.state == PREPARING else error


@mutant("CG-S1")
class AnyAssignment(Coordinator):
    """Takes the assignment that is in the log now for the one that it waits for. It is of the generation before."""

    def written(self, record: Entry) -> None:
        group = self.groups[record.group]
        if isinstance(record, GroupRecord) and group.state == COMPLETING:
            record = structs.replace(record, generation=group.generation)
        super().written(record)


@mutant("CG-L4")
class OnlyTheHeartCounts(Coordinator):
    """Knows that a member lives by its heartbeats, and by no commit: who commits is thrown out as silent."""

    is_commit: bool

    def on_start(self) -> None:
        self.is_commit = False
        super().on_start()

    def on_offset_commit(self, ask: OffsetCommit, sender: Address) -> None:
        self.is_commit = True
        super().on_offset_commit(ask, sender)
        self.is_commit = False

    def note_speaking(self, group: Group, member: GroupMember) -> None:
        if not self.is_commit:
            super().note_speaking(group, member)


@mutant("CG-L4")
class TheHastiestCounts(Coordinator):
    """Waits in a rebalance for as long as the member that needs least: the others are out."""

    def prepare(self, group: Group) -> None:
        least = min((m.rebalance_timeout for m in group.members.values()), default=0)
        for member in group.members.values():
            member.rebalance_timeout = least
        super().prepare(group)


@mutant("CG-L4")
class LeavesTwice(Coordinator):
    """Takes each LeaveGroup for news: an echo of one throws a member out that has come back."""

    def on_leave_group(self, ask: LeaveGroup, sender: Address) -> None:
        group = self.groups.get(ask.group)
        member = group.members.get(ask.member) if group is not None else None
        if group is not None and member is not None and ask.id < member.join:
            self.remove(group, ask.member)
        super().on_leave_group(ask, sender)


@mutant("CG-L1")
class WatchesWhoSpeaks(Coordinator):
    """Learns from the log who the members are, and watches them when they speak: one that is dead stays for ever."""

    def take_over(self) -> None:
        """Nobody is watched yet."""


@mutant("CG-S1", kind="liveness")
class OneAssignorForEver(Coordinator):
    """A group keeps its assignor when its last member has left: all are stopped for an upgrade, and none gets in."""

    def on_join_group(self, ask: JoinGroup, sender: Address) -> None:
        group = self.groups.get(ask.group)
        if not self.refusal() and group is not None and group.assignor not in ("", ask.assignor):
            self.send(sender, Joined(ask.id, INCONSISTENT_PROTOCOL))
        else:
            super().on_join_group(ask, sender)


@mutant("CG-S1")
class AnswersCommitsFirst(Coordinator):
    """Acknowledges a commit, and writes it down then. Another coordinator has never heard of it."""

    def on_offset_commit(self, ask: OffsetCommit, sender: Address) -> None:
        super().on_offset_commit(ask, sender)
        group = self.groups.get(ask.group)
        if group is not None and group.unanswered.pop((ask.member, ask.id), False):
            self.send(sender, OffsetCommitted(ask.id))


@mutant("CG-S1")
class SharesFirst(Coordinator):
    """Tells the members what they get, and writes it down then: after a fail-over the next leader decides otherwise, in
    the same generation."""

    def on_sync_group(self, ask: SyncGroup, sender: Address) -> None:
        super().on_sync_group(ask, sender)
        group = self.groups.get(ask.group)
        if group is not None and group.is_writing and group.state == COMPLETING:
            self.written(self.record_of(group, ask.assignment))


@mutant("CG-S3")
class ForgetsOffsets(Coordinator):
    """Reads the members from the log, and not the offsets: all begin anew after a fail-over."""

    def read(self, record: Entry) -> None:
        if not isinstance(record, OffsetRecord):
            super().read(record)


@mutant("CG-L2", kind="cost")
class ForgetsMembers(Coordinator):
    """Reads the offsets from the log, and not the members: after a fail-over all have to join again, at once."""

    def read(self, record: Entry) -> None:
        if isinstance(record, OffsetRecord):
            super().read(record)


@mutant("CG-S3")
class ServesAtOnce(Coordinator):
    """Answers before it has read the log: nothing is committed, as far as it knows."""

    def refusal(self) -> str:
        return NONE if self.journal.leads(self) else super().refusal()


@mutant("CG-S3")
class EchoesCount(Coordinator):
    """Every commit counts that arrives, the older one behind the newer one too."""

    def is_overtaken(self, group: Group, position: Position, ask: OffsetCommit) -> bool:
        return False


@mutant("CG-S3")
class EchoesOfTheLogCount(Coordinator):
    """Knows which commits it has had; after a fail-over it knows none."""

    def read(self, record: Entry) -> None:
        super().read(record)
        self.groups[record.group].accepted.clear()


@mutant("CG-L2", kind="cost")
class EveryJoinIsNew(Coordinator):
    """Every JoinGroup begins a rebalance, also one that comes for the second time, because its answer was late."""

    def join_again(self, group: Group, member: GroupMember) -> None:
        if group.state in (COMPLETING, STABLE):
            member.awaits_join = True
            self.prepare(group)
        else:
            super().join_again(group, member)


@mutant("CG-L4")
class IgnoresRepeats(Coordinator):
    """A JoinGroup that comes again is not answered again: if the answer was lost, the member waits until it is thrown
    out."""

    def join_again(self, group: Group, member: GroupMember) -> None:
        pass


@mutant("CG-L4")
class WaitsForASessionOnly(Coordinator):
    """Waits for the session timeout, not for the rebalance timeout: a program that works a little longer loses all."""

    def prepare(self, group: Group) -> None:
        is_new = group.state not in (PREPARING, EMPTY)
        super().prepare(group)
        if is_new and group.state == PREPARING:
            least = min(m.session_timeout for m in group.members.values())
            self.set_timer(RebalanceDue(group.name, group.generation), least)


@mutant("CG-L4")
class WaitersAreSilent(Coordinator):
    """Watches the session of those who wait for the answer to their JoinGroup, too. They cannot speak."""

    def hear(self, group: Group, member: GroupMember) -> None:
        session = Session(group.name, member.subscription.member)
        self.set_timer(session, member.session_timeout)

    def prepare(self, group: Group) -> None:
        for member in group.members.values():
            if member.awaits_join and group.state != EMPTY:
                self.hear(group, member)
        super().prepare(group)

    def on_session(self, session: Session) -> None:
        group = self.groups.get(session.group)
        if group is not None and session.member in group.members:
            self.remove(group, session.member)


@mutant("CG-L1")
class WaitsForEver(Coordinator):
    """Has no time limit for a rebalance: one that heartbeats and does not join stops all."""

    def on_rebalance_due(self, due: RebalanceDue) -> None:
        group = self.groups.get(due.group)
        if group is not None and all(m.awaits_join for m in group.members.values()):
            super().on_rebalance_due(due)


@mutant("CG-L1", code="m10")
class NobodyWatchesTheLeader(Coordinator):
    """While all wait for the leader's assignment no session ends. The leader is dead."""

    def on_session(self, session: Session) -> None:
        group = self.groups.get(session.group)
        if group is None or group.state != COMPLETING:
            super().on_session(session)


@mutant("CG-L1")
class TellsNobody(Coordinator):
    """A heartbeat is answered, and that is all: nobody hears that the group rebalances."""

    def on_heartbeat(self, ask: Heartbeat, sender: Address) -> None:
        group = self.groups.get(ask.group, Group(ask.group))
        if group.state == PREPARING and ask.member in group.members:
            self.note_speaking(group, group.members[ask.member])
            self.send(sender, HeartbeatAnswer(ask.id))
        else:
            super().on_heartbeat(ask, sender)


@mutant("CG-S1")
class GenerationStays(Coordinator):
    """When somebody leaves the others go on in the same generation, with other shares."""

    def on_leave_group(self, ask: LeaveGroup, sender: Address) -> None:
        group = self.groups.get(ask.group)
        before = len(group.members) if group is not None else 0
        super().on_leave_group(ask, sender)
        if group is not None and 0 < len(group.members) < before:
            group.generation -= 1
            self.set_timer(RebalanceDue(group.name, group.generation), 400 * MS)


@mutant("CG-S1")
class ForgetsTheEmpty(Coordinator):
    """A group that nobody is in is forgotten. Those who come next begin with generation 0, and from the beginning."""

    def complete(self, group: Group) -> None:
        super().complete(group)
        if not group.members:
            group.generation = -1
            group.committed.clear()

    def read(self, record: Entry) -> None:
        super().read(record)
        if isinstance(record, GroupRecord) and not record.members:
            self.groups[record.group] = Group(record.group)


@mutant("CG-L4")
class GoneAtOnce(Coordinator):
    """A rebalance does not wait for those who have not joined yet: they are out."""

    def prepare(self, group: Group) -> None:
        was_stable = group.state in (STABLE, COMPLETING)
        super().prepare(group)
        if was_stable and group.state == PREPARING:
            self.set_timer(RebalanceDue(group.name, group.generation), 60 * MS)


@mutant("CG-L2", kind="cost")
class LogsHeartbeats(Coordinator):
    """Writes into the log who is alive, with each heartbeat, so that the next coordinator knows."""

    def on_heartbeat(self, ask: Heartbeat, sender: Address) -> None:
        super().on_heartbeat(ask, sender)
        group = self.groups.get(ask.group)
        if group is not None and group.state == STABLE and ask.member in group.members:
            shares = tuple(Assigned(name, parts) for name, parts in group.assignment.items())
            self.journal.write(self, self.record_of(group, shares))


class _First(dict[str, Group]):
    """Groups of which only the first is ever found."""

    def setdefault(self, name: str, group: Group) -> Group:
        return next(iter(self.values()), None) or super().setdefault(name, group)

    def get(self, name: str, default: Group | None = None) -> Group | None:  # type: ignore[override]
        return next(iter(self.values()), default)

    def __getitem__(self, name: str) -> Group:
        return next(iter(self.values()))


@mutant("CG-L1")
class OneGroupForAll(Coordinator):
    """Does not ask which group a member means: members of two groups share what each group should read."""

    def on_lead(self, lead: Lead, sender: Address) -> None:
        super().on_lead(lead, sender)
        self.groups = self.groups or _First()


@mutant("CG-S3")
class OffsetsOfAll(Coordinator):
    """Notes for each partition how far it has been read, by whatever group: another one skips what it has not read."""

    def note_offsets(self, group: Group, record: OffsetRecord) -> None:
        for each in self.groups.values():
            super().note_offsets(each, record)


@mutant("CG-L2", kind="cost")
class RebalancesSpread(Coordinator):
    """When one group rebalances, all do."""

    def prepare(self, group: Group) -> None:
        is_new = group.state == STABLE
        super().prepare(group)
        for each in list(self.groups.values()) if is_new else ():
            if each.state == STABLE:
                super().prepare(each)
