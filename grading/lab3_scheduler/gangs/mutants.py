"""Mutants of part 3D: halves of gangs, reservations that lock, large ones that starve, nodes that are crumbs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec import structs

from distlab.grade.mutants import Mutants
from labs.lab3_scheduler import gangs
from labs.lab3_scheduler.order import NodeOrder
from labs.lab3_scheduler.packing import Packing
from labs.lab3_scheduler.placing import Job, Placement, Reserved, Round
from labs.lab3_scheduler.scheduling import Ask, Resources

mutant = Mutants("D")

_assign = gangs.assign


@mutant("SC-L5", replaces="gangs:assign", code="m11", source="volcano #1297")
def one_after_the_other(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """Takes one member after the other, each the first node that holds it, and gives up at the first that finds none:
    a gang that would fit waits for ever."""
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
    """Looks for a node for each member, and forgets that the others need room there, too."""
    places = [
        next((n for n, room in rooms.items() if ask.capability.fits(room)), None) for ask in members
    ]
    return None if None in places else places  # type: ignore[return-value]


@mutant("SC-S1", replaces="gangs:assign")
def processors_alone(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """Counts the processors of a gang, and not its memory."""
    flat = [structs.replace(a, capability=Resources(0, a.capability.vcores)) for a in members]
    return _assign(flat, rooms)


@mutant("SC-L5", replaces="gangs:assign")
def one_on_each(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """Never puts two members of a gang on one node: a gang of three waits for three, with room for all on one."""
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
    """Looks at 64 nodes, or one for each member, and no further: a gang waits though there is room behind them."""
    return _assign(members, dict(list(rooms.items())[: max(64, len(members))]))


@mutant("SC-L4", replaces="gangs:assign")
def every_way_there_is(members: Sequence[Ask], rooms: Mapping[str, Resources]) -> list[str] | None:
    """Looks for a place for a gang until it has tried every way there is. All others wait for the end of that."""
    budget, gangs.BUDGET = gangs.BUDGET, 1 << 62
    try:
        return _assign(members, rooms)
    finally:
        gangs.BUDGET = budget


@mutant("SC-S6", kind="liveness", code="m10", source="volcano #3373")
class HalfAGang(Packing):
    """Starts what fits of a gang, and waits for the rest with it: two gangs that have a half each wait for ever."""

    def into_free(self, job: Job, closed: set[str]) -> Placement | None:
        whole = super().into_free(job, closed)
        if whole is not None or len(job.members) == 1:
            return whole
        half = structs.replace(job, members=job.members[: len(job.members) // 2])
        return super().into_free(half, closed)


@mutant("SC-S6")
class MemberByMember(Packing):
    """All members in one round, but each a placement of its own: if the next one fails, the first has begun."""

    def schedule(self, now: int) -> Round:
        result = super().schedule(now)
        single = [Placement((g,), p.kills) for p in result.placements for g in p.grants]
        return structs.replace(result, placements=tuple(single))


@mutant("SC-L1")
class NeverReserves(Packing):
    """Places what fits, whenever it fits. What needs a whole node never finds one: small ones are always quicker."""

    def reserve(self, job: Job) -> bool:
        return True


@mutant("SC-S14", kind="liveness", source="YARN-10546, YARN-4270")
class EverybodyReserves(Packing):
    """Reserves for each job that waits: with a few large ones the whole cluster is reserved, and stands still."""

    more: tuple[Reserved, ...] = ()

    def reserve(self, job: Job) -> bool:
        head, kept = self.head, self.kept
        super().reserve(job)
        if head is not None and self.head != head:
            self.head, self.kept = head, sorted({*kept, *self.kept})
        return False


@mutant("SC-S14", kind="liveness")
class ReservesForTheYoungest(Packing):
    """The last one that came has the reservation, and loses it to the next: nobody has it for long enough."""

    def reserve(self, job: Job) -> bool:
        super().reserve(job)
        return False


@mutant("SC-S14", kind="cost")
class TheWholeRow(Packing):
    """Reserves every node that is large enough, to be sure."""

    def reserve(self, job: Job) -> bool:
        found = super().reserve(job)
        if found:
            need = job.members[0].capability
            self.kept = sorted(n for n in self.nodes if need.fits(self.nodes[n].capacity))
        return found

    def keep(self, lasting: list[Job]) -> None:
        if not any(job.name == self.head for job in lasting):
            self.head, self.kept = None, []


@mutant("SC-S14", kind="liveness")
class ReservedForTheImpossible(Packing):
    """The oldest job is larger than the cluster, and has it reserved."""

    def reserve(self, job: Job) -> bool:
        if not super().reserve(job):
            self.head, self.kept = job.name, sorted(self.nodes)[:1]
        return True

    def keep(self, lasting: list[Job]) -> None:
        if not any(job.name == self.head for job in lasting):
            self.head, self.kept = None, []
        self.kept = [node for node in self.kept if node in self.nodes]


@mutant("SC-L1")
class WaitsForTheImpossible(Packing):
    """The oldest job can never fit, and while it is the oldest nobody else has anything reserved."""

    def reserve(self, job: Job) -> bool:
        return super().reserve(job) or True


@mutant("SC-S14", kind="cost")
class KeepsWhatNobodyWants(Packing):
    """A job is withdrawn, and its reservation stays."""

    def keep(self, lasting: list[Job]) -> None:
        if self.head is not None and all(node in self.nodes for node in self.kept):
            return
        super().keep(lasting)


@mutant("SC-S14")
class OpenToAll(Packing):
    """Writes a reservation down, and places small ones there all the same."""

    def settle(self, job: Job) -> Placement | None:
        kept, self.kept = self.kept, []
        try:
            return super().settle(job)
        finally:
            self.kept = kept if self.head is not None else []


@mutant("SC-L1")
class AnotherEachTime(Packing):
    """Each round chooses anew which node is reserved: the one with the least work now, which is another one soon."""

    def keep(self, lasting: list[Job]) -> None:
        self.head, self.kept = None, []


@mutant("SC-L5", kind="cost")
class IdleReservations(Packing):
    """Keeps backfill away from what is reserved: it stands idle until the large one comes."""

    def schedule(self, now: int) -> Round:
        backfill = {
            key: n for key, n in self.wants.items() if key[1].preemptible and not key[1].gang
        }
        lasting = {key: n for key, n in self.wants.items() if key not in backfill}
        self.wants = lasting
        first = super().schedule(now)
        self.wants = {**self.wants, **backfill}
        for node in self.kept:
            self.order.drop(node)
        for job in [job for job in self.jobs() if job.is_backfill]:
            placed = []
            for _ in range(job.count):
                node = self.order.first(job.members[0].capability, from_the_end=True)
                if node:
                    placed.append(self.place(job, [node]))
            first = structs.replace(first, placements=(*first.placements, *placed))
        for node in self.kept:
            self.order.put(node, self.free[node])
        return first


@mutant("SC-L5")
class BackfillStays(Packing):
    """Backfill is never ended: what is reserved never comes free."""

    def over_backfill(self, job: Job, closed: set[str]) -> Placement | None:
        return None


@mutant("SC-L1")
class FewerWouldDo(Packing):
    """Gives the nodes back that it has reserved when it finds that fewer would do, and reserves others: never are all
    of them empty at once."""

    def keep(self, lasting: list[Job]) -> None:
        super().keep(lasting)
        for job in lasting:
            if job.name == self.head:
                places = gangs.assign(job.members, {n: self.nodes[n].capacity for n in self.kept})
                if len(set(places or ())) < len(self.kept):
                    self.head, self.kept = None, []


@mutant("SC-S14", kind="cost")
class ReservedForMore(Packing):
    """A gang wants fewer members than before, and keeps what was reserved for all of them."""

    def keep(self, lasting: list[Job]) -> None:
        job = next((job for job in lasting if job.name == self.head), None)
        if job is None or len(self.kept) <= len(job.members):
            super().keep(lasting)


@mutant("SC-S14", kind="liveness")
class ReservedForLess(Packing):
    """A gang wants more members than before, and waits for the nodes that were enough for those: they never are."""

    def keep(self, lasting: list[Job]) -> None:
        job = next((job for job in lasting if job.name == self.head), None)
        if job is None or len(self.kept) >= len(job.members):
            super().keep(lasting)


@mutant("SC-S8", kind="cost")
class SweepsTheNode(Packing):
    """Ends all backfill on a node, where a part of it would be enough."""

    def least_kills(self, node: str, need: Resources) -> list[int]:
        return list(self.backfill[node])


@mutant("SC-S8", kind="cost")
class TheYoungestUntilItFits(Packing):
    """Ends one after the other until there is room, and does not look whether the first ones were in the way."""

    def least_kills(self, node: str, need: Resources) -> list[int]:
        room, kills = self.free[node], list[int]()
        for container, size in reversed(self.backfill[node].items()):
            if need.fits(room):
                break
            room = room.plus(size)
            kills.append(container)
        return kills


@mutant("SC-L5", kind="liveness")
class NoBetterThanItsMembers(Packing):
    """Takes a gang of preemptible containers for backfill, for which nobody ends."""

    def over_backfill(self, job: Job, closed: set[str]) -> Placement | None:
        is_backfill = all(ask.preemptible for ask in job.members)
        return None if is_backfill else super().over_backfill(job, closed)


@mutant("SC-S8", kind="cost")
class KillsFirst(Packing):
    """Throws backfill out on the first node where that helps, and does not look for free room first."""

    def into_free(self, job: Job, closed: set[str]) -> Placement | None:
        return None if self.backfill_there() else super().into_free(job, closed)

    def backfill_there(self) -> bool:
        return any(self.backfill.values())


@mutant("SC-L5")
class HeadOfTheLine(Packing):
    """While the oldest job waits, nothing lasting behind it is placed, wherever there is room."""

    def settle(self, job: Job) -> Placement | None:
        is_head = self.head is None or job.name == self.head
        return super().settle(job) if is_head else None


@mutant("SC-L5", kind="cost")
class OnceARound(Packing):
    """Places one job in each round."""

    def settle(self, job: Job) -> Placement | None:
        if getattr(self, "is_done", False):
            return None
        found = super().settle(job)
        self.is_done = found is not None
        return found

    def schedule(self, now: int) -> Round:
        self.is_done = False
        return super().schedule(now)


@mutant("SC-L3", kind="cost")
class TheEmptiestNode(NodeOrder):
    """Spreads: each container on the emptiest node. Soon every node has a little, and none has room for a large
    one."""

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
    """Sorts all nodes for each container, to find the best one."""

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
    """Looks at the first two nodes, and takes what does not fit there for something that fits nowhere."""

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
    """Keeps the order of nodes, and does not hear when a container ends: what came free is found by nobody."""

    def room_changed(self, node: str) -> None:
        known = node in self.order.places
        if known and node in self.nodes:
            at = self.order.width + self.order.places[node]
            if self.order.vcores[at] >= 0 and self.free[node].vcores > self.order.vcores[at]:
                return
        super().room_changed(node)
