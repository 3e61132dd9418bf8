"""Attacks that stall one thread, in each gap of its server's role in turn, while the other threads go on.

A thread that sleeps holds something back: a sync, a message that it has read, or a decision. Each attack lets the
cluster depend on that server meanwhile, and then asks a majority that has no other server in common with the last one.
"""

from __future__ import annotations

from collections.abc import Sequence

from distlab.core.values import MS, Address
from distlab.faults import Stall
from distlab.grader.stages.adversary.attack import ROUND_TRIP, Attack
from distlab.grader.stages.adversary.control import Control
from distlab.grader.stages.adversary.duels import give_head_start, serve, take_control
from distlab.grader.stages.adversary.election import Election
from distlab.grader.stages.adversary.tactics import stall, update


def _in_turn(gaps: Sequence[Stall], turn: int) -> list[Stall]:
    return [gaps[turn % len(gaps)]] if gaps else []


def _stable(attack: Attack) -> tuple[Control, Address]:
    update(attack)
    attack.sleep(2 * attack.profile.handling)
    return Control(attack), attack.busiest()


def _rely_on(control: Control, witness: Address, quorum: Sequence[Address]) -> None:
    """Let the witness serve with the servers outside the quorum, which know nothing of its last update."""
    attack, others = control.attack, [witness, *control.others(*quorum)]
    control.power_off(others[1:])  # or a deposed leader would pass for the new one
    control.connect(others)
    Election(control, others, {}).run()
    attack.wait_for_reply(attack.profile.timeout)
    attack.heals = attack.random.random() < 0.2


def sleeping_leader(attack: Attack) -> None:
    """Cut all power as soon as an update is acknowledged. The sleeping thread may not have synced it."""
    control, leader = _stable(attack)
    quorum = [leader, *control.others(leader)][: attack.majority]
    control.connect(quorum)
    duration = attack.timeouts(0.3, 0.4)
    stall(attack, leader, _in_turn(attack.profile.gaps_of_leader, attack.turn), duration, duration)
    control.ask([leader])
    attack.wait_for_reply(duration)
    attack.withdraw_stalls()
    control.power_off(attack.servers)
    _rely_on(control, leader, quorum)


def sleeping_follower(attack: Attack) -> None:
    """Let a thread act on a message only after the follower has acknowledged later ones, of either leader."""
    control, leader = _stable(attack)
    follower, *others = control.others(leader)
    turn, keeps_leader = divmod(attack.turn, 2)
    gaps = attack.profile.gaps_of_followers
    shared = [gap for gap in gaps if gap in attack.profile.gaps_of_leader]
    chosen = _in_turn([gap for gap in gaps if gap not in shared] or gaps, turn)
    duration = attack.timeouts(3, 3.2)
    end = attack.now + duration
    quorum = [follower, *[leader] * keeps_leader, *others][: attack.majority]
    control.connect(quorum if keeps_leader else [leader, follower])
    stall(attack, follower, chosen, duration, duration)
    if keeps_leader:
        # Until the leader's call has timed out, the thread that watches for heartbeats must sleep too.
        longer = duration + 2 * ROUND_TRIP
        stall(attack, follower, [gap for gap in shared if gap not in chosen], longer, longer)
    control.ask([leader])
    attack.sleep(2 * ROUND_TRIP)
    control.pause(control.others(*quorum))
    if not keeps_leader:
        control.connect(quorum)
        leader = Election(control, quorum, {}).run() or follower
    attack.sleep(max(0, end - attack.now - attack.timeouts(0.3, 0.3)))
    control.ask([leader])
    attack.wait_for_reply(max(MS, end - attack.now))
    attack.withdraw_stalls()
    control.connect([follower])
    attack.sleep(max(0, end - attack.now) + 2 * ROUND_TRIP)
    _rely_on(control, follower, quorum)


def sleeping_candidate(attack: Attack) -> None:
    """Let a thread of an election sleep until its server has learned of a rival's victory."""
    control, (candidate, rival, *voters) = take_control(attack)
    give_head_start(control, candidate, rival)
    pace = 2 * ROUND_TRIP + attack.profile.handling
    end = attack.now + 4 * pace
    gaps = _in_turn(attack.profile.gaps_of_elections, attack.turn)
    # The candidate may have a thread for each voter.
    stall(attack, candidate, gaps * len(voters), 3 * pace, 3 * pace)
    control.connect([candidate, *voters])
    attack.sleep(pace)
    control.connect(attack.servers)
    attack.sleep(pace)
    serve(control, [rival, *voters])
    attack.sleep(max(0, end - attack.now))
    serve(control, [candidate, *voters])
    serve(control, [rival, *voters])
    attack.heals = attack.random.random() < 0.2
