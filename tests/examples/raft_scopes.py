"""Model-checking scopes for :mod:`tests.examples.raft_election`, with bugs to find.

Terms are unbounded, so each scope sets a maximum term. States beyond it are checked but not expanded. Timers can
fire at any time, so an election may start at any moment, and a candidate may retry any number of times.
"""

from msgspec.structs import replace

from distlab.core import Address, Node
from distlab.core.cluster import Cluster, Member
from distlab.explore import Scope
from tests.examples import small_election
from tests.examples.raft_election import (
    Ballot,
    Election,
    RequestVote,
    Role,
    Voter,
    VoterConfig,
    VoteReply,
)


class VotesTwice(Voter):
    """A bug: the node grants every vote request."""

    def on_request_vote(self, request: RequestVote, sender: Address) -> None:
        self.catch_up(request.term)
        if request.term == self.term:
            self.enter(self.term, voted_for=sender)
        self.send(sender, VoteReply(self.term, request.term == self.term))


class ForgetsItsVote(Voter):
    """A bug: the node sends its vote before syncing it to disk."""

    def enter(self, term: int, voted_for: Address | None) -> None:
        self.term, self.voted_for = term, voted_for
        self.disk.append("ballots", Ballot(term, voted_for))


class CountsTwice(Voter):
    """A bug: the candidate counts a duplicate vote twice."""

    count: int

    def on_election(self, election: Election) -> None:
        self.count = 1
        super().on_election()

    def on_vote_reply(self, reply: VoteReply, sender: Address) -> None:
        self.catch_up(reply.term)
        if reply.term == self.term and reply.granted and self.role == Role.CANDIDATE:
            self.count += 1
            if self.count > len(self.config.members) // 2:
                self.lead()


def scope(
    program: type[Node] = Voter,
    nodes: int = 3,
    *,
    terms: int = 2,
    crashes: int = 1,
    symmetry: bool = False,
) -> Scope:
    """Return a scope with the given number of voters, maximum term and number of crashes."""
    small = small_election.scope(nodes=nodes, terms=terms, crashes=crashes, symmetry=symmetry)
    names = tuple(small.cluster.members)
    cluster = Cluster({name: Member(program, VoterConfig(members=names)) for name in names})
    return replace(small, cluster=cluster)
