"""A few nodes without the simulator, for unit tests that need thousands of orders of messages.

A test decides which messages arrive, and how often. It never looks inside them, because students design them. Syncs
complete at once, and timers expire only while the test waits, which looks like a pause to a node.
"""

from __future__ import annotations

import pickle
from collections.abc import Callable, Collection, Iterator
from itertools import count
from random import Random
from typing import Any, NamedTuple

from distlab.core import MS, Message, Node, Ok, Operation, Outcome, Ticket
from distlab.core import effects as fx
from distlab.core.solo import Solo
from distlab.grade.simulated import Files
from distlab.grade.unit_tests import Wrong, next_input
from labs.lab10_leaderless.ring import RingConfig

KEY = "x"
STEP = MS // 100
"""The time that passes before each input, so that no two inputs see the same clock."""


class Packet(NamedTuple):
    sender: str
    to: str
    message: Message


class Unsupported(Exception):
    """A node has used a session or has stopped itself. Only the simulator can run such a program."""


class _Member(Solo):
    """A node that starts on the given files, and whose tickets are unique in its world."""

    def __init__(self, world: World, address: str, files: Files) -> None:
        self._world, self._is_ready = world, False
        super().__init__(world.program, world.config, address, seed=next(world.numbers))
        vars(self.files).update(vars(files))
        self._is_ready = True

    def start(self) -> list[fx.Effect]:
        return super().start() if self._is_ready else []

    def _next_ticket(self) -> Ticket:
        return Ticket(next(self._world.numbers))


class World:
    """The nodes, the messages between them, and the story for a report. Subclasses check each outcome."""

    def __init__(self, program: type[Node], config: RingConfig, of: World | None = None) -> None:
        self.program, self.config = program, config
        self.numbers: Iterator[int] = of.numbers if of else count(1)
        self.time: int = of.time + MS if of else 0
        self.nodes: dict[str, _Member] = {}
        self.in_flight: list[Packet] = []
        self.delivered: list[Packet] = []
        self.pending: dict[Ticket, tuple[str, Any]] = {}
        """The coordinator and the operation of each ticket that has no outcome yet."""
        self.outcomes: dict[Ticket, Outcome] = {}
        self.syncs = dict.fromkeys(map(str, config.nodes), 0)
        self.story: list[tuple[Any, ...]] = []
        for node in () if of else config.nodes:
            self.restart(node, Files())

    def began(self, ticket: Ticket, operation: Any) -> None:
        """Note a call, before its coordinator's first step has any effect."""

    def finished(self, ticket: Ticket, operation: Any, outcome: Outcome) -> None:
        """Check an outcome."""

    def wrong(self, why: str, wanted: object, got: object, code: str) -> Wrong:
        steps = [text.format(*values) for text, *values in self.story]
        return Wrong(why, wanted, got, code, steps)

    def call(self, node: str, operation: Operation) -> Ticket:
        ticket, effects = self._member(node).call(operation)
        self.pending[ticket] = node, operation
        self.story.append(("{} begins operation {}, {}", node, ticket, operation))
        self.began(ticket, operation)
        self._apply(node, effects)
        return ticket

    def deliver(self, packet: Packet, *, is_late: bool = False) -> None:
        """Deliver a message. The story tells only of those that make a node sync, or are late and get no answer."""
        sender, to, message = packet
        effects = self._member(to).deliver(message, sender)
        if any(type(effect) is fx.Synced for effect in effects):
            self.story.append(("{} receives {} from {}, and syncs", to, message, sender))
        elif is_late and not any(type(effect) is fx.Sent for effect in effects):
            self.story.append(("{} receives a late {} from {}", to, message, sender))
        if not is_late:
            self.delivered.append(packet)
        self._apply(to, effects)

    def restart(self, node: str, files: Files | None = None) -> None:
        """Cut a node's power and start it again, or add a node that has these files."""
        if files is None:
            self.story.append(("{} restarts", node))
        else:
            self.nodes[node] = _Member(self, node, files)
        self.pending = {ticket: each for ticket, each in self.pending.items() if each[0] != node}
        self.nodes[node].crash()
        self._apply(node, self._member(node).start())

    def wait(self, duration: int) -> None:
        self.time += duration
        for node, member in self.nodes.items():
            if any(at <= self.time for at in member.timers.values()):
                self._apply(node, self._member(node).advance(0))

    def run(self, among: Collection[str], limit: int, is_done: Callable[[], bool]) -> None:
        """Connect only these nodes, until ``is_done`` holds or the time ``limit`` has passed."""
        end = self.time + limit
        while self.time < end and not is_done():
            packets, self.in_flight = self.in_flight, []
            for packet in packets:
                if packet.sender in among and packet.to in among:
                    self.deliver(packet)
            if packets:
                self.wait(MS)
            else:
                timers = (at for member in self.nodes.values() for at in member.timers.values())
                self.wait(max(STEP, min([end, *timers]) - self.time))

    def result_after_power_cut(self, nodes: tuple[str, ...], operation: Operation) -> Ok | None:
        """Start copies of only these nodes on their durable files, and return the result of an operation there."""
        copy = World(self.program, self.config, of=self)
        for node in nodes:
            copy.restart(node, pickle.loads(pickle.dumps(self.nodes[node].files)))
        ticket = copy.call(nodes[0], operation)
        copy.run(nodes, 200 * MS, lambda: ticket in copy.outcomes)
        outcome = copy.outcomes.get(ticket)
        return outcome if isinstance(outcome, Ok) else None

    def _member(self, node: str) -> _Member:
        member = self.nodes[node]
        self.time = member.time = self.time + STEP
        return member

    def _apply(self, node: str, effects: list[fx.Effect]) -> None:
        for effect in effects:
            if type(effect) is fx.Sent:
                if effect.to in self.syncs:
                    self.in_flight.append(Packet(node, effect.to, effect.message))
            elif type(effect) is fx.Synced:
                self.syncs[node] += 1
            elif type(effect) is fx.Connecting or type(effect) is fx.Stopped:
                raise Unsupported
        for effect in effects:
            if type(effect) is fx.Done and effect.ticket in self.pending:
                ticket, outcome = effect.ticket, effect.outcome
                self.outcomes[ticket] = outcome
                self.story.append(("{} finishes operation {} with {}", node, ticket, outcome))
                self.finished(ticket, self.pending.pop(ticket)[1], outcome)
        if jobs := self.nodes[node].jobs:
            self._apply(node, self._member(node).finish_job(jobs[0]))


def try_seeds(episode: Callable[[Random], None], seeds: range, code: str) -> None:
    """Run one episode for each seed, and raise the violation of this promise that has the shortest story."""
    found: dict[int, Wrong] = {}
    for seed in seeds:
        try:
            episode(Random(seed))
        except Wrong as wrong:
            if wrong.code == code:
                found[seed] = wrong
        except Unsupported:
            break
    if found:
        seed = min(found, key=lambda each: len(found[each].steps))
        next_input()
        episode(
            Random(seed)
        )  # a report shows the program's latest call, so this episode must be the last
        raise found[seed]
