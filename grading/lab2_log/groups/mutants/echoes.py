"""Bugs of part G2 that echoes show, the log's silence, and members that differ in what they ask for."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address
from distlab.grade.mutants import Mutants
from labs.lab2_log.coordinator import (
    PREPARING,
    STABLE,
    Coordinator,
    Group,
    GroupMember,
    RebalanceDue,
)
from labs.lab2_log.groups import (
    NO_GENERATION,
    NONE,
    UNKNOWN_MEMBER,
    JoinGroup,
    OffsetCommit,
    OffsetFetch,
    OffsetsFetched,
    Position,
    SyncGroup,
)

mutant = Mutants("G2")


@mutant("CG-L4")
class AnEchoHasJoined(Coordinator):
    """Takes the echo of a member's last JoinGroup for its next one: the group goes on without a member that is at work,
    and believes that it is there."""

    def join_again(self, group: Group, member: GroupMember) -> None:
        if group.state == PREPARING:
            member.has_answer = False
        super().join_again(group, member)


@mutant("CG-L2", kind="cost")
class OldWishesCount(Coordinator):
    """Knows the echo of a member's last JoinGroup, and takes those of the ones before for news."""

    def on_join_group(self, ask: JoinGroup, sender: Address) -> None:
        group = self.groups.get(ask.group)
        known = group.members.get(ask.member) if group is not None else None
        if known is not None and ask.id < known.join:
            known.join = ask.id - 1
        super().on_join_group(ask, sender)


@mutant("CG-L4")
class OnePatienceForAll(Coordinator):
    """Every member may be silent for 200 ms, whatever it has asked for."""

    def hear(self, group: Group, member: GroupMember) -> None:
        member.session_timeout = 200 * MS
        super().hear(group, member)


@mutant("CG-S3")
class SaysWhatIsOnItsWay(Coordinator):
    """Tells of offsets that are on their way to the log: if they are lost, somebody has begun where nobody was."""

    def on_offset_commit(self, ask: OffsetCommit, sender: Address) -> None:
        super().on_offset_commit(ask, sender)
        group = self.groups.get(ask.group)
        if group is not None and (ask.member, ask.id) in group.unanswered:
            group.committed |= {
                p.partition: p.offset for p in ask.positions if p.offset is not None
            }


@mutant("CG-S1", kind="safety")
class MembersOnly(Coordinator):
    """Takes commits of members only: nobody can set the offsets of a group that is empty."""

    def may_not_commit(self, group: Group, ask: OffsetCommit) -> str:
        is_tool = (ask.member, ask.generation) == ("", NO_GENERATION)
        return UNKNOWN_MEMBER if is_tool else super().may_not_commit(group, ask)


@mutant("CG-S3")
class OneOldAllOld(Coordinator):
    """Drops a commit if a newer one has overtaken it in one partition, and acknowledges it for all."""

    def is_overtaken(self, group: Group, position: Position, ask: OffsetCommit) -> bool:
        return any(super(OneOldAllOld, self).is_overtaken(group, p, ask) for p in ask.positions)


@mutant("CG-S1")
class FirstImpression(Coordinator):
    """Tells the leader what a member said of itself when it came, whatever it has said since."""

    def on_join_group(self, ask: JoinGroup, sender: Address) -> None:
        group = self.groups.get(ask.group)
        known = group.members.get(ask.member) if group is not None else None
        if known is not None:
            _, topics, owned, generation = structs.astuple(known.subscription)
            ask = structs.replace(ask, topics=topics, owned=owned, owned_generation=generation)
        super().on_join_group(ask, sender)


@mutant("CG-L1")
class WaitsForWhoHasLeft(Coordinator):
    """Strikes off who leaves in a rebalance, and does not look whether all others are there."""

    def remove(self, group: Group, name: str) -> None:
        if group.state == PREPARING and len(group.members) > 1:
            self.forget(group, name)
        else:
            super().remove(group, name)


@mutant("CG-S1")
class NoneIsNone(Coordinator):
    """Is asked for the offsets of no partition in particular, and tells of none."""

    def on_offset_fetch(self, ask: OffsetFetch, sender: Address) -> None:
        if ask.partitions or self.refusal():
            super().on_offset_fetch(ask, sender)
        else:
            self.send(sender, OffsetsFetched(ask.id))


@mutant("CG-L4")
class AStableGroupHasHeard(Coordinator):
    """Takes each JoinGroup that comes again in a stable group for an echo: the leader's answer came, not this one."""

    def join_again(self, group: Group, member: GroupMember) -> None:
        if group.state != STABLE:
            super().join_again(group, member)


@mutant("CG-L4")
class ASyncSaysNothing(Coordinator):
    """Does not see by a SyncGroup that its answer has come: an echo of the JoinGroup counts for the next rebalance."""

    def on_sync_group(self, ask: SyncGroup, sender: Address) -> None:
        known = self.groups.get(ask.group, Group(ask.group)).members.get(ask.member)
        had_answer = known is not None and known.has_answer
        super().on_sync_group(ask, sender)
        if known is not None:
            known.has_answer = had_answer


@mutant("CG-S3")
class JoinsWhileItLoads(Coordinator):
    """Lets members join before it has read the log: it begins a generation that is long over."""

    is_joining: bool = False

    def refusal(self) -> str:
        return NONE if self.is_joining and self.journal.leads(self) else super().refusal()

    def on_join_group(self, ask: JoinGroup, sender: Address) -> None:
        self.is_joining = True
        super().on_join_group(ask, sender)
        self.is_joining = False


@mutant("CG-L1")
class TakesTheLateAlong(Coordinator):
    """The time to join again is over, and who has not come is in the next generation all the same: it gets a share."""

    def on_rebalance_due(self, due: RebalanceDue) -> None:
        group = self.groups.get(due.group)
        if group is not None and (group.state, group.generation) == (PREPARING, due.generation):
            self.complete(group)


@mutant("CG-L2", kind="cost")
class WaitsOnlyOnce(Coordinator):
    """Waits for others in a new group, not in one that all have left: each who comes then costs a rebalance."""

    def prepare(self, group: Group) -> None:
        if group.generation != NO_GENERATION and not group.leader:
            group.leader = next(iter(group.members))
        super().prepare(group)


@mutant("CG-S1", kind="safety")
class OnlyGroupsThatItKnows(Coordinator):
    """Lets tools set the offsets of a group that has had members, not of one that is yet to come."""

    def may_not_commit(self, group: Group, ask: OffsetCommit) -> str:
        return super().may_not_commit(group, ask) if ask.group in self.groups else UNKNOWN_MEMBER


@mutant("CG-S3")
class OvertakenByTheLogOnly(Coordinator):
    """Knows a commit for overtaken when the newer one is in the log: one that is on its way there does not count."""

    def is_overtaken(self, group: Group, position: Position, ask: OffsetCommit) -> bool:
        member, number = group.accepted.get(position.partition, ("", -1))
        is_on_its_way = (member, number) in group.unanswered and number > ask.id
        return not is_on_its_way and super().is_overtaken(group, position, ask)


@mutant("CG-S1")
class AcceptsAnyAssignor(Coordinator):
    """Admits a member with another assignor. An eager leader then reassigns what a cooperative member still owns."""

    def on_join_group(self, ask: JoinGroup, sender: Address) -> None:
        if (group := self.groups.get(ask.group)) is not None:
            group.assignor = ask.assignor
        super().on_join_group(ask, sender)
