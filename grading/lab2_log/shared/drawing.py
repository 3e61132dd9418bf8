"""Draws faults for lab 2's generators that coincide with each other and with the workload.

Times are in microseconds.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from random import Random

from distlab.core import MS
from distlab.faults import (
    AnyAction,
    At,
    Clog,
    Crash,
    Cut,
    Delay,
    Drop,
    Duplicate,
    Fault,
    JumpClock,
    Nth,
    Partition,
)
from distlab.grade.draw import Kind, Swarm, logarithmic, outage

Route = tuple[str, str, str]
"""The sender, the receiver and the class name of a message."""
Incident = Callable[[Random, Swarm], AnyAction | list[AnyAction]]
"""Draws a fault, or several that begin at the same time."""
JUMPS = (-60_000 * MS, -5_000 * MS, -400 * MS, 400 * MS, 5_000 * MS, 60_000 * MS)


def on_link(*links: tuple[str, str]) -> Kind:
    """Return a kind of fault that cuts or clogs one of the links, in the given direction."""

    def kind(random: Random, swarm: Swarm) -> AnyAction:
        source, to = random.choice(links)
        return (Clog if random.random() < 0.3 else Cut)(source, to, outage(random, swarm))

    return kind


def apart(*splits: tuple[Sequence[str], Sequence[str]]) -> Kind:
    """Return a kind of fault that partitions the network in one of the given ways."""
    return lambda random, swarm: Partition(
        tuple(map(tuple, random.choice(splits))), outage(random, swarm)
    )


def blackout(*groups: Sequence[str]) -> Incident:
    """Return an incident in which all nodes of one of the groups lose power."""
    return lambda random, swarm: [
        Crash(node, logarithmic(random, 5 * MS, 300 * MS), random.choice(swarm.survivals))
        for node in random.choice(groups)
    ]


def near(
    random: Random, swarm: Swarm, moments: Sequence[int], *more: Incident, least: int = 1
) -> list[Fault]:
    """Return ``least`` to ``swarm.most`` faults of the swarm's kinds or of ``more``, close to ``moments``."""
    kinds: list[Incident] = [*swarm.kinds, *more]
    if random.random() < 0.5:
        kinds = random.choices(kinds, k=3)
    faults = []
    for _ in range(random.randint(least, swarm.most)):
        shift = random.choice([-1, 1, 1]) * logarithmic(random, 1, 120) * MS
        when = At(min(max(MS, random.choice(moments) + shift), swarm.horizon - MS))
        drawn = random.choice(kinds)(random, swarm)
        faults += [Fault(when, do) for do in (drawn if isinstance(drawn, list) else [drawn])]
    return sorted(faults, key=lambda fault: getattr(fault.when, "time", 0))


def clock_jumps(
    random: Random, nodes: Sequence[str], moments: Sequence[int], steps: Sequence[int] = JUMPS
) -> list[Fault]:
    """Return no faults, or one jump of each node's wall clock, all soon after the same one of ``moments``."""
    when, two = At(random.choice(moments) + random.randrange(30 * MS)), random.choices(steps, k=2)
    jumps = [Fault(when, JumpClock(node, random.choice(two))) for node in nodes]
    return jumps if random.random() < 0.4 else []


def mishaps(
    random: Random, routes: Sequence[Route], longest: int, *, only_duplicates: bool = False
) -> list[Fault]:
    """Return faults that lose, delay or duplicate early messages on a few routes, by at most ``longest``."""
    faults = []
    for source, to, message in dict.fromkeys(random.choices(routes, k=random.randint(1, 4))):
        first = random.choice([1, 1, 2, 4])
        for n in range(first, first + (14 if only_duplicates else random.choice([1, 3, 8]))):
            late = logarithmic(random, longest // 12, longest)
            actions: list[AnyAction] = [Duplicate(late), Delay(late), Drop()]
            action = actions[0] if only_duplicates else random.choice(actions)
            faults.append(Fault(Nth(source, to, n, message), action))
    return faults
