"""Offsets topic: keeps the log of the group coordinators in ``__consumer_offsets``, and elects a coordinator.

Coordinators of part 2G talk to this node as to the log that the simulator plays when they are graded. An append is
answered when all in-sync replicas have it. The node keeps no state of its own on disk: a restart reads the partition.

Theory of operation. The partition has two kinds of entries: :class:`Elected` (a coordinator, in an epoch) and
:class:`Written` (the n-th record of the groups' log, in an epoch). A reader accepts an election if its epoch is newer
than the last one, and a record if it is of the present epoch and the next in order. It ignores all others: batches that
were appended twice, and those that an earlier life of this node had sent when it was killed. After a restart the node
reads to the end, appends an election, and reads on to that election: no older entry can be accepted after it. Each
election drops overwritten records (:func:`in_force`), so the log that coordinators load stays short.
"""

from __future__ import annotations

from typing import Any

import msgspec
from msgspec import Struct

from distlab.core import MS, Address, Fail, Ok, Timer
from grading.lab2_log.playground.client import ClientConfig, LogClient
from grading.lab2_log.playground.requests import OFFSETS, NewTopic, Put, Take
from grading.lab2_log.playground.status_table import GroupStatus, OffsetsProbe
from grading.lab2_log.playground.topics import TOPIC_EXISTS, name_of
from labs.lab2_log.group_log import (
    Append,
    Appended,
    Entry,
    Follows,
    Lead,
    Load,
    Loaded,
    OffsetRecord,
)
from labs.lab2_log.groups import FENCED

PARTITION = name_of(OFFSETS, 0)
LOAD_AT_ONCE = 100
"""Records in one ``Loaded``, at most."""


class Elected(Struct, frozen=True, tag=True):
    """Entry of the partition: from here on, this node coordinates."""

    epoch: int
    coordinator: str
    by: int
    """Random number of the life in which this node wrote it."""


class Written(Struct, frozen=True, tag=True):
    """Entry of the partition: the record at offset ``at`` of the groups' log."""

    epoch: int
    at: int
    record: Entry


_entry = msgspec.msgpack.Decoder(Elected | Written)


class OffsetsConfig(ClientConfig, frozen=True):
    """The coordinators, and how the partition is kept."""

    coordinators: tuple[str, ...] = ()
    replicas: int = 3
    tell_every: int = 100 * MS
    dead_after: int = 1000 * MS
    """Microseconds of silence after which another coordinator is elected; doubled whenever it was not dead but slow."""


class Tell(Timer, frozen=True):
    """Tell all coordinators who is elected, and check that it is alive."""


class OffsetsTopic(LogClient):
    """The log of part 2G's coordinators, and the controller that elects one of them."""

    config: OffsetsConfig
    life: int
    epoch: int
    coordinator: str
    elected_by: int
    """``Elected.by`` of the last election."""
    entries: list[Entry]
    """The groups' log, as far as the partition has been read."""
    offset: int
    """Next offset to read from the partition."""
    is_ready: bool
    """Whether the partition has been read up to this life's own election."""
    is_writing: bool
    """Whether an append is under way: there is one at a time."""
    lives: dict[str, int]
    loaded_by: int | None
    """The incarnation of the coordinator that has loaded the log in this epoch."""
    patience: int
    """``dead_after``, as often doubled as needed so far."""
    heard: dict[str, int]
    """Coordinator -> time of its last ``Follows`` (monotonic clock)."""

    def on_start(self) -> None:
        super().on_start()
        self.life = self.random.getrandbits(40)
        self.epoch, self.coordinator, self.elected_by, self.entries = -1, "", 0, []
        self.offset, self.is_ready, self.is_writing = 0, False, False
        self.loaded_by = None
        self.lives, self.patience = {}, self.config.dead_after
        self.heard = dict.fromkeys(self.config.coordinators, self.monotonic())
        self.submit(NewTopic(OFFSETS, 1, self.config.replicas), "made")
        self.set_timer(Tell(), self.config.tell_every)

    # -- the partition ------------------------------------------------------------------------------------------------

    def settled(self, about: Any, outcome: Ok | Fail) -> None:
        match about, outcome:
            case "made", Fail(reason) if reason != TOPIC_EXISTS:
                self.submit(NewTopic(OFFSETS, 1, self.config.replicas), "made")
            case "made", _:
                self.read_on()
            case "read", Ok([_, high_watermark, end, records]):
                self.offset = end
                for _, _, _, value in records:
                    self.replay(_entry.decode(value))
                if self.elected_by == self.life:
                    self.is_ready = True
                    self.tell()
                elif end < high_watermark:
                    self.read_on()
                else:
                    self.elect(self.coordinator or self.config.coordinators[0])
            case "read", _:
                self.read_on()
            case (Put() as batch, sender, ask), Fail():
                self.submit(
                    batch, (batch, sender, ask)
                )  # it may be in the log already: replay ignores the second copy
            case (_, _, Elected() as election), Ok():
                self.is_writing = False
                if self.is_ready:
                    self.replay(election)
                    self.tell()
                else:
                    self.read_on()
            case (_, sender, Append() as ask), Ok():
                self.is_writing = False
                for n, record in enumerate(ask.records):
                    self.replay(Written(ask.epoch, ask.at + n, record))
                self.send(Address(sender), Appended(ask.epoch, ask.at))

    def read_on(self) -> None:
        self.submit(Take(PARTITION, self.offset), "read")

    def replay(self, entry: Elected | Written) -> None:
        """Apply the next entry of the partition, or ignore it if it is a copy or out of date."""
        match entry:
            case Elected(epoch, coordinator, by) if epoch > self.epoch:
                self.epoch, self.coordinator, self.elected_by = epoch, coordinator, by
                self.entries, self.loaded_by = in_force(self.entries), None
            case Written(epoch, at, record) if (epoch, at) == (self.epoch, len(self.entries)):
                self.entries.append(record)

    def write(self, about: Elected | Append, sender: str, *entries: Elected | Written) -> None:
        """Append the entries to the partition; ``settled`` gets ``about`` when they are committed."""
        self.is_writing = True
        lines = tuple((None, msgspec.msgpack.encode(entry)) for entry in entries)
        batch = Put(PARTITION, lines)
        self.submit(batch, (batch, sender, about))

    # -- elections ----------------------------------------------------------------------------------------------------

    def elect(self, coordinator: str) -> None:
        election = Elected(self.epoch + 1, coordinator, self.life)
        self.write(election, "", election)

    def on_tell(self, _: Tell) -> None:
        self.set_timer(Tell(), self.config.tell_every)
        if not self.is_ready:
            return
        self.tell()
        alive = [c for c in self.config.coordinators if self.silence(c) <= self.patience]
        if alive and self.coordinator not in alive and not self.is_writing:
            self.elect(alive[0])

    def silence(self, coordinator: str) -> int:
        return self.monotonic() - self.heard[coordinator]

    def tell(self) -> None:
        for coordinator in self.config.coordinators:
            self.send(Address(coordinator), Lead(self.epoch, self.coordinator))

    def on_follows(self, word: Follows, sender: Address) -> None:
        is_back = self.lives.get(sender, word.life) != word.life
        if self.lives.get(sender) == word.life and self.silence(sender) > self.patience:
            self.patience *= 2
        self.heard[sender] = self.monotonic()
        if is_back and sender == self.coordinator and self.is_ready:
            if self.is_writing:
                return  # it repeats Follows, so the election can wait for the append
            self.elect(
                sender
            )  # a new epoch makes it load the log again, which it lost in the restart
        self.lives[sender] = word.life

    # -- requests of coordinators -------------------------------------------------------------------------------------

    def on_append(self, ask: Append, sender: Address) -> None:
        if not self.is_ready:
            return
        if ask.epoch != self.epoch or sender != self.coordinator:
            self.send(sender, Appended(ask.epoch, ask.at, FENCED))
        elif self.entries[ask.at : ask.at + len(ask.records)] == list(ask.records):
            self.send(sender, Appended(ask.epoch, ask.at))
        elif ask.at == len(self.entries) and not self.is_writing:
            written = (Written(ask.epoch, ask.at + n, r) for n, r in enumerate(ask.records))
            self.write(ask, sender, *written)

    def on_load(self, ask: Load, sender: Address) -> None:
        if not self.is_ready:
            return
        if ask.epoch != self.epoch or sender != self.coordinator:
            self.send(sender, Loaded(ask.epoch, ask.at, (), 0, FENCED))
            return
        if self.loaded_by not in (None, ask.life):
            if not self.is_writing:
                self.elect(sender)  # it has restarted, and needs an epoch of its own
            return
        self.loaded_by = ask.life
        records = tuple(self.entries[ask.at : ask.at + LOAD_AT_ONCE])
        self.send(sender, Loaded(ask.epoch, ask.at, records, len(self.entries), life=ask.life))

    def probe(self) -> OffsetsProbe:
        return OffsetsProbe(self.epoch, self.coordinator, groups_in(self.entries))


def in_force(entries: list[Entry]) -> list[Entry]:
    """The entries that are not overwritten: a group's last generation, a partition's last commit."""
    found: list[Entry] = []
    seen: set[Any] = set()
    for entry in reversed(entries):
        names: set[Any] = {entry.group}
        if isinstance(entry, OffsetRecord):
            names = {(entry.group, position.partition) for position in entry.positions}
        if names - seen:
            found.append(entry)
        seen |= names
    return found[::-1]


def groups_in(entries: list[Entry]) -> tuple[GroupStatus, ...]:
    """Each group with its generation, number of members, and committed offsets."""
    generations: dict[str, tuple[int, int]] = {}
    positions: dict[str, dict[Any, int]] = {}
    for entry in entries:
        if isinstance(entry, OffsetRecord):
            of = positions.setdefault(entry.group, {})
            of.update({p.partition: p.offset for p in entry.positions if p.offset is not None})
        else:
            generations[entry.group] = entry.generation, len(entry.members)
    return tuple(
        GroupStatus(
            group,
            *generations.get(group, (-1, 0)),
            tuple((str(part), offset) for part, offset in sorted(positions.get(group, {}).items())),
        )
        for group in sorted({*generations, *positions})
    )
