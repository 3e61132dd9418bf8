"""A tactic that delivers old messages again, or for the first time, after a node has restarted or changed its role."""

from __future__ import annotations

from random import Random

from distlab.core.values import MS, Address, Message, SessionMessage
from distlab.faults import AnyAction, Redeliver
from distlab.grade.draw import logarithmic
from distlab.grader.stages.stress.recording import Recording, Tactic
from distlab.sim.network import Link

QUIET_FOR = 100 * MS
"""A node that sends a class of message for the first time in this long has probably changed its role."""


class Echoes(Tactic):
    """After such a change, repeats the first or the latest datagram of some classes on the node's links."""

    def __init__(self, random: Random) -> None:
        self._share = random.choice([0.3, 0.7, 1])
        self._latest_by = random.choice([20, 60, 200]) * MS
        self._left = 60
        self._first: dict[tuple[Link, str], int] = {}
        self._latest: dict[tuple[Link, str], int] = {}
        self._last_sent: dict[tuple[Address, int, str], int] = {}

    def begin(self, run: Recording) -> None:
        run.simulation.network.keep_history()

    def fate(self, run: Recording, link: Link, message: Message, blob: bytes) -> AnyAction | None:
        if isinstance(message, SessionMessage):
            return None
        name, node = type(message).__name__, link.source
        incarnation = run.simulation.incarnations[node]
        before = self._last_sent.get((node, incarnation, name))
        self._last_sent[node, incarnation, name] = run.now
        is_change = incarnation > 1 if before is None else run.now - before > QUIET_FOR
        if run.random.random() < (0.6 if is_change else 0.15 if before is None else 0):
            self._echo(run, node)
        self._first.setdefault((link, name), run.now)
        self._latest[link, name] = run.now
        return None

    def _echo(self, run: Recording, node: Address) -> None:
        random = run.random
        time = run.now + logarithmic(random, 2 * MS, self._latest_by)
        for (link, name), sent_at in random.choice([self._first, self._latest]).items():
            if self._left and node in (link.source, link.to) and random.random() < self._share:
                self._left -= 1
                run.at(time, Redeliver(link.source, link.to, name, sent_at))
