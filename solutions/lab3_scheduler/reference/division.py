"""Fair sharing of the nodes of one label by a tree of queues, with applications in its leaves (part 3B).

Theory of operation (Ghodsi and others, "Dominant resource fairness", NSDI 2011). Of each resource a user has some part
of the total; the largest of these parts is its *dominant share*, and whoever has the least of it is next. The total is
that of all nodes of one label: so each label is a cluster of its own, and a :class:`Division` is one of them.

A share is a fraction, and 1/3 is not 333/1000. So nothing is divided here: all fractions of one total have the
denominator memory x vcores, and their numerators are whole numbers that can be compared. The same with weights: all
shares are multiplied by a common multiple of them first.

For each container the tree is walked from the root: the child whose turn it is, its child, and so on down to an
application. Shares change along that one path only, so nothing is sorted: each queue keeps its children in a heap by
turn, the one that was served is moved to its new place, and the rest stays. That is O(log n) for each container,
however many nodes there are.

What is left of a node fits few. On a full cluster thousands of applications wait for something larger, and they stand
in front: they have got nothing yet. So a leaf has a heap for each *size* that is waited for, an application stands in
those of its sizes, and only heaps of sizes that fit are looked at. (Queues are few, and stand in one heap.)

A child from which nothing fits now all the same (it wants another node, or its queue is full) is *set aside*. While one
node is filled, room only shrinks, so it stays aside until that node is done.

Two things make a heap's entries wrong: a share that falls when a container ends, and totals that change. The first
makes a new entry; each has the *version* of its child, and one of an old version is thrown away where it surfaces. The
second makes all of them anew, once, before the next container.

Ugly, and why: sizes are pairs of plain numbers here (m, v), not ``Resources``. This is the loop that must be fast.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from heapq import heapify, heappop, heappush, heapreplace
from math import gcd, lcm
from typing import Any

from labs.lab3_scheduler.scheduling import ANY, Ask, Limits, Queue, Resources

UNBOUNDED = Resources(1 << 62, 1 << 62)

Rest = tuple[int, int, int, int]
"""Room that a node and its queues leave: memory, vcores, and both for containers that are not preemptible."""


class Machine:
    """A node, and what is free on it."""

    __slots__ = ("containers", "label", "memory", "name", "rack", "vcores")

    def __init__(self, name: str, rack: str, label: str, memory: int, vcores: int) -> None:
        self.name, self.rack, self.label = name, rack, label
        self.memory, self.vcores = memory, vcores
        self.containers: set[int] = set()


class Wish:
    """An ask that is open."""

    __slots__ = ("ask", "count", "fixed", "member", "memory", "place", "vcores")

    def __init__(self, ask: Ask, member: Member) -> None:
        self.member = member
        """The application that asks."""
        self.ask = ask
        """The ask with count 1, as its grants carry it."""
        self.count = 0
        self.memory, self.vcores = ask.capability.memory, ask.capability.vcores
        self.fixed = not ask.preemptible
        self.place = "" if ask.relax or ask.location == ANY else ask.location

    def is_welcome(self, machine: Machine) -> bool:
        return self.place in ("", machine.name, machine.rack)


class Member:
    """A queue, or an application in a leaf: siblings take turns by their shares."""

    __slots__ = (
        "app",
        "factor",
        "floor",
        "lines",
        "memory",
        "order",
        "parent",
        "shapes",
        "vcores",
        "version",
        "wishes",
    )

    def __init__(self, app: str, parent: Group | None, order: int) -> None:
        self.app = app
        self.parent = parent
        self.order = order
        """Order of arrival: among equal shares, the lower number goes first."""
        self.memory = self.vcores = 0
        self.factor = 1
        """Common multiple of all weights, divided by its own: share x factor is share / weight, in whole numbers."""
        self.floor = 0
        """The share of its ``min``: below it, the member goes before its siblings."""
        self.version = 0
        """Version of its valid entries in the parent's heaps; older ones are skipped."""
        self.wishes: list[Wish] = []
        """Open asks, the most urgent first."""
        self.shapes: dict[Shape, int] = {}
        """Size of a container -> number of open asks for it, here or below. If no size fits, the member is skipped."""
        self.lines: Collection[Shape] = self.shapes
        """The parent's heaps that hold an entry for it, by size."""

    @property
    def is_hungry(self) -> bool:
        return bool(self.shapes)


Shape = tuple[int, int]
"""Memory and vcores of a container."""
ANY_SHAPE: Collection[Shape] = ((0, 0),)

Entry = tuple[bool, int, int, int, Member]
"""(has its guarantee, share / weight, order, version, member): the smallest is next."""
LAST = (2,)
"""An entry that sorts behind all others."""


class Group(Member):
    """A queue."""

    __slots__ = (
        "fixed_memory",
        "fixed_vcores",
        "heaps",
        "hungry",
        "is_limited",
        "least",
        "most",
        "quota",
    )

    def __init__(self, parent: Group | None, order: int, limits: Limits) -> None:
        super().__init__("", parent, order)
        self.lines = ANY_SHAPE
        self.heaps: dict[Shape, list[Entry]] = {}
        """Size of a container (or any size) -> heap of the children that wait for it, the next one first."""
        self.hungry: dict[Member, None] = {}
        """Children with open asks."""
        self.fixed_memory = self.fixed_vcores = 0
        self.least = limits.min
        self.most = UNBOUNDED if limits.max is None else limits.max
        self.quota = UNBOUNDED if limits.quota is None else limits.quota
        self.is_limited = limits.max is not None or limits.quota is not None

    def rest(self, above: Rest) -> Rest:
        """The room that remains within this queue's limits, of ``room`` within those above it."""
        # BEGIN SOLUTION 3B: the smaller one each time; what is not preemptible is within the max, too
        memory = min(above[0], self.most.memory - self.memory)
        vcores = min(above[1], self.most.vcores - self.vcores)
        fixed_memory = min(above[2], memory, self.quota.memory - self.fixed_memory)
        fixed_vcores = min(above[3], vcores, self.quota.vcores - self.fixed_vcores)
        return memory, vcores, fixed_memory, fixed_vcores
        # END SOLUTION


class Division:
    """One label's nodes and queues."""

    def __init__(self, label: str, queues: Sequence[Queue]) -> None:
        self.memory = self.vcores = 0
        """Total of the label's nodes."""
        self.scale = (1, 1)
        """Factors of memory and of vcores in a share."""
        self.is_stale = False
        self.groups: dict[str, Group] = {}
        self.aside: list[tuple[list[Entry], Entry]] = []
        common = lcm(*(queue.weight for queue in queues))
        for order, queue in enumerate(queues):
            limits = next((limit for limit in queue.limits if limit.label == label), None)
            if limits is not None and (not queue.parent or queue.parent in self.groups):
                group = Group(self.groups.get(queue.parent), order, limits)
                group.factor = common // queue.weight
                self.groups[queue.name] = group
        self.root = next(iter(self.groups.values()))

    # -- totals and turns ---------------------------------------------------------------------------------------------

    def grow(self, memory: int, vcores: int) -> None:
        """The total has changed, and so have all shares."""
        self.memory += memory
        self.vcores += vcores
        self.is_stale = True

    def share(self, memory: int, vcores: int) -> int:
        """The dominant share of a usage, as a whole number: comparable as long as the totals stay the same."""
        # BEGIN SOLUTION 3B: the larger one of the two parts
        by_memory, by_vcores = memory * self.scale[0], vcores * self.scale[1]
        return by_memory if by_memory > by_vcores else by_vcores
        # END SOLUTION

    def entry(self, member: Member) -> Entry:
        """A member's heap entry, which says when it is its turn."""
        # BEGIN SOLUTION 3B: whoever is owed first, then by share / weight, then by order
        share = self.share(member.memory, member.vcores)
        return share >= member.floor, share * member.factor, member.order, member.version, member
        # END SOLUTION

    def refresh(self) -> None:
        """Rebuild all heaps after a change of the totals."""
        # BEGIN SOLUTION 3B: new factors, new floors, new entries
        common = gcd(self.memory, self.vcores) or 1
        self.scale = (self.vcores // common, self.memory // common)
        for group in self.groups.values():
            group.floor = self.share(group.least.memory, group.least.vcores)
        for group in self.groups.values():
            group.heaps = {}
            for child in group.hungry:
                self.stand(child, group)
        self.is_stale = False
        # END SOLUTION

    def enter(self, member: Member) -> None:
        """Update the heap entries of a member with open asks, and of all queues above it."""
        # BEGIN SOLUTION 3B: a new version, a new entry; throw old ones away where they are many
        while (group := member.parent) is not None:
            member.version += 1
            if member.is_hungry:
                group.hungry[member] = None
                self.stand(member, group)
            else:
                group.hungry.pop(member, None)
            member = group
        # END SOLUTION

    # BEGIN SOLUTION 3B: helpers of your own
    def stand(self, child: Member, group: Group) -> None:
        """Add a child's new entries to the heaps of the sizes that it waits for; the old ones become invalid."""
        entry = self.entry(child)
        for shape in child.lines:
            heap = group.heaps.setdefault(shape, [])
            heappush(heap, entry)
            if len(heap) > 4 * len(group.hungry) + 16:
                heap[:] = [entry for entry in heap if entry[3] == entry[4].version]
                heapify(heap)

    # END SOLUTION

    # -- taking and giving back ---------------------------------------------------------------------------------------

    def use(self, member: Member, memory: int, vcores: int, fixed: bool) -> None:
        """Add to the usage of a member and of all queues above it; negative amounts subtract."""
        # BEGIN SOLUTION 3B: the whole path, up to the root
        member.memory += memory
        member.vcores += vcores
        group = member.parent
        while group is not None:
            group.memory += memory
            group.vcores += vcores
            if fixed and group.is_limited:
                group.fixed_memory += memory
                group.fixed_vcores += vcores
            group = group.parent
        # END SOLUTION

    def fill(self, machine: Machine) -> list[Wish]:
        """Fill a node, one container after the other, until nothing fits; yields the ask of each."""
        # BEGIN SOLUTION 3B: walk down by turn, take, move what was served; what does not fit stands aside
        if self.is_stale:
            self.refresh()
        taken: list[Wish] = []
        while True:
            memory, vcores = machine.memory, machine.vcores
            wish = self._descend(self.root, machine, (memory, vcores, memory, vcores))
            if wish is None:
                break
            taken.append(wish)
        for heap, entry in self.aside:
            if entry[3] == entry[4].version:
                heappush(heap, entry)
        self.aside.clear()
        return taken
        # END SOLUTION

    # BEGIN SOLUTION 3B: helpers of your own
    def _descend(self, group: Group, machine: Machine, room: Rest) -> Wish | None:
        """Choose one container below this queue that fits into ``room``."""
        if group.is_limited:
            room = group.rest(room)
        memory, vcores, _, _ = room
        for m, v in group.shapes:
            if m <= memory and v <= vcores:
                break
        else:
            return None
        while (heap := self._next(group, memory, vcores)) is not None:
            child = heap[0][4]
            if isinstance(child, Group):
                wish = self._descend(child, machine, room)
            else:
                wish = self._serve(child, machine, room)
            if wish is None:
                self.aside.append((heap, heappop(heap)))
                continue
            group.memory += wish.memory
            group.vcores += wish.vcores
            if group.is_limited and wish.fixed:
                group.fixed_memory += wish.memory
                group.fixed_vcores += wish.vcores
            if wish.count and len(child.lines) == 1:
                heapreplace(heap, self.entry(child))
                return wish
            child.version += 1
            if child.is_hungry:
                self.stand(child, group)
            else:
                del group.hungry[child]
            return wish
        return None

    def _next(self, group: Group, memory: int, vcores: int) -> list[Entry] | None:
        """The heap whose first child is next, among the heaps of sizes that fit."""
        first = None
        turn: Any = LAST
        for (m, v), heap in group.heaps.items():
            if m <= memory and v <= vcores:
                while heap and (entry := heap[0]) < turn:
                    if entry[3] == entry[4].version:
                        first, turn = heap, entry
                        break
                    heappop(heap)
        return first

    def _serve(self, member: Member, machine: Machine, room: Rest) -> Wish | None:
        """Take the most urgent wish of an application that fits."""
        memory, vcores, fixed_memory, fixed_vcores = room
        for wish in member.wishes:
            m, v = wish.memory, wish.vcores
            if m > memory or v > vcores or (wish.place and not wish.is_welcome(machine)):
                continue
            if wish.fixed and (m > fixed_memory or v > fixed_vcores):
                continue
            member.memory += m
            member.vcores += v
            machine.memory -= m
            machine.vcores -= v
            wish.count -= 1
            if not wish.count:
                member.wishes.remove(wish)
                self.forget(wish)
            return wish
        return None

    # END SOLUTION

    # -- wishes -------------------------------------------------------------------------------------------------------

    def remember(self, wish: Wish) -> None:
        """Count an open ask for a size, up to the root."""
        shape = wish.memory, wish.vcores
        member: Member | None = wish.member
        while member is not None:
            member.shapes[shape] = member.shapes.get(shape, 0) + 1
            member = member.parent

    def forget(self, wish: Wish) -> None:
        """Remove an ask that is granted or taken back."""
        shape = wish.memory, wish.vcores
        member: Member | None = wish.member
        while member is not None:
            member.shapes[shape] -= 1
            if not member.shapes[shape]:
                del member.shapes[shape]
                if isinstance(member, Group):
                    member.heaps.pop(shape, None)
            member = member.parent
