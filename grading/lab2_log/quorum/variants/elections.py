"""Correct variants for part D1, with different timeouts, extra messages and other ways to end a candidacy."""

from __future__ import annotations

from distlab.core import MS, Address, Message, Timer
from distlab.grade.mutants import Variants
from labs.lab2_log import election
from labs.lab2_log.quorum import (
    PreVote,
    PreVoteReply,
    RequestVote,
    VoteReply,
)
from labs.lab2_log.raft import Raft
from labs.lab2_log.raft_state import Election, QuorumCheck, Server

variant = Variants("D1")

_stand = election.become_candidate
_on_pre_vote = election.on_pre_vote
_catch_up = election.step_down_if_newer_term


@variant(replaces="election:reset_election_timer")
def patient(server: Server) -> None:
    """Draws the election timeout from the upper half of the configured range."""
    least, most = server.config.election
    server.set_timer(Election(), server.random.randint((least + most) // 2, most))


@variant(replaces="election:on_pre_vote")
def answers_pre_votes_twice(server: Server, request: PreVote, sender: Address) -> None:
    """Replies to each PreVote twice, in case the first reply is lost."""
    _on_pre_vote(server, request, sender)
    _on_pre_vote(server, request, sender)


@variant()
class StepsDownInTime(Raft):
    """Checks at every heartbeat whether a majority has replied within the maximum election timeout."""

    lately: list[set[Address]]
    """The followers that replied in each of the recent heartbeat intervals."""

    def on_start(self) -> None:
        self.lately = []
        super().on_start()

    def on_quorum_check(self, timer: QuorumCheck) -> None:
        heartbeat, longest = self.config.heartbeat, self.config.election[1]
        self.lately = [*self.lately, self.active_followers][-longest // heartbeat :]
        self.active_followers = set().union(*self.lately)
        super().on_quorum_check(timer)
        if self.role == "leader":
            self.set_timer(QuorumCheck(), heartbeat)
        else:
            self.lately = []


@variant(replaces="election:become_candidate")
def wants_each_vote_twice(server: Server) -> None:
    """Sends each RequestVote twice."""
    _stand(server)
    log = server.raft_log
    for peer in server.peers:
        server.send(peer, RequestVote(server.current_term, log.last_index, log.last_term))


@variant(replaces="election:step_down_if_newer_term")
def keeps_its_time_out(server: Server, term: int) -> None:
    """Does not reset a follower's election timer on a newer term alone, as in Figure 2 of the Raft paper."""
    if term > server.current_term and server.role == "follower":
        election.set_term_and_vote(server, term, None)
        server.pre_votes = set()
    _catch_up(server, term)


@variant()
class WaitsForLateVotes(Raft):
    """Remains a candidate while it requests pre-votes after a timeout, so delayed votes can still elect it."""

    def on_election(self, timer: Election) -> None:
        role, term, votes = self.role, self.current_term, self.votes
        super().on_election(timer)
        if role == "candidate" and term == self.current_term:
            self.role, self.votes = role, votes

    def on_vote_reply(self, reply: VoteReply, sender: Address) -> None:
        super().on_vote_reply(reply, sender)
        if self.role == "leader":
            self.pre_votes = set()


class Remind(Timer, frozen=True):
    """The timer for resending PreVote requests that have not been granted."""


@variant()
class RemindsThoseWhoAreSilent(Raft):
    """Resends PreVote requests after each heartbeat interval, without waiting for the next election timeout."""

    def on_election(self, timer: Election) -> None:
        super().on_election(timer)
        self.set_timer(Remind(), self.config.heartbeat)

    def on_remind(self, timer: Remind) -> None:
        if self.pre_votes:
            log = self.raft_log
            for peer in self.peers:
                if peer not in self.pre_votes:
                    self.send(peer, PreVote(self.current_term + 1, log.last_index, log.last_term))
            self.set_timer(timer, self.config.heartbeat)


@variant()
class ConcedesAtOnce(Raft):
    """Becomes a follower as soon as a majority has denied its vote request, and keeps its own vote."""

    refused: set[tuple[int, Address]]
    """The term and the sender of each denied vote."""

    def on_start(self) -> None:
        self.refused = set()
        super().on_start()

    def on_vote_reply(self, reply: VoteReply, sender: Address) -> None:
        super().on_vote_reply(reply, sender)
        if self.role == "candidate" and not reply.granted:
            self.refused = {
                r for r in (*self.refused, (reply.term, sender)) if r[0] == self.current_term
            }
            if election.is_majority(self, {peer for _, peer in self.refused}):
                election.become_follower(self, None)


@variant(replaces="election:reset_election_timer")
def often_at_either_end(server: Server) -> None:
    """Draws the shortest and the longest timeout of ``config.election`` a quarter of the time each."""
    least, most = server.config.election
    drawn = server.random.randint(least, most)
    server.set_timer(Election(), server.random.choice((least, drawn, drawn, most)))


class Repeat(Timer, frozen=True):
    """The timer for resending a vote or a RequestVote."""


@variant()
class GrantsWhatItMay(Raft):
    """Repeats its vote without comparing logs, also unasked and after a restart, and resends its own RequestVote.

    Without a recent leader, it grants every pre-vote, whatever the term and the log.
    """

    def on_start(self) -> None:
        super().on_start()
        self.set_timer(Repeat(), self.config.heartbeat)

    def on_pre_vote(self, request: PreVote, sender: Address) -> None:
        granted = not election.has_recent_leader(self)
        self.send(sender, PreVoteReply(self.current_term, request.term, granted))

    def on_request_vote(self, request: RequestVote, sender: Address) -> None:
        if (request.term, sender) == (self.current_term, self.voted_for):
            self.send(sender, VoteReply(self.current_term, granted=True))
        else:
            super().on_request_vote(request, sender)
            self.set_timer(Repeat(), self.config.heartbeat)

    def on_pre_vote_reply(self, reply: PreVoteReply, sender: Address) -> None:
        super().on_pre_vote_reply(reply, sender)
        self.set_timer(Repeat(), self.config.heartbeat)

    def on_repeat(self, timer: Repeat) -> None:
        log = self.raft_log
        if self.role == "candidate":
            for peer in self.peers:
                self.send(peer, RequestVote(self.current_term, log.last_index, log.last_term))
            self.set_timer(timer, self.config.heartbeat)
        elif self.voted_for is not None and self.voted_for != self.address:
            self.send(self.voted_for, VoteReply(self.current_term, granted=True))


@variant()
class StaysWithItsLeader(Raft):
    """Keeps its term when a candidate challenges a known leader: a follower denies the vote, and a leader is silent.

    It also draws one election timeout per start, checks its quorum after each minimum timeout, and asserts that a
    candidate's log is possible.
    """

    timeout: int

    def on_start(self) -> None:
        self.timeout = self.random.randint(*self.config.election)
        super().on_start()

    def set_timer(self, timer: Timer, after: int) -> None:
        if isinstance(timer, Election):
            after = self.timeout
        elif isinstance(timer, QuorumCheck):
            after = self.config.election[0]
        super().set_timer(timer, after)

    def on_election(self, timer: Election) -> None:
        self.leader = None  # also on a non-member, whose vote may be needed
        super().on_election(timer)

    def on_request_vote(self, request: RequestVote, sender: Address) -> None:
        assert request.last_term < request.term, "a candidate has no entry of its new term"
        if self.leader is None:
            super().on_request_vote(request, sender)
        elif self.role != "leader":
            self.send(sender, VoteReply(self.current_term, granted=False))


class Flush(Timer, frozen=True):
    """The timer for sending the message that is held."""


@variant()
class HoldsItsLastMessage(Raft):
    """Holds each message for 2 ms, or until it has another one to send, so one request may release another's reply."""

    held: tuple[Address, Message] | None = None

    def send(self, to: Address, message: Message) -> None:
        self.on_flush(Flush())
        self.held = (to, message)
        self.set_timer(Flush(), 2 * MS)

    def on_flush(self, timer: Flush) -> None:
        if self.held is not None:
            super().send(*self.held)
            self.held = None
