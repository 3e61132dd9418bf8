"""Mutants for edge cases of parts D1 and D2: clusters of one or four servers, persistence, snapshots, reads and
clients.
"""

from __future__ import annotations

from msgspec import structs

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab2_log import election, replication
from labs.lab2_log.quorum import AppendEntries, AppendReply, Entry, RequestVote
from labs.lab2_log.raft import Raft
from labs.lab2_log.raft_log import RaftLog

mutant = Mutants("D2")

become_follower = election.become_follower
is_majority = election.is_majority
begin_leadership = replication.begin_leadership
send_entries = replication.send_entries
on_request_vote = election.on_request_vote


@mutant("RF-S3", replaces="replication:on_append_entries")
def takes_and_does_not_save(server: Raft, request: AppendEntries, sender: Address) -> None:
    """The follower appends entries without persisting them, so a crash loses entries that it has acknowledged."""
    log, prev = server.raft_log, request.prev_index
    if prev > log.last_index or (log.has(prev) and log.term_at(prev) != request.prev_term):
        hint = replication.reject_hint(log, prev)
        server.send(sender, AppendReply(server.current_term, False, hint, request.round))
        return
    agreed = replication.count_matching_entries(log, prev, request.entries)
    if agreed < len(request.entries):
        log.truncate_from(prev + agreed + 1)
        log.append(request.entries[agreed:])
    match = prev + len(request.entries)
    replication.commit_to(server, min(request.commit, match))
    server.send(sender, AppendReply(server.current_term, True, match, request.round))


@mutant("RF-S3", replaces="replication:count_matching_entries")
def what_is_gone_conflicts(log: RaftLog, prev_index: int, entries: tuple[Entry, ...]) -> int:
    """The follower treats entries that it has compacted into a snapshot as missing, and appends them again at the
    wrong index.
    """
    agreed = 0
    for index, entry in enumerate(entries, prev_index + 1):
        if not log.has(index) or log.term_at(index) != entry.term:
            break
        agreed += 1
    return agreed


@mutant("RF-L3", replaces="replication:send_entries", fails_with="stuck")
def passes_over_what_is_gone(server: Raft, peer: Address) -> None:
    """When a follower needs compacted entries, the leader sends the remaining entries instead of a snapshot, so the
    two exchange requests and rejections forever.
    """
    progress, base = server.progress_of(peer), server.raft_log.base_index
    progress.next = max(progress.next, base + 1)
    send_entries(server, peer)


@mutant("RF-S7", replaces="replication:begin_leadership")
def forgets_where_it_began(server: Raft) -> None:
    """The leader does not record the index of its no-op, so it serves reads before it knows which entries earlier
    leaders committed.
    """
    begin_leadership(server)
    server.no_op_index = 0


@mutant("RF-L1", replaces="replication:redirect_client")
def sends_nobody_away(server: Raft, session: str, seq: int, client: Address) -> None:
    """A follower that knows the leader does not redirect clients to it."""


@mutant("RF-S1", replaces="election:is_majority", part="D1")
def half_of_four(server: Raft, voters: set[Address]) -> bool:
    """A candidate treats exactly half of the votes as a majority, which is wrong for a cluster of four."""
    return 2 * len(voters.intersection(server.members)) >= len(server.members)


@mutant("RF-S4", replaces="replication:majority_commit_index")
def half_of_four_logs(match: list[int], log: RaftLog, term: int, commit: int) -> int:
    """The leader commits an entry once half of the servers have it, which is not a majority in a cluster of four."""
    index = sorted(match, reverse=True)[(len(match) - 1) // 2]
    return index if index > commit and log.term_at(index) == term else commit


@mutant("RF-L1", replaces="election:is_majority", part="D1")
def needs_company(server: Raft, voters: set[Address]) -> bool:
    """A candidate checks for a majority only when a reply arrives, so a single-server cluster never elects a
    leader.
    """
    return len(voters) > 1 and is_majority(server, voters)


@mutant("RF-L1", replaces="election:become_follower", part="D1")
def goes_without_a_word(server: Raft, leader: Address | None) -> None:
    """A leader that steps down keeps its pending client requests, so it later ignores their retries as already in
    progress.
    """
    server.role = "follower"
    become_follower(server, leader)


@mutant("RF-C3", replaces="replication:send_entries")
def all_in_one_message(server: Raft, peer: Address) -> None:
    """The leader sends a follower all missing entries in one AppendEntries, ignoring ``config.batch``."""
    config = server.config
    server.config = structs.replace(config, batch=len(server.raft_log.entries))
    send_entries(server, peer)
    server.config = config


@mutant("RF-S4", replaces="election:on_request_vote", part="D1")
def repeats_vote_in_a_new_term(server: Raft, request: RequestVote, sender: Address) -> None:
    """The voter does not compare logs for the candidate that it last voted for, even if the term is new."""
    if server.voted_for == sender:
        log = server.raft_log
        request = RequestVote(request.term, log.last_index, log.last_term)
    on_request_vote(server, request, sender)


@mutant("RF-S3")
class AppendsEarlyRequestUnchecked(Raft):
    """The follower keeps a request that came early, and appends it after the next request even if a gap remains."""

    early: AppendEntries | None = None

    def on_append_entries(self, request: AppendEntries, sender: Address) -> None:
        super().on_append_entries(request, sender)
        log, early = self.raft_log, self.early
        if request.prev_index > log.last_index:
            if request.entries and early is None:
                self.early = request
            return
        self.early = None
        if early is not None and early.prev_index >= log.last_index:
            moved = structs.replace(early, prev_index=log.last_index, prev_term=log.last_term)
            super().on_append_entries(moved, sender)


@mutant("RF-S4", replaces="election:is_up_to_date", part="D1")
def packs_term_and_index(last_term: int, last_index: int, log: RaftLog) -> bool:
    """The voter compares logs by one number, in which 1,000 entries outweigh a term."""
    return 1_000 * last_term + last_index >= 1_000 * log.last_term + log.last_index
