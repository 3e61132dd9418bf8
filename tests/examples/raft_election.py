"""Raft leader election: at most one leader per term, under any faults.

Time is divided into numbered *terms*. A node votes for at most one candidate per term, and a candidate becomes
leader when a majority votes for it. Any two majorities overlap, so **no term has two leaders**. A node that lost
its vote in a crash could vote twice, so each node persists its vote before sending it.

Two nodes may act as leader in different terms, because a partitioned or paused leader does not know that it was
replaced. It steps down when it receives a message with a higher term.

A follower that receives no heartbeat within its election timeout becomes a candidate. Equal timeouts would cause
split votes, so each timeout is random and much longer than the message delay. Usually one node then wins before
the next one times out. Randomness affects only liveness, never safety.

This example has no log. Full Raft also denies a vote to a candidate whose log is less up to date than the
voter's.

Messages
    RequestVote(term)           requests a vote in this term
    VoteReply(term, granted)    grants the vote, or denies it and reports the voter's term
    Heartbeat(term)             announces the leader of this term
    HeartbeatReply(term)        informs a stale leader of the newer term

Nodes
    Voter                       a follower, candidate or leader
"""

from enum import StrEnum

from distlab.core import MS, Address, Config, Message, Node, Timer


class RequestVote(Message):
    term: int


class VoteReply(Message):
    term: int
    granted: bool


class Heartbeat(Message):
    term: int


class HeartbeatReply(Message):
    term: int


class Ballot(Message):
    """The persistent term and vote. It is never sent; the last record on disk is the current one."""

    term: int
    voted_for: Address | None


class Election(Timer):
    """The election timeout has expired."""


class Beat(Timer):
    """The timer for resending messages, which may be lost, and for the leader's heartbeats."""


class VoterConfig(Config):
    """The heartbeat interval is far below the election timeout, so a few lost heartbeats do not depose a leader."""

    members: tuple[Address, ...]  # all members, including this node
    beat: int = 50 * MS
    patience: tuple[int, int] = (200 * MS, 400 * MS)  # range of the election timeout


class Role(StrEnum):
    FOLLOWER = "follower"
    CANDIDATE = "candidate"
    LEADER = "leader"


class Voter(Node):
    """Follows the leader of its term, or tries to become the leader of the next."""

    config: VoterConfig
    term: int
    voted_for: Address | None
    role: Role
    leader: Address | None  # the known leader of this term
    votes: set[Address]  # voters for this node in this term

    @property
    def leads(self) -> bool:
        return self.role == Role.LEADER

    def on_start(self) -> None:
        self.term, self.voted_for = 0, None
        for ballot in self.disk.recover("ballots", Ballot):
            self.term, self.voted_for = ballot.term, ballot.voted_for
        self.follow(None)

    # Persistent state: the term and the vote.

    def enter(self, term: int, voted_for: Address | None) -> None:
        """Persist a term or vote. Messages sent afterward are held until the write is durable."""
        self.term, self.voted_for = term, voted_for
        self.disk.append("ballots", Ballot(term, voted_for))
        self.disk.sync("ballots", "/")

    def catch_up(self, term: int) -> None:
        """Become a follower if the given term is higher than the current one."""
        if term > self.term:
            self.enter(term, voted_for=None)
            self.follow(None)

    # Follower.

    def follow(self, leader: Address | None) -> None:
        self.role, self.leader, self.votes = Role.FOLLOWER, leader, set()
        self.cancel_timer(Beat())
        self.reset_election_timer()

    def reset_election_timer(self) -> None:
        self.set_timer(Election(), after=self.random.randint(*self.config.patience))

    def on_heartbeat(self, heartbeat: Heartbeat, sender: Address) -> None:
        self.catch_up(heartbeat.term)
        if heartbeat.term == self.term:
            self.follow(sender)
        self.send(sender, HeartbeatReply(self.term))

    def on_request_vote(self, request: RequestVote, sender: Address) -> None:
        self.catch_up(request.term)
        if request.term == self.term and self.voted_for is None:
            self.enter(self.term, voted_for=sender)
            self.reset_election_timer()
        # Grant a repeated request from the same candidate, because the first reply may have been lost.
        granted = request.term == self.term and self.voted_for == sender
        self.send(sender, VoteReply(self.term, granted))

    # Candidate.

    def on_election(self) -> None:
        self.enter(self.term + 1, voted_for=self.address)
        self.role, self.leader, self.votes = Role.CANDIDATE, None, {self.address}
        self.reset_election_timer()
        self.on_beat()

    def on_vote_reply(self, reply: VoteReply, sender: Address) -> None:
        self.catch_up(reply.term)
        if reply.term == self.term and reply.granted and self.role == Role.CANDIDATE:
            self.votes.add(sender)  # a set, so duplicate votes count once
            if len(self.votes) > len(self.config.members) // 2:
                self.lead()

    # Leader.

    def lead(self) -> None:
        self.role, self.leader = Role.LEADER, self.address
        self.cancel_timer(Election())
        self.log.info("election", "leads", term=self.term)
        self.on_beat()

    def on_heartbeat_reply(self, reply: HeartbeatReply) -> None:
        self.catch_up(reply.term)

    # Broadcasts of candidates and leaders.

    def on_beat(self) -> None:
        message = Heartbeat(self.term) if self.role == Role.LEADER else RequestVote(self.term)
        for member in self.config.members:
            if member != self.address:
                self.send(member, message)
        self.set_timer(Beat(), after=self.config.beat)

    def probe(self) -> dict[str, object]:
        return {"role": self.role, "term": self.term, "leader": self.leader}
