"""The *reigns* search, for any protocol with leaders or quorums.

A reign elects a leader in a bare majority, lets it replicate to another set of servers, and repeats old messages.
Successive majorities overlap as little as possible, so a single server, the *pivot*, must remember what the last leader
did. After a few reigns, an *audit* cuts all power and reads from the majority that is likeliest to have lost a value.
"""

from __future__ import annotations

from contextlib import suppress

from distlab.core.values import MS, Address
from distlab.faults import SlowDisk
from distlab.grader.stages.adversary.attack import Attack, Request
from distlab.grader.stages.adversary.choices import Choices, Comeback
from distlab.grader.stages.adversary.control import Control
from distlab.grader.stages.adversary.duels import make_impatient
from distlab.grader.stages.adversary.election import Election


class _AuditNow(Exception):
    """Ends the reigns early, for example because a majority of the disks seem to lack an acknowledged value."""


def reigns(attack: Attack) -> None:
    random = attack.random
    choices = (Comeback if random.random() < 0.3 else Choices)(random, len(attack.servers))
    attack.traps = choices.traps
    search = _Reigns(attack, choices)
    with suppress(_AuditNow):
        for _ in range(choices.reigns):
            search.reign()
        if choices.heals or not attack.acknowledged:
            return
        if attack.target.ending_at is not None and choices.chance(0.25):
            attack.heals = False  # the judges see the probes, which the audit would erase
            return
    search.audit()
    attack.heals = False


class _Reigns:
    def __init__(self, attack: Attack, choices: Choices) -> None:
        self._attack, self._random, self._control = attack, attack.random, Control(attack)
        self._choices, self._does, self._chance = choices, choices.does, choices.chance
        self._offers: dict[Address, Request] = {}
        self._leaders: list[Address] = []
        self._voters: list[Address] = []
        """The majority that elected the last leader."""
        self._reached: list[Address] = []
        """The last leader, and the servers to which it could replicate."""
        self._trapped: Address | None = None
        """The server that a trap brought down in the last reign. The next majority shows what it has forgotten."""
        self._period = 0
        """The period in which the last reign began."""
        self._checked = 0
        """The number of acknowledged values that have been looked for on the disks."""
        self._missing = b""

    def reign(self) -> None:
        attack, favorite = self._attack, self._choices.favorite(self._leaders)
        self._period = self._control.period
        quorum, is_handover = self._form_quorum(favorite)
        leader, is_early = self._elect(quorum, favorite)
        self._check_disks()
        if leader is not None:
            self._leaders.append(leader)
            self._reach(leader, quorum, is_handover)
            self._replicate(leader, is_early)
        self._trapped = self._control.collect_trapped()
        if self._trapped is not None:  # keep it away from the servers that could remind it
            self._reached = self._voters = quorum if leader is None else self._reached
            if attack.acknowledged and self._chance(0.5):
                raise _AuditNow

    # -- Electing -------------------------------------------------------------------------------------------------

    def _form_quorum(self, favorite: Address | None) -> tuple[list[Address], bool]:
        """Connect a bare majority, and return it. Also return whether there was a handover."""
        control, reached = self._control, self._reached
        last = self._leaders[-1] if self._leaders else None
        order = control.others()
        if self._chance(0.8):
            order.sort(key=lambda server: (server in reached, server == last))
        preferred = dict.fromkeys((favorite, self._trapped, *order))
        quorum = [server for server in preferred if server][: self._attack.majority]
        pivot = next((server for server in reversed(quorum) if server in reached), quorum[-1])
        is_handover = last is not None and last not in quorum and self._does("handover")
        if is_handover:
            self._hand_over([server for server in quorum if server != pivot], pivot)
        outsiders = control.others(*quorum)
        # After a handover, the last leader must keep what it has in memory, such as a lease.
        stop = self._random.choice(
            [control.pause, None, None if is_handover else control.power_off]
        )
        control.connect(quorum, [] if stop else outsiders)
        if stop:
            stop(outsiders)
        if last and (self._chance(0.5) if is_handover else self._does("restart the pivot")):
            control.restart(pivot)
        return quorum, is_handover

    def _hand_over(self, impatient: list[Address], pivot: Address) -> None:
        """Keep the last leader connected to the pivot until the other members of the next quorum have timed out."""
        attack = self._attack
        self._control.connect(sorted({*self._reached, pivot} - {*impatient}), impatient)
        for _ in range(self._random.randint(1, 2)):
            attack.sleep(attack.timeouts(0, 0.5))
            attack.wait_for_send(attack.profile.timeout, impatient)

    def _elect(
        self, quorum: list[Address], favorite: Address | None
    ) -> tuple[Address | None, bool]:
        """Return the new leader, if any, and whether it was found before it had proposed an update."""
        attack, control, offers = self._attack, self._control, self._offers
        if favorite is not None and attack.profile.has_programs:  # waiting for its turn is too slow
            make_impatient(control, [favorite], among=quorum)
            control.resume([favorite])
        if self._does("interrupt the election"):
            step = self._random.randint(1, 3 * attack.majority)
            election = Election(control, quorum, offers, favorite=favorite, interrupt_at=step)
            if election.run() is not None or attack.trapped:
                return election.leader, False
            restarts, goes_on = self._chance(0.5), self._chance(0.5)
            if restarts:
                control.restart(election.last_sender)
            if not goes_on:
                return None, False
            if not restarts:
                control.echo(quorum)
        is_early = bool(attack.profile.of_leader) and self._does(
            "act at the first sign of a leader"
        )
        return Election(
            control, quorum, offers, favorite=favorite, is_early=is_early
        ).run(), is_early

    # -- Replicating ----------------------------------------------------------------------------------------------

    def _reach(self, leader: Address, quorum: list[Address], is_handover: bool) -> None:
        """Connect the new leader to a new set of servers. After a handover, it usually commits without delay."""
        size = self._choices.reach(self._leaders)
        preferred = self._choices.followers(quorum, self._control.others(*quorum), self._leaders)
        if is_handover and self._chance(0.7):
            size, preferred = self._attack.majority, quorum
        followers = sorted(self._control.others(leader), key=lambda server: server not in preferred)
        self._voters, self._reached = quorum, [leader, *followers[: size - 1]]
        self._control.connect(self._reached)

    def _replicate(self, leader: Address, is_early: bool) -> None:
        attack, control, random, reached = self._attack, self._control, self._random, self._reached
        if self._does("slow disks"):
            attack.inject(
                *(SlowDisk(s, 60 * MS, 30) for s in random.choice([reached[:1], reached[1:]]))
            )
        if self._does("read early"):
            control.ask([leader], is_read=True)
        if self._does("repeat requests"):
            control.repeat_requests(leader)
        control.ask([leader] * (self._choices.updates(self._leaders, len(reached)) + is_early))
        # A follower that has missed the first messages catches up only with a heartbeat.
        waits = len(reached) >= attack.majority or (len(reached) > 1 and self._chance(0.7))
        limit = attack.timeouts(0.3, 0.4) if waits else 10 * MS
        if self._does("audit at a reply"):
            if attack.wait(limit, or_reply=True):
                raise _AuditNow
            limit = 0
        has_replied = self._await_reply(limit)
        for _ in range(random.choice([0, 1, 1, 2]) if attack.target.others else 0):
            control.let_through([attack.call_other(leader)])
            has_replied |= self._await_reply(10 * MS)
        if self._chance(0.8):
            control.echo(reached)
            has_replied |= self._await_reply(8 * MS)
        if has_replied:
            self._read_at_former_leaders(leader)
        if self._does("revive"):
            self._revive(leader)
        if self._does("power failure"):  # in the middle of writes
            control.ask([leader] * random.randint(1, 3))
            self._await_reply(random.randrange(8 * MS))
            control.restart(*random.sample(reached, random.randint(1, len(reached))))

    def _read_at_former_leaders(self, leader: Address) -> None:
        """Read where the state is old, perhaps after an echo of replies that seem to confirm the old leadership."""
        control, former = self._control, sorted({*self._leaders} - {leader})
        if former:
            control.resume(former)
            if self._chance(0.8):
                control.echo(former, self._period + 1 if self._chance(0.6) else None)
            control.ask(former, is_read=True)
            self._attack.sleep(3 * MS)

    def _revive(self, leader: Address) -> None:
        """Give a former leader an update, and carry only the resulting messages to the other servers and back."""
        attack, control = self._attack, self._control
        former = next((server for server in reversed(self._leaders) if server != leader), None)
        if former is None:
            return
        peers = control.others(former, leader)
        control.resume([former, *peers])
        if self._chance(0.5):
            control.restart(*(server for server in peers if server in self._voters))
        first = len(attack.sent)
        control.ask([former])
        attack.sleep(4 * MS)
        first = control.carry(first, [former], peers)
        attack.sleep(4 * MS)
        control.carry(first, peers, [former])
        self._await_reply(8 * MS)

    # -- Checking -------------------------------------------------------------------------------------------------

    def _await_reply(self, limit: int) -> bool:
        has_replied = self._attack.wait_for_reply(limit)
        self._check_disks()
        return has_replied

    def _check_disks(self) -> None:
        attack = self._attack
        new, self._checked = attack.acknowledged[self._checked :], len(attack.acknowledged)
        for value in new if attack.profile.stores_values else ():
            if len(attack.lacking(value)) >= attack.majority:
                self._missing = value
                raise _AuditNow

    def audit(self) -> None:
        attack, control = self._attack, self._control
        attack.traps = 0
        control.collect_trapped()
        control.power_off(attack.servers)
        attack.sleep(2 * MS)  # a reply may be in flight
        lacking = attack.lacking(self._missing or (attack.acknowledged or [b""])[-1])
        informed = self._leaders[-1:], self._voters
        order = sorted(
            control.others(),
            key=lambda s: (
                s != self._trapped,
                s not in lacking,
                *(s in group for group in informed),
            ),
        )
        quorum = order[: attack.majority]
        control.connect(quorum)
        attack.sleep(2 * MS)
        if not attack.profile.of_leader:  # an update might overwrite the evidence
            control.ask(quorum[:1], is_read=True)
            attack.wait_for_reply(attack.profile.timeout)
        if (leader := Election(control, quorum, {}).run()) is not None:
            attack.wait_for_reply(attack.profile.timeout)
            control.ask([leader], is_read=True)
            attack.wait_for_reply(20 * MS)
