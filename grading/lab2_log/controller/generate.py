"""Generates random scenarios for part 2E, in which controllers and brokers crash, pause, are partitioned or shut
down.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import product
from random import Random
from typing import Any

import msgspec

from distlab.core import MS
from distlab.faults import (
    AnyAction,
    At,
    Crash,
    Drop,
    Fault,
    Noise,
    Nth,
    Partition,
    Pause,
    Plan,
    SlowDisk,
    Survival,
)
from distlab.grade.draw import (
    Swarm,
    clog,
    draw_noise,
    logarithmic,
    one_way_cut,
    outage,
    partition,
)
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab2_log.controller.cluster import CONTROLLERS, IN_TIME, PARTITION, brokers, client_of
from grading.lab2_log.replication.cluster import append, drain, poll
from grading.lab2_log.shared.drawing import apart, blackout, clock_jumps, near, on_link
from labs.lab2_log.brokers import ALL

FIRST = 350 * MS
"""The time by which a fault-free cluster has usually elected a partition leader."""
HORIZON = 1_400 * MS
QUORUM_LOST = ("@active",), ("@standby:0", "@standby:1")


def ending(heal: int) -> tuple[Call, ...]:
    """Return the final calls of a scenario: one append and a read of the whole log, after the cluster has had time
    to recover.
    """
    at = (heal + IN_TIME) // MS
    return (append(at, "last", timeout=150 * MS), drain(at + 40))


def elsewhere(at: int, n: int | str, partition: str = "orders-1", **more: Any) -> Call:
    """Return a call that appends a batch to a partition other than the default one."""
    return msgspec.structs.replace(append(at, n, **more), client=client_of(partition))


def shut_down(at: int, broker: str) -> Call:
    return Call(int(at * MS), broker, "ShutDown", {})


def prefer(at: int, controller: str, partition: str = PARTITION) -> Call:
    return Call(int(at * MS), controller, "ElectPreferred", {"partition": partition})


# -- faults ------------------------------------------------------------------------------------------------------------


def power_fails(victims: Sequence[str]) -> Any:
    """Return a generator of power failures, each of which hits a controller or one of the brokers in ``victims``."""

    def kind(random: Random, swarm: Swarm) -> AnyAction:
        node = random.choice([*victims, *victims, "@active", "@active", "@standby"])
        back = None if random.random() < 0.15 else outage(random, swarm)
        return Crash(
            node,
            back,
            random.choice([Survival.NOTHING, Survival.SOME, Survival.TORN, Survival.ALL]),
        )

    return kind


def stands_still(random: Random, swarm: Swarm) -> AnyAction:
    return Pause(
        random.choice(["@active", "@leader", "@follower", *swarm.targets]), outage(random, swarm)
    )


def cut_off(random: Random, swarm: Swarm) -> AnyAction:
    """Return a network partition that isolates either one broker, or the active controller with a random set of
    brokers.
    """
    names = [node for node in swarm.nodes if node[0] == "b"]
    if random.random() < 0.3:
        one = random.choice(names)
        return Partition(((one,), tuple(n for n in swarm.nodes if n != one)), outage(random, swarm))
    random.shuffle(names)
    count = random.randrange(len(names) + 1)
    ours = ("@active", *names[:count])
    rest = ("@standby:0", "@standby:1", *names[count:], "client", "consumer")
    return Partition((ours, rest), outage(random, swarm))


def slow_disk(random: Random, swarm: Swarm) -> AnyAction:
    node = random.choice([*CONTROLLERS, *swarm.targets])
    return SlowDisk(node, outage(random, swarm), random.choice([5, 20]))


# -- scenarios ---------------------------------------------------------------------------------------------------------


def draw(random: Random) -> Scenario:
    """Return a scenario with a random mix of faults. In some only controllers fail, and some only have bursts."""
    family = random.random()
    if family > 0.84:
        return draw_calm(random) if family > 0.92 else _with_healthy_brokers(random)
    shape: dict[str, Any] = {
        "brokers": 3,
        "min_insync": random.choice([1, 2, 2]),
        "lag": random.choice([150, 300]),
        "unclean": random.random() < 0.35,
        "snapshot_after": random.choice([5, 20]),
    }
    names = brokers(shape)
    victims = random.sample(names, random.choice([1, 1, 2, 3]))
    deaf = on_link(*(("@active", name) for name in ("@leader", "@follower", *names)))
    lagging = apart(*(((name,), [other for other in names if other != name]) for name in victims))
    mute = on_link(("@leader", "@active"), ("@follower", "@active"))
    around = Swarm(
        nodes=[*names, *CONTROLLERS, "client", "consumer"],
        targets=names,
        kinds=[
            *[power_fails(victims)] * 4,
            stands_still,
            cut_off,
            partition,
            one_way_cut,
            clog,
            slow_disk,
        ],
        horizon=HORIZON,
        most=random.choice([3, 4, 8]),
        outage=(random.choice([10, 100, 250]) * MS, 800 * MS),
        losses=(0.0, 0.0, 0.02, 0.15),
        delays=((1 * MS, 1 * MS), (1 * MS, 5 * MS), (1 * MS, 20 * MS)),
    )
    if random.random() < 0.3:
        shape["restart_after"] = logarithmic(random, 5, 300)
    shutdowns = restarts if "restart_after" in shape else farewells
    calls = [*traffic(random), *shutdowns(random, victims)]
    moments = [call.at for call in calls]
    more = blackout(names, CONTROLLERS), deaf, deaf, mute, lagging, lagging, apart(QUORUM_LOST)
    plan = Plan(tuple(near(random, around, moments, *more, least=around.most // 2 + 1)), HORIZON)
    if random.random() < 0.3:
        calls += [prefer(random.randrange(600, HORIZON // MS), k) for k in CONTROLLERS]
    noise = msgspec.structs.replace(
        draw_noise(random, around), sync=random.choice([(2 * MS, 2 * MS), (1 * MS, 10 * MS)])
    )
    if random.random() < 0.45:
        shape["partitions"] = 2
        calls += [elsewhere(random.randrange(FIRST // MS, HORIZON // MS), n) for n in range(4)]
    calls.sort(key=lambda call: call.at)
    if random.random() < 0.5:
        return _with_jumps(
            random, _without_healing(random, Scenario(tuple(calls), plan, noise, shape))
        )
    return _with_jumps(random, Scenario((*calls, *ending(HORIZON)), plan, noise, shape))


def _with_jumps(random: Random, scenario: Scenario) -> Scenario:
    """Let clocks jump when other faults begin. A broker's clock orders its incarnations, so it jumps only forward."""
    faults = scenario.plan.faults
    moments = [fault.when.time for fault in faults if isinstance(fault.when, At)] or [FIRST]
    jumps = clock_jumps(random, CONTROLLERS, moments)
    if "untouched" not in scenario.shape:
        jumps += clock_jumps(random, brokers(scenario.shape), moments, (400 * MS, 5_000 * MS))
    return scenario.with_faults((*faults, *jumps))


def _without_healing(random: Random, scenario: Scenario) -> Scenario:
    """Keep the faults that end by themselves. Add permanent crashes, or lose every other message of one class."""
    faults = []
    for fault in scenario.plan.faults:
        length = getattr(fault.do, "duration", None) or getattr(fault.do, "restart_after", None)
        if length and isinstance(fault.when, At) and fault.when.time + length <= HORIZON + FIRST:
            faults.append(fault)
    roles = random.choice([[], ["@leader"], ["@leader"], ["@follower"], ["@leader", "@active"]])
    faults += [Fault(At(random.randrange(2 * FIRST, HORIZON)), Crash(role)) for role in roles]
    message = random.choice(
        ["", "LeaderAndIsr", "LeaderAndIsr", "AlterPartition", "AlterPartition", "PartitionAltered"]
    )
    for link in product(CONTROLLERS, brokers(scenario.shape)) if message else ():
        source, to = reversed(link) if message == "AlterPartition" else link
        faults += [
            Fault(Nth(source, to, n, message), Drop()) for n in range(random.randint(1, 2), 7, 2)
        ]
    noise = msgspec.structs.replace(scenario.noise, loss=0.0, straggle=0.0)
    shape = {**scenario.shape, "well_from": (HORIZON + FIRST) // MS, "rest": 0}
    return Scenario(scenario.calls, Plan(tuple(faults)), noise, shape)


def _with_healthy_brokers(random: Random) -> Scenario:
    """Return a short scenario in which only the active controller fails, so the ISR must stay complete."""
    faults = []
    for at in (800, 1_300, 1_800):
        length = random.randint(400, 480) * MS
        kinds: list[AnyAction] = [
            Crash("@active", length),
            Pause("@active", length),
            Partition(QUORUM_LOST, length),
        ]
        faults.append(Fault(At(at * MS), random.choice(kinds)))
    calls = tuple(sorted(traffic(random), key=lambda call: call.at))
    shape = {"brokers": 3, "untouched": True, "until": 2_600}
    plan, noise = Plan(tuple(faults), 2_300 * MS), Noise(seed=random.getrandbits(30))
    return _with_jumps(random, Scenario(calls, plan, noise, shape))


def draw_calm(random: Random) -> Scenario:
    """Return a fault-free scenario with bursts of records, each larger than a follower can fetch in one request."""
    calls = [
        append(at + n // 4, f"{at}.{n}", 1, values=[f"{at}.{n}" + "x" * 150])
        for at in (500, 1_000, 1_500)[: random.choice([2, 3])]
        for n in range(random.choice([32, 40]))
    ]
    shape = {"brokers": 3, "lag": 300, "calm": True, "well_from": 0, "rest": 800}
    noise = msgspec.structs.replace(
        draw_noise(random, Swarm(nodes=(), targets=(), kinds=(), horizon=1)),
        loss=0.0,
        straggle=0.0,
        delay=random.choice([(1 * MS, 1 * MS), (1 * MS, 5 * MS)]),
        sync=(2 * MS, 2 * MS),
    )
    return Scenario((*calls, *ending(0)), Plan(), noise, shape)


def load(n: int) -> Scenario:
    """Return a fault-free workload of ``n`` appends."""
    calls = tuple(append(600 + 10 * k, k) for k in range(n))
    return Scenario(calls, shape={"brokers": 3, "until": 1_200})


def traffic(random: Random) -> list[Call]:
    """Return random appends with ``acks=all`` or ``acks=1``, and three polls by the consumer."""
    appends = [
        append(
            random.randrange(FIRST // MS, HORIZON // MS),
            n,
            random.choice([ALL, ALL, ALL, 1]),
            timeout=random.choice([100 * MS, 400 * MS]),
        )
        for n in range(int(logarithmic(random, 4, 24)))
    ]
    return appends + [poll(random.randrange(FIRST // MS, HORIZON // MS)) for _ in range(3)]


def farewells(random: Random, victims: Sequence[str]) -> list[Call]:
    """Return calls that shut down some of the brokers, or none. The brokers restart when the faults end."""
    if random.random() < 0.6:
        return []
    some = random.sample(list(victims), random.randint(1, len(victims)))
    earliest = random.choice([FIRST // MS + 200, HORIZON // MS - 100])
    return [shut_down(random.randrange(earliest, HORIZON // MS), b) for b in some]


def restarts(random: Random, victims: Sequence[str]) -> list[Call]:
    """Return calls that shut down brokers, perhaps repeatedly, in a run in which they soon restart."""
    times = random.sample(range(FIRST // MS, HORIZON // MS - 100), random.randint(1, 4))
    return [shut_down(at, random.choice(victims)) for at in times]


SMALLER: Smaller = {"partitions": (None,), "snapshot_after": (None,), "unclean": (None,)}
