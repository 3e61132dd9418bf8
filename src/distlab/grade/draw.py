"""Generates random fault plans and network noise.

Each scenario first draws its intensity: the kinds of faults, their number and duration, and the rate of message
loss. On Raft mutants, a mixture of light and heavy runs finds more bugs than any fixed intensity. Faults that
target roles also find more than faults that target addresses. Some runs omit random kinds of faults (swarm
testing, Groce et al., ISSTA 2012).

A lab's :class:`Swarm` lists the faults that its protocol must survive, and their targets.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from random import Random

from msgspec import Struct
from msgspec.structs import replace

from distlab.core.values import MS
from distlab.faults import (
    AnyAction,
    At,
    Clog,
    Crash,
    Cut,
    Doing,
    FailSync,
    Fault,
    JumpClock,
    KillJob,
    Noise,
    Partition,
    Pause,
    Plan,
    SlowDisk,
    SlowNode,
    Survival,
    Twin,
)

Kind = Callable[[Random, "Swarm"], AnyAction]


class Swarm(Struct, frozen=True, kw_only=True):
    """Parameters of a part's random faults."""

    nodes: Sequence[str]
    """The addresses of all nodes, from which partitions and link failures are drawn."""
    targets: Sequence[str]
    """The addresses and ``@roles`` that node faults may target. A target that is listed twice is twice as likely."""
    kinds: Sequence[Kind]
    horizon: int
    """The time at which all faults end, in microseconds. Every fault begins before this time."""
    most: int = 12
    """The maximum number of faults in a run."""
    outage: tuple[int, int] = (20 * MS, 2_000 * MS)
    """The minimum and maximum duration of a fault in microseconds. Durations are drawn on a logarithmic scale."""
    losses: Sequence[float] = (0.0, 0.0, 0.01, 0.1, 0.3)
    delays: Sequence[tuple[int, int]] = ((1 * MS, 1 * MS), (1 * MS, 5 * MS), (1 * MS, 30 * MS))
    duplicates: Sequence[float] = (0.0, 0.0, 0.05, 0.2)
    survivals: Sequence[Survival] = (Survival.SOME, Survival.NOTHING, Survival.TORN, Survival.ALL)


def draw_plan(random: Random, swarm: Swarm) -> Plan:
    """Return a random fault plan that heals at ``swarm.horizon``. It uses all kinds of faults, a subset, or one."""
    kinds = list(swarm.kinds)
    mixture = random.random()
    if mixture < 0.25:
        kinds = [random.choice(kinds)]
    elif mixture < 0.5:
        kinds = [kind for kind in kinds if random.random() < 0.5] or kinds
    horizon = logarithmic(random, max(1, swarm.horizon // 20), swarm.horizon)
    count = int(logarithmic(random, 1, swarm.most + 1))
    times = sorted(random.randrange(horizon) // MS * MS for _ in range(count))
    faults = tuple(Fault(At(time), random.choice(kinds)(random, swarm)) for time in times)
    return Plan(faults, heal_at=swarm.horizon)


def streak(
    random: Random,
    swarm: Swarm,
    steps: Sequence[tuple[str, str]],
    lengths: Sequence[int] = (1, 1, 2, 3),
    watched: Sequence[str] = (),
) -> list[Fault]:
    """Return faults of one kind that strike one target at consecutive occurrences of one of the protocol's ``steps``.

    A step is the ``verb`` and the ``what`` of a :class:`~distlab.faults.plan.Doing`. It is the target's own step, or
    that of one of the ``watched`` nodes. Faults at random times seldom hit a short step, and almost never hit it again
    during the recovery.
    """
    target, kind = random.choice(list(swarm.targets)), random.choice(list(swarm.kinds))
    node = random.choice(list(watched)) if watched else target
    (verb, what), first = random.choice(list(steps)), random.choice([1, 1, 1, 2, 3, 5])
    at_target = replace(swarm, targets=[target])
    numbers = range(first, first + random.choice(list(lengths)))
    return [Fault(Doing(node, verb, what, n), kind(random, at_target)) for n in numbers]


def draw_noise(random: Random, swarm: Swarm) -> Noise:
    """Return random settings for message delay, loss, duplication and stragglers, and for disk sync latency."""
    return Noise(
        seed=random.getrandbits(30),
        delay=random.choice(list(swarm.delays)),
        loss=random.choice(list(swarm.losses)),
        duplicate=random.choice(list(swarm.duplicates)),
        straggle=random.choice([0.0, 0.0, 0.05]),
        sync=random.choice([(2 * MS, 2 * MS), (1 * MS, 20 * MS)]),
    )


def logarithmic(random: Random, least: int, most: int) -> int:
    """Return a random integer from ``least`` to ``most``, distributed uniformly on a logarithmic scale."""
    return int(least * (most / least) ** random.random())


# -- kinds ----------------------------------------------------------------------------------------------------------


def crash(random: Random, swarm: Swarm) -> AnyAction:
    restart = None if random.random() < 0.1 else outage(random, swarm)
    return Crash(random.choice(list(swarm.targets)), restart, random.choice(list(swarm.survivals)))


def power_failure(random: Random, swarm: Swarm) -> AnyAction:
    """Return a crash that loses some or all unsynced writes, with a restart 1 to 60 ms later."""
    return Crash(
        random.choice(list(swarm.targets)),
        logarithmic(random, 1 * MS, 60 * MS),
        random.choice([Survival.NOTHING, Survival.NOTHING, Survival.SOME, Survival.TORN]),
    )


def pause(random: Random, swarm: Swarm) -> AnyAction:
    return Pause(random.choice(list(swarm.targets)), outage(random, swarm))


def partition(random: Random, swarm: Swarm) -> AnyAction:
    nodes = list(swarm.nodes)
    random.shuffle(nodes)
    cut = random.randrange(1, len(nodes))
    left, right = nodes[:cut], nodes[cut:]
    if len(nodes) > 2 and random.random() < 0.25:  # a bridge: one node sees both sides
        right = [left[-1], *right]
    return Partition((tuple(left), tuple(right)), outage(random, swarm))


def isolate(random: Random, swarm: Swarm) -> AnyAction:
    """Return a partition that separates one target, which must be an address, from all other nodes."""
    node = random.choice(list(swarm.targets))
    others = tuple(other for other in swarm.nodes if other != node)
    return Partition(((node,), others), outage(random, swarm))


def one_way_cut(random: Random, swarm: Swarm) -> AnyAction:
    source, to = random.sample(list(swarm.nodes), 2)
    return Cut(source, to, outage(random, swarm))


def clog(random: Random, swarm: Swarm) -> AnyAction:
    source, to = random.sample(list(swarm.nodes), 2)
    return Clog(source, to, outage(random, swarm))


def slow_node(random: Random, swarm: Swarm) -> AnyAction:
    return SlowNode(
        random.choice(list(swarm.targets)),
        outage(random, swarm),
        cost=logarithmic(random, 1 * MS, 50 * MS),
        factor=random.choice([3, 10]),
    )


def slow_disk(random: Random, swarm: Swarm) -> AnyAction:
    return SlowDisk(
        random.choice(list(swarm.targets)), outage(random, swarm), random.choice([10, 100])
    )


def jump_clock(random: Random, swarm: Swarm) -> AnyAction:
    by = random.choice([-1, 1]) * logarithmic(random, 1 * MS, 10_000 * MS)
    return JumpClock(
        random.choice(list(swarm.targets)), by, random.choice([0, 0, 100_000, -100_000])
    )


def fail_sync(random: Random, swarm: Swarm) -> AnyAction:
    return FailSync(random.choice(list(swarm.targets)))


def kill_job(random: Random, swarm: Swarm) -> AnyAction:
    return KillJob(random.choice(list(swarm.targets)))


def twin(random: Random, swarm: Swarm) -> AnyAction:
    return Twin(random.choice(list(swarm.targets)), outage(random, swarm))


def outage(random: Random, swarm: Swarm) -> int:
    """Return the duration of a fault in microseconds, rounded down to whole milliseconds."""
    return max(MS, logarithmic(random, *swarm.outage) // MS * MS)


BASIC_KINDS: tuple[Kind, ...] = (crash, crash, pause, partition, one_way_cut, clog)
"""A mix of node and network faults for ``Swarm.kinds``. Reordering it changes the scenario that each seed draws."""
