"""ReadIndex: linearizable reads without an entry in the log (part D4; §8, thesis §6.4).

Theory of operation. A leader cannot simply answer from its state: it may have been replaced and not know
it, and at the beginning of its term it does not know what its predecessors committed. So it notes a read
index (its commit index, at least that of its own no-op), asks a majority whether they still follow it, and
answers when both are done::

    read comes ──> read index 7 ──> heartbeats, round 3 ──> a majority has answered round 3 ─┐
                                    entries up to 7 are executed ────────────────────────────┴─> answer

The round must begin *after* the read came. No clock is used, so none can be wrong.
"""

from __future__ import annotations

from distlab.core import Address
from labs.lab2_log import election, replication
from labs.lab2_log.quorum import AppendReply, Command, Get, Reply
from labs.lab2_log.raft_state import Reading, Server
from labs.lab2_log.store import execute


def on_read(server: Server, command: Command, client: Address) -> None:
    """A client asks this leader to read."""
    # BEGIN SOLUTION D4: note what must be executed and who must answer; ask the others
    if any(reading.command == command for reading in server.readings):
        return  # it asks again, and its round is under way
    server.round += 1
    index = max(server.commit, server.began)
    server.readings.append(Reading(client, command, index, server.round))
    replication.broadcast(server)
    answer(server)
    # END SOLUTION


def on_round(server: Server, reply: AppendReply, sender: Address) -> None:
    """Record the newest round that a follower has acknowledged in this term."""
    # BEGIN SOLUTION D4: record the round if the reply proves that it is from this term; answer the reads that are ready
    # A follower also rejects requests from earlier terms, and that rejection carries the follower's current term
    # with the round of the old request. Rounds restart at 0 after a crash, so that round can be ahead of ours and
    # would confirm reads that have not even arrived. Only a request from this term can succeed.
    if server.role == "leader" and reply.success:
        progress = server.progress_of(sender)
        progress.round = max(progress.round, reply.round)
        answer(server)
    # END SOLUTION


def answer(server: Server) -> None:
    """Answer the reads whose round a majority has answered and whose read index is executed."""
    # BEGIN SOLUTION D4: those whose round a majority has answered and whose index is executed
    left = []
    for reading in server.readings:
        confirmed = {p for p, known in server.progress.items() if known.round >= reading.round}
        is_confirmed = election.is_majority(server, confirmed | {server.address})
        if is_confirmed and server.applied >= reading.index:
            command = reading.command
            assert isinstance(command.operation, Get)
            result = execute(server.kv.items, command.operation)
            server.send(reading.client, Reply(command.session, command.seq, result))
        else:
            left.append(reading)
    server.readings = left
    # END SOLUTION


def end_leadership(server: Server) -> None:
    """Tell the clients of waiting reads to ask the next leader."""
    # BEGIN SOLUTION D4: send those that wait away
    readings, server.readings = server.readings, []
    for reading in readings:
        command = reading.command
        replication.send_away(server, command.session, command.seq, reading.client)
    # END SOLUTION
