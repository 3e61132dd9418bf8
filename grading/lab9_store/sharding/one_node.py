"""Runs the server g1a alone. The node ``world`` plays its log, its peer g1b, the root, group g2 and the clients."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from random import Random
from typing import Any

from msgspec import msgpack
from msgspec.structs import replace

from distlab.core import MS, Address, Message, Node, Ok, Operation, Ticket
from distlab.core.cluster import Cluster, Member
from distlab.faults import Plan
from distlab.grade.lab import OneNode, Stage
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import Solution
from grading.lab9_store.simulation.fakes import Log, LogConfig
from labs.lab9_store.entries import Adopt, Discard, Entry, Freeze, Lead, Metadata, Write
from labs.lab9_store.observed import WATCHED, WATCHED_KEYS, SlowToHandOver
from labs.lab9_store.protocol import (
    ROOT,
    START,
    Assignment,
    Chunk,
    Cursor,
    Group,
    Layout,
    NewVersion,
    Pull,
    Reply,
    Report,
    Request,
    Result,
    StoreConfig,
    Verb,
)
from labs.lab9_store.replica import Confirm, Confirmed
from labs.lab9_store.rows import PARTITIONS, new_row, partition_of

SERVER, PEER, WORLD = Address("g1a"), Address("g1b"), Address("world")
KEYS = tuple(key.decode() for key in WATCHED_KEYS)
APPLE = partition_of(b"apple")
QUIET = 40 * MS
"""The time for which a run continues after its last call."""


class Ask(Operation, frozen=True):
    """A client sends its next request, or repeats one that has neither a reply nor an entry."""

    session: str
    verb: Verb
    key: str


class Reassign(Operation, frozen=True):
    """The root gives this key's partition to the other group, unless it is still moving."""

    key: str


class SwitchLeader(Operation, frozen=True):
    """The log replaces g1a by g1b, or g1b by g1a."""


class Repeat(Operation, frozen=True):
    """Earlier messages of one class arrive again or, if g1b leads, it proposes earlier entries again."""

    choice: int


class MoveEarly(Operation, frozen=True):
    """Before g1a first leads, g1b begins or completes a move of the partition of ``apple`` to g2."""

    completes: bool


def _only_chunk(epoch: int) -> Chunk:
    return Chunk(APPLE, epoch, START, (), START, msgpack.encode(Metadata()))


def _some_of_a_class(values: Sequence[Any], choice: int) -> list[Any]:
    random = Random(choice)
    cls = random.choice(list(dict.fromkeys(map(type, values))))
    members = [value for value in values if type(value) is cls]
    return random.sample(members, min(3, len(members)))


class World(Log):
    """While g1b leads, the entries that it would propose are appended to the log directly."""

    layout: Layout
    version: int
    is_peer_leading: bool
    messages: list[Message]
    requests: dict[str, Request]
    """The unfinished request of each session."""
    chunks: dict[int, dict[Cursor, Chunk]]
    """The chunks that g2 has installed, by partition and cursor. It returns the same ones."""
    late_confirmation: Confirmed | None
    """A reply of the log that is delayed until a move makes progress."""

    def on_start(self) -> None:
        super().on_start()
        owners = (Assignment(1, "g1" if n in WATCHED else "g2") for n in range(PARTITIONS))
        self.layout, self.version, self.is_peer_leading = Layout(1, tuple(owners)), 300, False
        self.messages, self.requests, self.chunks = [], {}, {}
        self.late_confirmation = None
        self.entries += [Lead(PEER, 1, WORLD), *(Adopt(n, 1, "") for n in WATCHED)]

    def tell(self, message: Message) -> None:
        if message not in self.messages:
            self.messages.append(message)
        self.send(SERVER, message)

    def new_version(self) -> int:
        self.version += 100
        return self.version

    def publish(self, **changes: Any) -> None:
        self.layout = replace(self.layout, number=self.layout.number + 1, **changes)
        self.tell(self.layout)

    # -- the log ---------------------------------------------------------------------------------------

    def check_leader(self, replica: Address) -> None:
        lead = Lead(replica, self.incarnations[replica], WORLD)
        if not self.is_peer_leading and self.lead != lead:
            self._appoint(replica)

    def on_confirm(self, confirm: Confirm, leader: Address) -> None:
        if confirm.term == self.term and (self.term + confirm.number) % 3 == 0:
            super().on_confirm(confirm, leader)
        elif confirm.term == self.term:
            self.late_confirmation = Confirmed(self.term, confirm.number, len(self.entries))

    def _release_wanted(self) -> int:
        return 0

    def on_switch_leader(self, _: SwitchLeader, ticket: Ticket) -> None:
        self.is_peer_leading = not self.is_peer_leading
        if self.is_peer_leading:
            self.incarnations[PEER] = 1
            self._appoint(PEER)
        elif SERVER in self.incarnations:
            self._appoint(SERVER)
        self.finish(ticket, Ok())

    def repeatable(self) -> list[Entry]:
        return [entry for entry in dict.fromkeys(self.entries) if not isinstance(entry, Lead)]

    def on_repeat(self, repeat: Repeat, ticket: Ticket) -> None:
        if self.is_peer_leading:
            self.append(*_some_of_a_class(self.repeatable(), repeat.choice))
        elif self.messages:
            for message in _some_of_a_class(self.messages, repeat.choice):
                self.tell(message)
        self.finish(ticket, Ok())

    # -- the clients -----------------------------------------------------------------------------------

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        value = None if ask.verb in ("get", "delete") else b"v%d" % ticket
        request = Request(ask.session, ticket, ask.verb, new_row(ask.key.encode(), 0, value))
        self.tell(request := self.requests.setdefault(ask.session, request))
        if self.is_peer_leading:
            del self.requests[ask.session]
            if request.verb != "get":
                self.append(Write(request, WORLD, self.new_version()))
        self.finish(ticket, Ok())

    def on_reply(self, reply: Reply) -> None:
        if reply.session in self.requests and self.requests[reply.session].seq == reply.seq:
            del self.requests[reply.session]

    # -- the root --------------------------------------------------------------------------------------

    def on_new_version(self, call: NewVersion) -> None:
        self.send(SERVER, Reply(call.session, call.seq, Result(self.new_version())))

    def on_report(self, report: Report) -> None:
        for number, epoch, _ in report.serving:
            self._settle(number, epoch)
        if report.known < self.layout.number:
            self.tell(self.layout)
        for number in self.chunks:
            self._pull(number)

    def on_reassign(self, reassign: Reassign, ticket: Ticket) -> None:
        old = self.layout.assignments[number := partition_of(reassign.key.encode())]
        if old.is_settled:
            epoch, is_leaving = old.epoch + 1, old.owner == "g1"
            self._assign(number, Assignment(epoch, "g2" if is_leaving else "g1", old.owner, False))
            if is_leaving:
                self.chunks[number] = {}
            if self.is_peer_leading and is_leaving:
                self.append(Freeze(number, epoch))
            elif self.is_peer_leading:
                self.append(Discard(number, old.epoch), Adopt(number, epoch, "g2"))
        self._pull(number)
        self.finish(ticket, Ok())

    def _assign(self, number: int, assignment: Assignment) -> None:
        old = self.layout.assignments
        self.publish(assignments=(*old[:number], assignment, *old[number + 1 :]))

    def _settle(self, number: int, epoch: int) -> None:
        assignment = self.layout.assignments[number]
        if assignment.epoch == epoch and not assignment.is_settled:
            self._assign(number, replace(assignment, is_settled=True))

    # -- group g2 --------------------------------------------------------------------------------------

    def _next_pull(self, number: int) -> Pull | None:
        assignment = self.layout.assignments[number]
        if assignment.owner != "g2" or assignment.is_settled:
            return None
        cursors = (chunk.next_cursor for chunk in self.chunks[number].values())
        return Pull(number, assignment.epoch, max(cursors, default=START))

    def _pull(self, number: int) -> None:
        if pull := self._next_pull(number):
            self.tell(pull)

    def _deliver_late(self, step: Pull | Chunk) -> None:
        """At the start of a transfer, deliver a message of an earlier move, and perhaps the late confirmation."""
        if step.cursor != START:
            return
        old = (each for each in self.messages if isinstance(each, Pull | Chunk))
        for message in [m for m in old if m.cursor == START and m.epoch == step.epoch - 2][:1]:
            self.tell(message)
        if self.late_confirmation and (isinstance(step, Pull) or len(self.entries) % 4 == 0):
            self.send(SERVER, self.late_confirmation)
            self.late_confirmation = None

    def on_chunk(self, chunk: Chunk) -> None:
        if Pull(chunk.partition, chunk.epoch, chunk.cursor) == self._next_pull(chunk.partition):
            self._deliver_late(chunk)
            self.chunks[chunk.partition][chunk.cursor] = chunk
            if chunk.metadata is not None:
                self._settle(chunk.partition, chunk.epoch)
            self._pull(chunk.partition)

    def on_pull(self, pull: Pull) -> None:
        is_asked = Assignment(pull.epoch, "g1", "g2", False)
        chunk = self.chunks.get(pull.partition, {}).get(pull.cursor)
        if chunk and self.layout.assignments[pull.partition] == is_asked:
            self._deliver_late(pull)
            self.tell(replace(chunk, epoch=pull.epoch))


class WorldWithOldLayouts(World):
    """The partition of ``apple`` began at g2. Layouts that the server has missed or forgotten arrive late."""

    old_layouts: list[Layout]

    def on_start(self) -> None:
        super().on_start()
        self.old_layouts, self.layout = [], replace(self.layout, number=0)
        self.entries.remove(Adopt(APPLE, 1, ""))
        self._assign_unseen(Assignment(1, "g2"))
        self._assign_unseen(Assignment(2, "g1", "g2", False))
        self.entries += [Adopt(APPLE, 2, "g2"), _only_chunk(2)]
        self._assign_unseen(Assignment(2, "g1", "g2"))

    def on_move_early(self, move: MoveEarly, ticket: Ticket) -> None:
        if SERVER not in self.incarnations and self.layout.assignments[APPLE].epoch == 2:
            self._assign_unseen(Assignment(3, "g2", "g1", False))
            self.entries.append(Freeze(APPLE, 3))
            self.chunks[APPLE] = {}
            if move.completes:
                self.chunks[APPLE][START] = _only_chunk(3)
                self._assign_unseen(Assignment(3, "g2", "g1"))
                self.entries.append(Discard(APPLE, 3))
        self.finish(ticket, Ok())

    def _assign_unseen(self, assignment: Assignment) -> None:
        """Send a new layout only to g1b."""
        old = self.layout
        self.old_layouts += [old] if old.number else []
        assignments = *old.assignments[:APPLE], assignment, *old.assignments[APPLE + 1 :]
        self.layout = Layout(old.number + 1, assignments)
        self.send(WORLD, self.layout)

    def on_layout(self, layout: Layout) -> None:
        """Receive a layout as g1b."""

    def publish(self, **changes: Any) -> None:
        self.old_layouts.append(self.layout)
        super().publish(**changes)

    def on_report(self, report: Report) -> None:
        for layout in self.old_layouts[report.known :]:
            self.send(SERVER, layout)
        super().on_report(report)


def stage(
    scenario: Scenario,
    server: type[Node],
    world: type[World] = World,
    operations: tuple[type[Operation], ...] = (),
) -> Stage:
    groups = Group("g1", (SERVER,)), Group("g2", (WORLD,)), Group(ROOT, (WORLD,))
    config = StoreConfig(groups, "g1", (WORLD,), 20 * MS, memtable_limit=4_000, chunk_size=70)
    members = {
        str(SERVER): Member(server, replace(config, **scenario.shape.get("config", {})), "server"),
        str(WORLD): Member(world, LogConfig((SERVER,), 1)),
    }
    return Stage(
        cluster=Cluster(members),
        operations=(Ask, Reassign, SwitchLeader, Repeat, *operations),
        until=max((call.at for call in scenario.calls), default=0) + QUIET,
        settle=None,
    )


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    server = solution.extended(solution.module("server").ShardServer, SlowToHandOver)
    return stage(scenario, server, WorldWithOldLayouts, (MoveEarly,))


Draw = Callable[[Random], tuple[str, dict[str, Any]]]
"""A function that returns the name and the arguments of an operation."""


def ask(random: Random) -> tuple[str, dict[str, Any]]:
    verb = random.choice(["get", "get", "put", "append", "delete", "incr"])
    return "Ask", {"session": random.choice(["c1", "c2"]), "verb": verb, "key": random.choice(KEYS)}


def reassign(random: Random) -> tuple[str, dict[str, Any]]:
    return "Reassign", {"key": random.choice(["apple", "apple", "apple", "grape"])}


def repeat(random: Random) -> tuple[str, dict[str, Any]]:
    return "Repeat", {"choice": random.randrange(100)}


def walk(random: Random, draws: Sequence[Draw], weights: Sequence[int], **shape: Any) -> Scenario:
    """Return calls in quick succession. In some stretches, g1b leads. Most runs heal early, so that they get far."""
    steps: list[tuple[str, dict[str, Any]]] = []
    for _ in range(random.choice([2, 3, 4])):
        steps += [draw(random) for draw in random.choices(draws, weights, k=random.randint(8, 20))]
        by_peer = random.choices([repeat, *draws], [sum(weights), *weights], k=random.randint(0, 9))
        steps += [("SwitchLeader", {}), *(draw(random) for draw in by_peer), ("SwitchLeader", {})]
    calls, at = [], 5 * MS
    for operation, arguments in steps:
        calls.append(Call(at, WORLD, operation, arguments))
        at += random.choice([1, 1, 3, 10]) * MS
    return Scenario(tuple(calls), Plan((), random.choice([MS, at // 3, at])), shape=shape)


def _round_trips(random: Random) -> Scenario:
    """A partition of several chunks leaves and returns. A walk seldom writes enough rows before it moves one."""
    put = {"session": "c1", "verb": "put", "key": "apple"}
    calls = [Call(at * MS, WORLD, "Ask", put) for at in range(20, random.randint(80, 140), 10)]
    calls += [Call(at * MS, WORLD, "Reassign", {"key": "apple"}) for at in range(140, 400, 20)]
    return Scenario(tuple(calls))


def generate(random: Random) -> Scenario:
    if random.random() < 0.2:
        return _round_trips(random)
    scenario = walk(random, (ask, reassign, repeat), (random.choice([2, 4]), 4, 1))
    if random.random() < 0.5:
        return scenario
    early = Call(0, WORLD, "MoveEarly", {"completes": random.random() < 0.4})
    # The other calls wait, so that g1a first acts on the old layouts.
    later = (replace(call, at=call.at + 15 * MS) for call in scenario.calls)
    return replace(scenario, calls=(early, *later))


MOVES = OneNode(node=SERVER, cluster=cluster, generate=generate, runs=44, late=30 * MS)
