"""The random faults, moves and operations on single keys of parts 9C to 9E."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from random import Random
from typing import Any

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import (
    QUIET,
    AnyAction,
    At,
    Clog,
    Crash,
    Cut,
    Doing,
    Fault,
    Pause,
    Plan,
    Redeliver,
)
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from grading.lab9_store.simulation import schedules
from grading.lab9_store.simulation.cluster import group_of, log_of, replicas_of

HORIZON = 700
"""The time in milliseconds by which all operations have begun and all faults have ended."""
START = 80
"""The time by which the groups serve their first partitions, if there are no faults."""
KEYS = ("apple", "apple", "cherry", "grape", "fig")
CLIENTS = ("c1", "c2")
SERVERS = (*replicas_of("g1", 2), *replicas_of("g2", 2))
LEADERS = ("g1a", "g2a")
"""The first leaders, if all messages are equally fast."""
OPPOSITES = [("Pull", "Chunk"), ("Chunk", "Pull"), ("Prepare", "Vote"), ("Vote", "Prepare")]
OPPOSITES += [("Reply", "Request"), ("Reply", "Commit")]


def some_time(random: Random) -> int:
    return random.randrange(START, HORIZON)


def single_key_calls(random: Random, count: int, keys: Sequence[str] = KEYS) -> Iterator[Call]:
    for number in range(count):
        time, key, client = some_time(random), random.choice(keys), random.choice(CLIENTS)
        usual = [
            schedules.get(time, key, client),
            schedules.append(time, key, f"+{number}", client),
        ]
        puts = [schedules.put(time, key, value, client) for value in (f"v{number}", "")]
        others = [schedules.delete(time, key, client), schedules.invalid_increment(time, key)]
        yield random.choices([*usual, *puts, *others], (6, 8, 2, 1, 2, 1))[0]


def moves(random: Random, count: int, keys: Sequence[str] = KEYS) -> Iterator[Call]:
    groups = random.choice([("g1", "g2"), ("g1", "g2"), ("g1", "g2", "g3")])
    owners = {"apple": "g1", "grape": "g1", "fig": "g2"}
    movable = [key for key in keys if key in owners] or ["apple"]
    for time in sorted(some_time(random) for _ in range(count)):
        key = random.choice(movable)
        owners[key] = random.choice([group for group in groups if group != owners[key]])
        yield schedules.move(time, key, owners[key])


def _slow_link(random: Random, swarm: draw.Swarm) -> AnyAction:
    server = random.choice(SERVERS)
    other = random.choice([log_of(group_of(server)), "roota", *CLIENTS, *SERVERS, "*"])
    source, to = random.sample([server, "*" if other == server else other], 2)
    duration = random.randrange(30, 400) * MS
    return Cut(source, to, duration) if random.random() < 0.3 else Clog(source, to, duration)


def _aimed(random: Random, calls: Sequence[Call], steps: Sequence[str]) -> Iterator[Fault]:
    """Yield faults of some roles and links. Each begins soon after a call, or when a leader sends one of ``steps``."""

    def moment(server: str) -> At | Doing:
        step = Doing(server, "send", random.choice(steps), draw.logarithmic(random, 1, 5))
        soon = At(random.choice(calls).at + random.randrange(12) * MS)
        return step if random.random() < 0.5 else soon

    share = random.choice([0.03, 0.15, 0.25])
    if random.random() < 0.3:  # a client abandons its operations
        yield from (Fault(At(call.at + 12 * MS), Crash("c2", MS)) for call in calls[:10])
    for server, other in (LEADERS, LEADERS[::-1]):
        log, client = log_of(group_of(server)), random.choice(CLIENTS)
        links = [(log, server), (server, log), ("roota", server), (server, other), (client, "*")]
        for link in [*links, ("roota", client), *((server, each) for each in CLIENTS)]:
            if random.random() < share:
                duration = random.randrange(60, 500) * MS
                outages: list[AnyAction] = [Clog(*link, duration), Cut(*link, duration)]
                yield Fault(moment(server), random.choice(outages))
        for link, chance in (("roota", server), 0.5), (random.choice(links[:2] + links[:4]), 0.3):
            if random.random() < chance:  # the link is slow again and again
                period = 70 if "roota" in link else random.choice([70, 190])
                slow = Clog(*link, (period - 12) * MS)
                yield from (Fault(At(time * MS), slow) for time in range(START, HORIZON, period))
        for name, to in (("Confirm", log), ("Reply", client), (steps[-1], other)):
            first = draw.logarithmic(random, 1, 6)
            lost = range(first, first + random.choice([3, 12]) * (random.random() < 2 * share))
            yield from (Fault(Doing(server, "send", name, n), Cut(server, to, 1)) for n in lost)
        if random.random() < 2 * share:
            node, duration = random.choice([server, client, client]), random.randrange(20, 500) * MS
            stop = Crash(node, duration) if random.random() < 0.7 else Pause(node, duration)
            yield Fault(moment(server), stop)


def _echoes(random: Random, steps: Sequence[str]) -> Iterator[Fault]:
    """Whenever a leader sends a message of some class, deliver an old message of the opposite direction again."""
    for sent, old in (pair for pair in OPPOSITES if pair[0] in steps):
        since = random.choice([0, 0, some_time(random)]) * MS
        for server, other in (LEADERS, LEADERS[::-1]) if random.random() < 0.6 else ():
            source = random.choice(CLIENTS) if sent == "Reply" else other
            echo = Redeliver(source, server, old, since, random.choice([0, 0, 1]))
            yield from (Fault(Doing(server, "send", sent, n), echo) for n in range(2, 40, 2))


def with_faults(
    random: Random,
    calls: Sequence[Call],
    kinds: Sequence[draw.Kind] = (draw.crash, draw.pause, draw.partition),
    steps: Sequence[str] = (),
    **shape: Any,
) -> Scenario:
    """Return a scenario with these calls, some changes of leader, and random faults. The logs never crash.

    If there are ``steps``, most scenarios have quick messages, and faults that are aimed at those classes.
    The last one is the class that completes an exchange between groups.
    """
    swarm = draw.Swarm(
        nodes=(*SERVERS, *CLIENTS, "roota", "log-g1", "log-g2"),
        targets=("@leader-g1", "@leader-g2", "@leader-g1", *SERVERS, "roota", "c1"),
        kinds=(*kinds, _slow_link, _slow_link),
        horizon=HORIZON * MS,
        most=6,
        outage=(20 * MS, 500 * MS),
        losses=(0.0, 0.0, 0.02, 0.1),
        delays=((MS, MS), (MS, 4 * MS), (MS, 10 * MS)),
    )
    plan, noise = draw.draw_plan(random, swarm), draw.draw_noise(random, swarm)
    shape["roots"] = random.choice([1, 1, 2])
    candidates = random.choice([SERVERS, SERVERS[:2], SERVERS[:2], SERVERS[2:]])
    changes = [
        schedules.appoint(some_time(random), random.choice(candidates))
        for _ in range(random.choice([0, 0, 0, 1, 3, 8]))
    ]
    if steps and random.random() < 0.85:
        faults = [*_aimed(random, calls, steps), *_echoes(random, steps)]
        if random.random() < 0.7:  # new leaders keep their old layouts
            cuts = ((c.at, Cut("roota", c.arguments["replica"], 120 * MS)) for c in changes)
            faults += [Fault(At(time), cut) for time, cut in cuts]
        plan = Plan(tuple(faults), (HORIZON + 200) * MS)
        noise, shape["roots"] = replace(QUIET, seed=noise.seed), 1
    return Scenario(in_order([*calls, *changes, last_read(plan)]), plan, noise, shape)


def last_read(plan: Plan) -> Call:
    """Return a read at the time of healing, which keeps the run going until the administrator's audit has ended."""
    return schedules.get((plan.heal_at or 0) // MS, "apple")


def in_order(calls: Iterable[Call]) -> tuple[Call, ...]:
    return tuple(sorted(calls, key=lambda call: call.at))
