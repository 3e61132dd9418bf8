"""Generates the random scenarios of part 2F."""

from __future__ import annotations

from collections.abc import Iterator
from random import Random
from typing import Any

import msgspec

from distlab.core import MS
from distlab.faults import At, Crash, Fault, Noise, Plan, SlowNode
from distlab.grade.draw import (
    Swarm,
    crash,
    draw_noise,
    logarithmic,
    partition,
    pause,
    power_failure,
)
from distlab.grade.scenario import Call, Scenario
from grading.lab2_log.producer.cluster import HORIZON, RECOVERY_TIME, brokers, flush, send
from grading.lab2_log.shared.drawing import apart, blackout, mishaps, near, on_link


def draw(random: Random) -> Scenario:
    """Return a scenario with a random configuration. Half of them have many faults, and the others few or none."""
    shape: dict[str, Any] = {
        "brokers": random.choice([2, 2, 3]),
        "partitions": random.choice([1, 1, 2]),
        "min_insync": random.choice([1, 2, 2]),
        "producer": {
            "linger": random.choice([1, 5, 20]),
            "batch_size": random.choice([100, 100, 150, 400]),
            "partitioner": random.choice(["sticky", "round-robin"]),
            "request_timeout": random.choice([60, 150, 250]),
            "delivery_timeout": random.choice([350, 700, 1500]),
        },
    }
    families = [_stormy, _calm, _reordered, _idle, _one_broker_down, _one_broker_slow]
    (family,) = random.choices(families, [50, 14, 16, 7, 7, 6])
    return family(random, shape)


def _stormy(random: Random, shape: dict[str, Any]) -> Scenario:
    """Return a scenario with crashed, paused, isolated or replaced leaders, an unreliable network and producer
    crashes.
    """
    names = brokers(shape)
    client = on_link(("p1", "@leader"), ("@leader", "p1"), ("@leader", "p1"))
    inner = on_link(("b1", "b2"), ("controller", "b1"), ("controller", "p1"))
    split = apart(
        (("b1", "p1"), (*names[1:], "controller")),
        (("b1",), names[1:]),
        (("p1",), (*names, "controller")),
    )
    around = Swarm(
        nodes=[*names, "controller", "p1", "p2"],
        targets=["@leader", "@leader", *names, "p1", "p1"],
        kinds=[
            crash,
            power_failure,
            power_failure,
            pause,
            partition,
            client,
            client,
            client,
            inner,
            split,
            split,
        ],
        horizon=HORIZON,
        most=6,
        outage=(random.choice([20, 150]) * MS, 600 * MS),
        losses=(0.0, 0.0, 0.1, 0.25),
        delays=((1 * MS, 1 * MS), (1 * MS, 6 * MS), (1 * MS, 12 * MS)),
        duplicates=(0.0, 0.05, 0.2),
    )
    calls = _traffic(random, shape, HORIZON // MS)
    moments = [call.at for call in calls]
    faults = near(random, around, moments, blackout(names), least=2)
    if random.random() < 0.3:
        faults += _mishaps(random, 500 * MS)
    for _ in range(random.choice([0, 0, 1, 3])):
        at = min(HORIZON, random.choice(moments) + logarithmic(random, 5, 300) * MS)
        calls.append(Call(at, "controller", "Rotate", {"step": 1}))
    noise = draw_noise(random, around)
    noise = msgspec.structs.replace(noise, sync=random.choice([(2 * MS, 2 * MS), (1 * MS, 8 * MS)]))
    return Scenario(_ended(calls, HORIZON), Plan(tuple(faults), HORIZON), noise, shape)


def _calm(random: Random, shape: dict[str, Any]) -> Scenario:
    """Return a steady stream or one burst of records on a fast network, where the limits on latency apply."""
    gap = random.choice([0, 0, 5, 5, 9, 37])
    shape["burst"] = not gap
    shape["producer"] |= {"request_timeout": 250, "delivery_timeout": 1500}
    if gap:
        shape["producer"] |= {"linger": random.choice([20, 40]), "batch_size": 2000}
    count = random.randint(5, 30) if gap in (0, 37) else 30
    calls = [send(60 + gap * n, n) for n in range(count)]
    calls += [flush(random.randrange(60, 400)) for _ in range(random.choice([0, 0, 4]))]
    return Scenario(tuple(sorted(calls, key=lambda call: call.at)), shape=shape)


def _reordered(random: Random, shape: dict[str, Any]) -> Scenario:
    """Return a short scenario with only message faults, in which idempotence may be off."""
    shape["producer"] |= {"idempotent": random.random() < 0.6, "delivery_timeout": 4000}
    shape["producer"] |= {"in_flight": random.choice([2, 5, 5, 5]), "request_timeout": 100}
    plan = Plan(tuple(_mishaps(random, 60 * MS)), 300 * MS)
    noise = Noise(seed=random.getrandbits(30), delay=(1 * MS, random.choice([3, 25]) * MS))
    calls = _traffic(random, shape, 150)
    return Scenario(tuple(sorted(calls, key=lambda call: call.at)), plan, noise, shape)


def _idle(random: Random, shape: dict[str, Any]) -> Scenario:
    """Return a scenario in which the brokers forget the producers between two periods of traffic."""
    shape["expiry"] = 400
    shape["producer"] |= {"delivery_timeout": 300, "batch_size": 100}
    calls = [send(at + n, f"{at}.{n}") for at in (60, 900) for n in range(random.randint(3, 8))]
    return Scenario(
        tuple(calls), noise=Noise(seed=random.getrandbits(30), delay=(MS, 2 * MS)), shape=shape
    )


def _one_broker_down(random: Random, shape: dict[str, Any]) -> Scenario:
    """Return a scenario in which the only partition's leader crashes and never returns."""
    at = random.randrange(100, 250)
    shape |= {"partitions": 1, "min_insync": shape["brokers"] - 1, "well": at + 500}
    shape["producer"] |= {"delivery_timeout": 700, "request_timeout": 100}
    calls = [send(60, "first", partition=0), *_traffic(random, shape, 300)]
    plan = Plan((Fault(At(at * MS), Crash("b1")),))
    return Scenario(
        _ended(calls, shape["well"] * MS), plan, Noise(seed=random.getrandbits(30)), shape
    )


def _one_broker_slow(random: Random, shape: dict[str, Any]) -> Scenario:
    """Return a long stream of records without keys for three partitions, one of which has a slow leader."""
    shape |= {"brokers": 3, "partitions": 3, "min_insync": 1}
    partitioner = random.choice(["sticky", "sticky", "sticky", "round-robin"])
    shape["producer"] = {"linger": 2, "batch_size": 600, "partitioner": partitioner}
    slow = SlowNode(random.choice(brokers(shape)), 400 * MS, cost=random.randint(10, 14) * MS)
    calls = tuple(send(60 + 0.9 * n, f"{n}" + "x" * 30) for n in range(300))
    return Scenario(
        calls, Plan((Fault(At(30 * MS), slow),)), Noise(seed=random.getrandbits(30)), shape
    )


def _mishaps(random: Random, longest: int) -> list[Fault]:
    routes = [("p1", "b1", "Produce"), ("b1", "p1", "Produced")] * 3
    routes += [("b1", "p1", "MetadataIs"), ("controller", "p1", "ProducerIdIs")]
    return mishaps(random, routes, longest)


def _traffic(random: Random, shape: dict[str, Any], until: int) -> list[Call]:
    """Return bursts of records that begin before ``until`` ms, with occasional flushes."""
    calls: list[Call] = []
    for _ in range(random.randint(2, 6)):
        start, gap = random.randrange(60, until), random.choice([0, 1, 4])
        client = random.choice(["p1", "p1", "p1", "p1", "p2"])
        for n in range(int(logarithmic(random, 2, 16))):
            key = random.choice(["", "k1", "k2", "k3"]) if random.random() < 0.6 else None
            value = f"{len(calls)}" + "x" * random.choice([0, 0, 0, 25, 25, 120])
            named = (
                {"partition": random.randrange(shape["partitions"])}
                if random.random() < 0.1
                else {}
            )
            calls.append(send(start + gap * n, value, key, client=client, **named))
    return calls + [flush(random.randrange(60, until)) for _ in range(random.choice([0, 1, 2]))]


def _ended(calls: list[Call], heal: int) -> tuple[Call, ...]:
    """Return the calls in order, followed by a few records long after the faults have healed."""
    end = (heal + RECOVERY_TIME) // MS
    last = [send(end + n, f"last{n}", f"k{n}") for n in range(3)]
    return (*sorted(calls, key=lambda call: call.at), *last, send(end + 3, "last3"), flush(end + 4))


def load(n: int) -> Scenario:
    """Return a fault-free scenario with ``n`` groups of three records, in which retention deletes old records."""
    calls = [
        send(100 + 40 * k + i, f"{k}.{i}", ("a", "k1", None)[i]) for k in range(n) for i in range(3)
    ]
    return Scenario(tuple(calls), shape={"log": {"segment_bytes": 400, "retention_bytes": 400}})


def simpler(scenario: Scenario) -> Iterator[Scenario]:
    """Yield simpler versions of a failing scenario, with one partition or with shorter values."""
    shape = scenario.shape
    names_one = any("partition" in call.arguments for call in scenario.calls)
    if shape.get("partitions", 2) > 1 and not names_one:
        yield msgspec.structs.replace(scenario, shape={**shape, "partitions": 1})
    if any("x" in str(call.arguments.get("value", "")) for call in scenario.calls):
        calls = tuple(
            msgspec.structs.replace(
                call, arguments={**call.arguments, "value": call.arguments["value"].rstrip("x")}
            )
            if call.operation == "Send"
            else call
            for call in scenario.calls
        )
        yield msgspec.structs.replace(scenario, calls=calls)
