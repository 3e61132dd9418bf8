"""The *lockstep* search: two rivals take turns with the one server that their majorities share.

All links are cut. In each turn, the adversary carries one rival's new messages to its majority, and the replies back.
Both rivals therefore pass through the same phases together, and the shared server must tell them apart, often across a
restart.
"""

from __future__ import annotations

from distlab.core.values import MS, Address
from distlab.grader.stages.adversary.attack import Attack, Request
from distlab.grader.stages.adversary.control import Control
from distlab.grader.stages.adversary.observer import Sent
from distlab.grader.stages.adversary.tactics import update
from distlab.sim.packets import Dial

ROUNDS = 6


def lockstep(attack: Attack, *, is_patient: bool = False) -> None:
    """A patient attack restarts the shared server once, after one of the first turns, and then waits.

    It often delivers replies twice, so that those of one phase also arrive in the next.
    """
    random = attack.random
    if random.random() < 0.5:
        update(attack)
        attack.sleep(attack.timeouts(0, 0.3))
    control = Control(attack)
    shared, *others = control.others()
    if random.random() < 0.5:
        shared, others = attack.busiest(), control.others(attack.busiest())
    sides = [_Side(control, shared, half) for half in (others[::2], others[1::2])]
    control.connect(*([server] for server in attack.servers))
    if attack.profile.of_leader:
        control.restart(shared)
        attack.sleep(attack.timeouts(0, 1))
        for side in sides:
            side.await_timeout()
    restarts, swaps = random.choice([0, 0.3, 1]), random.choice([0, 0.3])
    waits_after = None
    copies = 1
    if is_patient:
        restarts, swaps = 0, 0
        copies = random.choice([1, 2])
        waits_after = random.choice([0, 0, 1, 1, 1, 2, 3]), random.choice([0, 0, 0, 1])
    for number in range(ROUNDS):
        if random.random() < swaps:
            sides.reverse()
        for place, side in enumerate(sides):
            side.take_turn(copies)
            if (number, place) == waits_after:
                control.restart(shared)
                attack.linger(shared, sides[1 - place].rival)
            if random.random() < restarts:
                control.restart(shared)
    if random.random() < 0.7 and attack.clients():
        attack.sleep(2 * MS)
        attack.heals = False


class _Side:
    """A rival, with the servers that complete its majority."""

    def __init__(self, control: Control, shared: Address, members: list[Address]) -> None:
        self._control, self._attack = control, control.attack
        self.rival, self._peers = members[0], [shared, *members[1:]]
        self._first = len(self._attack.sent)
        """The index of the first message that has not been carried."""
        self._offer: Request | None = None

    def await_timeout(self) -> None:
        attack = self._attack
        if not any(map(self._is_attempt, attack.sent[self._first :])):
            attack.wait(2 * attack.profile.timeout, self._is_attempt)

    def _is_attempt(self, sent: Sent) -> bool:
        """Over TCP, an isolated candidate may get no further than asking for a connection."""
        is_rare = sent.cls is Dial or sent.name not in self._attack.profile.common
        return sent.source == self.rival and is_rare

    def take_turn(self, copies: int) -> None:
        attack = self._attack
        if self._offer is None or self._offer.value in attack.acknowledged:
            self._offer = attack.call(self.rival)
        self._control.let_through([self._offer])
        attack.sleep(4 * MS)
        if attack.profile.has_programs:  # a late reply would block its connection forever
            self._control.carry(self._first, self._peers, [self.rival])
        self._first = self._control.carry(self._first, [self.rival], self._peers)
        attack.sleep(attack.profile.handling)
        for _ in range(copies):
            self._control.carry(self._first, self._peers, [self.rival])
