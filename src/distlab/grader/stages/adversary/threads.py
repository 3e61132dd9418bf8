"""Attacks on the inside of a program: stalled threads, split writes, and a crash in the middle of a write.

A thread is stalled only in a *gap*, where it holds no lock. Stalling a lock's holder is much like pausing the server,
which the other attacks do.
"""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core.values import MS
from distlab.faults import Crash, Survival
from distlab.grader.stages.adversary.attack import Attack
from distlab.grader.stages.adversary.tactics import burst, servers_except, some_gaps, stall, update


def crowd(attack: Attack) -> None:
    """Let threads overtake each other under load, and then see what has reached the disks."""
    random = attack.random
    update(attack)
    gaps = some_gaps(attack, random.choice([0.2, 0.5]))
    for server in attack.servers:
        for write in attack.profile.writes:
            attack.inject(replace(write, node=server, after=random.choice([0, 1, -1])))
    for _ in range(random.randint(1, 3)):
        for server in attack.servers:
            stall(attack, server, gaps, 5 * MS, 60 * MS)
        burst(attack)
        attack.sleep(random.randrange(20 * MS, 120 * MS))
    if random.random() < 0.6:
        for server in attack.servers:
            attack.restart(server)


def tear(attack: Attack) -> None:
    """Cut each server's power in the middle of a write, and again once it has written more."""
    update(attack)
    intact = servers_except(attack)
    for _ in attack.servers:
        attack.call(attack.busiest())
        end = attack.now + attack.timeouts(1, 2)
        while intact and attack.now < end:
            attack.sleep(MS)
            for server in list(filter(attack.is_writing, intact)):
                attack.inject(Crash(server, MS, Survival.TORN))
                intact.remove(server)
    update(attack)
    for server in attack.servers:
        attack.restart(server)
