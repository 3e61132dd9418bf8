"""Membership changes, one server at a time (part D5; thesis chapter 4).

Theory of operation. Who belongs to the cluster stands in its log, and the newest entry that says so counts
from the moment in which it is *in the log*, committed or not (§4.1): majorities of votes, of answers and of
logs are taken among those. Servers may differ about it for a while. If one server is added or removed at a
time, a majority of the old ones and a majority of the new ones still share a server, and nothing is lost.
That argument takes two successive configurations. So a leader begins a change only if the change before is
committed, and an entry of the leader's own term, too. Without the second condition two leaders, each with
an uncommitted change of its own, use configurations whose majorities need not meet (Ongaro, raft-dev, July
2015)::

    S1..S4                  majority 3
    S1..S5  by leader S1    majority 3: S1 S4 S5      no server in common: two entries are
    S1..S3  by leader S2    majority 2: S2 S3         committed at one index

A leader may be the one that is removed. It leads until that is committed, and counts itself no more
(§4.2.2). Whoever was removed need not hear of it: it stands again and again, and pre-votes see to it
that nobody is disturbed (§4.2.3).
"""

from __future__ import annotations

from distlab.core import Address
from labs.lab2_log import election, replication
from labs.lab2_log.quorum import AddServer, Command, Entry, RemoveServer
from labs.lab2_log.raft_state import Server


def in_effect(server: Server) -> tuple[Address, ...]:
    """The members in effect: those of the newest change in this server's log, committed or not."""
    # BEGIN SOLUTION D5: the newest that is in the log counts; the config, where nothing is
    return server.raft_log.members_at(server.raft_log.last_index) or server.config.members
    # END SOLUTION


def may_stand(server: Server) -> bool:
    """Whether this server may ask for votes: it is a member, or its removal is not committed yet (§4.2.2)."""
    # BEGIN SOLUTION D5: it is among those in effect, or among those as of the commit index
    before = server.raft_log.members_at(server.commit) or server.config.members
    return server.address in (*in_effect(server), *before)
    # END SOLUTION


def on_change(server: Server, command: Command, client: Address) -> None:
    """A client asks this leader to add or remove a server.

    If the change cannot begin now, the leader does not answer, and the client asks again.
    """
    # BEGIN SOLUTION D5: from firm ground only, put the command into the log, with the members it makes
    assert isinstance(command.operation, AddServer | RemoveServer)
    if is_on_firm_ground(server):
        members = changed(in_effect(server), command.operation)
        server.waiting[command.session, command.seq] = client
        replication.propose(server, Entry(server.term, command, members))
    # END SOLUTION


def is_on_firm_ground(server: Server) -> bool:
    """Whether a leader may begin a change: the one before is committed, and an entry of its term is."""
    # BEGIN SOLUTION D5: compare the commit index with those of the newest change and of the no-op
    changes = server.raft_log.changes
    return server.commit >= max(server.began, changes[-1] if changes else 0)
    # END SOLUTION


def changed(
    members: tuple[Address, ...], operation: AddServer | RemoveServer
) -> tuple[Address, ...] | None:
    """The members after ``operation``; None if it changes nothing, or would leave none."""
    # BEGIN SOLUTION D5: a tuple with it at the end, or without it
    is_member = operation.server in members
    if isinstance(operation, AddServer):
        return None if is_member else (*members, operation.server)
    rest = tuple(member for member in members if member != operation.server)
    return rest if is_member and rest else None
    # END SOLUTION


def on_commit(server: Server) -> None:
    """The commit index has risen: a leader whose own removal is committed steps down."""
    # BEGIN SOLUTION D5: follow, if the members as of the commit index are without this leader
    members = server.raft_log.members_at(server.commit) or server.config.members
    if server.role == "leader" and server.address not in members and is_on_firm_ground(server):
        election.become_follower(server, None)
    # END SOLUTION
