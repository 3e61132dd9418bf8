"""Random scenarios of part 5E."""

from __future__ import annotations

from collections.abc import Iterable
from random import Random
from typing import Any

from msgspec import structs

from distlab.core import MS
from distlab.faults import At, Crash, Delay, Doing, Drop, Fault, Noise, Nth
from distlab.grade.draw import logarithmic
from distlab.grade.scenario import Scenario
from grading.lab5_streaming.end_to_end.fakes import PERIOD
from grading.lab5_streaming.end_to_end.schedules import partition, scenario


def generate(random: Random) -> Scenario:
    """Return a scenario with random partitions (some with a history, some added later), crashes and lost messages."""
    chains, bounded = random.choice([1, 1, 2, 3]), random.random() < 0.25
    partitions = [
        partition(
            number,
            history=random.choice([0, 3, 9, 20]) if not bounded else random.choice([1, 6, 20]),
            log=random.choice([0, 5] if bounded else [0, 5, 20]),
            overlap=random.choice([0, 0, 1, 3]),
            at=random.choice([0, 0, 40, 150]),
            pace=random.choice([1, 5, 11]),
            export=random.choice([0, 0, 3, 7, 15]),
        )
        for number in range(random.choice([1, 2, 3, 4]))
    ]
    partitions = [_retimed(random, rows, bounded) for rows in partitions]
    faults = []
    for _ in range(random.choice([0, 1, 1, 2, 3])):
        chain = f"chain-{random.randrange(chains)}"
        when: Any = Doing(
            chain, "store", random.choice(["", "", "tx/", "checkpoint/"]), random.randrange(1, 30)
        )
        if random.random() < 0.3:
            when = At(random.randrange(400) * MS)
        faults.append(Fault(when, Crash(chain, random.choice([1, 30, 100, 250, 600]) * MS)))
        if (
            isinstance(when, Doing) and random.random() < 0.3
        ):  # the chain crashes again during its recovery
            faults.append(
                Fault(structs.replace(when, n=when.n + random.randint(1, 6)), Crash(chain, 30 * MS))
            )
    for _ in range(random.choice([0, 0, 1, 2])):
        chain, first = f"chain-{random.randrange(chains)}", random.randrange(1, 6)
        name = random.choice(["Completed", "Completed", "Trigger"])
        fates: list[Drop | Delay] = [
            Drop(),
            Drop(),
            *[Delay(random.choice([20, 50, 90] if name == "Completed" else [20, 50]) * MS)] * 2,
        ]
        numbers = range(first, first + random.choice([1, 2]))
        faults += [Fault(Nth("coordinator", chain, n, name), random.choice(fates)) for n in numbers]
    noise = Noise(seed=random.randrange(1 << 30), delay=random.choice([(MS, MS), (MS, 5 * MS)]))
    return scenario(*partitions, faults=tuple(faults), noise=noise, chains=chains, bounded=bounded)


def generate_for_sinks(random: Random) -> Scenario:
    """Return a scenario of part 5E1, in which a sink may also accumulate many prepared transactions."""
    return _backlog(random) if random.random() < 0.15 else generate(random)


def _backlog(random: Random) -> Scenario:
    """Return a scenario in which chain-0 takes many snapshots without learning of a completion, while records arrive.

    Either its notifications are lost, or another chain holds the checkpoints up. It may then crash while it commits.
    """
    first, length = (
        random.randint(1, 3),
        random.choice([random.randint(2, 12), random.randint(12, 30)]),
    )
    numbers, end = range(first, first + length), (first + length + 1) * PERIOD
    chains, faults = random.choice(
        [
            (1, [Fault(Nth("coordinator", "chain-0", n, "Completed"), Drop()) for n in numbers]),
            (2, [Fault(Nth("coordinator", "chain-1", n, "Trigger"), Drop()) for n in numbers]),
            (2, [Fault(At(first * PERIOD), Crash("chain-1", length * PERIOD))]),
        ]
    )
    if random.random() < 0.8:
        commit = first - 1 + random.choice([1, logarithmic(random, 1, length)])
        crash = Crash("chain-0", random.choice([1, 30, 100]) * MS)
        faults.append(Fault(Doing("chain-0", "store", "tx/committed/", commit), crash))
    pace = random.choice([30, 40, 70])
    logs = [partition(n, log=end // (pace * MS), pace=pace) for n in range(chains)]
    noise = Noise(seed=random.randrange(1 << 30), delay=random.choice([(MS, MS), (MS, 5 * MS)]))
    return scenario(
        *logs, faults=tuple(faults), noise=noise, chains=chains, faults_begin_by=end + PERIOD
    )


def _retimed(random: Random, rows: list[list[Any]], bounded: bool) -> list[list[Any]]:
    """Return a partition's rows, which may now appear late, pause for a while, or have consecutive event times."""
    pause = random.choice([0, 0, 120, 200])
    since = random.choice([0, *(row[0] for row in random.sample(rows, min(2, len(rows))))])
    since = max(since, bounded)  # a bounded input has all of its partitions from the start
    step = random.choice([1, 3])
    return [
        [
            at + pause * (at >= since),
            shelf,
            number,
            time if time is None else (time - number) // 3 * step + number,
            name,
        ]
        for at, shelf, number, time, name in rows
    ]


def simpler(whole: Scenario) -> Iterable[Scenario]:
    """Yield simpler versions of the scenario, with one partition or one record removed."""
    shape = whole.shape
    for partition_number in sorted({row[2] for row in shape["rows"]}):
        rows = [row for row in shape["rows"] if row[2] != partition_number]
        yield structs.replace(whole, shape={**shape, "rows": rows})
    for name in sorted({row[4] for row in shape["rows"] if row[3] is not None}, reverse=True):
        rows = [row for row in shape["rows"] if row[3] is None or row[4] != name]
        yield structs.replace(whole, shape={**shape, "rows": rows})
