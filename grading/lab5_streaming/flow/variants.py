"""Correct implementations of part 5A1 that behave differently from the reference solution. The grader must accept
them.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from distlab.grade.mutants import Variants
from labs.lab5_streaming.channels import Input
from labs.lab5_streaming.partitioners import KeyBy, Rebalance, Shuffle, group_by_target, owner_of
from labs.lab5_streaming.stream import Chance, Channel, Credit, Element, Key, Records, key_group
from labs.lab5_streaming.task import Task

variant = Variants("A1")


@variant()
class TurnsTheOtherWay(Task):
    """A task that reads its inputs in reverse round-robin order."""

    def next_input(self) -> Channel | None:
        filled = [channel for channel in self.readable() if self.inputs[channel].queue]
        earlier = [
            channel
            for channel in filled
            if self.last_read_channel is None or channel < self.last_read_channel
        ]
        return max(earlier or filled, default=None)


@variant(replaces="partitioners:PARTITIONERS[rebalance]")
class BeginsBehindItsNumber(Rebalance):
    """A round-robin partitioner whose first target is the sender's subtask index plus one."""

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        if self.turn < 0:
            self.turn = (self.subtask + 1) % self.targets
        return super().deal(records, random)


@variant(replaces="partitioners:PARTITIONERS[key_by]")
class RemembersNoKey(KeyBy):
    """A partitioner that caches no key owners, and returns its targets in descending order."""

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        shares = group_by_target(
            records, [owner_of(key_group(k), self.targets) for k in records.keys]
        )
        return dict(sorted(shares.items(), reverse=True))


@variant()
class GrantsInPairs(Input):
    """An input that grants credit for two batches at a time if it has at least four buffers."""

    def grant(self) -> int:
        return (
            super().grant() if self.unannounced_credit >= min(2, max(1, self.buffers // 2)) else 0
        )


@variant()
class GrantsBeforeItWorks(Task):
    """A task that grants credit as soon as it dequeues a batch, before the operator processes the batch."""

    def handle(self, channel: Channel, element: Element) -> None:
        if granted := self.inputs[channel].grant():
            self.transmit(channel, Credit(granted))
        super().handle(channel, element)


@variant()
class InOrderOfArrival(Task):
    """A task that reads elements in order of arrival, so an element waits for at most one full queue per other
    input.
    """

    line: list[Channel]

    def on_start(self) -> None:
        self.line = []
        super().on_start()

    def arrived(self, channel: Channel, element: Element) -> None:
        self.line.append(channel)
        super().arrived(channel, element)

    def next_input(self) -> Channel | None:
        return self.line.pop(0) if self.line else None


@variant()
class AQueueAtATime(Task):
    """A task that reads 2 * ``buffers`` elements from one input before it moves on, which is the rate that CH-L2
    allows.
    """

    streak: int

    def on_start(self) -> None:
        self.streak = 0
        super().on_start()

    def next_input(self) -> Channel | None:
        if (
            self.last_read_channel
            and self.inputs[self.last_read_channel].queue
            and self.streak < 2 * self.config.buffers
        ):
            self.streak += 1
            return self.last_read_channel
        self.streak = 1
        return super().next_input()


@variant(replaces="partitioners:PARTITIONERS[shuffle]")
@dataclass
class DealsFromADeck(Shuffle):
    """A partitioner that draws targets from a shuffled list with four copies of each, so all targets are equally
    likely.
    """

    deck: list[int] = field(default_factory=list)

    def deal(self, records: Records, random: Chance) -> dict[int, Records]:
        while len(self.deck) < len(records):
            cards = [*range(self.targets)] * 4
            random.shuffle(cards)
            self.deck += cards
        return group_by_target(records, [self.deck.pop() for _ in records.keys])


@variant(replaces="partitioners:two_choices")
def owner_or_opposite(key: Key, targets: int) -> tuple[int, int]:
    """Return the key's owner and, instead of a second hash, the subtask halfway around the ring from the owner."""
    owner = owner_of(key_group(key), targets)
    return owner, (owner + targets // 2) % targets
