"""Tactics that choose the fates of messages."""

from __future__ import annotations

from collections import Counter
from random import Random

from distlab.core.values import MS, Address, Message, SessionMessage
from distlab.faults import AnyAction, Delay, Drop, Duplicate
from distlab.grade.draw import logarithmic
from distlab.grader.stages.one_more_fault import role_of
from distlab.grader.stages.stress.recording import Recording, Tactic
from distlab.sim.network import Link


class StarvedBroadcasts(Tactic):
    """Lets each broadcast reach only a bare majority, or only a minority. Identical retransmissions are lost too.

    A class counts as a broadcast once one handler has sent it to two nodes of one role.
    """

    def __init__(self, random: Random) -> None:
        self._to_majority = random.choice([0.9, 0.7, 0.5])
        self._to_same_nodes = random.choice([0, 0.5, 0.8])
        self._lost = random.choice([0.5, 0.7, 0.9])
        self._late = random.choice([30, 60]) * MS
        self._classes: set[type] = set()
        self._latest: tuple[object, Address] | None = None
        """The broadcast to which the latest message may belong, and the first receiver."""
        self._missed: dict[tuple[Address, str], list[Address]] = {}
        """The nodes that each sender's latest broadcast to a role has missed."""
        self._withheld_until: dict[tuple[Link, bytes], int] = {}

    def fate(self, run: Recording, link: Link, message: Message, blob: bytes) -> AnyAction | None:
        if (until := self._withheld_until.get((link, blob))) is not None:
            return Drop() if run.now < until else None
        audience = link.source, role_of(link.to)
        broadcast = audience, type(message), run.now
        if self._latest is None or self._latest[0] != broadcast:
            self._latest = broadcast, link.to
            if type(message) in self._classes:
                self._missed[audience] = self._to_miss(run, audience)
        elif self._latest[1] != link.to:
            self._classes.add(type(message))
        if type(message) not in self._classes or link.to not in self._missed.get(audience, ()):
            return None
        is_lost = run.random.random() < self._lost
        late = 4 * self._late if is_lost else run.random.randint(MS, self._late)
        self._withheld_until[link, blob] = run.now + late
        return Drop() if is_lost else Delay(late)

    def _to_miss(self, run: Recording, audience: tuple[Address, str]) -> list[Address]:
        random = run.random
        nodes = [node for node in run.simulation.cluster.members if role_of(node) == audience[1]]
        random.shuffle(nodes)
        if random.random() < self._to_same_nodes:
            nodes.sort(key=lambda node: node not in self._missed.get(audience, ()))
        minority = max(1, (len(nodes) - 1) // 2)
        return nodes[: minority if random.random() < self._to_majority else len(nodes) // 2 + 1]


class LateDuplicates(Tactic):
    """Repeats a share of the datagrams, long after their originals."""

    def __init__(self, random: Random) -> None:
        self._share = random.choice([0.05, 0.3])
        self._late = random.choice([100, 300, 1000]) * MS

    def fate(self, run: Recording, link: Link, message: Message, blob: bytes) -> AnyAction | None:
        if isinstance(message, SessionMessage) or run.random.random() >= self._share:
            return None
        return Duplicate(logarithmic(run.random, 5 * MS, self._late))


class UnluckyClasses(Tactic):
    """Loses or delays most messages of a few classes, and leaves the others alone, so the program gets far enough.

    Each class is equally likely to be chosen, however rare its messages are.
    """

    def __init__(self, random: Random) -> None:
        self._share = random.choice([0.15, 0.3, 0.5])
        self._by_receiver = random.random() < 0.3
        self._luck: dict[object, tuple[float, int, int, int]] = {}
        """For each class: the probability of a fault, their greatest number, the longest delay (or 0), the start."""
        self._struck = Counter[object]()

    def fate(self, run: Recording, link: Link, message: Message, blob: bytes) -> AnyAction | None:
        random, key = run.random, (type(message), self._by_receiver and link.to)
        if key not in self._luck:
            self._luck[key] = (
                random.choice([0.3, 0.6, 1]) if random.random() < self._share else 0,
                random.choice([1, 3, 10, 40]),
                random.choice([0, 0, 0, 30, 150, 600]) * MS,
                random.choice([0, random.randrange(run.now, run.end)]),
            )
        chance, most, late, start = self._luck[key]
        if not chance or run.now < start or self._struck[key] >= most or random.random() >= chance:
            return None
        self._struck[key] += 1
        return Delay(random.randint(late // 3, late)) if late else Drop()
