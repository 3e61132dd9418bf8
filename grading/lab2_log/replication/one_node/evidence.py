"""What the messages of one incarnation of a leader reveal about its log and its followers.

No message states the leader's log end offset, so it is known only within bounds. The handout also leaves open
whether an overtaken or repeated fetch counts as a follower's "previous" one. Each question therefore has two
answers, and a rule takes the one that favors the program.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from math import inf

from distlab.trace import Event
from grading.lab2_log.storage.fakes import codec
from labs.lab2_log.batches import head_at
from labs.lab2_log.brokers import Fetched, PartitionState, Produce, Produced


@dataclass
class SeenFetch:
    """A delivered fetch, with the bounds of the leader's log end offset at that time."""

    event: Event
    least: int
    most: float
    is_in_order: bool
    was_served: bool | None = None
    """None until the leader replies."""

    @property
    def offset(self) -> int:
        return int(self.event.what.offset)


def _count(request: Produce) -> int:
    head = head_at(request.records)
    return head.next_offset - head.base_offset if head else 0


class Evidence:
    def __init__(self) -> None:
        self.least = 0
        """The highest log end offset that the leader has shown."""
        self.offered = 0
        """The number of records in all delivered produce requests."""
        self.surplus = inf
        """The log ends at most this far beyond ``offered``."""
        self.high_watermark = 0
        self.produces: dict[int, tuple[Event, int]] = {}
        """The first delivery of each request, with ``offered`` before it."""
        self.fetches = defaultdict[str, list[SeenFetch]](list)
        self.states: dict[int, PartitionState] = {}
        self.epochs: dict[int, tuple[Event, int]] = {}
        """The first news of each epoch, with ``least`` at that time."""
        self.adopted: list[tuple[Event, PartitionState]] = []
        """The states that the leader has acknowledged."""
        self.proposals: dict[int, Event] = {}
        """The first proposal for each version."""

    def add_produce(self, event: Event) -> None:
        self.produces.setdefault(event.what.id, (event, self.offered))
        self.offered += _count(event.what)

    def add_produced(self, reply: Produced) -> None:
        if not reply.error and reply.id in self.produces:
            request, offered = self.produces[reply.id]
            self.least = max(self.least, reply.base_offset + _count(request.what))
            self.surplus = min(self.surplus, reply.base_offset - offered)

    def add_fetch(self, event: Event) -> None:
        earlier = self.fetches[event.peer]
        is_in_order = all(seen.event.what.id < event.what.id for seen in earlier)
        earlier.append(SeenFetch(event, self.least, self.offered + self.surplus, is_in_order))

    def add_fetched(self, reply: Fetched, peer: str) -> None:
        is_served = not reply.error and reply.diverging is None
        copies = [seen for seen in self.fetches[peer] if seen.event.what.id == reply.id]
        if len(copies) == 1:  # Otherwise the reply may be for any of them.
            copies[0].was_served = is_served
        if is_served:
            self.high_watermark = max(self.high_watermark, reply.high_watermark)
            for head in filter(None, map(head_at, codec.split(reply.records))):
                self.least = max(self.least, head.next_offset)

    def fetches_in(self, epoch: int, follower: str) -> list[SeenFetch]:
        return [seen for seen in self.fetches[follower] if seen.event.what.leader_epoch == epoch]


def surely_caught_up(fetches: list[SeenFetch]) -> list[Event]:
    """Return the latest proof that the follower was caught up. Its first event has the time that it proves."""
    proof = []
    for before, seen in zip([None, *fetches], fetches, strict=False):
        if not seen.is_in_order or not seen.was_served:
            continue
        for other in (before, seen):
            if other and other.is_in_order and other.was_served and seen.offset >= other.most:
                proof = [other.event, seen.event]
    return proof


def perhaps_caught_up(fetches: list[SeenFetch]) -> Event | None:
    """Return the latest fetch that a correct leader may take as a sign of being caught up."""
    latest = None
    reached = 0
    target = 0
    for seen in fetches:
        reached = max(reached, seen.offset)
        if reached >= target:
            latest = seen.event
        if seen.is_in_order and seen.was_served:
            target = seen.least
    return latest
