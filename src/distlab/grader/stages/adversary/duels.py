"""Attacks in which two chosen servers compete. They repeat no message, so they also work over TCP.

A server that was paused for longer than its timeout campaigns as soon as it resumes, and one that has just restarted
does not. That lets the adversary choose who campaigns, and when.
"""

from __future__ import annotations

from collections.abc import Sequence

from distlab.core.values import Address
from distlab.faults import Cut
from distlab.grader.stages.adversary.attack import ROUND_TRIP, UNTIL_ENDED, Attack
from distlab.grader.stages.adversary.control import Control
from distlab.grader.stages.adversary.election import Election
from distlab.grader.stages.adversary.kinds import PLUMBING
from distlab.grader.stages.adversary.tactics import update


def make_impatient(
    control: Control, rivals: Sequence[Address], among: Sequence[Address] = ()
) -> None:
    """Leave the rivals paused with expired timeouts, and the other servers freshly started."""
    attack = control.attack
    others = [server for server in among or attack.servers if server not in rivals]
    control.pause(rivals)
    control.power_off(others)
    attack.sleep(attack.timeouts(1.6, 2))
    control.resume(others)
    attack.sleep(attack.profile.handling)


def take_control(attack: Attack) -> tuple[Control, list[Address]]:
    """Return the servers in random order, with the leader last if there is one."""
    if attack.random.random() < 0.4:
        update(attack)
    attack.sleep(2 * attack.profile.handling)
    control, busiest = Control(attack), attack.busiest()
    return control, [*control.others(busiest), busiest]


def _await_votes(attack: Attack, voters: Sequence[Address]) -> None:
    """Run until a voter sends the first answer, or the second, since some designs ask twice."""
    for _ in range(attack.random.choice([1, 1, 2])):
        attack.wait(3 * ROUND_TRIP, lambda sent: sent.source in voters and sent.name != PLUMBING)


def serve(control: Control, group: Sequence[Address]) -> None:
    """Let the group's first server try to finish an update."""
    control.connect(group)
    control.ask(group[:1])
    control.attack.wait_for_reply(control.attack.timeouts(0.4, 0.5))


def duel(attack: Attack) -> None:
    """Let two rivals ask one shared voter, which restarts between them."""
    control, (*others, shared) = take_control(attack)
    sides = [[*half, shared] for half in (others[::2], others[1::2])]
    make_impatient(control, others[:2])
    handling = attack.profile.handling
    for side in sides:
        control.connect(side)
        _await_votes(attack, [shared])
        with attack.during(Cut(side[0], shared, UNTIL_ENDED)):
            attack.sleep(handling)
            control.connect(side[:-1])
        control.restart(shared)
        attack.sleep(handling)
    for side in sides:
        serve(control, side)
    attack.heals = attack.random.random() < 0.2


def late_votes(attack: Attack) -> None:
    """Keep a candidate's votes from it until another server leads, and it has begun its next attempt."""
    control, (candidate, *others) = take_control(attack)
    make_impatient(control, [candidate])
    first = len(attack.sent)
    control.connect(attack.servers)
    _await_votes(attack, others)
    control.connect(others)
    control.pause([candidate])
    if (leader := Election(control, others, {}).run()) is None:
        return
    attack.wait_for_reply(2 * ROUND_TRIP)
    seen = len(attack.sent)
    control.resume([candidate])
    if all(sent.source != candidate for sent in attack.sent[seen:]):
        attack.wait_for_send(attack.profile.timeout, [candidate], is_rare=False)
    control.carry(first, control.others(candidate, leader), [candidate])
    attack.sleep(2 * ROUND_TRIP)
    serve(control, [candidate, *control.others(candidate, leader)])
    attack.heals = attack.random.random() < 0.2


def overtake(attack: Attack) -> None:
    """Let a candidate's votes arrive just after it has received a rival's later term. No call has time to expire."""
    control, (candidate, rival, *voters) = take_control(attack)
    handling = attack.profile.handling
    make_impatient(control, [candidate, rival])
    control.connect([rival])  # its first attempt reaches no server, so it is one term ahead
    attack.sleep(handling)
    make_impatient(control, [candidate, rival])
    first = len(attack.sent)
    control.connect([candidate, *voters])
    _await_votes(attack, voters)
    control.connect([rival, *voters], [rival, candidate])
    attack.sleep(2 * ROUND_TRIP + handling)
    serve(control, [rival, *voters])
    control.carry(first, voters, [candidate])
    attack.sleep(handling)
    serve(control, [candidate, *voters])
    attack.heals = attack.random.random() < 0.2


def _crown(control: Control, quorum: list[Address]) -> None:
    """Restart the quorum, and run until its first server leads. One with an old term needs several attempts."""
    attack, favorite = control.attack, quorum[0]
    control.power_off(attack.servers)
    control.resume([favorite])
    attack.sleep(attack.profile.handling)
    for _ in range(3):
        make_impatient(control, [favorite], among=quorum)
        control.connect(quorum)
        if attack.wait(
            attack.timeouts(0.3, 0.4), lambda sent: sent.name in attack.profile.of_leader
        ):
            return


def comeback(attack: Attack) -> None:
    """Two leaders in turn keep an update to themselves, and then both return, as in Figure 8 of the Raft paper."""
    control, (first, second, *others) = take_control(attack)
    voters = others[: attack.majority - 1]
    requests = []
    for leader in (first, second):
        _crown(control, [leader, *voters])
        attack.sleep(attack.random.choice([0, 0, 2 * ROUND_TRIP]))
        control.power_off(voters)
        requests.append(attack.call(leader))
        control.let_through(requests[-1:])
        attack.sleep(attack.profile.handling)
    _crown(control, [first, *voters])
    attack.sleep(attack.random.choice([0, attack.random.randrange(ROUND_TRIP)]))
    control.let_through(requests[:1])
    attack.wait(attack.timeouts(0.4, 0.5), or_reply=True)
    _crown(control, [second, *voters])
    serve(control, [second, *voters])
    attack.heals = attack.random.random() < 0.2
