"""Random scenarios of part 9F."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import At, Clog, Fault, Plan, Redeliver
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from grading.lab9_store.operations.facts import BROKEN_SERVER, GROUPS, SERVERS
from grading.lab9_store.operations.fakes import SURVEY_INTERVAL
from grading.lab9_store.operations.schedules.drain import fail, start, stop
from grading.lab9_store.operations.schedules.weights import (
    INVALID_WEIGHTS,
    UNUSABLE_TEXTS,
    deploy,
    idle,
)


def _with_faults(
    random: Random, calls: list[Call], targets: list[str], others: list[str], **shape: object
) -> Scenario:
    swarm = draw.Swarm(
        nodes=[*targets, *others],
        targets=targets,
        kinds=(draw.crash, draw.crash, draw.pause, draw.clog, draw.clog, draw.one_way_cut),
        horizon=1200 * MS,
        most=8,
        outage=(10 * MS, 400 * MS),
        delays=((MS, MS), (MS, 10 * MS), (MS, 60 * MS)),
    )
    ordered = tuple(sorted(calls, key=lambda call: call.at))
    plan, noise = draw.draw_plan(random, swarm), draw.draw_noise(random, swarm)
    if random.random() < 0.5:  # after some calls: slow messages, a restart, or old messages again
        faults = []
        for call in ordered:
            node, span = random.choice(targets), random.choice([100, 500]) * MS
            slow = Clog(node, random.choice([others[0], "*"]), random.randrange(100, 400) * MS)
            source, name = ("fleet", "Survey") if node == "drainer" else ("publisher", "Configure")
            old = Redeliver(source, node, name, max(0, call.at - random.randrange(span * 2)))
            later = [draw.power_failure(random, swarm), *[old] * 4 * (source != node)]
            steps = [(0, slow), *((random.randrange(span), fault) for fault in later)]
            faults += [Fault(At(call.at + t), fault) for t, fault in steps if random.random() < 0.5]
        plan = Plan(tuple(faults), max(swarm.horizon, ordered[-1].at + 500 * MS))
        noise = replace(noise, delay=(MS, random.choice([1, 10]) * MS), loss=0.0)
    if random.random() < 0.3:
        noise = replace(noise, straggle=0.3, straggle_by=200 * MS)
    return Scenario(ordered, plan, noise, shape)


def _handover(random: Random) -> Scenario:
    """A drain is replaced by another of the same group, at any time after the start. Every survey arrives twice."""
    first, second = random.sample(["m1", "m2", "m3"], 2)
    ttl = random.choice([200, 400])
    began = random.randrange(1, 1200)
    stopped = began + random.randrange(50, 100)
    calls = start(began, 1, first), stop(stopped, 1), start(stopped + 1, 2, second)
    faults = [Fault(At(began * MS), Clog("drainer", "fleet", random.randrange(1, ttl) * MS))]
    for sent in range(began * MS, (began + ttl) * MS, SURVEY_INTERVAL):
        again = At(sent + random.randrange(ttl // 2, ttl + 50) * MS)
        faults.append(Fault(again, Redeliver("fleet", "drainer", "Survey", sent)))
    plan = Plan(tuple(faults), (began + 2 * ttl + 50) * MS)
    return Scenario(calls, plan, shape={"config": {"command_ttl": ttl * MS}})


def drain(random: Random) -> Scenario:
    return _handover(random) if random.random() < 0.1 else _any_drains(random)


def _any_drains(random: Random) -> Scenario:
    calls, at, names = list[Call](), 0, list(GROUPS)
    pace, stops = random.choice([80, 250]), random.choice([0.2, 0.8])
    for number in sorted(random.sample(range(1, 13), random.randint(1, 4))):
        at += random.randrange(1, pace)
        calls.append(start(at, number, *random.sample(names, random.choice([0, 1, 2, 2, 3, 3, 4]))))
        if random.random() < stops:
            at += random.randrange(1, pace)
            calls.append(stop(at, number))
    for _ in range(random.randint(0, 3)):
        duration = None if random.random() < 0.3 else random.randrange(150, 600)
        calls.append(fail(random.randrange(at + 200), random.choice(names), duration))
    config = {
        "max_machines": random.choice([1, 2, 3, 3, 4, 4]),
        "command_ttl": random.choice([200, 400]) * MS,
    }
    return _with_faults(random, calls, ["drainer"], ["fleet", "operator"], config=config)


def _deployment(random: Random, at: int, version: int) -> Call:
    if random.random() < 0.2:
        return deploy(at, version, random.choice(UNUSABLE_TEXTS))
    candidates = [name for name in SERVERS if name != BROKEN_SERVER or random.random() < 0.25]
    valid = {name: random.choice([1, 2, 5, 1000]) for name in candidates if random.random() < 0.6}
    invalid = {
        name: random.choice(["0", *INVALID_WEIGHTS]) for name in SERVERS if random.random() < 0.7
    }
    unknown = {"s9": 5} if random.random() < 0.2 else {}
    entries = (f'"{name}": {value}' for name, value in (unknown | invalid | valid).items())
    return deploy(at, version, "{" + ", ".join(entries) + "}", **valid)


def weights(random: Random) -> Scenario:
    times = sorted(random.sample(range(1000), random.randint(1, 4)))
    calls = [_deployment(random, at, 2 * number + 1) for number, at in enumerate(times)]
    gateways = [f"gw{number + 1}" for number in range(random.choice([2, 3]))]
    if random.random() < 0.3:
        calls.append(idle(random.randrange(600), random.choice(gateways), random.randrange(600)))
    return _with_faults(
        random,
        calls,
        ["publisher", *gateways],
        ["world"],
        gateways=len(gateways),
        canary=random.randint(1, len(gateways)),
        min_served=random.choice([1, 10, 20, 30, 40]),
    )
