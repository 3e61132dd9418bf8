"""Deadlocks: found in a graph of who waits for whom, and broken by one victim (part 4B).

Theory of operation. Each participant sees its own queues and no deadlock: it takes two to make one. So each tells a
*detector* who waits there for whom. A transaction that waits for itself, over however many others, waits for ever: a
cycle in the wait-for graph. One of it must give way; we take the youngest, which has done least. (What the detector
knows is a little old: a cycle may be gone when it is seen. A victim too many costs a repetition, and nothing else.)
"""

from __future__ import annotations

from collections.abc import Iterable

import networkx as nx

from distlab.core import MS, Address, Config, Node
from labs.lab4_transactions.databases import Victim, Wait, Waits, age
from labs.lab4_transactions.twophase import Txn

STALE = 100 * MS
"""Time after which a gateway's list of waits is out of date."""


class DetectorConfig(Config, frozen=True):
    pass


def victims(waits: Iterable[Wait]) -> tuple[Txn, ...]:
    """Who has to give way: of every set of transactions that all wait for each other, over any number of steps, the
    youngest; and again, until nobody waits for himself. The youngest first.
    """
    # BEGIN SOLUTION 4B: strongly connected components of the wait-for graph, until none has a cycle
    graph: nx.DiGraph[Txn] = nx.DiGraph([(wait.waiter, wait.holder) for wait in waits])
    found: list[Txn] = []
    while knots := [knot for knot in nx.strongly_connected_components(graph) if len(knot) > 1]:
        chosen = [max(knot, key=age) for knot in knots]
        graph.remove_nodes_from(chosen)
        found += chosen
    return tuple(sorted(found, key=age, reverse=True))
    # END SOLUTION


def drawn(waits: Iterable[Wait]) -> list[str]:
    """The cycles, for people: a line for each wait that is part of one, ``tm1/1.2 waits for tm1/1.1 (rm2/a)``, in
    alphabetical order. A victim's lines end with `` *``.
    """
    # BEGIN SOLUTION 4B: the waits whose two ends are in one component
    graph: nx.DiGraph[Txn] = nx.DiGraph([(wait.waiter, wait.holder) for wait in waits])
    knot_of = {
        txn: number
        for number, knot in enumerate(nx.strongly_connected_components(graph))
        for txn in knot
    }
    give_way = victims(waits)
    return sorted(
        f"{w.waiter} waits for {w.holder} ({w.account})" + " *" * (w.waiter in give_way)
        for w in waits
        if knot_of[w.waiter] == knot_of[w.holder]
    )
    # END SOLUTION


class Detector(Node):
    """The deadlock detector: collects the waits of all gateways, and names victims."""

    config: DetectorConfig
    # BEGIN SOLUTION 4B: your own state
    known: dict[Address, tuple[int, tuple[Wait, ...]]]
    """Gateway -> (time of its latest list, the list)."""
    # END SOLUTION

    def on_start(self) -> None:
        # BEGIN SOLUTION 4B: nothing is known
        self.known = {}
        # END SOLUTION

    def on_waits(self, waits: Waits, gateway: Address) -> None:
        """The list takes the place of the one before. Is there a cycle now? Then tell those where the victim waits."""
        # BEGIN SOLUTION 4B: put the fresh lists together; find, log and send
        now = self.monotonic()
        self.known[gateway] = (now, waits.waits)
        fresh = {g: told for g, (at, told) in self.known.items() if now - at <= STALE}
        everything = [wait for told in fresh.values() for wait in told]
        for victim in victims(everything):
            self.log.info("deadlock", "; ".join(drawn(everything)), victim=str(victim))
            for where, told in fresh.items():
                if any(wait.waiter == victim for wait in told):
                    self.send(where, Victim(victim))
        # END SOLUTION
