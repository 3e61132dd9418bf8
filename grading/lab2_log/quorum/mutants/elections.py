"""Mutants for part D1, with bugs in voting, vote counting, election timeouts, PreVote and CheckQuorum."""

from __future__ import annotations

from msgspec import structs

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab2_log import election, persistence
from labs.lab2_log.quorum import (
    PreVote,
    PreVoteReply,
    RequestVote,
    VoteReply,
)
from labs.lab2_log.raft import Raft
from labs.lab2_log.raft_log import RaftLog
from labs.lab2_log.raft_state import Election, QuorumCheck

mutant = Mutants("D1")

become_follower = election.become_follower
stand_once = election.become_candidate
start_again = election.start
on_pre_vote = election.on_pre_vote
on_pre_vote_reply = election.on_pre_vote_reply
on_quorum_check = election.on_quorum_check
on_timeout = election.on_timeout
accept_leader = election.accept_leader
on_vote_reply = election.on_vote_reply
on_request_vote = election.on_request_vote
has_recent_leader = election.has_recent_leader


@mutant("RF-S6", replaces="election:set_term_and_vote", code="m2", source="raft-java #57")
def votes_in_memory(server: Raft, term: int, voted_for: Address | None) -> None:
    """The server persists its term but not its vote, so after a crash it can vote again in the same term."""
    if (term, voted_for) != (server.current_term, server.voted_for):
        if term != server.current_term:
            server.leader, server.last_leader_contact = None, None
        is_new = term != server.current_term
        server.current_term, server.voted_for = term, voted_for
        if is_new:
            server.voted_for = None
            persistence.save_ballot(server)
            server.voted_for = voted_for


@mutant("RF-S6", replaces="election:set_term_and_vote")
def terms_in_memory(server: Raft, term: int, voted_for: Address | None) -> None:
    """The server persists its term only when it votes, so a crash loses a term that it learned from another server."""
    if (term, voted_for) != (server.current_term, server.voted_for):
        if term != server.current_term:
            server.leader, server.last_leader_contact = None, None
        server.current_term, server.voted_for = term, voted_for
        if voted_for is not None:
            persistence.save_ballot(server)


@mutant("RF-S6", replaces="election:on_request_vote")
def saves_votes_with_new_terms(server: Raft, request: RequestVote, sender: Address) -> None:
    """The server persists a vote only together with a new term, so a crash loses a vote in a term that it knew."""
    is_fit = election.is_up_to_date(request.last_term, request.last_index, server.raft_log)
    if is_fit and request.term == server.current_term and server.voted_for is None:
        server.voted_for = sender
    on_request_vote(server, request, sender)


@mutant("RF-S6", replaces="election:on_request_vote")
def votes_for_everyone(server: Raft, request: RequestVote, sender: Address) -> None:
    """The server votes for every up-to-date candidate, even if it has already voted in that term."""
    election.step_down_if_newer_term(server, request.term)
    granted = request.term == server.current_term and election.is_up_to_date(
        request.last_term, request.last_index, server.raft_log
    )
    if granted and server.role == "follower":
        election.set_term_and_vote(server, server.current_term, sender)
        election.reset_election_timer(server)
    server.send(sender, VoteReply(server.current_term, granted and server.role == "follower"))


@mutant("RF-L1", replaces="election:on_request_vote")
def refuses_repeats(server: Raft, request: RequestVote, sender: Address) -> None:
    """The server denies a repeated RequestVote from the candidate that it voted for, so a lost reply costs that
    candidate the vote.
    """
    election.step_down_if_newer_term(server, request.term)
    granted = (
        request.term == server.current_term
        and server.voted_for is None
        and election.is_up_to_date(request.last_term, request.last_index, server.raft_log)
    )
    if granted:
        election.set_term_and_vote(server, server.current_term, sender)
        election.reset_election_timer(server)
    server.send(sender, VoteReply(server.current_term, granted))


@mutant("RF-S4", replaces="election:is_up_to_date", code="m8")
def longer_log_wins(last_term: int, last_index: int, log: RaftLog) -> bool:
    """The voter compares logs by length only and ignores the terms of their last entries."""
    return last_index >= log.last_index


@mutant("RF-S4", replaces="election:is_up_to_date")
def any_log_will_do(last_term: int, last_index: int, log: RaftLog) -> bool:
    """The voter does not compare logs, so a candidate that lacks committed entries can win and overwrite them."""
    return True


@mutant("RF-S4", replaces="election:is_up_to_date")
def later_term_wins(last_term: int, last_index: int, log: RaftLog) -> bool:
    """The voter compares the terms of the last entries, but not the log lengths when those terms are equal."""
    return last_term >= log.last_term


@mutant("RF-S1", replaces="election:on_vote_reply", code="m4", source="little-raft #44")
def stale_votes(server: Raft, reply: VoteReply, sender: Address) -> None:
    """The candidate counts votes that were granted in an earlier term."""
    election.step_down_if_newer_term(server, reply.term)
    if server.role == "candidate" and reply.granted:
        server.votes.add(sender)
        if election.is_majority(server, server.votes):
            election.become_leader(server)


@mutant("RF-S1", replaces="election:on_vote_reply")
def votes_not_voters(server: Raft, reply: VoteReply, sender: Address) -> None:
    """The candidate counts replies instead of distinct voters, so a duplicated vote counts several times."""
    election.step_down_if_newer_term(server, reply.term)
    if server.role == "candidate" and reply.granted and reply.term == server.current_term:
        server.votes.add(Address(f"{sender}, number {len(server.votes)}"))
        if 2 * len(server.votes) > len(server.members):
            election.become_leader(server)


@mutant("RF-S1", replaces="election:on_vote_reply")
def refusals_count(server: Raft, reply: VoteReply, sender: Address) -> None:
    """The candidate counts every VoteReply, even one that denies the vote."""
    election.step_down_if_newer_term(server, reply.term)
    if server.role == "candidate" and reply.term == server.current_term:
        server.votes.add(sender)
        if election.is_majority(server, server.votes):
            election.become_leader(server)


@mutant("RF-S1", replaces="election:is_majority")
def half_is_enough(server: Raft, voters: set[Address]) -> bool:
    """The candidate becomes leader with fewer votes than a majority: half of the servers, rounded down."""
    return len(voters) >= max(1, len(server.config.members) // 2)


@mutant("RF-S6", replaces="election:become_candidate", code="m5", source="nebula #3415")
def own_vote_not_noted(server: Raft) -> None:
    """The candidate counts its own vote without recording it, so it can also vote for another candidate in the same
    term.
    """
    stand_once(server)
    if server.role == "candidate":
        election.set_term_and_vote(server, server.current_term, None)


@mutant("RF-S1")
class KeepsOldVotes(Raft):
    """A candidate that starts a new election keeps the votes from its earlier terms."""

    before: set[Address]

    def on_start(self) -> None:
        self.before = set()
        super().on_start()

    def on_vote_reply(self, reply: VoteReply, sender: Address) -> None:
        if self.role == "candidate":
            self.votes |= self.before
        super().on_vote_reply(reply, sender)
        self.before |= self.votes


@mutant("RF-L1", replaces="election:on_quorum_check")
def answered_once(server: Raft) -> None:
    """CheckQuorum never clears the set of followers that have replied, so a leader that loses its majority does not
    step down.
    """
    if election.is_majority(server, server.active_followers | {server.address}):
        server.set_timer(QuorumCheck(), server.config.election[1])
    else:
        election.become_follower(server, None)


@mutant("RF-L1", replaces="election:on_quorum_check")
def one_answer_is_a_quorum(server: Raft) -> None:
    """CheckQuorum keeps the leader in office as long as any follower replies, which is not a majority in a cluster
    of five.
    """
    if server.active_followers:
        server.active_followers = set(server.peers)
    on_quorum_check(server)


@mutant("RF-S6", replaces="election:become_candidate")
def own_vote_in_memory(server: Raft) -> None:
    """The candidate persists its new term but not its vote for itself."""
    election.set_term_and_vote(server, server.current_term + 1, None)
    server.voted_for = server.address
    server.role, server.leader = "candidate", None
    server.pre_votes, server.votes = set(), {server.address}
    election.reset_election_timer(server)
    log = server.raft_log
    for peer in server.peers:
        server.send(peer, RequestVote(server.current_term, log.last_index, log.last_term))


@mutant("RF-S6", replaces="election:become_follower", code="m7", source="xraft #29")
def vote_lost_in_defeat(server: Raft, leader: Address | None) -> None:
    """A candidate that steps down for the leader of its term clears its vote, so it can vote again in that term."""
    if server.role == "candidate":
        election.set_term_and_vote(server, server.current_term, None)
    become_follower(server, leader)


@mutant("RF-L4", replaces="election:on_timeout", source="Ongaro 2014, section 9.6")
def no_pre_vote(server: Raft) -> None:
    """The server starts elections without PreVote, so after a partition it rejoins with a higher term and deposes a
    healthy leader.
    """
    election.become_candidate(server)


@mutant("RF-L4", replaces="election:on_pre_vote")
def pre_votes_raise_terms(server: Raft, request: PreVote, sender: Address) -> None:
    """The server adopts the term of a PreVote, which causes the disruption that PreVote is meant to prevent."""
    granted = (
        request.term > server.current_term
        and election.is_up_to_date(request.last_term, request.last_index, server.raft_log)
        and not election.has_recent_leader(server)
    )
    election.step_down_if_newer_term(server, request.term)
    server.send(sender, PreVoteReply(server.current_term, request.term, granted))


@mutant("RF-S1", replaces="election:become_candidate")
def pre_votes_are_votes(server: Raft) -> None:
    """The candidate counts pre-votes as votes, so it can become leader without a majority of real votes."""
    willing = set(server.pre_votes)
    stand_once(server)
    if server.role == "candidate":
        server.votes = willing if len(server.config.members) > 3 else server.votes
        if election.is_majority(server, server.votes):
            election.become_leader(server)


@mutant("RF-L4", replaces="election:has_recent_leader")
def helps_rivals(server: Raft) -> bool:
    """The server grants pre-votes even while it is receiving heartbeats from a leader."""
    return False


@mutant("RF-L4", replaces="election:on_pre_vote_reply")
def old_pre_votes(server: Raft, reply: PreVoteReply, sender: Address) -> None:
    """The server counts a granted pre-vote from any earlier PreVote round."""
    election.step_down_if_newer_term(server, reply.term)
    if reply.granted and server.role != "leader":
        server.pre_votes |= {sender, server.address}
        if election.is_majority(server, server.pre_votes):
            election.become_candidate(server)


@mutant("RF-L1", replaces="election:on_quorum_check", source="Ongaro 2014, section 6.2")
def never_checks(server: Raft) -> None:
    """The leader has no CheckQuorum, so it stays leader when its followers' replies are lost, and blocks a new
    election.
    """


@mutant("RF-L1", replaces="election:reset_election_timer")
def same_patience(server: Raft) -> None:
    """The election timeout is not randomized, so all servers become candidates together and split the vote
    repeatedly.
    """
    server.set_timer(Election(), server.config.election[0])


@mutant("RF-L4", replaces="election:reset_election_timer")
def impatient(server: Raft) -> None:
    """The election timeout is about as short as the heartbeat interval, so followers start elections against a
    healthy leader.
    """
    server.set_timer(Election(), server.random.randint(40_000, 75_000))


@mutant("RF-L1", replaces="election:on_timeout")
def asks_once(server: Raft) -> None:
    """The server does not reset its election timer when it sends PreVote, so it waits forever if those messages are
    lost.
    """
    server.role, server.leader = "follower", None
    server.pre_votes, server.votes = {server.address}, set()
    log = server.raft_log
    for peer in server.peers:
        server.send(peer, PreVote(server.current_term + 1, log.last_index, log.last_term))


@mutant("RF-S1", replaces="election:start", code="m14", source="KAFKA-10527")
def leads_again(server: Raft) -> None:
    """A server that restarts and finds that it voted for itself resumes as the leader of that term."""
    start_again(server)
    if server.voted_for == server.address:
        server.commit_index = server.last_applied
        election.become_leader(server)


@mutant("RF-S6", replaces="election:accept_reply")
def will_not_go(server: Raft, term: int, sender: Address) -> bool:
    """The leader ignores newer terms in replies and does not step down."""
    if server.role != "leader":
        return False
    server.active_followers.add(sender)
    return True


@mutant("RF-L1", replaces="election:on_pre_vote_reply", source="etcd #8501")
def learns_nothing_from_refusals(server: Raft, reply: PreVoteReply, sender: Address) -> None:
    """The server ignores the term in a denied pre-vote. If it has the longest log but an old term, no server can
    win an election.
    """
    is_open = bool(server.pre_votes) and reply.asked == server.current_term + 1
    if is_open and reply.granted:
        server.pre_votes.add(sender)
        if election.is_majority(server, server.pre_votes):
            election.become_candidate(server)


@mutant("RF-L1", replaces="election:on_pre_vote")
def patient_when_asked(server: Raft, request: PreVote, sender: Address) -> None:
    """The server resets its election timer when it grants a pre-vote, so repeated PreVotes from one peer prevent
    any election.
    """
    on_pre_vote(server, request, sender)
    if not election.has_recent_leader(server):
        election.reset_election_timer(server)


@mutant("RF-L4", replaces="election:has_recent_leader")
def helps_while_it_leads(server: Raft) -> bool:
    """The server denies pre-votes only if it recently received a leader's message, so the leader itself grants
    them.
    """
    lately = server.monotonic() - server.config.election[0]
    return server.last_leader_contact is not None and server.last_leader_contact > lately


@mutant("RF-L4", replaces="election:has_recent_leader")
def soon_forgets_its_leader(server: Raft) -> bool:
    """The server grants pre-votes after one heartbeat interval without its leader, instead of a full election
    timeout.
    """
    lately = server.monotonic() - server.config.heartbeat
    return server.role == "leader" or (
        server.last_leader_contact is not None and server.last_leader_contact > lately
    )


@mutant("RF-L4", replaces="election:on_pre_vote_reply")
def old_answers_count(server: Raft, reply: PreVoteReply, sender: Address) -> None:
    """The server counts a delayed pre-vote for an earlier term toward its current PreVote round."""
    on_pre_vote_reply(server, structs.replace(reply, asked=server.current_term + 1), sender)


@mutant("RF-L4", replaces="election:on_quorum_check")
def steps_down_at_once(server: Raft) -> None:
    """The leader steps down if a majority has not replied within one heartbeat interval, instead of an election
    timeout.
    """
    on_quorum_check(server)
    if server.role == "leader":
        server.set_timer(QuorumCheck(), server.config.heartbeat)


@mutant("RF-S4", replaces="election:accept_reply")
def answers_of_old(server: Raft, term: int, sender: Address) -> bool:
    """The leader counts an AppendReply from an earlier term, although the follower's log may have been truncated
    since.
    """
    election.step_down_if_newer_term(server, term)
    if server.role != "leader":
        return False
    server.active_followers.add(sender)
    return True


@mutant("RF-S6", replaces="election:accept_leader")
def obeys_everybody(server: Raft, term: int, sender: Address) -> bool:
    """The follower accepts entries from a leader of an earlier term."""
    return accept_leader(server, max(term, server.current_term), sender)


@mutant("RF-S6", replaces="election:on_timeout")
def time_out_frees_the_vote(server: Raft) -> None:
    """The server clears its vote on an election timeout. With PreVote the term stays the same, so it can vote twice
    in that term.
    """
    server.voted_for = None
    on_timeout(server)


@mutant("RF-L1")
class HeardByTheWallClock(Raft):
    """The server uses the wall clock to time its last contact with a leader, so it denies pre-votes for a long time
    after the clock is set back.
    """

    def monotonic(self) -> int:
        return self.now()


@mutant("RF-S6", replaces="election:on_vote_reply")
def deaf_to_refusals(server: Raft, reply: VoteReply, sender: Address) -> None:
    """The candidate ignores the term of a denied vote, so it stays in an outdated term."""
    if reply.granted:
        on_vote_reply(server, reply, sender)


@mutant("RF-L4", replaces="election:on_timeout")
def leader_counts_late_pre_votes(server: Raft) -> None:
    """The server remains a candidate while it requests pre-votes. If it then wins, a late pre-vote starts another
    election.
    """
    role, votes, term = server.role, server.votes, server.current_term
    on_timeout(server)
    if server.current_term == term:
        server.role, server.votes = role, votes


@mutant("RF-L4", replaces="election:reset_election_timer")
def hard_codes_election_timeout(server: Raft) -> None:
    """The server ignores config.election and always uses the default range of 150 to 300 ms."""
    server.set_timer(Election(), server.random.randint(150_000, 300_000))


@mutant("RF-L1", replaces="election:on_quorum_check")
def hard_codes_quorum_check(server: Raft) -> None:
    """The leader ignores config.election and repeats CheckQuorum at the default interval of 300 ms."""
    on_quorum_check(server)
    if server.role == "leader":
        server.set_timer(QuorumCheck(), 300_000)


@mutant("RF-L4", replaces="election:on_request_vote")
def vote_keeps_the_timer(server: Raft, request: RequestVote, sender: Address) -> None:
    """The server does not reset its election timer when it grants a vote, so it competes with its own candidate."""
    election.step_down_if_newer_term(server, request.term)
    granted = (
        request.term == server.current_term
        and server.voted_for in (None, sender)
        and election.is_up_to_date(request.last_term, request.last_index, server.raft_log)
    )
    if granted:
        election.set_term_and_vote(server, server.current_term, sender)
    server.send(sender, VoteReply(server.current_term, granted))


@mutant("RF-S6", replaces="election:on_request_vote")
def votes_for_an_older_term(server: Raft, request: RequestVote, sender: Address) -> None:
    """The server treats a RequestVote from an older term as a request for its current term."""
    term = max(request.term, server.current_term)
    on_request_vote(server, structs.replace(request, term=term), sender)


@mutant("RF-L1", replaces="election:has_recent_leader")
def candidate_denies_pre_votes(server: Raft) -> bool:
    """The server denies pre-votes while it seeks pre-votes or votes itself, although it has no leader."""
    return bool(server.pre_votes or server.votes) or has_recent_leader(server)
