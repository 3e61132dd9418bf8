"""The faults, the network noise and the sizes that the random scenarios of all parts share."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from random import Random
from typing import Any

from distlab.core import MS
from distlab.faults import AnyAction, At, Clog, Crash, Cut, Fault, Plan
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab7_tasks.runtime.schedules import get, wait

HORIZON = 700 * MS
SMALLER: Smaller = {
    "nodes": 1,
    "late": (None,),
    "GetValues.names": 1,
    "Remote.args": 0,
    "Remote.nested": 0,
    "Remote.script": 0,
    "CallActor.args": 0,
    "CallActor.script": 0,
}


def _slow_link(random: Random, swarm: draw.Swarm) -> AnyAction:
    """Delay one direction of a node's session with the head, but too briefly for the node to be declared dead."""
    source, to = random.sample(["head", random.choice(swarm.nodes)], 2)
    return Clog(source, to, random.randrange(10, 90) * MS)


def _silent_node(random: Random, swarm: draw.Swarm) -> AnyAction:
    """Silence a node for so long that the head declares it dead while it is still running."""
    return Clog(random.choice(swarm.targets), "head", random.randrange(350, 600) * MS)


def _aimed(
    random: Random, calls: Sequence[Call], nodes: Sequence[str], crashes: bool
) -> Iterator[Fault]:
    """Yield faults around the calls: slow messages from the head, failed transfers, and crashes of one node."""
    for call in random.choices(calls, k=random.choice([0, 2, 4])):
        node = random.choice(nodes)
        yield Fault(At(max(0, call.at - MS)), Clog("head", node, random.randrange(20, 70) * MS))
    for call in random.choices(calls, k=random.choice([0, 1, 3]) * (len(nodes) > 1)):
        source, to = (f"w{node[1:]}" for node in random.sample(nodes, 2))
        yield Fault(At(call.at), Cut(source, to, random.randrange(20, 150) * MS))
    victim, time = random.choice(nodes[1:] or nodes), random.choice(calls).at // 2
    for _ in range(random.randint(0, 5) * crashes):
        time += random.randrange(15, 130) * MS
        yield Fault(At(time), Crash(victim, random.choice([10, 10, 60]) * MS))


def reads(random: Random, at: int, names: Sequence[str]) -> list[Call]:
    """Return a few gets and waits in the next 60 ms, most of which time out early."""
    calls = []
    for _ in range(random.choice([0, 0, 1, 3])):
        chosen = random.sample(names[-4:], min(len(names), random.choice([0, 1, 1, 1, 2, 3])))
        time, timeout = at + random.randrange(60), random.choice([None, 0, 5, 15])
        count = random.randint(0, len(chosen))
        waiting = wait(time, *chosen, num_returns=count, timeout_ms=timeout)
        getting = get(time, *chosen, *chosen[:count], timeout_ms=timeout)
        calls.append(waiting if chosen and random.random() < 0.4 else getting)
    return calls


def randomized(
    random: Random, calls: Iterable[Call], *, crashes: bool = False, **shape: Any
) -> Scenario:
    """Return a scenario with these calls and faulty links. With ``crashes``, nodes other than n1 also die."""
    nodes = [f"n{number + 1}" for number in range(len(shape["nodes"]))]
    swarm = draw.Swarm(
        nodes=nodes,
        targets=nodes[1:],
        kinds=(draw.crash, draw.crash, _silent_node, _slow_link) if crashes else (_slow_link,),
        horizon=HORIZON,
        most=5 if crashes else 2,
        outage=(20 * MS, 400 * MS),
        losses=(0.0, 0.0, 0.0, 0.02) if crashes else (0.0,),
        delays=((1 * MS, 1 * MS), (1 * MS, 3 * MS), (1 * MS, 8 * MS)),
    )
    plan = draw.draw_plan(random, swarm) if crashes or random.random() < 0.5 else Plan()
    ordered = tuple(sorted(calls, key=lambda call: call.at))
    if random.random() < 0.6:
        others = plan.faults if not crashes or random.random() < 0.3 else ()
        plan = Plan((*others, *_aimed(random, ordered, nodes, crashes)), HORIZON)
    return Scenario(ordered, plan, draw.draw_noise(random, swarm), shape)


def some(random: Random, names: list[str], most: int = 2) -> list[str]:
    """Return up to ``most`` of the most recent names, possibly with a repetition."""
    return random.choices(names[-5:], k=random.randint(0, most)) if names else []
