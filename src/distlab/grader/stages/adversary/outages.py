"""Attacks on availability: a minority of the servers fails in some way, for as long as an operation takes."""

from __future__ import annotations

from distlab.core.values import MS, Address
from distlab.faults import Crash, Cut, Partition, Pause, Survival
from distlab.grader.stages.adversary.attack import UNTIL_ENDED, Attack
from distlab.grader.stages.adversary.tactics import servers_except, update


def outage(attack: Attack, *, is_one_way: bool = False) -> None:
    """Disable a minority, which usually includes the busiest server, while the majority can communicate."""
    random = attack.random
    update(attack)
    attack.sleep(attack.timeouts(0, 0.5))
    busiest = attack.busiest()
    order = [busiest, *servers_except(attack, busiest)]
    size = random.randint(1, len(order) - attack.majority)
    minority = order[:size] if is_one_way or random.random() < 0.6 else order[-size:]
    majority = [server for server in order if server not in minority]
    (_cut_one_way if is_one_way else _disable)(attack, minority, majority)
    for is_read in random.sample([False, True], 2):
        attack.call(random.choice(order), is_read=is_read)
        attack.wait_for_reply(attack.target.patience + 10 * MS)


def brief_loss(attack: Attack) -> None:
    """Lose the messages of one step of an operation, too briefly for an election. Only retransmissions can help."""
    random = attack.random
    update(attack)
    attack.sleep(attack.timeouts(0.1, 0.5))
    busiest = attack.busiest()
    attack.call(random.choice([busiest, busiest, *attack.servers]), is_read=random.random() < 0.3)
    attack.sleep(random.choice([0, random.randrange(8 * MS)]))
    duration = random.randrange(8 * MS, 30 * MS)
    attack.inject(Cut(*random.choice([(busiest, "*"), (busiest, "*"), ("*", busiest)]), duration))
    attack.sleep(duration)


def _disable(attack: Attack, minority: list[Address], majority: list[Address]) -> None:
    kind = attack.random.choice([Crash, Pause, Partition])
    if kind is Partition:
        attack.begin(Partition((tuple(sorted(minority)), tuple(sorted(majority))), UNTIL_ENDED))
    for server in minority if kind is not Partition else ():
        crash = Crash(server, UNTIL_ENDED, Survival.NOTHING)
        attack.begin(crash if kind is Crash else Pause(server, UNTIL_ENDED))


def _cut_one_way(attack: Attack, minority: list[Address], majority: list[Address]) -> None:
    can_send = attack.random.random() < 0.75
    for one in minority:
        for other in majority:
            link = (other, one) if can_send else (one, other)
            attack.begin(Cut(*link, UNTIL_ENDED))
