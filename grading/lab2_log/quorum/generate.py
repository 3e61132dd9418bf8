"""Generates the random scenarios of part 2D: cluster sizes, client operations and faults."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import permutations, product
from random import Random
from typing import Any

from msgspec.structs import replace

from distlab.core import MS, SECOND
from distlab.faults import (
    AnyAction,
    At,
    Crash,
    Cut,
    Doing,
    Duplicate,
    Fault,
    FillDisk,
    Noise,
    Nth,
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
    outage,
    partition,
    pause,
    power_failure,
    slow_disk,
    slow_node,
)
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab2_log.quorum.cluster import HORIZON, clients, members_of, servers
from grading.lab2_log.quorum.judges.cost import IDLE_RATE
from grading.lab2_log.quorum.judges.liveness import CAUGHT_UP
from grading.lab2_log.quorum.schedules.calls import add, append, burst, cas, get, put, remove
from grading.lab2_log.shared.drawing import blackout, clock_jumps, near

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
    if random.random() < 0.4:
        times = sorted(min(horizon, random.choice(times[::5]) + 3 * n * MS) for n in range(count))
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
    return {
        "servers": random.choice([3, 3, 3, 3, 3, 1, 4, 5, 5, 5]),
        "clients": random.choice([1, 2]),
    } | more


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
    """Return a scenario with leader changes. In a fifth of them, only one follower has faults and the leader must
    stay.
    """
    if (family := random.random()) < 0.2:
        return draw_steady(random)
    if family < 0.4:
        return _with_changes(random, **_OPTIONAL)
    shape = _shape(random, brief=True)
    around = _swarm(shape, [crash, pause, partition, two_sides, one_way_cut, clog, power_failure])
    calls = draw_calls(random, shape, random.randint(0, 6), HORIZON)
    return _with_faults(random, around, calls, shape, _BALLOTS)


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
    if random.random() < 0.5:  # All replies are lost, for less than an election timeout.
        cuts = (Cut(each, "@leader", 120 * MS) for each in (one, *others))
        faults += [Fault(At(at - 200 * MS), cut) for cut in cuts]
    faults += clock_jumps(random, servers(shape), [1_100 * MS])
    noise = Noise(
        seed=random.getrandbits(30), delay=random.choice([(1 * MS, 1 * MS), (1 * MS, 5 * MS)])
    )
    calls = (put(900 * MS, "r1", "v1"), put(at, "r1", "v2"))
    return Scenario(calls, Plan(tuple(faults), heal_at=at), noise, shape | {"brief": True})


_BALLOTS = (("send", "VoteReply"), ("send", "RequestVote"), ("sync", ""), ("send", "PreVoteReply"))
_ENTRIES = (("send", "AppendReply"), ("send", "AppendEntries"), ("sync", ""), ("send", "Reply"))
_REPEATED = "Request", "AppendEntries", "AppendReply", "InstallSnapshot", "RequestVote", "VoteReply"
_FEW_VALUES = "x", ""
_OPTIONAL = {"optional_changes": True, "optional_members": True, "brief": True}


def _with_faults(
    random: Random,
    around: Swarm,
    calls: Sequence[Call],
    shape: dict[str, Any],
    steps: Sequence[tuple[str, str]] = _ENTRIES,
) -> Scenario:
    """Add the swarm's faults, and independently: crashes at ``steps``, a blackout, clock jumps and late duplicates."""
    names = servers(shape)
    around = replace(around, outage=random.choice([around.outage] * 2 + [(400 * MS, 1_300 * MS)]))
    times = [call.at for call in calls if 250 * MS < call.at < HORIZON] or [400 * MS]
    is_aimed = random.random() < 0.6
    faults = near(random, around, times) if is_aimed else [*draw_plan(random, around).faults]
    spans = [(f.when.time, getattr(f.do, "duration", 0)) for f in faults if isinstance(f.when, At)]
    faults += clock_jumps(random, names, [start for start, _ in spans])
    for _ in range(random.choice([0, 0, 1, 3])):
        node = random.choice(names)
        action = power_failure(random, replace(around, targets=[node]))
        faults.append(Fault(Doing(node, *random.choice(steps), random.randint(1, 12)), action))
    if random.random() < 0.3:  # The servers are repairing their logs when a fault has just ended.
        at = min(sum(random.choice(spans)) + logarithmic(random, 10, 150) * MS, HORIZON - MS)
        faults += near(random, replace(around, kinds=(), most=1), [at], blackout(names))
    for message in random.sample(_REPEATED, random.choice([0, 0, 2, 3])):
        links = product(clients(shape), names) if message == "Request" else permutations(names, 2)
        for link in links:
            first, late = logarithmic(random, 1, 20), Duplicate(random.randrange(20, 900) * MS)
            numbers = range(1, 12) if message == "Request" else {1, first}
            faults += [Fault(Nth(*link, n, message), late) for n in numbers]
    shape = {"brief": random.random() < 0.4} | shape
    return Scenario(tuple(calls), Plan(tuple(faults), HORIZON), draw_noise(random, around), shape)


def draw_d2(random: Random) -> Scenario:
    """Return a scenario with lost, delayed and duplicated messages, isolated leaders and some crashes."""
    if random.random() > 0.74:
        return random.choice([draw_light_load, _with_burst, _with_endless_load])(random)
    shape = _shape(
        random, batch=random.choice([1, 3, 64, 64]), snapshot_after=random.choice([None, None, 2])
    )
    around = _swarm(
        shape, [two_sides, two_sides, partition, one_way_cut, clog, pause, crash, slow_node]
    )
    calls = draw_calls(random, shape, int(logarithmic(random, 4, 40)), HORIZON)
    return _sometimes_equal(random, _with_faults(random, around, calls, shape))


def _sometimes_equal(random: Random, scenario: Scenario) -> Scenario:
    """Give some writes equal values in a third of the scenarios.

    Different commands then look like retries, a write may change nothing, and a failed Cas would succeed later.
    """
    if random.random() > 1 / 3:
        return scenario
    calls = list(scenario.calls)
    writes = [n for n, call in enumerate(calls) if call.operation in ("Append", "Put", "Cas")]
    # With equal values, the linearizability check must search through the orders of all operations
    # on a key. So these writes are few, and have their own keys.
    for n in random.sample(writes, min(6, len(writes))):
        call = calls[n]
        if call.operation == "Append":
            calls[n] = append(call.at, "l2", "same", call.client)
        elif random.random() < 0.5:
            calls[n] = put(call.at, "r3", random.choice(_FEW_VALUES), call.client)
        else:
            old, new = random.choice([None, *_FEW_VALUES]), random.choice(_FEW_VALUES)
            calls[n] = cas(call.at, "r3", old, new, call.client)
    calls += [get(calls[-1].at, key) for key in ("l2", "r3")]
    return replace(scenario, calls=tuple(calls))


def _with_burst(random: Random) -> Scenario:
    """Return a burst of writes that must keep its pace, or that a follower misses and must get from a new leader."""
    seed, first = random.getrandbits(30), put(600 * MS, "r1", "v")
    if random.random() < 0.5:
        noise = Noise(seed=seed, delay=(5 * MS, 5 * MS), loss=0.1)
        shape = {"pace": {"skip": 1, "rtt": 10 * MS}}
        return Scenario((first, burst(SECOND, "p", 200, 5 * MS)), noise=noise, shape=shape)
    away, crashed = Crash("@follower", None), Crash("@leader", None)
    plan = Plan.of((At(700 * MS), away), (At(HORIZON - 50 * MS), crashed), heal_at=HORIZON)
    calls = first, burst(800 * MS, "p", random.randint(80, 130), 4 * MS)
    return Scenario(calls, plan, Noise(seed=seed, delay=(15 * MS, 15 * MS)))


def _with_endless_load(random: Random) -> Scenario:
    """Return a scenario in which a follower falls behind, and the leader is never idle for a heartbeat interval."""
    shape = {"servers": random.choice([3, 3, 5]), "snapshot_after": random.choice([None, 8])}
    duration, gap = random.randint(200, 600) * MS, random.randint(25, 45) * MS
    start, end = HORIZON - duration, HORIZON + CAUGHT_UP
    actions: list[AnyAction] = [
        Crash("@follower", duration, Survival.NOTHING),
        Pause("@follower", duration),
        Cut("@leader", "@follower", duration),
        Cut("@follower", "@leader", duration),
    ]
    plan = Plan.of((At(start), random.choice(actions)), heal_at=HORIZON)
    calls = put(600 * MS, "r1", "v"), burst(start, "p", (end - start) // gap + 1, gap)
    noise = draw_noise(random, _swarm(shape, ()))
    return Scenario(calls, plan, noise, shape | {"until": end})


def draw_light_load(random: Random) -> Scenario:
    """Return a fault-free scenario with single writes and then a second of silence, for RF-L2 and RF-C3."""
    times = [(1_100 + 100 * n + random.randrange(50)) * MS for n in range(random.randint(2, 6))]
    calls = (put(600 * MS, "r1", "v"), *(put(at, "r1", f"v{n}") for n, at in enumerate(times)))
    quiet = times[-1] + 200 * MS
    shape = {"servers": random.choice([3, 5]), "pace": {"alone": 40 * MS}}
    shape |= {"idle": (quiet, quiet + SECOND, IDLE_RATE), "until": quiet + SECOND}
    return Scenario(
        calls, noise=Noise(seed=random.getrandbits(30), delay=(5 * MS, 5 * MS)), shape=shape
    )


def _fill_disk(random: Random, swarm: Swarm) -> AnyAction:
    return FillDisk(random.choice(swarm.targets), outage(random, swarm))


def draw_d3(random: Random) -> Scenario:
    """Return a scenario with power failures, slow or full disks and failed syncs."""
    shape = _shape(random, batch=random.choice([1, 64]), brief=True)
    shape["snapshot_after"] = random.choice([None, None, None, 2, 8])
    around = _swarm(
        shape,
        [*[power_failure, two_sides, fail_sync] * 3, crash, slow_disk, _fill_disk],
        most=10,
    )
    calls = draw_calls(random, shape, int(logarithmic(random, 4, 30)), HORIZON)
    scenario = _with_faults(random, around, calls, shape, (*_BALLOTS, *_ENTRIES))
    return _sometimes_equal(random, scenario)


def draw_d4(random: Random) -> Scenario:
    """Return a scenario with frequent snapshots, long outages and many reads."""
    shape = _shape(
        random, snapshot_after=random.choice([1, 3, 8, 20]), batch=random.choice([1, 4, 64])
    )
    kinds = [two_sides, two_sides, partition, one_way_cut, power_failure, crash, pause, clog]
    around = _swarm(shape, [*kinds, jump_clock])
    calls = draw_calls(
        random, shape, int(logarithmic(random, 6, 45)), HORIZON, reads=random.choice([0.2, 0.6])
    )
    return _with_faults(random, around, calls, shape)


def draw_d5(random: Random) -> Scenario:
    """Return a scenario that adds and removes servers, including the leader, during writes and partitions."""
    return _with_changes(random)


def _with_changes(random: Random, **more: Any) -> Scenario:
    """Return arbitrary membership changes, some without effect, or changes that replace the initial members."""
    shape = {"servers": 5, "members": random.choice([3, 3, 3, 1, 4, 5]), "clients": 2} | more
    shape["snapshot_after"] = random.choice([None, None, 2, 8])
    around = _swarm(shape, [two_sides, two_sides, partition, power_failure, crash, pause, clog], 5)
    calls = list(draw_calls(random, shape, int(logarithmic(random, 3, 15)), HORIZON))
    names, first = servers(shape), members_of(shape)
    changes = [(add, name) for name in names[len(first) :]]
    changes += [(remove, name) for name in random.sample(first, random.randint(1, len(first)))]
    if random.random() < 0.5:
        changes = random.choices(
            [*product((add, remove), names), *changes * 2], k=random.randint(2, 6)
        )
    times = sorted(random.randrange(300, HORIZON // MS) * MS for _ in changes)
    for at, (change, name) in zip(times, changes, strict=True):
        calls.append(change(at, name, random.choice(clients(shape))))
    return _with_faults(random, around, sorted(calls, key=lambda call: call.at), shape)


def load(n: int) -> Scenario:
    """Return a fault-free scenario with ``n`` writes after an initial one."""
    calls = (put(500 * MS, "r1", "v"), *(put((600 + 10 * k) * MS, "r1", f"v{k}") for k in range(n)))
    return Scenario(calls, shape={"snapshot_after": 5, "until": 1_200 * MS})


# -- smaller shapes, for minimizing a failing scenario -----------------------------------------------------------------


SMALLER: Smaller = {"servers": 3, "batch": (None,), "clients": 1}
