"""Mutants of part 3D that place partial gangs, preempt backfill needlessly, or fragment the nodes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec import structs

from distlab.grade.mutants import Mutants
from labs.lab3_scheduler import gangs
from labs.lab3_scheduler.order import NodeOrder
from labs.lab3_scheduler.packing import Packing
from labs.lab3_scheduler.placing import Job, Placement, Round
from labs.lab3_scheduler.scheduling import Ask, Resources

mutant = Mutants("D")

_assign = gangs.assign


@mutant("SC-L5", replaces="gangs:assign", code="m11", source="volcano #1297")
def one_after_the_other(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """The scheduler places a gang's members greedily without backtracking, so a gang that would fit can wait
    forever.
    """
    free = dict(rooms)
    places = []
    for ask in members:
        place = next((node for node, room in free.items() if ask.capability.fits(room)), None)
        if place is None:
            return None
        free[place] = free[place].minus(ask.capability)
        places.append(place)
    return places


@mutant("SC-S1", replaces="gangs:assign")
def each_for_itself(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """The scheduler finds a node for each gang member independently, so several members can overcommit one node."""
    places = [
        next((n for n, room in rooms.items() if ask.capability.fits(room)), None) for ask in members
    ]
    return None if None in places else places  # type: ignore[return-value]


@mutant("SC-S1", replaces="gangs:assign")
def processors_alone(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """The scheduler checks a gang's vcores but not its memory."""
    flat = [structs.replace(a, capability=Resources(0, a.capability.vcores)) for a in members]
    return _assign(flat, rooms)


@mutant("SC-L5", replaces="gangs:assign")
def one_on_each(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """The scheduler never places two members of a gang on the same node, even if they fit."""
    left = dict(rooms)
    places: list[str] = []
    for ask in sorted(members, key=lambda a: a.capability.vcores, reverse=True):
        found = _assign([ask], left)
        if found is None:
            return None
        del left[found[0]]
        places += found
    order = sorted(range(len(members)), key=lambda n: members[n].capability.vcores, reverse=True)
    return [place for _, place in sorted(zip(order, places, strict=True))]


@mutant("SC-L5", replaces="gangs:assign")
def a_sample_only(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """The scheduler considers only the first 64 nodes for a small gang, so the gang waits although later nodes have
    room.
    """
    return _assign(members, dict(list(rooms.items())[: max(64, len(members))]))


@mutant("SC-L4", replaces="gangs:assign")
def every_way_there_is(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """The search for a gang's placement is unbounded, so a gang that cannot fit blocks the scheduler."""
    budget, gangs.BUDGET = gangs.BUDGET, 1 << 62
    try:
        return _assign(members, rooms)
    finally:
        gangs.BUDGET = budget


@mutant("SC-S6", kind="liveness", code="m10", source="volcano #3373")
class HalfAGang(Packing):
    """The scheduler starts part of a gang and holds those resources while it waits for the rest, so two gangs can
    deadlock.
    """

    def into_free(self, job: Job, closed: set[str]) -> Placement | None:
        whole = super().into_free(job, closed)
        if whole is not None or len(job.members) == 1:
            return whole
        half = structs.replace(job, members=job.members[: len(job.members) // 2])
        return super().into_free(half, closed)


@mutant("SC-S6")
class MemberByMember(Packing):
    """The scheduler returns a separate placement for each gang member, so the gang does not start atomically."""

    def schedule(self, now: int) -> Round:
        result = super().schedule(now)
        single = [Placement((g,), p.kills) for p in result.placements for g in p.grants]
        return structs.replace(result, placements=tuple(single))


@mutant("SC-S8", kind="cost")
class SweepsTheNode(Packing):
    """The scheduler preempts all backfill on a node, even if part of it would be enough."""

    def minimal_victims(self, node: str, need: Resources) -> list[int]:
        return list(self.backfill[node])


@mutant("SC-S1")
class SparesEachAlone(Packing):
    """The scheduler spares every victim that is unnecessary on its own, although sparing all of them leaves too
    little room.
    """

    def minimal_victims(self, node: str, need: Resources) -> list[int]:
        room, sizes, kills = self.free[node], self.backfill[node], list[int]()
        for container in reversed(sizes):
            if not need.fits(room):
                room = room.plus(sizes[container])
                kills.append(container)
        return [container for container in kills if not need.fits(room.minus(sizes[container]))]


@mutant("SC-S8", kind="cost")
class TheYoungestUntilItFits(Packing):
    """The scheduler preempts backfill until the job fits, but does not check whether the earlier victims are still
    needed.
    """

    def minimal_victims(self, node: str, need: Resources) -> list[int]:
        room, kills = self.free[node], list[int]()
        for container, size in reversed(self.backfill[node].items()):
            if need.fits(room):
                break
            room = room.plus(size)
            kills.append(container)
        return kills


@mutant("SC-L5", kind="liveness")
class NoBetterThanItsMembers(Packing):
    """The scheduler treats a gang of preemptible containers as backfill, so it never preempts anything for that
    gang.
    """

    def over_backfill(self, job: Job, closed: set[str]) -> Placement | None:
        is_backfill = all(ask.preemptible for ask in job.members)
        return None if is_backfill else super().over_backfill(job, closed)


@mutant("SC-S8", kind="cost")
class KillsFirst(Packing):
    """The scheduler preempts backfill without first looking for a node with free resources."""

    def into_free(self, job: Job, closed: set[str]) -> Placement | None:
        return None if self.backfill_there() else super().into_free(job, closed)

    def backfill_there(self) -> bool:
        return any(self.backfill.values())


@mutant("SC-L5")
class HeadOfTheLine(Packing):
    """While the oldest job waits, the scheduler places no other non-preemptible job (head-of-line blocking)."""

    def try_place(self, job: Job) -> Placement | None:
        is_head = self.reserved_for is None or job.name == self.reserved_for
        return super().try_place(job) if is_head else None


@mutant("SC-L5", kind="cost")
class OnceARound(Packing):
    """The scheduler places only one non-preemptible job per round."""

    def try_place(self, job: Job) -> Placement | None:
        if getattr(self, "is_done", False):
            return None
        found = super().try_place(job)
        self.is_done = found is not None
        return found

    def schedule(self, now: int) -> Round:
        self.is_done = False
        return super().schedule(now)


@mutant("SC-L3", kind="cost")
class TheEmptiestNode(NodeOrder):
    """The scheduler puts each container on the emptiest node, which fragments the cluster and leaves no room for
    large jobs.
    """

    def first(self, need: Resources, from_the_end: bool = False) -> str:
        rooms = [
            (self.memory[self.width + n] + self.vcores[self.width + n], -n)
            for n in range(len(self.names))
        ]
        for _, n in sorted(rooms, reverse=True):
            if (
                need.memory <= self.memory[self.width - n]
                and need.vcores <= self.vcores[self.width - n]
            ):
                return self.names[-n]
        return ""


@mutant("SC-L4", kind="cost")
class LooksAtAllNodes(NodeOrder):
    """The scheduler sorts all nodes for every container, so it does too much work in a large cluster."""

    def first(self, need: Resources, from_the_end: bool = False) -> str:
        rooms = sorted((self.memory[self.width + n], n) for n in range(len(self.names)))
        for _, n in rooms if not from_the_end else reversed(rooms):
            if (
                need.memory <= self.memory[self.width + n]
                and need.vcores <= self.vcores[self.width + n]
            ):
                return self.names[n]
        return ""


@mutant("SC-L5")
class LooksAtAFew(NodeOrder):
    """The scheduler tries only two nodes and concludes that a container fits nowhere."""

    def first(self, need: Resources, from_the_end: bool = False) -> str:
        row = range(len(self.names))
        for n in list(reversed(row) if from_the_end else row)[:2]:
            if (
                need.memory <= self.memory[self.width + n]
                and need.vcores <= self.vcores[self.width + n]
            ):
                return self.names[n]
        return ""


@mutant("SC-L5")
class OldOrder(Packing):
    """The scheduler does not update its node index when a container ends, so it never finds the freed resources."""

    def room_changed(self, node: str) -> None:
        known = node in self.order.places
        if known and node in self.nodes:
            at = self.order.width + self.order.places[node]
            if self.order.vcores[at] >= 0 and self.free[node].vcores > self.order.vcores[at]:
                return
        super().room_changed(node)
