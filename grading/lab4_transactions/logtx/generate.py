"""Random scenarios of parts 4F2 and 4F3, and helpers that build their transactions, reads and leader changes."""

from __future__ import annotations

from random import Random
from typing import Any

from msgspec import structs

from distlab.core import MS
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab4_transactions.logtx.cluster import (
    APPLICATIONS,
    COORDINATORS,
    GROUP,
    IN_TIME,
    INPUTS,
    LOG,
    PARTITIONS,
    PROCESSORS,
    READER,
    TIMEOUT,
    writes_end_at,
)
from grading.lab4_transactions.shared.families import Family
from labs.lab4_transactions.logtx import MAX_EPOCH

HORIZON = 900 * MS
"""The time at which all faults end."""


def transact(at: int, client: str, *writes: str, **options: Any) -> Call:
    """Return a transaction that writes batches, each given as ``partition=value,value``. ``at`` is in milliseconds."""
    batches = []
    for write in writes:
        name, _, values = write.partition("=")
        batches.append({"partition": name, "values": values.split(",")})
    return Call(at * MS, client, "Transact", {"writes": batches, **options})


def look(at: int, client: str = READER, *partitions: str) -> Call:
    """Return a transaction that reads the given partitions, or all partitions if none is given."""
    return Call(at * MS, client, "Transact", {"reads": list(partitions or PARTITIONS)})


def elect(at: int, coordinator: str) -> Call:
    """Return a call that makes this coordinator the leader in a new epoch."""
    return Call(at * MS, LOG, "Elect", {"coordinator": coordinator})


KINDS: list[draw.Kind] = [
    draw.crash,
    draw.crash,
    draw.pause,
    draw.pause,
    draw.partition,
    draw.one_way_cut,
    draw.clog,
    draw.clog,
    draw.slow_node,
    draw.slow_disk,
]


def generate_coordinating(random: Random) -> Scenario:
    """Return a scenario with three applications, two of which share a transactional ID, and a random epoch limit."""
    family = Family(random, HORIZON, longest=HORIZON, rough=1.3)
    timeouts = {name: random.choice([TIMEOUT, 2 * TIMEOUT]) for name in APPLICATIONS}
    calls = [_draw_transaction(random, n, at) for n, at in enumerate(family.times(12, 10, 40))]
    if family.name in ("fault-free", "one loss") and random.random() < 0.8:  # producers take turns
        calls, at, before = calls[:5], calls[0].at, ""
        for n, call in enumerate(calls):
            think = random.choice([0, timeouts[call.client] - 100 * MS]) * (
                family.name == "fault-free"
            )
            options = call.arguments | {"think": think, "init": call.client != before}
            calls[n] = structs.replace(call, at=at, arguments=options)
            at, before = at + think + 200 * MS, call.client
    calls += [
        look(random.randrange(HORIZON // MS), READER, *random.sample(PARTITIONS, 2))
        for _ in range(random.choice([0, 0, 1, 4]))
    ]
    shape = {"max_epoch": random.choice([MAX_EPOCH, MAX_EPOCH, 3, 5]), "timeouts": timeouts}
    return _drawn(family, calls, list(APPLICATIONS), shape)


def generate_processing(random: Random) -> Scenario:
    """Return a scenario with one or two processors, in which about a quarter of the input transactions abort."""
    family, calls = Family(random, HORIZON, longest=HORIZON, rough=4), []
    later = [random.randrange(100, 1_200) * MS for _ in range(random.randint(1, 5))]
    for n, at in enumerate(sorted(family.times(12, 20, 60)[:8] + later)):
        size = random.choice([1, 2, 3] * 5 + [random.randint(10, 150)])
        writes = [
            f"{random.choice(INPUTS)}={','.join(f'{n}.{i}.{k}' for k in range(size))}"
            for i in range(random.randint(1, 2))
        ]
        options: dict[str, Any] = {"commit": False} if random.random() < 0.25 else {}
        calls.append(transact(at // MS, "a3", *writes, **options))
    shape = {"processors": random.choice([1, 2, 2]), "max_epoch": random.choice([MAX_EPOCH, 4])}
    processors = PROCESSORS[: shape["processors"]]
    return _drawn(family, calls, [*processors, *processors, GROUP], shape)


def _draw_transaction(random: Random, n: int, at: int) -> Call:
    writes = [
        f"{random.choice(PARTITIONS)}={','.join(f'{n}.{i}.{k}' for k in range(random.randint(1, 2)))}"
        for i in range(random.randint(1, 4))
    ]
    options: dict[str, Any] = {"commit": random.random() < 0.8}
    if random.random() < 0.3:
        options["reads"] = random.sample(PARTITIONS, random.randint(1, 2))
    if random.random() < 0.4:
        options["init"] = True
    if random.random() < 0.4:
        options["lazily"] = True
    if random.random() < 0.3:
        options["think"] = random.choice([5, 20, 100, 250, 350, 500]) * MS
    return transact(at // MS, random.choice(list(APPLICATIONS)), *writes, **options)


def _drawn(family: Family, calls: list[Call], more: list[str], shape: dict[str, Any]) -> Scenario:
    random, family.kinds = family.random, KINDS
    own = PROCESSORS[: shape.get("processors", 0)]
    producers = own or sorted({call.client for call in calls} - {READER})
    calls += [
        elect(random.choice(calls).at // MS + random.randrange(40), COORDINATORS[n % 2 - 1])
        for n in range(random.choice([0, 0, 1, 2, 4]) * family.is_rough)
    ]
    leaders = COORDINATORS if family.name == "storm" else COORDINATORS[:1]
    family.talk(producers, leaders, "", "InitDone PartitionsAdded TxnEnded")
    if family.name != "one loss":
        family.talk(producers, leaders, "InitProducer AddPartitions EndTxn", "")
        family.talk(own, [GROUP], "Beat FetchOffsets CommitOffsets", "OffsetsAre")
        family.talk(own, INPUTS, "Fetch", "Fetched")
        family.talk(producers, PARTITIONS[2:], "Produce", "")
        family.talk(leaders, [GROUP] if own else PARTITIONS, "WriteMarker", "MarkerWritten")
        family.talk(leaders, [LOG], "Append Load", "Appended Lead")
    drawn = family.staged(calls, own or COORDINATORS, [*COORDINATORS, *PARTITIONS, *more], **shape)
    last = look((writes_end_at(drawn) + IN_TIME) // MS)
    return structs.replace(drawn, calls=(*drawn.calls, last))


SMALLER: Smaller = {"processors": 1, "max_epoch": (None,)}
