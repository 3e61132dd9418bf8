"""The stage that runs one of the student's nodes among models of correct peers (:class:`distlab.grade.lab.OneNode`).

The models may give any reply that a correct peer could give, so no rare state of the cluster has to come about first.
The stage loses, delays and repeats a large share of the messages, and cuts the node's power between and inside its
handlers. It records these faults as an ordinary scenario, which can be minimized and replayed like any other.
"""

from __future__ import annotations

import math
from functools import partial
from random import Random

from msgspec.structs import replace

from distlab.core.values import MS, Address, Message, SessionMessage
from distlab.faults import AnyAction, Crash, Delay, Drop, Duplicate, Plan, Redeliver, Survival
from distlab.grade.draw import logarithmic
from distlab.grade.lab import Part
from distlab.grade.scenario import ONE_NODE
from distlab.grader.reports.sources import Source
from distlab.grader.stages.stage import Subject
from distlab.grader.stages.stress.recorded_runs import RecordedRuns
from distlab.grader.stages.stress.recording import Recording, Tactic
from distlab.sim.network import Link

AFTER_LAST_CALL = 500 * MS
"""The time for which faults continue after the last call, if the scenario sets no time to heal."""


class OneNodeRuns(RecordedRuns):
    """Runs ``OneNode.runs`` scenarios, in proportion to the number of random runs."""

    def __init__(self, subject: Subject) -> None:
        one_node = subject.part.one_node
        count = math.ceil(one_node.runs * subject.share) if one_node else 0
        draw = partial(_draw, subject.part)
        super().__init__(subject, Source.ONE_NODE_RUN, "one node", count, draw)


def _draw(part: Part, random: Random) -> Recording:
    one_node = part.one_node
    assert one_node is not None
    start = one_node.generate(random)
    last = max((call.at for call in start.calls), default=0)
    plan = Plan(start.plan.faults, start.plan.heal_at or last + AFTER_LAST_CALL)
    start = replace(start, plan=plan, shape={**start.shape, ONE_NODE: random.getrandbits(20)})
    tactics = [_OldInputs(random), _Fates(random, one_node.late), _PowerCuts(random)]
    return Recording(start, tactics, random, lambda _: {Address(one_node.node)}, part.failure_model)


class _OldInputs(Tactic):
    """Repeats an old input just after the node has sent something new, which shows that its state has changed."""

    def __init__(self, random: Random) -> None:
        self._chance = random.choice([0, 0.5, 1])
        self._inputs: dict[tuple[Link, bytes], Redeliver] = {}
        self._outputs: set[bytes] = set()

    def begin(self, run: Recording) -> None:
        run.simulation.network.keep_history()

    def fate(self, run: Recording, link: Link, message: Message, blob: bytes) -> AnyAction | None:
        random = run.random
        if link.to in run.nodes and not isinstance(message, SessionMessage):
            again = Redeliver(link.source, link.to, type(message).__name__, run.now)
            self._inputs.setdefault((link, blob), again)
        elif blob not in self._outputs and self._inputs:
            self._outputs.add(blob)
            if random.random() < self._chance:
                choices = [*self._inputs.values()][-random.choice([2, 4, len(self._inputs)]) :]
                run.at(run.now + random.choice([MS // 2, MS // 2, 5 * MS]), random.choice(choices))
        return None


class _Fates(Tactic):
    """Loses, delays and repeats messages. Each run has its own rates, of which some are zero."""

    def __init__(self, random: Random, late: int) -> None:
        self._weights = [10, *(random.choice([0, 1, 2, 5]) for _ in range(3))]
        self._late = late * random.choice([1, 1, 3]) // 2

    def fate(self, run: Recording, link: Link, message: Message, blob: bytes) -> AnyAction | None:
        late = run.random.randint(MS, self._late)
        return run.random.choices([None, Drop(), Delay(late), Duplicate(late)], self._weights)[0]


class _PowerCuts(Tactic):
    """Restarts the node just before one of its sends or syncs, or soon afterward."""

    def __init__(self, random: Random) -> None:
        self._chance = random.choice([0, 0.02, 0.05, 0.15])
        self._left = random.choice([1, 2, 6])

    def before(self, run: Recording, node: Address, verb: str, what: str) -> AnyAction | None:
        random = run.random
        if verb == "start" or not self._left or random.random() >= self._chance:
            return None
        self._left -= 1
        unsynced = random.choice([Survival.NOTHING, *Survival])
        crash = Crash(node, logarithmic(random, MS, 60 * MS), unsynced)
        if random.random() < 0.6:
            return crash
        run.at(run.now + logarithmic(random, MS // 2, 150 * MS), crash)
        return None
