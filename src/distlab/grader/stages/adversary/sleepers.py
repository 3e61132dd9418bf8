"""Finds races between a program's threads: stall one thread, change the world around it, and see what it does then.

Random stalls rarely find a race in a replicated service. The thread must sleep in one particular *gap* between two
critical sections, what it knows must become false meanwhile, and the other servers repair most of the damage before a
client sees it. So each attack has three acts, none of which knows the protocol or the race:

1. **A scene.** An *initiator* handles an update or campaigns, and its *partners* answer. One thread of the *victim*,
   which is one of these servers, falls asleep in a gap. The other servers know nothing of the scene.
2. **A change**, which is complete before the thread wakes: the leader has further updates acknowledged, a rival takes
   over, or the victim even leads again. Bare majorities do this work, so that no spare copy hides a loss.
3. **An audit.** Every server that may believe that it leads gets an update. Then the victim must serve with the
   servers that know least. If an acknowledged value is ever missing from most disks, all power fails at once.

The profile shows which gaps a server passes in each role, and the attacks try each with each change in turn. The
duration of a stall is fixed before it strikes, so the change has a generous time, and the attack waits for the rest.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from distlab.core.values import MS, Address
from distlab.faults import Stall
from distlab.grader.stages.adversary.attack import ROUND_TRIP, Attack
from distlab.grader.stages.adversary.control import Control
from distlab.grader.stages.adversary.duels import late_votes, make_impatient, overtake
from distlab.grader.stages.adversary.election import Election
from distlab.grader.stages.adversary.kinds import PLUMBING
from distlab.grader.stages.adversary.observer import Role
from distlab.grader.stages.adversary.tactics import stall, update


class Plot(NamedTuple):
    role: Role
    """The victim's role when its thread falls asleep."""
    timeouts: float
    """The duration of the stall. A voter must wake before the candidate gives up, and a follower after a retry."""
    has_rival: bool = False
    is_informed: bool = True
    """Whether the victim follows the rival when its thread wakes. Otherwise, it has only seen the rival's campaign."""
    returns: bool = False
    """Whether the victim replaces the rival again, so that its role is the same, but not its term."""


PLOTS = (
    Plot("leader", 0.5),
    Plot("leader", 2, has_rival=True),
    Plot("leader", 2, has_rival=True, is_informed=False),
    Plot("follower", 3),
    Plot("follower", 2, has_rival=True),
    Plot("follower", 0.2, has_rival=True, is_informed=False),
    Plot("candidate", 2, has_rival=True),
    Plot("candidate", 2, has_rival=True, is_informed=False),
    Plot("voter", 0.2),
    Plot("voter", 0.2, has_rival=True),
    Plot("voter", 0.2, has_rival=True, is_informed=False),
)
RETURN = Plot("leader", 4, has_rival=True, returns=True)
TAIL = 6
"""The updates that a leader loses before it returns. Its next reign puts other entries into their places."""


def sleeper(attack: Attack) -> None:
    """Three servers suffice for these plots, and take the least time."""
    _play_in_turn(attack, PLOTS)


def returning_sleeper(attack: Attack) -> None:
    """This plot needs five servers, because a follower's answer must not commit anything."""
    _play_in_turn(attack, [RETURN])


def _play_in_turn(attack: Attack, plots: Sequence[Plot]) -> None:
    gaps, idle = attack.profile.gaps_by_role, attack.profile.idle_gaps
    # If the attacks do not suffice for all gaps, each plot gets its share. Those of timers and stores matter least.
    ranked = [
        ((gap in idle or gap.at_store, rank), plot, gap)
        for plot in plots
        for rank, gap in enumerate(gaps.get(plot.role, ()))
    ]
    if (
        not ranked
    ):  # a program with one thread has no gaps, so only the network can make it act late
        (late_votes, overtake)[attack.turn % 2](attack)
        return
    rounds, place = divmod(attack.turn, len(ranked))
    _, plot, gap = sorted(ranked, key=lambda each: each[0])[place]
    # The first visit may be the wrong one: a design may ask for votes twice, and a tail follows its first entry.
    is_second = attack.random.random() < (0.8 if plot.returns else 0.3 if rounds else 0)
    with suppress(_Over):
        _Play(attack, plot).run(replace(gap, n=1 + is_second))
    attack.heals = attack.random.random() < 0.1


class _Over(Exception):
    """The attack has failed to set its scene, or has made its audit early."""


class _Play:
    def __init__(self, attack: Attack, plot: Plot) -> None:
        update(attack)
        attack.sleep(2 * attack.profile.handling)
        self._attack, self._control, self._plot = attack, Control(attack), plot
        self._leader = attack.busiest()
        order = [self._leader, *self._control.others(self._leader)]
        self._is_election = plot.role in ("candidate", "voter")
        if (
            self._is_election
        ):  # the old leader is a voter if a rival follows, and otherwise stays outside
            order = [order[-1], *order[:-1]] if plot.has_rival else order[::-1]
        self._scene = order[: attack.majority - plot.returns]
        self._initiator, self._outsider = order[0], order[-1]
        self._victim = order[plot.role in ("follower", "voter")]
        self._quorum = self._scene
        """The majority that has acknowledged the latest update."""
        self._wakes_at = 0

    def run(self, gap: Stall) -> None:
        self._set_scene(gap)
        if self._plot.has_rival:
            self._replace_leader()
        else:
            self._go_on()
        if self._plot.returns:
            self._return()
        has_written = self._wake()
        self._serve_at_each_leader()
        # A restart shows damage to the disk, but hides damage to the memory.
        witnesses = [self._victim, *self._control.others(self._victim, *self._quorum)]
        self._audit(witnesses, loses_power=has_written)

    # -- The scene ------------------------------------------------------------------------------------------------

    def _set_scene(self, gap: Stall) -> None:
        attack, control, plot = self._attack, self._control, self._plot
        impatient = [self._initiator] * self._is_election + [self._outsider] * plot.has_rival
        if self._is_election and plot.has_rival:
            make_impatient(control, impatient)
        elif impatient:
            control.connect(control.others(*impatient))
            control.pause(impatient)
            attack.sleep(attack.timeouts(1.6, 2))
        if (
            not self._is_election
        ):  # a heartbeat should not take the stall that is meant for the update
            control.connect(self._scene)
            attack.wait(attack.timeouts(0.3, 0.3), lambda s: s.name in attack.profile.of_leader)
            attack.sleep(ROUND_TRIP)
        duration, end = (
            attack.timeouts(plot.timeouts, plot.timeouts),
            attack.now + attack.timeouts(0.4, 0.4),
        )
        stall(attack, self._victim, [gap], duration, duration)
        if self._is_election:
            control.connect(self._scene)
        else:
            control.ask([self._leader] * (TAIL if plot.returns else 1))
        while attack.stalled_until <= attack.now:
            if attack.now >= end:
                raise _Over
            attack.sleep(2 * MS)
        self._wakes_at = attack.stalled_until
        self._await_reply(ROUND_TRIP)

    # -- The change -----------------------------------------------------------------------------------------------

    def _go_on(self) -> None:
        """Let the leader have updates acknowledged, with the victim's help."""
        attack, control, leader = self._attack, self._control, self._leader
        if self._victim != leader:
            self._quorum = [leader, *self._scene[1:]]
            # A victim that campaigns would make everything durable, and would ignore its old leader.
            stall(attack, self._victim, [*attack.profile.idle_gaps], self._left(), self._left())
        control.connect(self._quorum)
        control.pause(control.others(*self._quorum, self._initiator))
        if attack.unacknowledged():
            self._await_reply(self._left() * 2 // 3)
        if not self._serve(leader) and self._victim == leader:
            control.connect(
                attack.servers
            )  # the sleeping thread may be the one that serves the quorum
            self._await_reply(self._left() // 2)

    def _replace_leader(self) -> None:
        """Let the impatient outsider campaign, and then wait for any leader other than the initiator."""
        attack, control, victim = self._attack, self._control, self._victim
        willing = control.others(self._initiator)
        self._quorum = sorted(
            willing, key=lambda s: (s != victim, s != self._outsider, s in self._scene)
        )
        del self._quorum[attack.majority :]
        control.connect(self._quorum, [self._outsider, victim])
        attack.wait(
            ROUND_TRIP,
            lambda s: s.source == victim and s.name not in (PLUMBING, *attack.profile.common),
        )
        control.connect(self._quorum)
        if victim == self._initiator:
            control.pause([victim])
        self._elect(is_early=victim in self._quorum and not self._plot.is_informed)
        if victim == self._initiator and self._plot.is_informed:
            control.connect([victim, *self._quorum])
            attack.sleep(min(self._left(), attack.timeouts(0.4, 0.4)))

    def _return(self) -> None:
        control, victim = self._control, self._victim
        self._quorum = [victim, *(s for s in self._quorum if s != self._leader)]
        control.pause([self._leader])
        make_impatient(control, [victim], among=self._quorum)
        control.connect(self._quorum)
        self._elect()

    # -- The audit ------------------------------------------------------------------------------------------------

    def _wake(self) -> bool:
        """Let the thread wake where no leader can repair its work. Return whether it then writes to the disk."""
        attack, control, victim = self._attack, self._control, self._victim
        if self._plot.is_informed or victim == self._initiator:
            attack.sleep(self._left())
        attack.withdraw_stalls()
        if victim == self._leader:  # it lacks one server for a majority, so it must not answer
            control.connect(self._quorum[: attack.majority - 1])
            control.ask([victim])
        else:
            control.connect(
                self._scene if self._initiator not in (victim, self._leader) else [victim]
            )
        attack.sleep(max(0, self._wakes_at + MS // 2 - attack.now))
        has_written = attack.is_writing(victim)
        self._await_reply(ROUND_TRIP)
        return has_written

    def _serve_at_each_leader(self) -> None:
        """The rival gets its update first, if the victim cannot learn of it."""
        control, initiator, leader = self._control, self._initiator, self._leader
        former = initiator, [initiator, *control.others(initiator, leader)]
        current = leader, self._quorum
        if self._victim not in self._quorum:
            turns = [current, former]
        elif initiator == leader:
            turns = [current] * (self._victim == leader)
        else:
            turns = [former] if self._plot.is_informed else [former, current]
        for server, group in turns:
            control.connect(group)
            # TCP backs off during a partition, so the leader's connections may take long to deliver again.
            self._serve(
                server, self._attack.profile.timeout if server == leader else 3 * ROUND_TRIP
            )

    def _audit(self, witnesses: Sequence[Address], *, loses_power: bool) -> None:
        """Let a bare majority of these servers serve alone. The first one campaigns first."""
        attack, control = self._attack, self._control
        quorum = [*dict.fromkeys([*witnesses, *control.others(self._leader)])][: attack.majority]
        if loses_power:
            control.power_off(attack.servers)
            control.connect(quorum[:1])
            attack.sleep(attack.profile.handling)
        else:
            control.connect(quorum[:1])
            control.pause(control.others(*quorum))
        make_impatient(control, quorum[:1], among=quorum)
        control.connect(quorum)
        if Election(control, quorum, {}).run() is not None:
            attack.wait_for_reply(attack.profile.timeout)

    # -- Steps ----------------------------------------------------------------------------------------------------

    def _left(self) -> int:
        """Return the time until just before the thread wakes."""
        return max(0, self._wakes_at - self._attack.now - 2 * ROUND_TRIP)

    def _elect(self, *, is_early: bool = False) -> None:
        """Wait for a leader in the quorum, and unless ``is_early``, for its first update."""
        if (leader := Election(self._control, self._quorum, {}, is_early=is_early).run()) is None:
            raise _Over
        self._leader = leader
        if not is_early:
            self._await_reply(3 * ROUND_TRIP)

    def _serve(self, server: Address, limit: int = 3 * ROUND_TRIP) -> bool:
        self._control.ask([server])
        return self._await_reply(limit)

    def _await_reply(self, limit: int) -> bool:
        attack = self._attack
        has_replied = attack.wait_for_reply(limit)
        for value in attack.acknowledged if attack.profile.stores_values else ():
            if len(lacking := attack.lacking(value)) >= attack.majority:
                self._audit(lacking, loses_power=True)
                raise _Over
        return has_replied
