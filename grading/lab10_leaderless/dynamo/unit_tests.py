"""The unit tests of part 10D: long histories of one key, in which every operation reaches only some of the nodes.

Clients write with old contexts, and coordinators receive old messages again, so the nodes often compare vectors that
are concurrent. The network heals after some writes, before a later write can repair a lost hint.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from random import Random
from typing import Any

from distlab.core import MS, Node, Ok, Outcome, Ticket
from distlab.grade.facts import ms
from distlab.grade.narrator import listed
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import unit_test
from grading.lab10_leaderless.dynamo.cluster import SETTLING_TIME, config_of
from grading.lab10_leaderless.dynamo.facts import are_values
from grading.lab10_leaderless.network.unit_tests import KEY, Unsupported, World, try_seeds
from labs.lab10_leaderless.version_protocol import Read, Siblings, Write

SIBLINGS, HANDOFF = "LL-S6", "LL-L4"
CALLS = 24
"""The number of operations in an episode."""
CLIENTS = ("ann", "bob", "eve")
REPEATS = 5
"""The number of a node's latest messages that it receives again."""


class Store(World):
    """Checks reads and home replicas against what each write has seen. All values are different."""

    def __init__(self, program: type[Node], nodes: int, n: int) -> None:
        super().__init__(program, config_of({"nodes": nodes, "n": n}))
        self.homes = self.config.home_replicas(KEY)
        self.has_seen: dict[str, set[str]] = {}
        self.acknowledged: dict[str, int] = {}
        """The W of each acknowledged value."""
        self.reads = dict.fromkeys(CLIENTS, Siblings((), ""))
        self._must_cover: dict[Ticket, set[str]] = {}

    def began(self, ticket: Ticket, operation: Any) -> None:
        if isinstance(operation, Write):
            self.has_seen[operation.value] = self._covered(self.reads[operation.client].values)
        elif len(self.nodes) == (n := self.config.n):
            overlapping = {value for value, w in self.acknowledged.items() if w + operation.r > n}
            self._must_cover[ticket] = overlapping

    def finished(self, ticket: Ticket, operation: Any, outcome: Outcome) -> None:
        if not isinstance(outcome, Ok):
            return
        if isinstance(operation, Write):
            self.acknowledged[operation.value] = operation.w
            return
        found = outcome.value
        if not isinstance(found, Siblings) or not are_values(found.values):
            raise Unsupported  # the judges report a result of the wrong type
        self._check_current(f"operation {ticket} returned", list(found.values))
        if missed := self._must_cover.get(ticket, set()) - self._covered(found.values):
            why = f"Although their quorums overlap, operation {ticket} missed the write of {min(missed)!r}."
            raise self.wrong(why, f"{min(missed)!r} among the values", found.values, SIBLINGS)
        self.reads[operation.client] = found

    def stored(self, node: str) -> list[str]:
        probe = self.nodes[node].node.probe()
        values = probe.get(KEY, ()) if isinstance(probe, dict) else ()
        return sorted(values) if are_values(values) else []

    def check_homes(self) -> None:
        for home in self.homes:
            self._check_current(f"the home replica {home} stores", self.stored(home))

    def heal(self) -> None:
        """Connect all nodes until every home replica has every acknowledged write."""
        self.story.append(("the network heals",))
        limit = config_of({}).timeout + SETTLING_TIME
        self.run(self.nodes, limit, lambda: not self.in_flight and not self._missing())
        self.check_homes()
        for home, value in self._missing():
            holders = [node for node in self.nodes if value in self._covered(self.stored(node))]
            why = f"The write of {value!r} was acknowledged, but no node stores it, or a value that has seen it."
            if holders:
                why = (
                    f"The home replica {home} still lacks the write of {value!r}, {ms(limit)} after the "
                    f"network healed. The write is stored on {listed(holders)}."
                )
            code = HANDOFF if holders else SIBLINGS
            raise self.wrong(why, f"{value!r} on {home}", self.stored(home), code)

    def _missing(self) -> list[tuple[str, str]]:
        covered = {home: self._covered(self.stored(home)) for home in self.homes}
        return [
            (h, value) for h in covered for value in self.acknowledged if value not in covered[h]
        ]

    def _covered(self, values: Iterable[str]) -> set[str]:
        return set(values).union(*(self.has_seen.get(value, ()) for value in values))

    def _check_current(self, holder: str, values: list[str]) -> None:
        for new in values:
            if new not in self.has_seen or values.count(new) > 1:
                why = f"{new!r} is among the values that {holder} more often than it was written."
                raise self.wrong(why, "each write at most once", values, SIBLINGS)
            if replaced := self.has_seen[new].intersection(values):
                why = f"Although the write of {new!r} had seen {min(replaced)!r}, {holder} both values."
                raise self.wrong(why, sorted({*values} - replaced), values, SIBLINGS)


def episode(program: type[Node], code: str, random: Random) -> None:
    # Home replicas repair each other's lost hints, so the test of handoffs has few of them.
    shapes = [(3, 1), (3, 1), (4, 2)] if code == HANDOFF else [(3, 3), (3, 3), (3, 2), (2, 2)]
    world = Store(program, *random.choice(shapes))
    nodes, healing = list(world.nodes), 0.8 if code == HANDOFF else 0.1
    for number in range(CALLS):
        node, client = random.choice(nodes), random.choice(CLIENTS)
        among = [other for other in nodes if other == node or random.random() < 0.5]
        size = random.randint(1, min(len(among), world.config.n))
        write = Write(client, KEY, f"v{number}", size, world.reads[client].context)
        is_write = random.random() < 0.6
        world.story.append(("the connected nodes are {}", ", ".join(among)))
        ticket = world.call(node, write if is_write else Read(client, KEY, size))
        world.run(among, 200 * MS, partial(world.outcomes.__contains__, ticket))
        world.in_flight.clear()
        if random.random() < 0.1:
            world.restart(random.choice(among))
        if is_write:
            for packet in [each for each in world.delivered if each.to == node][-REPEATS:]:
                world.deliver(packet, is_late=True)
            world.check_homes()
            if random.random() < healing:
                world.heal()
    world.heal()


def _for_seeds(code: str, seeds: range, solution: Solution) -> None:
    try_seeds(partial(episode, solution.module("versions").DynamoNode, code), seeds, code)


OLD_CONTEXTS = (
    unit_test(
        "writes with old contexts",
        partial(_for_seeds, SIBLINGS, range(16)),
        "versions",
        is_search=True,
    ),
)
OLD_MESSAGES = (
    unit_test(
        "handoffs after old messages",
        partial(_for_seeds, HANDOFF, range(16)),
        "versions",
        is_search=True,
    ),
)
