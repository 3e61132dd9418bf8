"""Short attacks on a noisy network. Each aims at one kind of race that most leader-based protocols have."""

from __future__ import annotations

from distlab.core.values import MS
from distlab.faults import (
    Clog,
    Cut,
    Partition,
    Pause,
)
from distlab.grader.stages.adversary.attack import UNTIL_ENDED, Attack
from distlab.grader.stages.adversary.tactics import (
    burst,
    burst_after_rare_message,
    read_everywhere,
    remove_the_busiest,
    servers_except,
    split,
    update,
)


def depose(attack: Attack) -> None:
    """Remove one leader after another, each just after it has replied."""
    update(attack)
    for _ in range(attack.random.randint(2, 4)):
        remove_the_busiest(attack)
        burst_after_rare_message(attack)
        attack.wait_for_reply(attack.timeouts(0, 1))
        if attack.random.random() < 0.5:
            read_everywhere(attack)


def hold_back(attack: Attack) -> None:
    """Hold back the other servers' messages to one server for several timeouts, and deliver them all at once."""
    update(attack)
    for _ in range(attack.random.randint(1, 2)):
        deaf, duration = attack.random.choice(attack.servers), attack.timeouts(2, 6)
        end = attack.now + duration
        for other in servers_except(attack, deaf):
            attack.inject(Clog(other, deaf, duration))
        if attack.random.random() < 0.4:
            attack.call(deaf)
        if attack.random.random() < 0.7:
            # The others get its first attempt, and then move on without it.
            attack.wait_for_send(duration // 2, [deaf])
            attack.sleep(10 * MS)
            for other in servers_except(attack, deaf):
                attack.inject(Cut(deaf, other, max(0, end - attack.now) + attack.timeouts(0, 0.3)))
        while attack.now < end:
            attack.call(attack.random.choice(attack.servers))
            attack.sleep(min(end - attack.now, attack.timeouts(0.5, 1)))
        attack.sleep(attack.random.choice([0, 3, 10]) * MS)
        burst(attack)
        attack.sleep(attack.timeouts(0.1, 0.6))


def replace_and_read(attack: Attack) -> None:
    """Remove the busiest server just after a reply, and look for stale reads there and at its successor."""
    random = attack.random
    update(attack)
    for _ in range(random.randint(1, 2)):
        update(attack)
        busiest, duration = attack.busiest(), attack.timeouts(3, 4)
        others, end = servers_except(attack, busiest), attack.now + duration
        split(attack, duration, [busiest], others)
        if random.random() < 0.3:
            attack.inject(Pause(busiest, attack.timeouts(1.5, 2.5)))
        attack.wait_for_send(attack.timeouts(1.5, 2), others)
        for _ in range(3):
            attack.sleep(random.randrange(3 * MS, 8 * MS))
            for other in others[:2]:
                attack.call(other, is_read=True)
        attack.call(others[0])
        while attack.now < end and attack.wait_for_reply(min(150 * MS, end - attack.now)):
            pass
        read_everywhere(attack)
        attack.sleep(max(0, end - attack.now))


def resurrect(attack: Attack) -> None:
    """Isolate the busiest server, restart a voter of its successor, and let the old one reach that voter first."""
    random = attack.random
    update(attack)
    for _ in range(random.randint(1, 2)):
        busiest = attack.busiest()
        voter, *others = servers_except(attack, busiest)
        size = len(attack.servers) // 2 - 1
        old, new = (busiest, *others[:size]), tuple(others[size:])
        with attack.during(Partition((old, (voter, *new)), UNTIL_ENDED)):
            attack.call(busiest)
            attack.call(new[0])
            attack.wait_for_send(attack.timeouts(2, 3), [voter])
            for _ in range(random.choice([0, 0, 1, 1, 2])):
                attack.wait_for_send(15 * MS, [voter])
            attack.sleep(random.choice([0, 6 * MS]))
            attack.restart(voter)
            for server in new:
                attack.inject(Clog(server, voter, random.choice([40, 80, 120]) * MS))
        split(attack, attack.timeouts(1, 2), [*old, voter], [voter, *new])
        burst(attack)
        attack.sleep(attack.timeouts(1, 2))


def overload(attack: Attack) -> None:
    """Send requests to all servers without a pause, while single links briefly lose or hold back messages."""
    random = attack.random
    update(attack)
    for _ in range(random.randint(20, 40)):
        source, to = servers_except(attack)[:2]
        if random.random() < 0.6:
            attack.inject(Clog(source, to, random.randrange(5 * MS, 60 * MS)))
        else:
            attack.inject(Cut(source, to, random.randrange(2 * MS, 20 * MS)))
        attack.call(random.choice(attack.servers), is_read=random.random() < 0.4)
        attack.sleep(random.randrange(25 * MS))


RACES = (depose, resurrect, replace_and_read, depose, hold_back, overload)
