"""A tactic that strikes a node just before or just after one of its effects, such as a send or a sync."""

from __future__ import annotations

import re
from collections import Counter
from random import Random

from distlab.core.values import MS, Address
from distlab.faults import AnyAction, Crash, FailSync, Pause, Survival
from distlab.grade.draw import logarithmic
from distlab.grade.fault_kinds import FaultKind
from distlab.grader.stages.one_more_fault import role_of
from distlab.grader.stages.stress.recording import Recording, Tactic

NODE_FAULTS = (FaultKind.POWER, FaultKind.PAUSE, FaultKind.DISK)


class UnluckyEffects(Tactic):
    """Strikes at a few classes of effects. Each class is equally likely to be chosen, however rare it is."""

    def __init__(self, random: Random, faults: frozenset[FaultKind]) -> None:
        weights = zip(NODE_FAULTS, (5, 1, 1), strict=True)
        self._kinds = [kind for kind, weight in weights if kind in faults for _ in range(weight)]
        self._share = random.choice([0.15, 0.3, 0.6])
        self._left = random.choice([2, 4, 10])
        self._longest = random.choice([5, 40, 400]) * MS
        self._luck: dict[object, tuple[float, FaultKind, int]] = {}
        """For each class: the probability of a fault, its kind, and the time before which there is none."""
        self._struck = Counter[object]()

    def before(self, run: Recording, node: Address, verb: str, what: str) -> AnyAction | None:
        if not self._left or verb == "start":
            return None
        random, key = run.random, (role_of(node), verb, re.sub(r"\d+", "", what))
        if key not in self._luck:
            self._luck[key] = (
                random.choice([0.15, 0.4, 0.8]) if random.random() < self._share else 0,
                random.choice(self._kinds),
                random.choice([0, random.randrange(run.now, max(run.end, run.now + 1))]),
            )
        chance, kind, start = self._luck[key]
        if not chance or run.now < start or random.random() >= chance / (1 + self._struck[key]):
            return None
        if kind is FaultKind.DISK and verb != "sync":
            return None
        self._left -= 1
        self._struck[key] += 1
        action = self._action(random, kind, node)
        if kind is FaultKind.DISK or random.random() < 0.5:
            return action
        run.at(run.now + logarithmic(random, MS // 2, 20 * MS), action)
        return None

    def _action(self, random: Random, kind: FaultKind, node: Address) -> AnyAction:
        if kind is FaultKind.DISK:
            return FailSync(node)
        if kind is FaultKind.PAUSE:
            return Pause(node, logarithmic(random, 30 * MS, 600 * MS))
        return Crash(node, logarithmic(random, MS, self._longest), Survival.NOTHING)
