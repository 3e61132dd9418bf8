"""Correct variants for part D2, with extra messages, extra log entries or delayed execution."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS, SECOND, Address, Message, Timer
from distlab.grade.mutants import Variants
from labs.lab2_log import persistence, replication
from labs.lab2_log.quorum import (
    AppendEntries,
    AppendReply,
    Change,
    Entry,
    Request,
)
from labs.lab2_log.raft import Raft
from labs.lab2_log.raft_log import RaftLog
from labs.lab2_log.raft_state import Heartbeat, Server

variant = Variants("D2")

_on_append_entries = replication.on_append_entries
_begin_leadership = replication.begin_leadership
_advance_commit = replication.advance_commit
_commit_to = replication.commit_to
_on_request = replication.on_request
_send_entries = replication.send_entries
_on_heartbeat = replication.on_heartbeat


@variant(replaces="replication:on_append_entries")
def answers_twice(server: Server, request: AppendEntries, sender: Address) -> None:
    """Replies to each AppendEntries twice, in case the first reply is lost."""
    _on_append_entries(server, request, sender)
    _on_append_entries(server, request, sender)


@variant(replaces="replication:reject_hint")
def from_the_beginning(log: RaftLog, index: int) -> int:
    """Makes a follower that rejects an AppendEntries ask for all entries after its snapshot."""
    return log.base_index


@variant(replaces="replication:begin_leadership")
def begins_twice(server: Server) -> None:
    """Begins each term as leader with two no-op entries."""
    _begin_leadership(server)
    replication.propose(server, Entry(server.current_term))


@variant(replaces="replication:advance_commit")
def tells_at_once(server: Server) -> None:
    """Sends a new commit index to all followers immediately."""
    before = server.commit_index
    _advance_commit(server)
    if server.role == "leader" and server.commit_index > before:
        replication.broadcast(server)


@variant(replaces="replication:commit_to")
def executes_a_message_later(server: Server, index: int) -> None:
    """Makes a follower apply a committed entry only when the next message arrives."""
    known = max(index, server.commit_index)
    due = known if server.role == "leader" else server.commit_index
    server.commit_index = server.last_applied
    _commit_to(server, due)
    server.commit_index = known


@variant(replaces="replication:on_request")
def logs_each_repetition(server: Server, request: Request, client: Address) -> None:
    """Appends every retry of a write to the log, and leaves duplicate detection to the state machine."""
    command = request.command
    if server.role == "leader" and isinstance(command.operation, Change):
        server.pending_commands[command.session, command.seq] = client
        replication.propose(server, Entry(server.current_term, command))
    else:
        _on_request(server, request, client)


@variant(replaces="replication:send_entries")
def repeats_what_is_open(server: Server, peer: Address) -> None:
    """Resends all unacknowledged entries in each message, which compensates for lost messages.

    It does so only if they fit into one message. Otherwise, each duplicated reply would cause more messages.
    """
    progress, log = server.progress_of(peer), server.raft_log
    if progress.match >= max(1, log.base_index, log.last_index - server.config.batch):
        progress.next = progress.match + 1
    _send_entries(server, peer)


@variant(replaces="replication:on_heartbeat")
def beats_unevenly(server: Server) -> None:
    """Sends heartbeats at random intervals of at most ``config.heartbeat``."""
    _on_heartbeat(server)
    longest = server.config.heartbeat
    server.set_timer(Heartbeat(), server.random.randint(longest // 2, longest))


@variant(replaces="replication:on_heartbeat")
def beats_as_often_as_allowed(server: Server) -> None:
    """Sends 45 heartbeats per second, which is the limit of RF-C3."""
    _on_heartbeat(server)
    server.set_timer(Heartbeat(), min(server.config.heartbeat, SECOND // 45 + 1))


@variant()
class KeepsEarlyRequests(Raft):
    """Keeps the last requests that it rejected, and handles them again whenever a request changes its log.

    It also truncates its log at a conflicting ``prev_index``. As leader, it does not append a retry of an inherited
    entry.
    """

    early: tuple[AppendEntries, ...] = ()

    def on_append_entries(self, request: AppendEntries, sender: Address) -> None:
        log, index = self.raft_log, request.prev_index
        before = (log.last_term, log.last_index)
        super().on_append_entries(request, sender)
        if request.term != self.current_term:
            return
        if log.has(index) and log.term_at(index) != request.prev_term:
            log.truncate_from(index)
            persistence.save_entries(self, index)
        if index > log.last_index:
            self.early = (*self.early[-2:], request)
        elif before != (log.last_term, log.last_index):
            early, self.early = self.early, ()
            for kept in early:
                if kept.term == self.current_term:
                    super().on_append_entries(kept, sender)

    def on_request(self, request: Request, client: Address) -> None:
        log, command = self.raft_log, request.command
        if self.role == "leader" and self.last_applied < self.no_op_index:
            unapplied = log.entries_after(self.last_applied, len(log.entries))
            if any(entry.command == command for entry in unapplied):
                self.pending_commands[command.session, command.seq] = client
        super().on_request(request, client)


@variant()
class UsesAllThatItKnows(Raft):
    """Acknowledges all committed entries, as etcd does, and its whole log if that ends in the leader's term.

    As leader, it commits an entry of an earlier term once every server has stored it (§5.4.2).
    """

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, AppendReply) and message.success:
            log = self.raft_log
            known = log.last_index if log.last_term == self.current_term else self.commit_index
            message = replace(message, match=max(message.match, known))
        super().send(to, message)

    def on_append_reply(self, reply: AppendReply, sender: Address) -> None:
        super().on_append_reply(reply, sender)
        if self.role == "leader" and not self.raft_log.changes:
            stored = [self.progress_of(peer).match for peer in self.peers]
            replication.commit_to(self, min([self.persisted_index, *stored]))


class Acknowledge(Timer, frozen=True):
    """The timer for sending the acknowledgement that is held."""


class Apply(Timer, frozen=True):
    """The timer with which a follower commits and applies the entries up to ``index``."""

    index: int


@variant()
class FollowsLazily(Raft):
    """Holds an acknowledgement for 2 ms or until its next message, and follows the leader's commits 100 ms late."""

    held: tuple[Address, AppendReply] | None = None
    known_commit: int = 0

    def send(self, to: Address, message: Message) -> None:
        self.on_acknowledge(Acknowledge())
        if isinstance(message, AppendReply) and message.success:
            self.held = (to, message)
            self.set_timer(Acknowledge(), 2 * MS)
        else:
            super().send(to, message)

    def on_acknowledge(self, timer: Acknowledge) -> None:
        if self.held is not None:
            super().send(*self.held)
            self.held = None

    def on_append_entries(self, request: AppendEntries, sender: Address) -> None:
        super().on_append_entries(replace(request, commit=0), sender)
        if self.held is not None:
            index = min(request.commit, self.held[1].match)
            if index > self.known_commit:
                self.known_commit = index
                self.set_timer(Apply(index), 100 * MS)

    def on_apply(self, timer: Apply) -> None:
        replication.commit_to(self, timer.index)


class SendOutbox(Timer, frozen=True):
    pass


@variant()
class EmptiesItsOutboxPeriodically(Raft):
    """Sends all its messages from a timer that fires every 4 ms."""

    unsent: list[tuple[Address, Message]]

    def on_start(self) -> None:
        self.unsent = []
        self.set_timer(SendOutbox(), 4 * MS)
        super().on_start()

    def send(self, to: Address, message: Message) -> None:
        self.unsent.append((to, message))

    def on_send_outbox(self, timer: SendOutbox) -> None:
        self.set_timer(timer, 4 * MS)
        for to, message in self.unsent:
            super().send(to, message)
        self.unsent.clear()
