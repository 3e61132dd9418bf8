"""Generates random scenarios for part 2A, in which the broker crashes and its disk fails while a client uses the
log.
"""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS
from distlab.faults import (
    AnyAction,
    At,
    Crash,
    FailRead,
    Fault,
    FillDisk,
    Noise,
    Plan,
    Rot,
    Survival,
)
from distlab.grade.draw import (
    Swarm,
    crash,
    draw_noise,
    draw_plan,
    fail_sync,
    logarithmic,
    slow_disk,
)
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab2_log.storage.cluster import CHECKPOINTED, HORIZON
from labs.lab2_log.brokers import ALL, StorageConfig


def fill_disk(random: Random, swarm: Swarm) -> AnyAction:
    return FillDisk("broker", logarithmic(random, 5 * MS, 200 * MS))


def fail_read(random: Random, swarm: Swarm) -> AnyAction:
    return FailRead("broker")


LOGS: tuple[dict[str, Any], ...] = (
    {"segment_bytes": 300, "index_interval": 100},
    {"segment_bytes": 700, "index_interval": 200},
    {"segment_bytes": 5000, "index_interval": 200},
    {"segment_bytes": 100, "index_interval": 1},
)


TEND = StorageConfig().tend_every
SURVIVALS = (Survival.NOTHING, Survival.SOME, Survival.TORN, Survival.TORN, Survival.ALL)


def draw(random: Random) -> Scenario:
    """Return a scenario with random appends, reads, disk faults and crashes, which ends with a read of the whole
    log.
    """
    log = _log(random)
    if random.random() < 0.1:
        return _with_flips(random, log)
    calls: list[Call] = []
    faults, start = [], 0
    for left in reversed(range(random.randint(1, 3))):
        # An incarnation ends after an idle round of maintenance, or under load and often during such a round.
        if random.random() < 0.3:
            end = start + 2 * TEND + random.randrange(40 * MS)
            times = [start + random.randrange(TEND - 10 * MS) for _ in range(10)]
        else:
            end = (
                start
                + random.choice([1, 1, 2]) * TEND
                + random.randrange(random.choice([6, 6, 20, 80]) * MS)
            )
            times = [random.randrange(start, end) for _ in range(random.choice([3, 8, 14]))]
            times += [end - logarithmic(random, MS, 15 * MS) for _ in range(random.choice([1, 3]))]
        calls += [_call(random, log, at, len(calls) + n) for n, at in enumerate(times)]
        start = end + random.choice([2, 20]) * MS
        back = start - end if left or random.random() < 0.5 else None
        faults.append(Fault(At(end), Crash("broker", back, random.choice(SURVIVALS))))
        for at in (end - 4 * MS, start + MS):
            calls.append(Call(at, "client", "Read", {"offset": 0}))
        if random.random() < 0.7:  # The reply shows the oracle what the crash has lost.
            calls.append(Call(start + 2 * MS, "client", "Append", {"values": [f"after {end}"]}))
    calls.sort(key=lambda call: call.at)
    around = Swarm(
        nodes=["client", "broker"],
        targets=["broker"],
        kinds=[crash, crash, fail_sync, fail_sync, slow_disk, fill_disk, fail_read],
        horizon=min(start, HORIZON),
        most=4,
        outage=(5 * MS, 150 * MS),
        losses=(0.0, 0.0, 0.1),
        duplicates=(0.0,),
    )
    noise = (
        draw_noise(random, around) if random.random() < 0.25 else Noise(seed=random.getrandbits(30))
    )
    if random.random() < 0.3:
        faults = [*draw_plan(random, around).faults, *faults[random.randrange(len(faults) + 1) :]]
    heal = start + (20 * MS if back else 0)
    end = heal + random.choice([60, 160]) * MS
    if random.random() < 0.2:
        _make_values_equal(calls)
    calls.append(Call(end, "client", "Append", {"values": ["last"], "keys": ["last"]}))
    calls.append(Call(end + 30 * MS, "client", "Drain"))
    return Scenario(tuple(calls), Plan(tuple(faults), heal), noise, {"log": log})


def _make_values_equal(calls: list[Call]) -> None:
    """Give all records but the tombstones one value, so that recovery and compaction cannot tell them apart by it."""
    for call in calls:
        if call.operation == "Append":
            call.arguments["values"] = [value and "x" * 40 for value in call.arguments["values"]]


def _with_flips(random: Random, log: dict[str, Any]) -> Scenario:
    """Return a scenario in which bits flip in stored records, before more appends, reads and perhaps a crash."""
    flips = 50 * MS + CHECKPOINTED
    times = [*range(MS, 40 * MS, 5 * MS), *range(flips + 10 * MS, flips + 50 * MS, 5 * MS)]
    drawn = (_call(random, log, at, n) for n, at in enumerate(times))
    calls = [call for call in drawn if call.operation != "LookUp"]
    for call in calls:
        if call.operation == "Append":
            call.arguments["acks"] = ALL
    faults = [
        Fault(At(flips + n * MS), Rot("@keeper", random.randrange(60), random.randrange(1 << 16)))
        for n in range(8)
    ]
    end = flips + random.choice([60 * MS, 60 * MS + 2 * TEND])
    if random.random() < 0.6:
        faults.append(Fault(At(end), Crash("broker", 2 * MS, random.choice(SURVIVALS))))
    calls += [Call(end + (30 + n) * MS, "client", "Read", {"offset": n}) for n in range(0, 26, 2)]
    plan, noise = Plan(tuple(faults), end + 10 * MS), Noise(seed=random.getrandbits(30))
    return Scenario(tuple(calls), plan, noise, {"log": log})


def _log(random: Random) -> dict[str, Any]:
    """Return the settings of a log that is compacted, has limits for retention, or keeps everything."""
    log = {**random.choice(LOGS), "flush_messages": random.choice([1, 1, 1, 4, 1000])}
    if random.random() < 0.3:
        log["segment_age"] = random.choice([20, 100]) * MS
    if random.random() < 0.45:
        log |= {"compact": True, "delete_retention": random.choice([50, 200, 1000]) * MS}
        log["segment_bytes"] = random.choice([300, 500, 800])
    elif random.random() < 0.7:
        log["segment_bytes"] = random.choice([100, 300])
        log["retention_bytes"] = random.choice([None, None, 300, 1200])
        log["retention_time"] = random.choice([None, 60 * MS, 120 * MS])
    return log


def _call(random: Random, log: dict[str, Any], at: int, n: int) -> Call:
    if random.random() < 0.1:
        return Call(at, "client", "LookUp", {"timestamp": random.randrange(at + 1)})
    if random.random() < 0.15:
        read = {"offset": random.randrange(2 * n + 2), "max_bytes": random.choice([1, 300, 1000])}
        return Call(at, "client", "Read", read)
    count = random.choice([1, 1, 2, 4])
    values = [f"{n}.{i}" + "x" * random.choice([0, 0, 20, 20, 90, 300]) for i in range(count)]
    arguments: dict[str, Any] = {"values": values, "acks": random.choice([ALL, ALL, 1, 1, 0])}
    if "compact" in log:
        arguments["keys"] = [random.choice(["", "a", "b", "c", f"k{n}", None]) for _ in values]
        if random.random() < 0.2:
            values[0] = ""
    if random.random() < 0.05:
        arguments["damage"] = random.randrange(5000)
    return Call(at, "client", "Append", arguments)


def load(n: int) -> Scenario:
    """Return a workload of ``n`` appends, reads and timestamp lookups. Compaction is on, but all keys are distinct."""
    calls = []
    for k in range(n):
        at = (10 + 100 * k) * MS
        calls += [
            Call(at, "client", "Append", {"values": [f"{k}" + "x" * 60], "keys": [f"k{k}"]}),
            Call(at + 20 * MS, "client", "Read", {"offset": k}),
            Call(at + 40 * MS, "client", "LookUp", {"timestamp": at}),
        ]
    return Scenario(tuple(calls), shape={"log": {"segment_bytes": 400, "compact": True}})


SMALLER: Smaller = {"Append.values+keys": 1}
