"""Bugs of part D1: votes that are given twice, counted twice, forgotten; leaders that will not go."""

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
stand_once = election.stand
start_again = election.start
on_pre_vote = election.on_pre_vote
on_pre_vote_reply = election.on_pre_vote_reply
on_quorum_check = election.on_quorum_check
on_timeout = election.on_timeout
obeys = election.obeys
on_vote_reply = election.on_vote_reply


@mutant("RF-S6", replaces="election:enter", code="m2", source="raft-java #57")
def votes_in_memory(server: Raft, term: int, voted_for: Address | None) -> None:
    """Terms are saved, votes are not: after a crash a server votes once more in the same term."""
    if (term, voted_for) != (server.term, server.voted_for):
        if term != server.term:
            server.leader, server.heard_at = None, None
        is_new = term != server.term
        server.term, server.voted_for = term, voted_for
        if is_new:
            server.voted_for = None
            persistence.save_ballot(server)
            server.voted_for = voted_for


@mutant("RF-S6", replaces="election:enter")
def terms_in_memory(server: Raft, term: int, voted_for: Address | None) -> None:
    """A vote is saved, with its term; a term that one merely hears of is not."""
    if (term, voted_for) != (server.term, server.voted_for):
        if term != server.term:
            server.leader, server.heard_at = None, None
        server.term, server.voted_for = term, voted_for
        if voted_for is not None:
            persistence.save_ballot(server)


@mutant("RF-S6", replaces="election:on_request_vote")
def votes_for_everyone(server: Raft, request: RequestVote, sender: Address) -> None:
    """Votes for every candidate of a term whose log is up to date, as often as it is asked."""
    election.catch_up(server, request.term)
    granted = request.term == server.term and election.is_up_to_date(
        request.last_term, request.last_index, server.raft_log
    )
    if granted and server.role == "follower":
        election.enter(server, server.term, sender)
        election.be_patient(server)
    server.send(sender, VoteReply(server.term, granted and server.role == "follower"))


@mutant("RF-L1", replaces="election:on_request_vote")
def refuses_repeats(server: Raft, request: RequestVote, sender: Address) -> None:
    """Voted is voted: the candidate that has the vote is refused when it asks again: what if the answer is lost?"""
    election.catch_up(server, request.term)
    granted = (
        request.term == server.term
        and server.voted_for is None
        and election.is_up_to_date(request.last_term, request.last_index, server.raft_log)
    )
    if granted:
        election.enter(server, server.term, sender)
        election.be_patient(server)
    server.send(sender, VoteReply(server.term, granted))


@mutant("RF-S4", replaces="election:is_up_to_date", code="m8")
def longer_log_wins(last_term: int, last_index: int, log: RaftLog) -> bool:
    """Up to date is who has the longer log, whatever stands in it."""
    return last_index >= log.last_index


@mutant("RF-S4", replaces="election:is_up_to_date")
def any_log_will_do(last_term: int, last_index: int, log: RaftLog) -> bool:
    """Votes for whoever asks first: a candidate without the committed entries wins, and overwrites them."""
    return True


@mutant("RF-S4", replaces="election:is_up_to_date")
def later_term_wins(last_term: int, last_index: int, log: RaftLog) -> bool:
    """Compares last terms, and not the lengths where they are equal."""
    return last_term >= log.last_term


@mutant("RF-S1", replaces="election:on_vote_reply", code="m4", source="little-raft #44")
def stale_votes(server: Raft, reply: VoteReply, sender: Address) -> None:
    """Counts a vote that was given in an earlier term."""
    election.catch_up(server, reply.term)
    if server.role == "candidate" and reply.granted:
        server.votes.add(sender)
        if election.is_majority(server, server.votes):
            election.become_leader(server)


@mutant("RF-S1", replaces="election:on_vote_reply")
def votes_not_voters(server: Raft, reply: VoteReply, sender: Address) -> None:
    """Counts answers, not those who answered: a vote that arrives three times is three votes."""
    election.catch_up(server, reply.term)
    if server.role == "candidate" and reply.granted and reply.term == server.term:
        server.votes.add(Address(f"{sender}, number {len(server.votes)}"))
        if 2 * len(server.votes) > len(server.members):
            election.become_leader(server)


@mutant("RF-S1", replaces="election:on_vote_reply")
def refusals_count(server: Raft, reply: VoteReply, sender: Address) -> None:
    """Counts everybody who answers."""
    election.catch_up(server, reply.term)
    if server.role == "candidate" and reply.term == server.term:
        server.votes.add(sender)
        if election.is_majority(server, server.votes):
            election.become_leader(server)


@mutant("RF-S1", replaces="election:is_majority")
def half_is_enough(server: Raft, voters: set[Address]) -> bool:
    """Takes half of the servers for a majority."""
    return len(voters) >= max(1, len(server.config.members) // 2)


@mutant("RF-S6", replaces="election:stand", code="m5", source="nebula #3415")
def own_vote_not_noted(server: Raft) -> None:
    """Counts its own vote, but does not note that it gave it: another candidate of the term gets it, too."""
    stand_once(server)
    if server.role == "candidate":
        election.enter(server, server.term, None)


@mutant("RF-S1")
class KeepsOldVotes(Raft):
    """Stands again, and still counts those who voted for it in an earlier term."""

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
    """Whoever has ever answered this leader is taken to hear it for ever."""
    if election.is_majority(server, server.answered | {server.address}):
        server.set_timer(QuorumCheck(), server.config.election[1])
    else:
        election.become_follower(server, None)


@mutant("RF-L1", replaces="election:on_quorum_check")
def one_answer_is_a_quorum(server: Raft) -> None:
    """Leads on as long as any follower answers. Of three servers that is a majority, of five it is not."""
    if server.answered:
        server.answered = set(server.peers)
    on_quorum_check(server)


@mutant("RF-S6", replaces="election:stand")
def own_vote_in_memory(server: Raft) -> None:
    """Saves its term when it stands, and not that it voted for itself."""
    election.enter(server, server.term + 1, None)
    server.voted_for = server.address
    server.role, server.leader = "candidate", None
    server.pre_votes, server.votes = set(), {server.address}
    election.be_patient(server)
    log = server.raft_log
    for peer in server.peers:
        server.send(peer, RequestVote(server.term, log.last_index, log.last_term))


@mutant("RF-S6", replaces="election:become_follower", code="m7", source="xraft #29")
def vote_lost_in_defeat(server: Raft, leader: Address | None) -> None:
    """A candidate that meets the leader of its term follows it, and forgets whom it voted for: itself."""
    if server.role == "candidate":
        election.enter(server, server.term, None)
    become_follower(server, leader)


@mutant("RF-L4", replaces="election:on_timeout", source="Ongaro 2014, section 9.6")
def no_pre_vote(server: Raft) -> None:
    """Stands at once: whoever was cut off comes back with a later term, and deposes a leader that did nothing wrong."""
    election.stand(server)


@mutant("RF-L4", replaces="election:on_pre_vote")
def pre_votes_raise_terms(server: Raft, request: PreVote, sender: Address) -> None:
    """Enters the term that it is asked about: the question does the harm that it was invented to prevent."""
    granted = (
        request.term > server.term
        and election.is_up_to_date(request.last_term, request.last_index, server.raft_log)
        and not election.has_leader(server)
    )
    election.catch_up(server, request.term)
    server.send(sender, PreVoteReply(server.term, request.term, granted))


@mutant("RF-S1", replaces="election:stand")
def pre_votes_are_votes(server: Raft) -> None:
    """Whoever would vote for me has voted for me: the pre-votes are kept, and a majority of them leads."""
    willing = set(server.pre_votes)
    stand_once(server)
    if server.role == "candidate":
        server.votes = willing if len(server.config.members) > 3 else server.votes
        if election.is_majority(server, server.votes):
            election.become_leader(server)


@mutant("RF-L4", replaces="election:has_leader")
def helps_rivals(server: Raft) -> bool:
    """Would vote for anybody with a good log, also while it hears its leader."""
    return False


@mutant("RF-L4", replaces="election:on_pre_vote_reply")
def old_pre_votes(server: Raft, reply: PreVoteReply, sender: Address) -> None:
    """Counts an answer to any question that it ever asked."""
    election.catch_up(server, reply.term)
    if reply.granted and server.role != "leader":
        server.pre_votes |= {sender, server.address}
        if election.is_majority(server, server.pre_votes):
            election.stand(server)


@mutant("RF-L1", replaces="election:on_quorum_check", source="Ongaro 2014, section 6.2")
def never_checks(server: Raft) -> None:
    """A leader leads until it hears of a later term. If nobody can answer it, nobody can tell it."""


@mutant("RF-L1", replaces="election:be_patient")
def same_patience(server: Raft) -> None:
    """All wait equally long, so all stand at once, vote for themselves, and wait equally long."""
    server.set_timer(Election(), server.config.election[0])


@mutant("RF-L4", replaces="election:be_patient")
def impatient(server: Raft) -> None:
    """Waits for as long as a heartbeat, not for as long as an election time-out."""
    server.set_timer(Election(), server.random.randint(40_000, 75_000))


@mutant("RF-L1", replaces="election:on_timeout")
def asks_once(server: Raft) -> None:
    """Does not set its timer again when it asks: if its question is lost, it waits for ever."""
    server.role, server.leader = "follower", None
    server.pre_votes, server.votes = {server.address}, set()
    log = server.raft_log
    for peer in server.peers:
        server.send(peer, PreVote(server.term + 1, log.last_index, log.last_term))


@mutant("RF-S1", replaces="election:start", code="m14", source="KAFKA-10527")
def leads_again(server: Raft) -> None:
    """Finds after a crash that it voted for itself, and goes on as the leader of that term."""
    start_again(server)
    if server.voted_for == server.address:
        server.commit = server.applied
        election.become_leader(server)


@mutant("RF-S6", replaces="election:is_answer_to_leader")
def will_not_go(server: Raft, term: int, sender: Address) -> bool:
    """A leader takes no notice of later terms in the answers to it."""
    if server.role != "leader":
        return False
    server.answered.add(sender)
    return True


@mutant("RF-L1", replaces="election:on_pre_vote_reply", source="etcd #8501")
def learns_nothing_from_refusals(server: Raft, reply: PreVoteReply, sender: Address) -> None:
    """Does not look at the term of a refusal. With the longest log, in an old term, it asks in vain, and others too."""
    is_open = bool(server.pre_votes) and reply.asked == server.term + 1
    if is_open and reply.granted:
        server.pre_votes.add(sender)
        if election.is_majority(server, server.pre_votes):
            election.stand(server)


@mutant("RF-L1", replaces="election:on_pre_vote")
def patient_when_asked(server: Raft, request: PreVote, sender: Address) -> None:
    """Waits anew whenever it would vote for somebody: one who asks, and never stands, holds up everybody."""
    on_pre_vote(server, request, sender)
    if not election.has_leader(server):
        election.be_patient(server)


@mutant("RF-L4", replaces="election:has_leader")
def helps_while_it_leads(server: Raft) -> bool:
    """Looks when it has heard a leader last. One that leads has heard none, and would vote for another."""
    lately = server.monotonic() - server.config.election[0]
    return server.heard_at is not None and server.heard_at > lately


@mutant("RF-L4", replaces="election:has_leader")
def soon_forgets_its_leader(server: Raft) -> bool:
    """Would vote for another one when it has heard its leader for no longer than a heartbeat takes."""
    lately = server.monotonic() - server.config.heartbeat
    return server.role == "leader" or (server.heard_at is not None and server.heard_at > lately)


@mutant("RF-L4", replaces="election:on_pre_vote_reply")
def old_answers_count(server: Raft, reply: PreVoteReply, sender: Address) -> None:
    """Takes a late answer to the question for an earlier term for one to the question that is open."""
    on_pre_vote_reply(server, structs.replace(reply, asked=server.term + 1), sender)


@mutant("RF-L4", replaces="election:on_quorum_check")
def steps_down_at_once(server: Raft) -> None:
    """Steps down when no majority has answered since the last heartbeat."""
    on_quorum_check(server)
    if server.role == "leader":
        server.set_timer(QuorumCheck(), server.config.heartbeat)


@mutant("RF-S4", replaces="election:is_answer_to_leader")
def answers_of_old(server: Raft, term: int, sender: Address) -> bool:
    """Counts an answer that was given in an earlier term: since then the follower's log may have been cut."""
    election.catch_up(server, term)
    if server.role != "leader":
        return False
    server.answered.add(sender)
    return True


@mutant("RF-S6", replaces="election:obeys")
def obeys_everybody(server: Raft, term: int, sender: Address) -> bool:
    """Takes entries from a leader of an earlier term, too."""
    return obeys(server, max(term, server.term), sender)


@mutant("RF-S6", replaces="election:on_timeout")
def time_out_frees_the_vote(server: Raft) -> None:
    """Clears its vote at the time-out, as before there were pre-votes: but now the term stays the same."""
    server.voted_for = None
    on_timeout(server)


@mutant("RF-L1")
class HeardByTheWallClock(Raft):
    """Asks the wall clock how long ago it heard a leader: once that is set back, it grants no pre-vote for long."""

    def monotonic(self) -> int:
        return self.now()


@mutant("RF-S6", replaces="election:on_vote_reply")
def deaf_to_refusals(server: Raft, reply: VoteReply, sender: Address) -> None:
    """Looks at the votes that it gets, and not at the term of a refusal: it stays in a term that is over."""
    if reply.granted:
        on_vote_reply(server, reply, sender)


@mutant("RF-L4", replaces="election:on_timeout")
def leader_counts_late_pre_votes(server: Raft) -> None:
    """Stays a candidate while it asks for pre-votes. If it then wins, a late pre-vote starts another election."""
    role, votes, term = server.role, server.votes, server.term
    on_timeout(server)
    if server.term == term:
        server.role, server.votes = role, votes
