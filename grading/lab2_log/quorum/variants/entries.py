"""Correct variants for part D2, with extra messages, extra log entries or delayed execution."""

from __future__ import annotations

from distlab.core import SECOND, Address
from distlab.grade.mutants import Variants
from labs.lab2_log import replication
from labs.lab2_log.quorum import (
    AppendEntries,
    Change,
    Entry,
    Request,
)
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
