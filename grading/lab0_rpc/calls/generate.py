"""Random scenarios for part 0B, and helpers that parts 0C and 0D share.

Most amounts are powers of ten, so that a balance shows which deposits were applied. For example, a balance of
1201 means that 1 and 1000 were applied once and 100 was applied twice.
"""

from __future__ import annotations

from random import Random
from typing import Any

import msgspec

from distlab.core import MS, SECOND
from distlab.faults import At, Crash, Doing, Duplicate, Fault, Noise, Nth, Plan
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller

HORIZON = 3 * SECOND
"""All faults occur before this time, and then the network heals."""
ACCOUNT_NAMES = {"a": "Ann Lee", "b": "ann lee", "m": "Ann", "n": "Zoë, Jr"}
"""Names that a server may confuse, or may fail to read back from a log in a format of its own."""


def swarm_of(clients: int, servers: int, kinds: Any, most: int = 10) -> draw.Swarm:
    """Return the settings for up to ``most`` random faults of these kinds. Servers are targeted twice as often as
    clients.
    """
    ends = [f"c{n}" for n in range(clients)]
    behind = [f"s{n}" for n in range(servers)]
    return draw.Swarm(
        nodes=[*ends, "front", *behind],
        targets=[*behind, *behind, *ends, "front"],
        kinds=kinds,
        horizon=HORIZON,
        most=most,
        outage=(5 * MS, 1_500 * MS),
    )


def draw_calls(random: Random, clients: int, count: int, powers_of: int = 16) -> tuple[Call, ...]:
    """Return random operations: deposits to the accounts ``a`` and ``b``, and deposits and withdrawals on ``m`` and
    ``n``.
    """
    calls = []
    spread = random.choice([HORIZON, HORIZON // 4, 20 * MS])
    powers = dict.fromkeys("abmn", 0)
    same = random.random() < 0.3
    for _ in range(count):
        account = random.choice("aabbmn")
        power = powers[account]
        powers[account] = (power + 1) % powers_of
        amount = 5 if same else 10**power
        if account in "mn" and random.random() < 0.5:
            amount = -5 if same else -(10 ** random.randrange(max(1, power)))
        client = f"c{random.randrange(clients)}"
        calls.append(
            Call(random.randrange(spread), client, "Add", {"account": account, "amount": amount})
        )
    # Add up to two deposits after the last fault. They must get replies regardless of the earlier faults.
    for n in range(random.choice([0, 1, 2])):
        client = f"c{random.randrange(clients)}"
        at = HORIZON + (n + 1) * 300 * MS
        calls.append(Call(at, client, "Add", {"account": "z", "amount": 10**n}))
    return tuple(sorted(calls, key=lambda call: call.at))


def generate(random: Random) -> Scenario:
    """Return a random scenario with crashes, pauses, partitions, an unreliable network and clock jumps."""
    if random.random() < 0.04:
        return _crowd(random)
    clients, servers = random.choice([1, 1, 2, 3]), random.choice([1, 1, 2])
    kinds = [*draw.BASIC_KINDS, draw.jump_clock]
    swarm = swarm_of(clients, servers, kinds)
    if random.random() < 0.2:  # these faults outlast a deadline, so that many outcomes are unknown
        swarm = msgspec.structs.replace(swarm, outage=(1_500 * MS, HORIZON), most=3)
    busy = random.random() < 0.1
    # Busy scenarios use few distinct amounts, because the judges enumerate all subset sums of the operations with
    # unknown outcomes.
    count, powers = (40 * clients, 5) if busy else (int(draw.logarithmic(random, 1, 16)), 16)
    calls = draw_calls(random, clients, count, powers)
    if random.random() < 0.2:
        calls = tuple(_with_other_values(random, call) for call in calls)
    shape = {
        "clients": clients,
        "servers": servers,
        "window": random.choice([1, 2, 2, 3, 4, 7, 8, 8]),
    }
    plan = draw.draw_plan(random, swarm)
    aimed = tuple(_crash_in_the_act(random, swarm) for _ in range(random.choice([0, 0, 1, 3])))
    plan = msgspec.structs.replace(plan, faults=(*plan.faults, *aimed))
    if random.random() < 0.2:
        waits = {"first_wait": 30 * MS, "longest_wait": 400 * MS}
        shape |= random.choice([{"deadline": 1_200 * MS}, waits, {"deadline": 1_200 * MS, **waits}])
    scenario = Scenario(calls, plan, draw.draw_noise(random, swarm), shape)
    return _with_old_duplicates(random, scenario) if random.random() < 0.1 else scenario


def _with_other_values(random: Random, call: Call) -> Call:
    """Return the operation on an account with a longer name, and sometimes with an amount of 0."""
    account = ACCOUNT_NAMES.get(call.arguments["account"], "z")
    amount = 0 if account != "z" and random.random() < 0.15 else call.arguments["amount"]
    return msgspec.structs.replace(call, arguments={"account": account, "amount": amount})


def _with_old_duplicates(random: Random, scenario: Scenario) -> Scenario:
    """Deliver the server's first calls again after a long silence, and then show the balances."""
    silence = random.choice([4, 12, 40]) * SECOND
    again = (Fault(Nth("front", "s0", n, "Call"), Duplicate(silence)) for n in range(1, 5))
    end = HORIZON + silence
    audit = (
        Call(end + 100 * MS, "c0", "Add", {"account": name, "amount": 10**17}) for name in "abmn"
    )
    return msgspec.structs.replace(
        scenario, calls=(*scenario.calls, *audit), plan=Plan(tuple(again), end)
    )


def _crowd(random: Random) -> Scenario:
    """Return many clients that either all retry during one outage, or make hundreds of calls before a restart."""
    clients = [f"c{n}" for n in range(random.randint(24, 36))]
    if random.random() < 0.5:
        deposits = [(10 * MS, client, f"a{client}") for client in clients]
        plan = Plan.of((At(5 * MS), Crash("front", 700 * MS)), heal_at=800 * MS)
    else:
        deposits = [(10 * MS + 5 * MS * n, random.choice(clients), "a") for n in range(280)]
        again = ((Nth("front", "s0", n, "Call"), Duplicate(1_500 * MS)) for n in (1, 2, 3))
        restarts = ((At(time * MS), Crash("s0", 10 * MS)) for time in (1_430, 1_470))
        plan = Plan.of(*again, *restarts, heal_at=1_600 * MS)
        deposits.append((1_700 * MS, "c0", "a"))
    calls = (
        Call(at, client, "Add", {"account": account, "amount": 1})
        for at, client, account in deposits
    )
    return Scenario(
        tuple(calls),
        plan,
        Noise(seed=random.getrandbits(30)),
        {"clients": len(clients), "servers": 1},
    )


def _crash_in_the_act(random: Random, swarm: draw.Swarm) -> Fault:
    """Return a crash just before a send, a sync or an outcome. Crashes at random times rarely hit these moments."""
    act = random.choice(["sync", "send", "send", "finish"])
    role = "@client" if act == "finish" else random.choice(["@server", "@server", "@client"])
    action = draw.crash(random, swarm)
    assert isinstance(action, Crash)
    when = Doing(role, act, n=random.randint(1, 8))
    return Fault(when, msgspec.structs.replace(action, node=role))


SMALLER: Smaller = {"clients": 1, "servers": 1}
