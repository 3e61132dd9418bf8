"""Generates the random scenarios of part 2D: cluster sizes, client operations and faults."""

from __future__ import annotations

from itertools import product
from random import Random
from typing import Any

import msgspec
from msgspec.structs import replace

from distlab.core import MS, SECOND, Address
from distlab.faults import (
    AnyAction,
    At,
    Crash,
    Cut,
    Doing,
    Fault,
    Noise,
    Partition,
    Pause,
    Plan,
    Survival,
)
from distlab.grade.draw import (
    Swarm,
    clog,
    crash,
    draw_noise,
    draw_plan,
    fail_sync,
    jump_clock,
    logarithmic,
    one_way_cut,
    partition,
    pause,
    power_failure,
    slow_disk,
    slow_node,
)
from distlab.grade.lab import Target
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab2_log.quorum.cluster import HORIZON, clients, members_of, servers
from grading.lab2_log.quorum.judges.liveness import CAUGHT_UP, IN_TIME
from grading.lab2_log.quorum.schedules.calls import add, append, cas, get, put, remove

# -- client operations -------------------------------------------------------------------------------------------------


def draw_calls(
    random: Random, shape: dict[str, Any], count: int, horizon: int, reads: float = 0.35
) -> tuple[Call, ...]:
    """Return ``count`` random operations on a few keys before ``horizon``, followed by a write and a read of each
    key.
    """
    calls: list[Call] = []
    values: dict[str, list[str | None]] = {"r1": [None], "r2": [None]}
    times = sorted(random.randrange(horizon) // MS * MS for _ in range(count))
    for number, at in enumerate(times):
        client = random.choice(clients(shape))
        key = random.choice(["r1", "r1", "r2", "l1", "l1"])
        if random.random() < reads:
            calls.append(get(at, key, client))
        elif key[0] == "l":
            calls.append(append(at, key, f"a{number}", client))
        elif random.random() < 0.3:
            calls.append(cas(at, key, random.choice(values[key][-3:]), f"v{number}", client))
            values[key].append(f"v{number}")
        else:
            calls.append(put(at, key, f"v{number}", client))
            values[key].append(f"v{number}")
    end = horizon + 20 * MS
    calls.append(append(end, "l1", "end", random.choice(clients(shape))))
    calls += [get(end + 400 * MS, key) for key in ("r1", "r2", "l1")]
    return tuple(calls)


# -- random faults -----------------------------------------------------------------------------------------------------


def _swarm(shape: dict[str, Any], kinds: Any, most: int = 8, horizon: int = HORIZON) -> Swarm:
    return Swarm(
        nodes=[*servers(shape), *clients(shape)],
        targets=["@leader", "@leader", "@follower", "@candidate", *servers(shape)],
        kinds=kinds,
        horizon=horizon,
        most=most,
        outage=(5 * MS, 1_000 * MS),
        losses=(0.0, 0.0, 0.01, 0.1, 0.25),
        delays=((1 * MS, 1 * MS), (1 * MS, 5 * MS), (1 * MS, 20 * MS)),
    )


def _shape(random: Random, **more: Any) -> dict[str, Any]:
    return {"servers": random.choice([3, 3, 5]), "clients": random.choice([1, 2])} | more


def two_sides(random: Random, swarm: Swarm) -> AnyAction:
    """Return a partition that isolates the leader in a minority, possibly together with some clients."""
    shape_servers = [name for name in swarm.nodes if name[0] == "s"]
    rest = list(range(len(shape_servers) - 1))
    with_it = 1 if len(shape_servers) == 5 and random.random() < 0.5 else 0
    ours = ["@leader", *(f"@follower:{n}" for n in rest[:with_it])]
    theirs = [f"@follower:{n}" for n in rest[with_it:]]
    some = [name for name in swarm.nodes if name[0] == "c"]
    for client in some:
        (ours if random.random() < 0.4 else theirs).append(client)
    return Partition((tuple(ours), tuple(theirs)), logarithmic(random, 100 * MS, 1_200 * MS))


def draw_d1(random: Random) -> Scenario:
    """Return a scenario with leader changes. In a quarter of them, only one follower has faults and the leader must
    stay.
    """
    if random.random() < 0.25:
        return draw_steady(random)
    shape = _shape(random)
    around = _swarm(shape, [crash, pause, partition, two_sides, one_way_cut, clog, power_failure])
    calls = draw_calls(random, shape, random.randint(0, 6), HORIZON)
    return Scenario(
        calls,
        _with_moments(random, draw_plan(random, around), _BALLOTS),
        draw_noise(random, around),
        shape,
    )


def draw_steady(random: Random) -> Scenario:
    """Return a scenario in which one follower crashes, pauses or is cut off, while the others stay connected."""
    shape: dict[str, Any] = {"servers": random.choice([3, 5]), "clients": 1, "steady": SECOND}
    others = [f"@follower:{n}" for n in range(1, shape["servers"] - 1)]
    one = "@follower:0"
    faults = []
    at = 1_100 * MS
    for _ in range(random.randint(1, 2)):
        duration = random.choice([50, 400, 700]) * MS
        action: AnyAction = random.choice(
            (
                Partition(((one,), ("@leader", *others)), duration),
                Cut("@leader", one, duration),
                Cut(one, "@leader", duration),
                Pause(one, duration),
                Crash(one, duration, Survival.NOTHING),
            )
        )
        faults.append(Fault(At(at), action))
        at += duration + 400 * MS
    noise = Noise(
        seed=random.getrandbits(30), delay=random.choice([(1 * MS, 1 * MS), (1 * MS, 5 * MS)])
    )
    calls = (put(900 * MS, "r1", "v1"), put(at, "r1", "v2"))
    return Scenario(calls, Plan(tuple(faults), heal_at=at), noise, shape | {"brief": True})


_BALLOTS = (("send", "VoteReply"), ("send", "RequestVote"), ("sync", ""), ("send", "PreVoteReply"))
_ENTRIES = (("send", "AppendReply"), ("send", "AppendEntries"), ("sync", ""), ("send", "Reply"))


def _with_moments(random: Random, plan: Plan, moments: tuple[tuple[str, str], ...]) -> Plan:
    """Return ``plan`` with up to three more crashes, each triggered by one of the critical actions in ``moments``."""
    faults = list(plan.faults)
    for _ in range(random.choice([0, 0, 1, 3])):
        verb, what = random.choice(moments)
        node = random.choice(["s1", "s2", "s3"])
        action = Crash(
            node,
            random.randint(1, 20) * MS,
            random.choice([Survival.NOTHING, Survival.SOME, Survival.TORN]),
        )
        faults.append(Fault(Doing(node, verb, what, random.randint(1, 12)), action))
    return msgspec.structs.replace(plan, faults=tuple(faults))


def draw_d2(random: Random) -> Scenario:
    """Return a scenario with lost, delayed and duplicated messages, isolated leaders and some crashes."""
    shape = _shape(random, batch=random.choice([1, 3, 64, 64]))
    around = _swarm(
        shape, [two_sides, two_sides, partition, one_way_cut, clog, pause, crash, slow_node]
    )
    calls = draw_calls(random, shape, int(logarithmic(random, 4, 40)), HORIZON)
    scenario = Scenario(calls, draw_plan(random, around), draw_noise(random, around), shape)
    return draw_light_load(random) if random.random() < 0.1 else scenario


def draw_light_load(random: Random) -> Scenario:
    """Return a fault-free scenario with single writes and then a second of silence, for RF-L2 and RF-C3."""
    times = [(1_100 + 100 * n + random.randrange(50)) * MS for n in range(random.randint(2, 6))]
    calls = (put(600 * MS, "r1", "v"), *(put(at, "r1", f"v{n}") for n, at in enumerate(times)))
    quiet = times[-1] + 200 * MS
    shape = {"servers": random.choice([3, 5]), "pace": {"alone": 40 * MS}}
    shape |= {"idle": (quiet, quiet + SECOND, 45), "until": quiet + SECOND}
    return Scenario(
        calls, noise=Noise(seed=random.getrandbits(30), delay=(5 * MS, 5 * MS)), shape=shape
    )


def draw_d3(random: Random) -> Scenario:
    """Return a scenario with power failures, slow disks and failed syncs."""
    shape = _shape(random, batch=random.choice([1, 64]))
    if random.random() < 0.3:
        shape["snapshot_after"] = random.choice([2, 8])
    around = _swarm(
        shape,
        [power_failure, power_failure, power_failure, crash, fail_sync, slow_disk, two_sides],
        most=10,
    )
    calls = draw_calls(random, shape, int(logarithmic(random, 4, 30)), HORIZON)
    plan = _with_moments(random, draw_plan(random, around), (*_BALLOTS, *_ENTRIES))
    return Scenario(calls, plan, draw_noise(random, around), shape)


def draw_d4(random: Random) -> Scenario:
    """Return a scenario with frequent snapshots, long outages and many reads."""
    shape = _shape(
        random, snapshot_after=random.choice([1, 3, 8, 20]), batch=random.choice([1, 4, 64])
    )
    around = _swarm(
        shape,
        [
            two_sides,
            two_sides,
            partition,
            one_way_cut,
            power_failure,
            crash,
            pause,
            clog,
            jump_clock,
        ],
    )
    calls = draw_calls(
        random, shape, int(logarithmic(random, 6, 45)), HORIZON, reads=random.choice([0.2, 0.6])
    )
    return Scenario(calls, draw_plan(random, around), draw_noise(random, around), shape)


def draw_d5(random: Random) -> Scenario:
    """Return a scenario that adds and removes servers, including the leader, during writes and partitions."""
    shape: dict[str, Any] = {"servers": 5, "members": random.choice([3, 3, 4, 5]), "clients": 2}
    if random.random() < 0.3:
        shape["snapshot_after"] = random.choice([2, 8])
    around = _swarm(shape, [two_sides, two_sides, partition, power_failure, crash, pause, clog], 5)
    calls = list(draw_calls(random, shape, int(logarithmic(random, 3, 15)), HORIZON))
    members = set(members_of(shape))
    for at in sorted(
        random.randrange(300 * MS, HORIZON) // MS * MS for _ in range(random.randint(1, 5))
    ):
        server = random.choice(servers(shape))
        client = random.choice(clients(shape))
        if server not in members:
            members.add(Address(server))
            calls.append(add(at, server, client))
        elif len(members) > 2:
            members.discard(Address(server))
            calls.append(remove(at, server, client))
    plan, noise = draw_plan(random, around), draw_noise(random, around)
    return Scenario(tuple(sorted(calls, key=lambda call: call.at)), plan, noise, shape)


def load(n: int) -> Scenario:
    """Return a fault-free scenario with ``n`` writes after an initial one."""
    calls = (put(500 * MS, "r1", "v"), *(put((600 + 10 * k) * MS, "r1", f"v{k}") for k in range(n)))
    return Scenario(calls, shape={"snapshot_after": 5, "until": 1_200 * MS})


# -- the adversary -----------------------------------------------------------------------------------------------------


def _client_of(server: str) -> str:
    return f"c{server[1:]}"


def _change(at: int, leader: Address, start: Scenario, random: Random) -> Call | None:
    """Return a request to add or remove a server, which may have no effect, or None if the members are fixed."""
    if "members" not in start.shape:
        return None
    everyone = servers(start.shape)
    if random.random() < 0.5:
        return add(
            at,
            random.choice([*everyone, *everyone[start.shape["members"] :] * 3]),
            _client_of(leader),
        )
    return remove(at, random.choice([*everyone, leader, leader]), _client_of(leader))


def _shapes(sizes: tuple[int, ...], **options: tuple[Any, ...]) -> list[dict[str, Any]]:
    """Return every combination of a cluster size with one value of each option. None leaves an option out."""
    return [
        {"servers": size, "clients": size, "pinned": True}
        | {key: value for key, value in zip(options, values, strict=True) if value is not None}
        for size, *values in product(sizes, *options.values())
    ]


def _target(reigns: int, shuffles: int, shapes: list[dict[str, Any]]) -> Target:
    mix = {"reigns": reigns, "shuffle": shuffles, "lockstep": 1, "outage": 1, "one-way outage": 1}
    return Target(
        role="server",
        shapes=shapes,
        update=lambda at, server, number: append(at, "l1", f"a{number}", _client_of(server)),
        read=lambda at, server, _: get(at, "l1", _client_of(server)),
        others=_change,
        ending_at=lambda scenario, time: replace(scenario, shape=scenario.shape | {"until": time}),
        patience=IN_TIME + CAUGHT_UP + 100 * MS,
        mix=mix,
        attacks=3 * sum(mix.values()),
    )


_SIZES = 3, 3, 4, 5, 5
_CHANGING = _shapes((4,), members=(3, 4), snapshot_after=(1, 3), optional_changes=(True,))

TARGET_D1 = _target(8, 16, _shapes(_SIZES))
TARGET_D2 = _target(
    14, 4, _shapes(_SIZES, batch=(None, 1, 2), snapshot_after=(None, None, None, 2))
)
TARGET_D3 = _target(10, 10, _shapes(_SIZES, snapshot_after=(None, None, 1, 3)) + _CHANGING * 2)
TARGET_D4 = _target(16, 2, _shapes(_SIZES, batch=(None, 1), snapshot_after=(1, 3)) + _CHANGING * 2)
TARGET_D5 = _target(15, 2, _shapes((4, 5), members=(3, 4), snapshot_after=(None, 1, 3)))


# -- smaller shapes, for minimizing a failing scenario -----------------------------------------------------------------


SMALLER: Smaller = {"servers": 3, "batch": (None,), "clients": 1}
