"""Right servers of another build: other patience, more messages, more syncs, other files, earlier snapshots."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.mutants import Variants
from labs.lab2_log import election, members, persistence, reads, replication, snapshots
from labs.lab2_log.quorum import (
    AddServer,
    AppendEntries,
    Command,
    Entry,
    PreVote,
    RemoveServer,
    Request,
    RequestVote,
)
from labs.lab2_log.raft import Raft
from labs.lab2_log.raft_log import RaftLog
from labs.lab2_log.raft_state import Election, Heartbeat, QuorumCheck, Reading, Server

elections, entries, files, short = Variants("D1"), Variants("D2"), Variants("D3"), Variants("D4")
changes = Variants("D5")

_stand = election.stand
_on_pre_vote = election.on_pre_vote
_on_append_entries = replication.on_append_entries
_make_durable = persistence.make_durable
_save_entries = persistence.save_entries
_load = persistence.load
_save_snapshot = persistence.save_snapshot
_compact = snapshots.compact
_begin_leadership = replication.begin_leadership
_advance_commit = replication.advance_commit
_send_snapshot = snapshots.send_snapshot
_on_read = reads.on_read
_changed = members.changed
_on_change = members.on_change
_on_commit = members.on_commit


@elections(replaces="election:be_patient")
def patient(server: Server) -> None:
    """Waits for a time from the upper half of what it may wait."""
    least, most = server.config.election
    server.set_timer(Election(), server.random.randint((least + most) // 2, most))


@elections(replaces="election:on_pre_vote")
def says_it_twice(server: Server, request: PreVote, sender: Address) -> None:
    """Answers each PreVote twice, in case the first answer is lost."""
    _on_pre_vote(server, request, sender)
    _on_pre_vote(server, request, sender)


@entries(replaces="replication:on_append_entries")
def answers_twice(server: Server, request: AppendEntries, sender: Address) -> None:
    """Answers each AppendEntries twice, in case the first answer is lost."""
    _on_append_entries(server, request, sender)
    _on_append_entries(server, request, sender)


@files(replaces="persistence:make_durable")
def syncs_twice(server: Server) -> None:
    """Syncs what is synced once more."""
    _make_durable(server)
    _make_durable(server)


@files(replaces="persistence:save_ballot")
def a_new_file_for_each_vote(server: Server) -> None:
    """Writes a new file, whole, whenever the term or the vote changes."""
    _save_snapshot(server)


@short(replaces="snapshots:compact")
def early_snapshots(server: Server) -> None:
    """Takes a snapshot at each entry that is executed, where snapshots are wanted."""
    log = server.raft_log
    if server.config.snapshot_after is not None and server.applied > log.base_index:
        server.snapshot = persistence.copied(server.kv)
        log.forget(server.applied, log.term_at(server.applied))
        persistence.save_snapshot(server)


@short()
class LooksAgain(Raft):
    """Thinks of a snapshot at each heartbeat, too."""

    def on_heartbeat(self, timer: Heartbeat) -> None:
        super().on_heartbeat(timer)
        snapshots.compact(self)


@elections()
class StepsDownInTime(Raft):
    """Looks at each heartbeat whether a majority has answered for the longest election time-out."""

    lately: list[set[Address]]
    """Who answered in each of the last heartbeats."""

    def on_start(self) -> None:
        self.lately = []
        super().on_start()

    def on_quorum_check(self, timer: QuorumCheck) -> None:
        heartbeat, longest = self.config.heartbeat, self.config.election[1]
        self.lately = [*self.lately, self.answered][-longest // heartbeat :]
        self.answered = set().union(*self.lately)
        super().on_quorum_check(timer)
        if self.role == "leader":
            self.set_timer(QuorumCheck(), heartbeat)
        else:
            self.lately = []


@elections(replaces="election:stand")
def wants_each_vote_twice(server: Server) -> None:
    """Asks each of the others for its vote in two messages."""
    _stand(server)
    log = server.raft_log
    for peer in server.peers:
        server.send(peer, RequestVote(server.term, log.last_index, log.last_term))


@entries(replaces="replication:earlier")
def from_the_beginning(log: RaftLog, index: int) -> int:
    """A follower that lacks an entry asks for all that its log begins with."""
    return log.base_index


@entries(replaces="replication:begin_leadership")
def begins_twice(server: Server) -> None:
    """Begins its term with two entries that are empty."""
    _begin_leadership(server)
    replication.propose(server, Entry(server.term))


@entries(replaces="replication:advance_commit")
def tells_at_once(server: Server) -> None:
    """Tells all followers at once what is committed."""
    before = server.commit
    _advance_commit(server)
    if server.role == "leader" and server.commit > before:
        replication.broadcast(server)


@files(replaces="persistence:save_entries")
def saves_more_than_it_must(server: Server, first: int) -> None:
    """Writes three entries again that stand before those that are new."""
    _save_entries(server, max(server.raft_log.base_index + 1, first - 3))


@files(replaces="persistence:load")
def a_new_file_at_each_start(server: Server) -> None:
    """Writes all that it has read into a new file."""
    _load(server)
    _save_snapshot(server)


@short(replaces="snapshots:send_snapshot")
def sends_it_twice(server: Server, peer: Address) -> None:
    """Sends each snapshot in two messages, in case the first is lost."""
    _send_snapshot(server, peer)
    _send_snapshot(server, peer)


@short(replaces="reads:on_read")
def leaves_out_rounds(server: Server, command: Command, client: Address) -> None:
    """Each second number of a round is left out."""
    server.round += 1
    _on_read(server, command, client)


@short(replaces="reads:on_read")
def reads_with_the_next_heartbeat(server: Server, command: Command, client: Address) -> None:
    """Sends nothing for a read: its round begins with the next message that goes out anyway."""
    if all(reading.command != command for reading in server.readings):
        server.round += 1
        index = max(server.commit, server.began)
        server.readings.append(Reading(client, command, index, server.round))
        reads.answer(server)


@changes(replaces="members:changed")
def newcomers_first(
    before: tuple[Address, ...], operation: AddServer | RemoveServer
) -> tuple[Address, ...] | None:
    """Names the newest member first."""
    after = _changed(before, operation)
    return after if after is None else tuple(sorted(after, key=lambda member: member in before))


@changes(replaces="members:on_change")
def an_empty_entry_first(server: Server, command: Command, client: Address) -> None:
    """Writes an empty entry before each change."""
    if members.is_on_firm_ground(server):
        replication.propose(server, Entry(server.term))
    _on_change(server, command, client)


@changes(replaces="members:on_commit")
def a_snapshot_of_each_change(server: Server) -> None:
    """Takes a snapshot whenever something is executed, where snapshots are wanted: it says who the members are."""
    _on_commit(server)
    early_snapshots(server)


@changes()
class KeepsWhoWaits(Raft):
    """A change that cannot begin now begins with a heartbeat, also if nobody asks again."""

    later: list[tuple[Request, Address]]

    def on_start(self) -> None:
        self.later = []
        super().on_start()

    def on_request(self, request: Request, client: Address) -> None:
        super().on_request(request, client)
        command = request.command
        is_change = isinstance(command.operation, AddServer | RemoveServer)
        if is_change and self.role == "leader" and not members.is_on_firm_ground(self):
            self.later.append((request, client))

    def on_heartbeat(self, timer: Heartbeat) -> None:
        super().on_heartbeat(timer)
        later, self.later = self.later, []
        for request, client in later:
            self.on_request(request, client)
