"""Partitioners: which subtask of the next operator gets a record (part 5A1).

Rule: a partitioner decides by what it is told, the records of one batch and its own turn; it asks nobody.

Theory. Two of them are functions of the key: ``key_by`` sends a key to one subtask, always, whoever sends it; it is
what keyed state stands on. ``partial_key`` gives a key two subtasks and picks the less loaded one, so that a hot key
is halved; then the two halves must be merged later (M. A. U. Nasir and others, "Partial Key Grouping"; in Storm since
0.10). The others know no key. Storm calls them fields, partialKey, shuffle, all, global.
"""

from __future__ import annotations

from dataclasses import dataclass

from labs.lab5_streaming.stream import MAX_PARALLELISM, Chance, Key, Records, key_group


def owner_of(group: int, targets: int, groups: int = MAX_PARALLELISM) -> int:
    """The subtask that a key group belongs to: each owns consecutive groups, in shares as equal as can be.

    Of 128 groups and 3 subtasks: 0-42, 43-85, 86-127. Subtask i begins at group ceil(i * groups / targets).
    """
    # BEGIN SOLUTION 5A1: whose group is it?
    return group * targets // groups
    # END SOLUTION


def two_choices(key: Key, targets: int) -> tuple[int, int]:
    """The two subtasks that a key may go to, the first one being its owner; not equal, where there are two."""
    # BEGIN SOLUTION 5A1: two functions of the key
    first = owner_of(key_group(key), targets)
    if targets == 1:
        return first, first
    other = key_group(f"other {key}", targets - 1)
    return first, other + (other >= first)
    # END SOLUTION


@dataclass
class Partitioner:
    """Chooses the target of each record of one edge, in one sending subtask."""

    subtask: int
    """Number of the sending subtask."""
    targets: int
    """Number of targets."""

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        """For each target that gets any: its records, in their order. ``random`` is the task's own stream."""
        raise NotImplementedError


# BEGIN SOLUTION 5A1: your helpers
def dealt(records: Records, owners: list[int]) -> dict[int, Records]:
    """``owners[i]`` gets the i-th record."""
    places: list[list[int]] = [[] for _ in range(max(owners, default=0) + 1)]
    for place, owner in enumerate(owners):
        places[owner].append(place)
    return {owner: records.pick(its) for owner, its in enumerate(places) if its}


class Owners(dict[Key, int]):
    """Key -> its owner among so many subtasks. Records are many, keys are few: each is looked at once."""

    def __init__(self, targets: int) -> None:
        super().__init__()
        self.targets = targets

    def __missing__(self, key: Key) -> int:
        if len(self) == 1 << 16:  # unless they are not few at all
            self.clear()
        self[key] = owner_of(key_group(key), self.targets)
        return self[key]


# END SOLUTION


@dataclass
class Forward(Partitioner):
    """Forward: subtask i to subtask i. There is one target."""

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        # BEGIN SOLUTION 5A1: forward
        return {0: records}
        # END SOLUTION


@dataclass
class KeyBy(Partitioner):
    """By key: to the owner of its key group."""

    # BEGIN SOLUTION 5A1: remember whose keys are whose, if you like
    def __post_init__(self) -> None:
        self.owners = Owners(self.targets)

    # END SOLUTION

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        # BEGIN SOLUTION 5A1: key_by
        if self.targets == 1:
            return {0: records}
        owners = self.owners
        return dealt(records, [owners[key] for key in records.keys])
        # END SOLUTION


@dataclass
class Rebalance(Partitioner):
    """Round robin, record by record, over all batches: the targets' counts never differ by more than one."""

    turn: int = -1

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        # BEGIN SOLUTION 5A1: rebalance; senders begin at different targets
        if self.turn < 0:
            self.turn = self.subtask
        owners = [(self.turn + place) % self.targets for place in range(len(records))]
        self.turn = (self.turn + len(records)) % self.targets
        return dealt(records, owners)
        # END SOLUTION


@dataclass
class Shuffle(Partitioner):
    """Random: each record to any target, all equally likely."""

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        # BEGIN SOLUTION 5A1: shuffle
        return dealt(records, [random.randrange(self.targets) for _ in records.keys])
        # END SOLUTION


@dataclass
class Broadcast(Partitioner):
    """Broadcast: a copy to each target."""

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        # BEGIN SOLUTION 5A1: broadcast
        return dict.fromkeys(range(self.targets), records)
        # END SOLUTION


@dataclass
class Global(Partitioner):
    """Global: all to subtask 0."""

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        # BEGIN SOLUTION 5A1: global
        return {0: records}
        # END SOLUTION


@dataclass
class PartialKey(Partitioner):
    """To that of the key's two choices which this sender has given fewer records so far; in doubt, the first."""

    # BEGIN SOLUTION 5A1: remember how many each target got
    given: dict[int, int] | None = None
    # END SOLUTION

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        # BEGIN SOLUTION 5A1: partial_key
        given, owners = self.given or {}, []
        for key in records.keys:
            owner = min(two_choices(key, self.targets), key=lambda choice: given.get(choice, 0))
            given[owner] = given.get(owner, 0) + 1
            owners.append(owner)
        self.given = given
        return dealt(records, owners)
        # END SOLUTION


PARTITIONERS: dict[str, type[Partitioner]] = {
    "forward": Forward,
    "key_by": KeyBy,
    "rebalance": Rebalance,
    "shuffle": Shuffle,
    "broadcast": Broadcast,
    "global": Global,
    "partial_key": PartialKey,
}


def partitioner(how: str, subtask: int, targets: int) -> Partitioner:
    """The partitioner of that name, for one sending subtask."""
    return PARTITIONERS[how](subtask, targets)
