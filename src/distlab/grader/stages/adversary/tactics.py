"""The single steps of which the adversary's races consist."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from distlab.core.values import MS, Address
from distlab.faults import (
    Cut,
    Partition,
    Pause,
    Stall,
)
from distlab.grader.stages.adversary.attack import Attack


def servers_except(attack: Attack, *servers: str) -> list[Address]:
    """Return the remaining servers in random order."""
    others = [server for server in attack.servers if server not in servers]
    return attack.random.sample(others, len(others))


def split(attack: Attack, duration: int, *groups: Sequence[str]) -> None:
    attack.inject(Partition(tuple(tuple(sorted(group)) for group in groups), duration))


def stall(attack: Attack, server: Address, gaps: list[Stall], least: int, most: int) -> None:
    durations = (attack.random.randint(least, most) // MS * MS for _ in gaps)
    attack.inject(*(replace(gap, node=server, duration=next(durations)) for gap in gaps))


def some_gaps(attack: Attack, share: float) -> list[Stall]:
    return [gap for gap in attack.profile.gaps if attack.random.random() < share]


def update(attack: Attack) -> None:
    """Make an update, and wait for a reply."""
    attack.call(attack.busiest())
    attack.wait_for_reply(attack.timeouts(4, 5))


def burst(attack: Attack) -> None:
    """Make an update at every server, so that any two that believe they lead will compete."""
    for server in servers_except(attack):
        attack.call(server)


def burst_after_rare_message(attack: Attack) -> None:
    """Wait for a rare message, which probably belongs to an election, and make a burst just after it."""
    attack.wait_for_send(attack.timeouts(1, 1.5))
    attack.sleep(attack.random.choice([0, 5, 10, 15, 20]) * MS)
    burst(attack)
    attack.sleep(attack.random.choice([2, 10, 30]) * MS)


def read_everywhere(attack: Attack) -> None:
    for server in servers_except(attack):
        attack.call(server, is_read=True)


def remove_the_busiest(attack: Attack) -> None:
    """Isolate, crash or pause the busiest server. It may first get an update that few other servers see."""
    random, busiest, duration = attack.random, attack.busiest(), attack.timeouts(1, 3)
    others = servers_except(attack, busiest)
    kind = random.choice(["isolate", "isolate", "crash", "gap", "gap", "pause"])
    if kind == "isolate":
        size = random.choice([0, len(attack.servers) // 2 - 1])
        split(attack, duration, [busiest, *others[:size]], others[size:])
        attack.call(busiest)
    elif kind == "pause":
        attack.call(busiest)
        attack.sleep(random.randrange(12 * MS))
        attack.inject(Pause(busiest, duration))
    else:
        if kind == "gap":
            for other in others:
                attack.inject(Cut(busiest, other, 9 * MS))
            attack.call(busiest)
            attack.sleep(9 * MS)
        attack.call(busiest)
        attack.sleep(random.randrange(3 * MS, 12 * MS))
        attack.restart(busiest, duration)
