"""Mutants for part G2, with incomplete fencing, unlogged state, or members that are removed too early or too late."""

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
    ILLEGAL_GENERATION,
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
    """The coordinator checks a commit's member but not its generation, so a zombie that has rejoined can overwrite
    newer offsets with a stale commit.
    """

    def commit_error(self, group: Group, ask: OffsetCommit) -> str:
        return NONE if ask.member in group.members else UNKNOWN_MEMBER


@mutant("CG-S2", source="KIP-447")
class AnybodyCommits(Coordinator):
    """The coordinator accepts commits from any sender, so a removed member can overwrite the new owner's offsets."""

    def commit_error(self, group: Group, ask: OffsetCommit) -> str:
        return NONE

    def record_activity(self, group: Group, member: GroupMember) -> None:
        if member in group.members.values():
            super().record_activity(group, member)

    def on_offset_commit(self, ask: OffsetCommit, sender: Address) -> None:
        group = self.groups.get(ask.group)
        if group is not None and ask.member not in group.members and not self.unavailable_error():
            group.unanswered[ask.member, ask.id] = sender
            self.journal.write(self, OffsetRecord(group.name, ask.positions, ask.member, ask.id))
        else:
            super().on_offset_commit(ask, sender)


@mutant("CG-S2")
class NoCommitInARebalance(Coordinator):
    """The coordinator rejects commits as soon as a rebalance starts, so records that were already processed are
    delivered again.
    """

    def commit_error(self, group: Group, ask: OffsetCommit) -> str:
        error = super().commit_error(group, ask)
        return REBALANCE_IN_PROGRESS if not error and group.state == PREPARING else error


@mutant("CG-S1")
class AnyAssignment(Coordinator):
    """The coordinator mistakes the log's late confirmation of the previous generation's assignment for the current
    assignment.
    """

    def apply_written(self, record: Entry) -> None:
        group = self.groups[record.group]
        if isinstance(record, GroupRecord) and group.state == COMPLETING:
            record = structs.replace(record, generation=group.generation)
        super().apply_written(record)


@mutant("CG-L4")
class OnlyTheHeartCounts(Coordinator):
    """Only heartbeats renew a session, so the coordinator removes a member that is sending only commits."""

    is_commit: bool

    def on_start(self) -> None:
        self.is_commit = False
        super().on_start()

    def on_offset_commit(self, ask: OffsetCommit, sender: Address) -> None:
        self.is_commit = True
        super().on_offset_commit(ask, sender)
        self.is_commit = False

    def record_activity(self, group: Group, member: GroupMember) -> None:
        if not self.is_commit:
            super().record_activity(group, member)


@mutant("CG-L4")
class TheHastiestCounts(Coordinator):
    """The coordinator uses the shortest rebalance timeout in the group, so it removes members that are allowed more
    time.
    """

    def prepare_rebalance(self, group: Group) -> None:
        least = min((m.rebalance_timeout for m in group.members.values()), default=0)
        for member in group.members.values():
            member.rebalance_timeout = least
        super().prepare_rebalance(group)


@mutant("CG-L4")
class LeavesTwice(Coordinator):
    """The coordinator acts on a duplicate LeaveGroup, which removes a member that has since rejoined."""

    def on_leave_group(self, ask: LeaveGroup, sender: Address) -> None:
        group = self.groups.get(ask.group)
        member = group.members.get(ask.member) if group is not None else None
        if group is not None and member is not None and ask.id < member.join:
            self.remove(group, ask.member)
        super().on_leave_group(ask, sender)


@mutant("CG-L1")
class WatchesWhoSpeaks(Coordinator):
    """After a failover, the coordinator starts a member's session timer only when that member sends a request, so a
    crashed member is never removed.
    """

    def take_over(self) -> None:
        """Start no session timers."""


@mutant("CG-S1", kind="liveness")
class OneAssignorForEver(Coordinator):
    """An empty group keeps its old assignor, so members that restart with a different one are rejected."""

    def on_join_group(self, ask: JoinGroup, sender: Address) -> None:
        group = self.groups.get(ask.group)
        if (
            not self.unavailable_error()
            and group is not None
            and group.assignor not in ("", ask.assignor)
        ):
            self.send(sender, Joined(ask.id, INCONSISTENT_PROTOCOL))
        else:
            super().on_join_group(ask, sender)


@mutant("CG-S1")
class AnswersCommitsFirst(Coordinator):
    """The coordinator acknowledges a commit before it is in the log, so a failover can lose it."""

    def on_offset_commit(self, ask: OffsetCommit, sender: Address) -> None:
        super().on_offset_commit(ask, sender)
        group = self.groups.get(ask.group)
        if group is not None and group.unanswered.pop((ask.member, ask.id), False):
            self.send(sender, OffsetCommitted(ask.id))


@mutant("CG-S1")
class SharesFirst(Coordinator):
    """The coordinator sends assignments before they are in the log, so after a failover the same generation can get
    a different assignment.
    """

    def on_sync_group(self, ask: SyncGroup, sender: Address) -> None:
        super().on_sync_group(ask, sender)
        group = self.groups.get(ask.group)
        if group is not None and group.is_writing and group.state == COMPLETING:
            self.apply_written(self.record_of(group, ask.assignment))


@mutant("CG-S3")
class ForgetsOffsets(Coordinator):
    """The coordinator loads members from the log but not offsets, so a failover loses all commits."""

    def replay_record(self, record: Entry) -> None:
        if not isinstance(record, OffsetRecord):
            super().replay_record(record)


@mutant("CG-L2", kind="cost")
class ForgetsMembers(Coordinator):
    """The coordinator loads offsets from the log but not members, so every failover causes a rebalance."""

    def replay_record(self, record: Entry) -> None:
        if isinstance(record, OffsetRecord):
            super().replay_record(record)


@mutant("CG-S3")
class ServesAtOnce(Coordinator):
    """The coordinator serves requests before it has loaded the log, so it reports that no offsets are committed."""

    def unavailable_error(self) -> str:
        return NONE if self.journal.leads(self) else super().unavailable_error()


@mutant("CG-S3")
class EchoesCount(Coordinator):
    """The coordinator applies commits in arrival order, so a delayed older commit overwrites a newer one."""

    def is_stale_commit(self, group: Group, position: Position, ask: OffsetCommit) -> bool:
        return False


@mutant("CG-S3")
class EchoesOfTheLogCount(Coordinator):
    """The coordinator does not restore its duplicate detection from the log, so after a failover a stale commit
    overwrites a newer one.
    """

    def replay_record(self, record: Entry) -> None:
        super().replay_record(record)
        self.groups[record.group].accepted.clear()


@mutant("CG-L2", kind="cost")
class EveryJoinIsNew(Coordinator):
    """The coordinator starts a rebalance for every JoinGroup, even a retry of one that it has already answered."""

    def handle_repeated_join(self, group: Group, member: GroupMember) -> None:
        if group.state in (COMPLETING, STABLE):
            member.awaits_join = True
            self.prepare_rebalance(group)
        else:
            super().handle_repeated_join(group, member)


@mutant("CG-L4")
class IgnoresRepeats(Coordinator):
    """The coordinator ignores a retried JoinGroup, so a member whose reply was lost waits until it is removed."""

    def handle_repeated_join(self, group: Group, member: GroupMember) -> None:
        pass


@mutant("CG-L4")
class WaitsForASessionOnly(Coordinator):
    """A rebalance waits for the session timeout instead of the rebalance timeout, so a member with a slow
    application is removed.
    """

    def prepare_rebalance(self, group: Group) -> None:
        is_new = group.state not in (PREPARING, EMPTY)
        super().prepare_rebalance(group)
        if is_new and group.state == PREPARING:
            least = min(m.session_timeout for m in group.members.values())
            self.set_timer(RebalanceDue(group.name, group.generation), least)


@mutant("CG-L4")
class WaitersAreSilent(Coordinator):
    """The coordinator expires the sessions of members that are waiting for Joined, although they cannot send
    heartbeats.
    """

    def renew_session(self, group: Group, member: GroupMember) -> None:
        session = Session(group.name, member.subscription.member)
        self.set_timer(session, member.session_timeout)

    def prepare_rebalance(self, group: Group) -> None:
        for member in group.members.values():
            if member.awaits_join and group.state != EMPTY:
                self.renew_session(group, member)
        super().prepare_rebalance(group)

    def on_session(self, session: Session) -> None:
        group = self.groups.get(session.group)
        if group is not None and session.member in group.members:
            self.remove(group, session.member)


@mutant("CG-L1")
class WaitsForEver(Coordinator):
    """Rebalances have no timeout, so a member that sends heartbeats but never rejoins blocks the group."""

    def on_rebalance_due(self, due: RebalanceDue) -> None:
        group = self.groups.get(due.group)
        if group is not None and all(m.awaits_join for m in group.members.values()):
            super().on_rebalance_due(due)


@mutant("CG-L1", code="m10")
class NobodyWatchesTheLeader(Coordinator):
    """Sessions do not expire while the coordinator waits for the leader's assignment, so a crashed leader blocks
    the group.
    """

    def on_session(self, session: Session) -> None:
        group = self.groups.get(session.group)
        if group is None or group.state != COMPLETING:
            super().on_session(session)


@mutant("CG-L1")
class TellsNobody(Coordinator):
    """The coordinator never answers a heartbeat with REBALANCE_IN_PROGRESS, so members do not learn that they must
    rejoin.
    """

    def on_heartbeat(self, ask: Heartbeat, sender: Address) -> None:
        group = self.groups.get(ask.group, Group(ask.group))
        if group.state == PREPARING and ask.member in group.members:
            self.record_activity(group, group.members[ask.member])
            self.send(sender, HeartbeatAnswer(ask.id))
        else:
            super().on_heartbeat(ask, sender)


@mutant("CG-S1")
class GenerationStays(Coordinator):
    """When a member leaves, the coordinator reassigns the partitions without incrementing the generation."""

    def on_leave_group(self, ask: LeaveGroup, sender: Address) -> None:
        group = self.groups.get(ask.group)
        before = len(group.members) if group is not None else 0
        super().on_leave_group(ask, sender)
        if group is not None and 0 < len(group.members) < before:
            group.generation -= 1
            self.set_timer(RebalanceDue(group.name, group.generation), 400 * MS)


@mutant("CG-S1")
class ForgetsTheEmpty(Coordinator):
    """The coordinator forgets an empty group, so its generation restarts at 0 and its offsets are lost."""

    def complete_join(self, group: Group) -> None:
        super().complete_join(group)
        if not group.members:
            group.generation = -1
            group.committed.clear()

    def replay_record(self, record: Entry) -> None:
        super().replay_record(record)
        if isinstance(record, GroupRecord) and not record.members:
            self.groups[record.group] = Group(record.group)


@mutant("CG-L4")
class GoneAtOnce(Coordinator):
    """A rebalance waits only 60 ms and removes the members that have not rejoined by then."""

    def prepare_rebalance(self, group: Group) -> None:
        was_stable = group.state in (STABLE, COMPLETING)
        super().prepare_rebalance(group)
        if was_stable and group.state == PREPARING:
            self.set_timer(RebalanceDue(group.name, group.generation), 60 * MS)


@mutant("CG-L2", kind="cost")
class LogsHeartbeats(Coordinator):
    """The coordinator writes a log record for every heartbeat."""

    def on_heartbeat(self, ask: Heartbeat, sender: Address) -> None:
        super().on_heartbeat(ask, sender)
        group = self.groups.get(ask.group)
        if group is not None and group.state == STABLE and ask.member in group.members:
            shares = tuple(Assigned(name, parts) for name, parts in group.assignment.items())
            self.journal.write(self, self.record_of(group, shares))


class _First(dict[str, Group]):
    """A table of groups in which every lookup returns the first group."""

    def setdefault(self, name: str, group: Group) -> Group:
        return next(iter(self.values()), None) or super().setdefault(name, group)

    def get(self, name: str, default: Group | None = None) -> Group | None:  # type: ignore[override]
        return next(iter(self.values()), default)

    def __getitem__(self, name: str) -> Group:
        return next(iter(self.values()))


@mutant("CG-L1")
class OneGroupForAll(Coordinator):
    """The coordinator ignores the group name, so two groups split the partitions that each should consume in full."""

    def on_lead(self, lead: Lead, sender: Address) -> None:
        super().on_lead(lead, sender)
        self.groups = self.groups or _First()


@mutant("CG-S3")
class OffsetsOfAll(Coordinator):
    """The coordinator shares committed offsets among all groups, so one group skips records that another has
    consumed.
    """

    def apply_offsets(self, group: Group, record: OffsetRecord) -> None:
        for each in self.groups.values():
            super().apply_offsets(each, record)


@mutant("CG-L2", kind="cost")
class RebalancesSpread(Coordinator):
    """A rebalance in one group triggers a rebalance in every group."""

    def prepare_rebalance(self, group: Group) -> None:
        is_new = group.state == STABLE
        super().prepare_rebalance(group)
        for each in list(self.groups.values()) if is_new else ():
            if each.state == STABLE:
                super().prepare_rebalance(each)


@mutant("CG-S2")
class StoresRejectedCommits(Coordinator):
    """The coordinator logs a commit that it rejects during a rebalance, and later reports its offsets."""

    STORED_DESPITE = REBALANCE_IN_PROGRESS

    def commit_error(self, group: Group, ask: OffsetCommit) -> str:
        if (error := super().commit_error(group, ask)) == self.STORED_DESPITE:
            self.journal.write(self, OffsetRecord(group.name, ask.positions, ask.member, ask.id))
        return error


@mutant("CG-S2")
class StoresOutdatedCommits(StoresRejectedCommits):
    """The coordinator rejects a commit of an old generation but logs it, so it replaces a newer offset."""

    STORED_DESPITE = ILLEGAL_GENERATION


@mutant("CG-L4")
class LogsDefaultTimeouts(Coordinator):
    """The coordinator logs the default timeouts instead of each member's, so its successor removes members early."""

    def record_of(self, group: Group, assignment: tuple[Assigned, ...]) -> GroupRecord:
        record = super().record_of(group, assignment)
        members = tuple(
            structs.replace(member, session_timeout=200 * MS, rebalance_timeout=400 * MS)
            for member in record.members
        )
        return structs.replace(record, members=members)


@mutant("CG-L1")
class DoublesTheSession(Coordinator):
    """The coordinator removes a silent member only after two session timeouts."""

    def renew_session(self, group: Group, member: GroupMember) -> None:
        if not member.awaits_join:
            session = Session(group.name, member.subscription.member)
            self.set_timer(session, 2 * member.session_timeout)
