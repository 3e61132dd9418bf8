"""The log of ``service/fakes/log.py`` on lab 2D's Raft, which it extends by its public face only.

Import it after lab 2 is loaded, as ``quorum.py`` does.

Theory of operation. Raft's store holds *batches* of proposals under the keys "0", "1", "2", ... Every node reads the
executed batches in that order and gives them to ``Log.append``, which drops repetitions: so all nodes have the same
entries. Only Raft's leader answers servers. It writes one batch at a time, and proposals that come meanwhile make the
next one, which shares a sync and a round trip.

A batch is written by compare-and-set on an empty key. A new leader may not know yet that its predecessor has filled
that key; then its own write changes nothing, and it tries the next key. Proposals that wait die with the office, and
their servers repeat them.

Each office begins with a ``Lead``, as each leader of ZooKeeper begins an epoch. No ping was answered while the quorum
had no leader: so expiries of that time are outdated, and every session gets its whole time-out again.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from typing import Final

import msgspec
from msgspec import Struct

from distlab.core import MS, Address, Node, StudentError, Timer
from grading.lab6_coordination.service.fakes.log import Log
from labs.lab2_log.quorum import (
    AppendEntries,
    AppendReply,
    Cas,
    Command,
    InstallSnapshot,
    NotLeader,
    Reply,
    Request,
    ServerConfig,
    State,
)
from labs.lab2_log.raft import Raft
from labs.lab6_coordination.replica import Fetch, Lead, Propose

BATCH_BYTES: Final = 256 << 10
"""Size of a batch from which no further proposal joins it."""
BATCHES_IN_A_MESSAGE: Final = 8
"""Raft's ``config.batch``: so many of the largest batches stay below the limit of a message."""

_decode = msgspec.json.Decoder(list[tuple[Address, Propose]]).decode


class RaftLogConfig(ServerConfig, frozen=True):
    servers: tuple[Address, ...] = ()
    patience: int = 250 * MS
    """Silence of the servers' leader after which another server is named."""


class LogStatus(Struct, frozen=True):
    """A node's probe."""

    role: str
    """Its role in Raft."""
    term: int
    zxid: int
    """Number of entries that it knows to be committed."""
    leader: Address | None
    """The server that the last ``Lead`` among them names."""


class OfficeCheck(Timer, frozen=True):
    """Raft may have changed its role without a message that this class sees."""


class RaftLog(Log, Raft):
    """A node of the quorum."""

    config: RaftLogConfig  # type: ignore[assignment]  # it has the fields of both configs

    office_term: int | None
    """The term in which this node leads Raft; None while it does not."""
    batches_read: int
    named_server: Address | None
    """The server of the last committed ``Lead``. ``appointed`` is this office's own choice."""
    taken: dict[tuple[Address, int], int]
    """(server, life) -> number of its changes that are in the log or on their way there, in this office."""
    unwritten: deque[bytes]
    """Encoded proposals that are in no executed batch, oldest first."""
    open_batch: tuple[str, str, int] | None
    """Key, text and number of proposals of the batch that Raft has not executed yet."""
    batches_written: int
    """Number of commands in this office's session with Raft."""

    def on_start(self) -> None:
        Log.on_start(self)
        self.batches_read, self.named_server = 0, None
        self._change_office(None)
        Raft.on_start(self)
        self.on_office_check()

    def probe(self) -> LogStatus:  # type: ignore[override]  # Raft's has the whole log in it
        status = Raft.probe(self)
        return LogStatus(status.role, status.term, len(self.entries), self.named_server)

    # -- servers ----------------------------------------------------------------------------------------

    def on_fetch(self, fetch: Fetch, server: Address) -> None:
        self._follow_raft()
        if self.office_term is not None:
            super().on_fetch(fetch, server)

    def submit(self, server: Address, propose: Propose) -> None:
        """Have the proposal ordered by Raft, if this node has named a server and the proposal is the next one."""
        life = server, propose.life
        known = max(self.counts.get(life, 0), self.taken.get(life, 0))
        end = propose.first + len(propose.changes)
        if self.appointed is None or not propose.first <= known < end:
            return
        if propose.life:
            self.taken[life] = end
        new = Propose(propose.life, known, propose.changes[known - propose.first :])
        self.unwritten += _encoded(server, new)
        if self.open_batch is None:
            self._follow_raft()

    # -- Raft's state -----------------------------------------------------------------------------------

    def _follow_raft(self) -> None:
        """Take over Raft's role and its executed batches; a leader publishes them, and writes the next one."""
        status, before = Raft.probe(self), len(self.entries)
        while (text := status.state.items.get(str(self.batches_read))) is not None:
            self.batches_read += 1
            self._read_batch(text)
        term = status.term if status.role == "leader" else None
        if term != self.office_term:
            self._change_office(term)
        if term is not None:
            self.publish(before)
            self._close_batch(status.state)
            if self.open_batch is None and self.unwritten:
                self._write_batch()

    def _read_batch(self, text: str) -> None:
        for server, propose in _decode(text):
            self.append(server, propose)
            if isinstance(change := propose.changes[0], Lead):
                self.named_server = change.leader

    def _change_office(self, term: int | None) -> None:
        """A new leader shows the servers where to propose; it names the first one that fetches."""
        self.office_term, self.batches_written = term, 0
        self.unwritten, self.open_batch = deque(), None
        self.appointed, self.taken = None, {}
        if term is not None:
            for server in self.config.servers:
                self.send(server, self.batch_after(len(self.entries)))

    def _raft_session(self) -> str:
        return f"{self.address}/{self.office_term}"

    def _write_batch(self) -> None:
        proposals, size = [], 0
        for proposal in self.unwritten:
            proposals.append(proposal)
            if (size := size + len(proposal)) >= BATCH_BYTES:
                break
        key, text = str(self.batches_read), f"[{b','.join(proposals).decode()}]"
        self.open_batch = key, text, len(proposals)
        self.batches_written += 1
        command = Command(self._raft_session(), self.batches_written, Cas(key, None, text))
        self.on_request(Request(command), self.address)

    def _close_batch(self, state: State) -> None:
        """End the open batch if Raft has executed it. Its proposals stay if a predecessor has got the key."""
        answered = state.sessions.get(self._raft_session())
        if self.open_batch and answered and answered.seq == self.batches_written:
            (key, text, count), self.open_batch = self.open_batch, None
            for _ in range(count if state.items[key] == text else 0):
                self.unwritten.popleft()

    # -- Raft's events: after each, its state may be another --------------------------------------------

    def on_append_entries(self, request: AppendEntries, sender: Address) -> None:
        super().on_append_entries(request, sender)
        self._follow_raft()

    def on_append_reply(self, reply: AppendReply, sender: Address) -> None:
        super().on_append_reply(reply, sender)
        self._follow_raft()

    def on_install_snapshot(self, request: InstallSnapshot, sender: Address) -> None:
        super().on_install_snapshot(request, sender)
        self._follow_raft()

    def on_reply(self, reply: Reply) -> None:
        """Raft's answer to this node may be lost; the state says the same."""

    def on_not_leader(self, answer: NotLeader) -> None:
        """The role says the same."""

    def on_office_check(self) -> None:
        self._follow_raft()
        self.set_timer(OfficeCheck(), self.config.heartbeat)


def _encoded(server: Address, propose: Propose) -> Iterator[bytes]:
    """The proposal for a batch; change by change, if it is larger than a batch."""
    whole = msgspec.json.encode((server, propose))
    if len(whole) <= BATCH_BYTES:
        yield whole
        return
    for number, change in enumerate(propose.changes, propose.first):
        yield msgspec.json.encode((server, Propose(propose.life, number, (change,))))


def _check_names() -> None:
    """Raise ``StudentError`` if the student's Raft has a method or state of a name that is used here."""
    ours = {*vars(Log), *Log.state_fields, *RaftLog.__annotations__} - {*dir(Node), "config"}
    if shared := sorted(ours & {*dir(Raft), *Raft.state_fields}):
        raise StudentError(
            f"lab 6's log extends your Raft, and needs the name {', '.join(shared)}: rename yours"
        )


_check_names()
