"""Random scenarios of part 4B. In some, the administrator forces outcomes or looks at the gateways."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS
from distlab.faults import At, Cut, Doing, Drop, Fault, Nth, Plan
from distlab.grade.scenario import Call, Scenario
from grading.lab4_transactions.shared.families import Family
from grading.lab4_transactions.twophase.cluster import names
from grading.lab4_transactions.twophase.generate import HORIZON, draw_calls, staged


def interfere(at: int, gateway: str, *, commit: bool) -> Call:
    """Return a call in which the administrator forces an outcome on all in-doubt transactions at the gateway."""
    return Call(at, "dba", "Interfere", {"gateway": gateway, "commit": commit})


def generate(random: Random) -> Scenario:
    shape: dict[str, Any] = {
        "tms": random.choice([1, 2]),
        "rms": random.choice([2, 2, 3]),
        "lock_wait": random.choice([300, 1_000]),
        "idle": random.choice([600, 600, 600, 100]),
        "aps": random.choice([1, 2]),
    }
    family, rms = Family(random, HORIZON, longest=4_000 * MS, rough=1.7), names(shape, "rm", 2)
    times = family.times(20, 5, 40)
    is_looking = family.name != "storm" and random.random() > 0.85
    is_forcing = family.name != "fault-free" and not is_looking and random.random() < 0.6
    if is_looking or random.random() < 0.6:  # a crowd, which causes queues and deadlocks
        count = random.randint(2, 6) + 3 * is_looking
        times = sorted(times[0] + random.randrange(15) * MS for _ in range(count))
    calls = draw_calls(
        random, shape, times, "apart" if is_forcing else random.choice(["hot", "reading"])
    )
    for _ in range(random.choice([1, 1, 3]) * is_forcing):
        at = random.choice([times[0], times[0], *times[:3]]) + random.randint(15, 90) * MS
        calls += [interfere(at, rm, commit=random.random() < 0.5) for rm in rms]
    family.talk(rms, ["dba"], "Report Report" * is_forcing, "Noted" * is_forcing)
    family.talk(rms, ["detector"], "Waits", "Victim")
    drawn = staged(family, calls, shape, 0.8)
    if is_looking:  # the run ends early, while a coordinator is cut off
        step = Doing("tm1", "send", random.choice(["Prepare", "Decision"]))
        plan = Plan.of((step, Cut("tm1", "*", HORIZON)), heal_at=HORIZON)
        shape = drawn.shape | {"look_at": random.randint(150, 300), "idle": 600}
        return Scenario(tuple(calls), plan, drawn.noise, shape)
    if not (is_forcing and family.is_rough and random.random() < 0.6):
        return drawn
    away = [Fault(At(0), Cut("*", "dba", random.randint(300, 900) * MS))]
    lost = [Fault(Nth(rm, "dba", random.randint(1, 2), "Report"), Drop()) for rm in rms]
    return drawn.with_faults((*drawn.plan.faults, *random.choice([away, lost])))
