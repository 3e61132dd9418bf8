"""Part 2D: messages, client operations, configs, and the probe. Data only.

This file is given: it is restored when your work is graded, so that every solution talks alike.
Add timers and messages of your own in your own modules. (§ means a section of "In search of an
understandable consensus algorithm (extended version)", Ongaro and Ousterhout 2014; *thesis* is
"Consensus: bridging theory and practice", Ongaro 2014.)

==================  =================================================================================
candidate -> all    ``PreVote``, answered by ``PreVoteReply``; then ``RequestVote``, by ``VoteReply``
leader -> all       ``AppendEntries``, answered by ``AppendReply``: entries, and heartbeats
                    ``InstallSnapshot``, answered by ``AppendReply`` too
client -> server    ``Request``, again and again until ``Reply``; ``NotLeader`` says whom to ask
==================  =================================================================================

All are datagrams: any may be lost, repeated or overtaken. Indices count from 1; index 0 with term 0
stands for the place before the first entry.
"""

from __future__ import annotations

from typing import Literal

from msgspec import Struct

from distlab.core import MS, Address, Config, Message, Operation

# -- what clients ask for -----------------------------------------------------------------------------


class Put(Operation, frozen=True):
    """Write a value. Answer: None."""

    key: str
    value: str


class Get(Operation, frozen=True):
    """Answer: the value; None where there is none."""

    key: str


class Append(Operation, frozen=True):
    """Put text at the end of the value, or in place of none. Answer: None."""

    key: str
    text: str


class Cas(Operation, frozen=True):
    """Compare and set: write ``new`` if the value is ``old``. Answer: the value that it found."""

    key: str
    old: str | None
    new: str


Change = Put | Append | Cas


class AddServer(Operation, frozen=True):
    """Let this server be one of the members. Answer: None (part D5)."""

    server: Address


class RemoveServer(Operation, frozen=True):
    """Let it be none of them any more. Answer: None (part D5)."""

    server: Address


class Command(Struct, frozen=True):
    """An operation of a client, with a name by which a repetition is recognised (thesis §6.3)."""

    session: str
    """Name of a client's session, which has one operation open at a time."""
    seq: int
    """Number of the operation in its session: 1, 2, 3, ...; the same when the client asks again."""
    operation: Put | Get | Append | Cas | AddServer | RemoveServer


# -- the log ------------------------------------------------------------------------------------------


class Entry(Struct, frozen=True):
    """One entry of the log."""

    term: int
    """Term of the leader that appended it."""
    command: Command | None = None
    """None: a *no-op*, with which a leader begins its term (§8)."""
    members: tuple[Address, ...] | None = None
    """The members from this entry on, if it changes them (part D5)."""


class Answered(Struct, frozen=True):
    """The newest command of a session that was executed, and its answer."""

    seq: int
    result: str | None


class State(Struct):
    """The state of the state machine after executing entries 1, 2, 3, ... in order.

    The same entries make the same state on every server: that is all there is to replication (§2).
    """

    items: dict[str, str] = {}
    sessions: dict[str, Answered] = {}


# -- election -----------------------------------------------------------------------------------------


class PreVote(Message, frozen=True):
    """ "Would you vote for me?" Changes nothing anywhere (thesis §9.6)."""

    term: int
    """The term in which the sender would stand: its own plus one."""
    last_index: int
    last_term: int
    """Index and term of the last entry in the sender's log."""


class PreVoteReply(Message, frozen=True):
    term: int
    """The current term of the server that answers."""
    asked: int
    """``term`` of the :class:`PreVote`."""
    granted: bool


class RequestVote(Message, frozen=True):
    """ "Vote for me in this term" (§5.2)."""

    term: int
    last_index: int
    last_term: int


class VoteReply(Message, frozen=True):
    term: int
    """The current term of the server that answers; the vote is for this term only."""
    granted: bool


# -- replication --------------------------------------------------------------------------------------


class AppendEntries(Message, frozen=True):
    """ "I lead this term. Behind entry ``prev_index`` of ``prev_term`` stand these" (§5.3)."""

    term: int
    prev_index: int
    prev_term: int
    entries: tuple[Entry, ...]
    """At most ``config.batch`` entries; none in a heartbeat."""
    commit: int
    """The leader's commit index."""
    round: int = 0
    """A number that the leader chooses, and that the reply repeats."""


class InstallSnapshot(Message, frozen=True):
    """ "This is the state after entry ``last_index``; I have no earlier entries any more" (§7)."""

    term: int
    last_index: int
    last_term: int
    """Index and term of the last entry that the state includes."""
    state: State
    round: int = 0
    members: tuple[Address, ...] | None = None
    """The members as of that entry; None: those of the config, since no entry has changed them."""


class AppendReply(Message, frozen=True):
    term: int
    """The current term of the server that answers."""
    success: bool
    match: int
    """Success: up to this index our logs are the same (``prev_index`` and what was sent, or the
    snapshot's last). Failure: the ``prev_index`` to try next, less than the one refused."""
    round: int = 0
    """``round`` of the request. A rejected request may be from an earlier term than this reply."""


# -- clients ------------------------------------------------------------------------------------------


class Request(Message, frozen=True):
    command: Command


class Reply(Message, frozen=True):
    """The command was executed, once; this is its answer."""

    session: str
    seq: int
    result: str | None


class NotLeader(Message, frozen=True):
    """This server does not lead. The command may still be executed."""

    session: str
    seq: int
    leader: Address | None
    """The leader, if it is known."""


# -- configs and the probe ----------------------------------------------------------------------------


class ServerConfig(Config, frozen=True):
    members: tuple[Address, ...]
    """The first members. A server that joins later is not among them (part D5)."""
    heartbeat: int = 50 * MS
    """Longest time between two messages of a leader to a follower."""
    election: tuple[int, int] = (150 * MS, 300 * MS)
    """Range from which each election time-out is drawn, uniformly."""
    batch: int = 64
    """Most entries in one message."""
    snapshot_after: int | None = None
    """Most applied entries in the log before a snapshot replaces them; None: no snapshots."""

    @property
    def majority(self) -> int:
        """The smallest number of ``members`` that is more than half of them."""
        return len(self.members) // 2 + 1


class ClientConfig(Config, frozen=True):
    servers: tuple[Address, ...]
    retry: int = 60 * MS
    """Time without an answer after which the client asks another server."""
    patience: int = 10_000 * MS
    """Time after which the client gives up; the command may still be executed."""


Role = Literal["follower", "candidate", "leader"]


class Status(Struct, frozen=True):
    """What a server's ``probe`` returns."""

    role: Role
    """A server that asks for pre-votes may call itself a follower or a candidate."""
    term: int
    leader: Address | None
    """The leader of its term; None if it knows none."""
    commit: int
    applied: int
    """Index of the last executed entry."""
    kept: int
    """Number of entries that its log holds in memory."""
    last_index: int
    last_term: int
    state: State
    members: tuple[Address, ...] = ()
    """The members in effect, as far as it knows (part D5)."""
