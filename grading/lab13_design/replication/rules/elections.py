"""Checks of the election rules, which pass the student's own messages between three of their servers.

They know no message class: a request for votes is whatever a server sends when its term rises. A check gives up
without a failure if the servers do not reach its situation, as a design with leases may not.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from functools import wraps

from distlab.core import MS, SECOND, Address
from distlab.core.effects import Effect, Sent
from distlab.core.errors import BadValue
from distlab.grade.lab import UnitTest
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, require, unit_test
from grading.lab13_design.replication.cluster import CLIENT, addresses
from grading.lab13_design.replication.rules.description import State, is_described, state_of
from labs.lab13_design.protocol import Request, ServerConfig

CONFIG = ServerConfig(addresses(3))
GRACE = 10 * MS
"""The time that a server may take to act on a message, for example to batch its writes."""
PATIENCE = 5 * SECOND
"""The longest election timeout with which a server could keep the part's deadlines."""

Effects = Sequence[Effect]


class _NotReached(Exception):
    pass


class Server(Bench):
    others: list[Server]

    @property
    def state(self) -> State:
        try:
            state = state_of(self.node)
        except BadValue as error:
            raise Wrong(f"The grader cannot read the description: {error}.") from None
        assert state is not None
        return state

    def receives(self, sender: Server, effects: Effects) -> Effects:
        """Deliver the messages among the sender's effects that are for this server, and return its own effects."""
        start = len(self.effects)
        for effect in effects:
            if isinstance(effect, Sent) and effect.to == self.address:
                self.deliver(effect.message, sender.address)
        self.waits(GRACE)
        return self.effects[start:]

    def waits(self, duration: int) -> Effects:
        """A server may also send messages to itself."""
        effects = list(self.advance(duration))
        while own := self._own_messages():
            effects += (each for sent in own for each in self.deliver(sent.message, self.address))
            if len(effects) > 1000:
                raise _NotReached
        return effects

    _seen = 0

    def _own_messages(self) -> list[Sent]:
        new, self._seen = self.effects[self._seen :], len(self.effects)
        return [each for each in new if isinstance(each, Sent) and each.to == self.address]

    def campaigns(self) -> Effects:
        """Let the server time out, and return its requests. Its peers answer a PreVote, which keeps the term."""
        before, start = self.state, len(self.effects)
        for _ in range(PATIENCE // GRACE):
            effects = self.waits(GRACE)
            for other in self.others:
                if self.state.term == before.term and any(isinstance(e, Sent) for e in effects):
                    effects = [*effects, *self.receives(other, other.receives(self, effects))]
            if self.state.term > before.term:
                return [*effects, *self.waits(GRACE)]
        require(
            any(isinstance(effect, Sent) for effect in self.effects[start:]),
            f"The {before.role} {self.address} heard from no leader for 5 s, but began no election.",
        )
        raise _NotReached

    def votes(self, candidate: Server, requests: Effects) -> Effects:
        """Return the reply of a server that has no reason to refuse."""
        term, replies = candidate.state.term, self.receives(candidate, requests)
        if self.state.term != term or candidate.state.role == "leader":  # it needs no votes yet
            raise _NotReached
        require(
            self.state.vote == candidate.address,
            f"{self.address} had not voted in term {term}, and all logs were empty, but it did not "
            f"vote for {candidate.address}. Its vote is {self.state.vote}.",
        )
        return replies

    def wins(self, voter: Server) -> Effects:
        """Return the new leader's first messages."""
        effects = self.receives(voter, voter.votes(self, self.campaigns()))
        require(
            self.state.role == "leader",
            f"{self.address} had its own vote and that of {voter.address}, but did not become the leader.",
        )
        return effects


def _check(name: str) -> Callable[[Callable[[Server, Server, Server], None]], UnitTest]:
    def declare(check: Callable[[Server, Server, Server], None]) -> UnitTest:
        @wraps(check)
        def run(solution: Solution) -> None:
            if solution.is_script("kv") or not is_described(solution):
                return
            program = solution.module("kv").Server
            servers = [Server(program, CONFIG, one, seed=n) for n, one in enumerate(CONFIG.servers)]
            for server in servers:
                server.others = [other for other in servers if other is not server]
            with contextlib.suppress(_NotReached):
                check(*servers)

        return unit_test(name, run, "kv")

    return declare


@_check("a candidate gets one vote")
def wins_with_a_majority(s1: Server, s2: Server, s3: Server) -> None:
    s1.wins(s2)


@_check("a candidate gets no reply")
def tries_again(s1: Server, s2: Server, s3: Server) -> None:
    s1.campaigns()
    require(s1.state.role != "leader", "s1 became the leader without any vote but its own.")
    s1.campaigns()


@_check("a voter is asked in a later term")
def votes_in_each_term(s1: Server, s2: Server, s3: Server) -> None:
    s2.votes(s1, s1.campaigns())
    s3.campaigns()
    s3.wins(s2)


@_check("a voter is asked twice in a term")
def votes_once(s1: Server, s2: Server, s3: Server) -> None:
    requests = s3.campaigns()
    s2.receives(s1, s1.wins(s2))
    s3.receives(s2, s2.receives(s3, requests))
    require(
        s3.state.role != "leader" or s3.state.term != s1.state.term,
        f"s2 voted for s1 and received its heartbeat, but then also voted for s3 in term {s3.state.term}.",
    )


@_check("a vote arrives late")
def ignores_an_old_vote(s1: Server, s2: Server, s3: Server) -> None:
    vote = s2.votes(s1, s1.campaigns())
    s1.campaigns()
    s1.receives(s2, vote)
    require(s1.state.role != "leader", "s1 won its second election with a vote from its first.")


@_check("a candidate hears from the winner")
def follows_the_winner(s1: Server, s2: Server, s3: Server) -> None:
    s3.campaigns()
    effects = s1.wins(s2)
    if any(isinstance(effect, Sent) and effect.to == s3.address for effect in effects):
        s3.receives(s1, effects)
        require(
            s3.state.role != "candidate" or s3.state.term != s1.state.term,
            "s3 received a heartbeat from the leader of its own term, but remained a candidate.",
        )


@_check("a server grants votes for 2 s")
def waits_after_a_vote(s1: Server, s2: Server, s3: Server) -> None:
    for _ in range(40):
        s2.receives(s1, s1.campaigns())
        if s2.state.vote != s1.address:
            return
        s2.waits(4 * GRACE)
        require(
            s2.state.role == "follower",
            "s2 began an election within 50 ms of granting a vote. That vote must restart its timer.",
        )


@_check("a server refuses votes for 5 s")
def does_not_wait_after_a_refusal(s1: Server, s2: Server, s3: Server) -> None:
    requests = s3.campaigns()
    s2.votes(s1, s1.campaigns())
    for _ in range(PATIENCE // (5 * GRACE)):
        s2.receives(s3, requests)
        effects = s2.waits(4 * GRACE)
        if s2.state.role != "follower" or any(isinstance(each, Sent) for each in effects):
            return
    raise Wrong(
        "s2 only refused votes for 5 s, but began no election. A refusal must not restart its timer."
    )


@_check("a candidate and its voter lose power")
def remembers_votes(s1: Server, s2: Server, s3: Server) -> None:
    s2.votes(s1, s1.campaigns())
    for server, deed in ((s1, "asked for votes"), (s2, "voted for s1")):
        before = server.state
        server.crash()
        server.start()
        after = server.state
        require(
            after.term > before.term or (after.term, after.vote) == (before.term, before.vote),
            f"{server.address} {deed} in term {before.term}, and restarted. "
            f"Its term is now {after.term}, and its vote is {after.vote}.",
        )


@_check("a heartbeat arrives after a later entry")
def keeps_entries(s1: Server, s2: Server, s3: Server) -> None:
    heartbeat = s1.wins(s2)
    s1.receives(s2, s2.receives(s1, heartbeat))
    effects = list(s1.deliver(Request(1, "x", "a"), Address(CLIENT)))
    for _ in range(10):
        effects = [*s1.receives(s2, s2.receives(s1, effects))]
    before = s2.state.log
    s2.receives(s1, heartbeat)
    require(
        len(s2.state.log) >= len(before),
        f"An old message from its leader shortened the log of s2 from {len(before)} to {len(s2.state.log)} entries. "
        "The leader may have counted them already.",
    )


ELECTING = (wins_with_a_majority, votes_in_each_term)
"""Without these, no server takes over. They explain that better than a missing reply does."""

ELECTING_SAFELY = (
    tries_again,
    votes_once,
    ignores_an_old_vote,
    follows_the_winner,
    waits_after_a_vote,
    does_not_wait_after_a_refusal,
)
