"""A Raft server: which function handles which event (part 2D). Complete, and yours to change.

===================  ================================================================================
``raft_state.py``    the state of a server. Complete, and yours to change
``election.py``      D1: terms, votes, and every change of role
``replication.py``   D2: makes the followers' logs equal to the leader's, and commits entries
``machine.py``       D2: executes committed entries, each command once
``persistence.py``   D3: saves term, vote and log before any message that depends on them
``snapshots.py``     D4: keeps the log short
``reads.py``         D4: reads without an entry in the log
``members.py``       D5: adds and removes servers
===================  ================================================================================
"""

from __future__ import annotations

from distlab.core import Address
from labs.lab2_log import election, members, persistence, reads, replication, snapshots
from labs.lab2_log.quorum import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    PreVote,
    PreVoteReply,
    Request,
    RequestVote,
    Status,
    VoteReply,
)
from labs.lab2_log.raft_state import Election, Heartbeat, QuorumCheck, Server


class Raft(Server):
    """A server of the quorum."""

    @property
    def members(self) -> tuple[Address, ...]:
        """The members in effect (D5)."""
        return members.in_effect(self)

    def on_start(self) -> None:
        self.role, self.leader, self.heard_at = "follower", None, None
        self.pre_votes, self.votes = set(), set()
        self.progress, self.answered, self.began, self.round = {}, set(), 0, 0
        self.waiting, self.readings = {}, []
        persistence.load(self)
        election.start(self)

    # Elections (D1).

    def on_election(self, timer: Election) -> None:
        election.on_timeout(self)

    def on_pre_vote(self, request: PreVote, sender: Address) -> None:
        election.on_pre_vote(self, request, sender)

    def on_pre_vote_reply(self, reply: PreVoteReply, sender: Address) -> None:
        election.on_pre_vote_reply(self, reply, sender)

    def on_request_vote(self, request: RequestVote, sender: Address) -> None:
        election.on_request_vote(self, request, sender)

    def on_vote_reply(self, reply: VoteReply, sender: Address) -> None:
        election.on_vote_reply(self, reply, sender)

    def on_quorum_check(self, timer: QuorumCheck) -> None:
        election.on_quorum_check(self)

    # Replication (D2): election.py first checks that the sender leads the current term.

    def on_heartbeat(self, timer: Heartbeat) -> None:
        replication.on_heartbeat(self)

    def on_append_entries(self, request: AppendEntries, sender: Address) -> None:
        if election.obeys(self, request.term, sender):
            replication.on_append_entries(self, request, sender)
        else:
            self.send(sender, AppendReply(self.term, False, 0, request.round))

    def on_append_reply(self, reply: AppendReply, sender: Address) -> None:
        if election.is_answer_to_leader(self, reply.term, sender):
            replication.on_append_reply(self, reply, sender)
            reads.on_round(self, reply, sender)

    def on_request(self, request: Request, client: Address) -> None:
        replication.on_request(self, request, client)

    # Snapshots (D4).

    def on_install_snapshot(self, request: InstallSnapshot, sender: Address) -> None:
        if election.obeys(self, request.term, sender):
            snapshots.on_install_snapshot(self, request, sender)
        else:
            self.send(sender, AppendReply(self.term, False, 0, request.round))

    def probe(self) -> Status:
        log = self.raft_log
        return Status(
            role=self.role,
            term=self.term,
            leader=self.leader,
            commit=self.commit,
            applied=self.applied,
            kept=len(log.entries),
            last_index=log.last_index,
            last_term=log.last_term,
            state=self.kv,
            members=self.members,
        )
