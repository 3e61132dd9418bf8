"""The state of a Raft server, and its timers (part 2D). Complete, and yours to change."""

from __future__ import annotations

from msgspec import Struct

from distlab.core import Address, Node, Timer
from labs.lab2_log.quorum import Command, Role, ServerConfig, State
from labs.lab2_log.raft_log import RaftLog


class Election(Timer, frozen=True):
    """The election time-out: no leader was heard."""


class Heartbeat(Timer, frozen=True):
    """A leader's heartbeat is due."""


class QuorumCheck(Timer, frozen=True):
    """A leader must check whether a majority still answers."""


class Progress(Struct):
    """What a leader knows of one follower, in this term (§5.3)."""

    next: int
    """Index of the next entry to send."""
    match: int = 0
    """Index up to which the follower's log is certainly equal to the leader's."""
    round: int = 0
    """The newest round of heartbeats that it has answered."""
    ahead: int = 0
    """Number of messages with entries that it has not answered yet."""


class Reading(Struct):
    """A read that waits for its answer (part D4)."""

    client: Address
    command: Command
    index: int
    """The read index: entries up to here must be executed first."""
    round: int
    """The round of heartbeats that a majority must answer first."""


class Server(Node):
    """The state of a server; raft.py adds the handlers."""

    config: ServerConfig

    # Persistent state: whoever changes it also saves it (persistence.py).
    term: int
    voted_for: Address | None
    raft_log: RaftLog
    snapshot: State | None
    """The state after entry ``raft_log.base_index``; None as long as that is 0."""
    ballots: int
    """Number of ballots in the file since it was last rewritten: see persistence.py."""
    is_named: bool
    """Whether the file's name is on disk, too."""
    saved: int
    """Index up to which the log is in the file. Only a leader's log may be longer."""

    # Volatile.
    role: Role
    leader: Address | None
    heard_at: int | None
    """When a leader of this term was last heard, by the monotonic clock."""
    pre_votes: set[Address]
    votes: set[Address]
    kv: State
    commit: int
    applied: int

    # A leader's.
    progress: dict[Address, Progress]
    answered: set[Address]
    """Followers that have answered since the last check of the quorum."""
    began: int
    """Index of the no-op of this leader's term."""
    round: int
    waiting: dict[tuple[str, int], Address]
    """Session and number of a command that is in the log -> the client that waits for its execution."""
    readings: list[Reading]

    @property
    def members(self) -> tuple[Address, ...]:
        """The members in effect: raft.py asks members.py."""
        return self.config.members

    @property
    def peers(self) -> list[Address]:
        """All other members."""
        return [member for member in self.members if member != self.address]

    def progress_of(self, peer: Address) -> Progress:
        """The progress of one follower, made anew for one that has just joined."""
        if peer not in self.progress:
            self.progress[peer] = Progress(next=self.raft_log.last_index)
        return self.progress[peer]
