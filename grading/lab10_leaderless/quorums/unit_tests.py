"""The unit test of part 10C: overlapping operations on one key, whose messages are lost, reordered and repeated.

A read that returns too early is harmless unless a later read asks just the wrong replicas. So the test does not wait
for that read: after each ``Get``, it reads from copies of every majority.
"""

from __future__ import annotations

from functools import partial
from itertools import combinations, cycle
from random import Random
from typing import Any

from distlab.core import MS, Fail, Node, Ok, Outcome, Ticket
from distlab.grade.narrator import listed
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, unit_test
from grading.lab10_leaderless.network.unit_tests import KEY, Packet, World, try_seeds
from grading.lab10_leaderless.quorums.cluster import config_of
from labs.lab10_leaderless.quorum_protocol import Get, Put

CODE = "LL-S5"
EPISODES = range(180)
WORKLOADS = ("WWwR", "WWwR", "WWwRR", "WwR", "WwRR", "WWWR", "wwRRR", "wRWLR", "wRWLR")
"""The operations of an episode. R is a read, W is a write, and w is a write that is cut off after its first sync.

At L, the messages that were held back arrive. Episodes are short, because each unfinished write could explain
one later result.
"""
MOST_STEPS = 40
"""The number of steps after which the next operation begins in any case."""

Order = tuple[str | None, frozenset[Ticket], frozenset[tuple[Ticket, str | None]]]
"""What matters of a linearization: its last value, its unfinished writes, and what unfinished reads may return."""


class Register(World):
    """Checks that the history stays linearizable, whichever majority is read next."""

    def __init__(self, program: type[Node], nodes: int) -> None:
        super().__init__(program, config_of({"nodes": nodes, "n": nodes}))
        self.majority = nodes // 2 + 1
        self.puts: dict[Ticket, str] = {}
        """The values of the writes that may still take effect."""
        self.orders: set[Order] = {(None, frozenset(), frozenset())}
        self._durable: dict[tuple[tuple[str, int], ...], Ok | None] = {}

    def began(self, ticket: Ticket, operation: Any) -> None:
        if isinstance(operation, Put):
            self.puts[ticket] = operation.value
        gets = [each for each, (_, asked) in self.pending.items() if isinstance(asked, Get)]
        todo, self.orders = list(self.orders), set()
        while todo:
            value, applied, results = todo.pop()
            results = results.union((get, value) for get in gets)
            if (value, applied, results) not in self.orders:
                self.orders.add((value, applied, results))
                todo += [
                    (v, applied | {t}, results) for t, v in self.puts.items() if t not in applied
                ]

    def finished(self, ticket: Ticket, operation: Any, outcome: Outcome) -> None:
        if isinstance(operation, Get) and isinstance(outcome, Ok):
            allowed = {v for *_, results in self.orders for t, v in results if t == ticket}
            if outcome.value not in list(allowed):
                raise self._stale(f"Operation {ticket} returned", allowed, outcome.value)
            self.orders = {
                (value, applied, frozenset(each for each in results if each[0] != ticket))
                for value, applied, results in self.orders
                if (ticket, outcome.value) in results
            }
            self._check_majorities(ticket)
        elif isinstance(operation, Put) and isinstance(outcome, Ok | Fail):
            del self.puts[ticket]
            self.orders = {
                (value, applied - {ticket}, results)
                for value, applied, results in self.orders
                if (ticket in applied) == isinstance(outcome, Ok)
            }
            if not self.orders:
                why = f"Operation {ticket} finished with Fail, although a read has returned its value."
                raise self.wrong(why, "Info", "Fail", CODE)

    def _check_majorities(self, ticket: Ticket) -> None:
        allowed = {order[0] for order in self.orders}
        for nodes in combinations(self.nodes, self.majority):
            state = tuple((node, self.syncs[node]) for node in nodes)
            if state not in self._durable:
                self._durable[state] = self.result_after_power_cut(nodes, Get(KEY, self.majority))
            if (found := self._durable[state]) and found.value not in list(allowed):
                reader = (
                    f"Operation {ticket} finished before its result was durable on a majority. "
                    f"If all nodes lose power now, a Get that reaches only {listed(list(nodes))} returns"
                )
                raise self._stale(reader, allowed, found.value)

    def _stale(self, reader: str, allowed: set[str | None], got: object) -> Wrong:
        wanted = " or ".join(sorted(map(repr, allowed)))
        return self.wrong(f"{reader} {got!r}, which is not linearizable.", wanted, repr(got), CODE)


def episode(program: type[Node], random: Random) -> None:
    world = Register(program, 3)
    nodes, size, held = list(world.nodes), world.majority, list[Packet]()
    values, is_calm = cycle(random.choice(["ab", "ab", "abcd"])), random.random() < 0.75
    for kind in random.choice(WORKLOADS):
        if kind == "L":
            world.in_flight, held = random.sample(held, len(held)), []
            world.run(nodes, 5 * MS, lambda: not world.in_flight)
            continue
        operation = Get(KEY, size) if kind == "R" else Put(KEY, next(values), size, size)
        syncs = sum(world.syncs.values())
        coordinator, other = random.sample(nodes, 2)
        away = other if kind == "W" and random.random() < 0.9 else None  # so that replicas differ
        ticket = world.call(coordinator, operation)
        random.shuffle(world.in_flight)
        # Such a read gets its replies roughly in order, but only its first two phases reach other nodes.
        is_orderly, phases = kind == "R" and random.random() < 0.7, 1
        for _ in range(MOST_STEPS):
            if ticket not in world.pending or (kind == "w" and sum(world.syncs.values()) > syncs):
                break
            if not is_calm and random.random() < 0.2 and (old := held + world.delivered[-6:]):
                world.deliver(random.choice(old), is_late=True)
            elif ready := [each for each in world.in_flight if each.to != away]:
                packet = random.choice(ready[:2] if is_orderly else ready)
                world.in_flight.remove(packet)
                older = len(world.in_flight)
                world.deliver(packet)
                if any(each.sender == coordinator != each.to for each in world.in_flight[older:]):
                    phases += 1
                    if is_orderly and phases > 2:
                        held += world.in_flight[older:]
                        del world.in_flight[older:]
            else:
                world.wait(10 * MS)
        if is_calm or random.random() < 0.5:  # otherwise the operation overlaps with the next one
            held += world.in_flight
            world.in_flight.clear()
        if random.random() < 0.05:
            world.restart(random.choice(nodes))


def stays_linearizable(solution: Solution) -> None:
    try_seeds(partial(episode, solution.module("quorums").Replica), EPISODES, CODE)


MAJORITIES = (
    unit_test(
        "reading every majority after each read", stays_linearizable, "quorums", is_search=True
    ),
)
