"""The log of ``service/fakes/log.py``, replicated with lab 2D's Raft (``lab2_log/shared/record_log.py``).

Import this module after lab 2 is loaded, as ``quorum.py`` does.

Each record is a proposal. Every node passes the applied records to ``Log.append``, which drops duplicates, so all nodes
have the same entries. Only the Raft leader replies to servers. If it steps down, the servers resend their proposals.

Each Raft leader starts by appending a ``Lead`` entry, just as each ZooKeeper leader starts a new epoch. Servers
could not answer pings while Raft had no leader. The new epoch therefore invalidates the ``Expire`` proposals from
that time, and restarts the timeout of every session.

The leader releases old entries once a majority of the servers have them in their archives (``archive.py``).
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from typing import Final, NamedTuple

import msgspec
from msgspec import Struct

from distlab.core import MS, Address, Message, Node, StudentError, Timer
from grading.lab2_log.shared.lost_votes import filter_votes
from grading.lab2_log.shared.record_log import BATCH_BYTES, RecordLog
from grading.lab6_coordination.playground.archive import Archived, Released
from grading.lab6_coordination.playground.sizes import count_until_full
from grading.lab6_coordination.service.fakes.log import Log
from labs.lab2_log.quorum import ServerConfig
from labs.lab2_log.raft import Raft
from labs.lab6_coordination.replica import BATCH, Committed, Fetch, Lead, Propose

BATCHES_IN_A_MESSAGE: Final = 4
"""The value of Raft's ``config.batch``. A batch that ends with a 1 MB write has up to 3.2 MB, and four fit in one
message.
"""

_decode = msgspec.msgpack.Decoder(tuple[Address, Propose]).decode
_decode_json_batch = msgspec.json.Decoder(list[tuple[Address, Propose]]).decode


class RaftLogConfig(ServerConfig, frozen=True):
    servers: tuple[Address, ...] = ()
    patience: int = 250 * MS
    """The time for which the servers' leader may be silent before the log appoints another server."""
    local_server: Address | None = None
    """The server in this node's process. A new Raft leader appoints it, so that its writes need no extra hop."""
    publish_interval: int = 0
    """The minimum time between two ``Committed`` messages to a remote server that has no change of its own in them."""
    retained: int = 2 << 20
    """The bytes of archived entries that the log keeps, so that a server that was briefly down can fetch them."""
    capacity: int = 8 << 20
    """The bytes of unreleased entries at which writes wait, so that Raft's snapshot always fits in one message."""
    releases_entries: bool = True
    """False keeps the whole log, for a checker that reads it after a short run."""


class LogStatus(Struct, frozen=True):
    """The status that a log node's ``probe`` returns."""

    role: str
    """The node's role in Raft."""
    term: int
    zxid: int
    """The number of entries that the node knows to be committed."""
    leader: Address | None
    """The server that the last committed ``Lead`` entry appointed."""


class Summary(Struct, frozen=True):
    """What the log needs to know about the entries that it has released."""

    zxid: int = 0
    counts: dict[tuple[Address, int], int] = {}
    leader: Address | None = None


class BatchEnd(NamedTuple):
    """The position after a batch."""

    next_batch: int
    zxid: int
    size: int
    offset: int
    """The total size of the batches up to here, counted from an arbitrary one."""


class PublishDue(Timer, frozen=True):
    """A timer that fires when the server should get the entries that were held back by ``publish_interval``."""

    server: Address


class RaftLog(Log, RecordLog):
    """A node of the replicated log. Its ``entries`` follow zxid ``released_summary.zxid``."""

    config: RaftLogConfig  # type: ignore[assignment]  # it has the fields of both configs

    released_summary: Summary
    batch_ends: deque[BatchEnd]
    """The end of each batch that has not been released."""
    archived_zxids: dict[Address, int]
    """The last entry in each server's archive."""
    named_server: Address | None
    """The server in the last committed ``Lead``. In contrast, ``appointed`` is this node's choice in this term."""
    taken: dict[tuple[Address, int], int]
    """For each (server, incarnation), the number of its changes that are committed or were queued in this term."""
    published_zxid: int
    published_at: dict[Address, int]
    """The time at which this node last published entries to each server."""
    unpublished_after: dict[Address, int]
    """For each server whose entries are being held back, the zxid after which they start."""
    log_awake_at: int

    def on_start(self) -> None:
        Log.on_start(self)
        self.log_awake_at = self.monotonic()
        self.released_summary, self.batch_ends, self.archived_zxids = Summary(), deque(), {}
        self.named_server, self.published_zxid = None, 0
        RecordLog.on_start(self)

    @property
    def last_zxid(self) -> int:
        return self.released_summary.zxid + len(self.entries)

    def probe(self) -> LogStatus:  # type: ignore[override]  # Raft's has the whole log in it
        status = Raft.probe(self)
        return LogStatus(status.role, status.term, self.last_zxid, self.named_server)

    def send(self, to: Address, message: Message) -> None:
        if filter_votes(self, message) is not None:
            super().send(to, message)

    # -- servers ----------------------------------------------------------------------------------------

    def on_fetch(self, fetch: Fetch, server: Address) -> None:
        self.follow_raft()
        if self.office_term is None:
            return
        if fetch.after < self.released_summary.zxid:
            self.send(server, Released(self.released_summary.zxid, self.config.servers))
        else:
            super().on_fetch(fetch, server)

    def submit(self, server: Address, propose: Propose) -> None:
        """Queue a proposal for Raft, if this node has appointed a server and the proposal is its sender's next one."""
        self._renew_epoch_after_pause()
        life = server, propose.life
        known = max(self.counts.get(life, 0), self.taken.get(life, 0))
        end = propose.first + len(propose.changes)
        if self.appointed is None or not propose.first <= known < end:
            return
        if propose.life:
            self.taken[life] = end
        new = Propose(propose.life, known, propose.changes[known - propose.first :])
        self.queue_records(*_encoded(server, new))

    def follow_raft(self) -> None:
        super().follow_raft()
        self._renew_epoch_after_pause()

    def _renew_epoch_after_pause(self) -> None:
        """The servers' leader shares this process, so it has missed pings, and must not expire sessions for that."""
        before, self.log_awake_at = self.log_awake_at, self.monotonic()
        if self.log_awake_at - before > self.config.patience and self.appointed is not None:
            self.name_leader(self.appointed)

    def publish(self, after: int) -> None:
        """Send the entries after zxid ``after``. Under load, a server that is not waiting for them gets them later."""
        new = self.entries[max(0, after - self.released_summary.zxid) :]
        if not new:
            return
        now, waiting = self.monotonic(), {entry.server for entry in new}
        for server in self.config.servers:
            delay = self.published_at.get(server, 0) + self.config.publish_interval - now
            if delay <= 0 or server in waiting or server == self.config.local_server:
                self._publish_to(server, self.unpublished_after.pop(server, after))
            elif server not in self.unpublished_after:
                self.unpublished_after[server] = after
                self.set_timer(PublishDue(server), delay)

    def on_publish_due(self, timer: PublishDue) -> None:
        if timer.server in self.unpublished_after:
            self._publish_to(timer.server, self.unpublished_after.pop(timer.server))

    def _publish_to(self, server: Address, after: int) -> None:
        self.published_at[server] = self.monotonic()
        after = max(after, self.released_summary.zxid)
        while after < self.last_zxid:
            batch = self.batch_after(after)
            after += len(batch.entries)
            self.send(server, batch)

    def batch_after(self, zxid: int) -> Committed:
        first = zxid - self.released_summary.zxid
        entries = tuple(self.entries[first : first + BATCH])
        return Committed(zxid, entries[: count_until_full(entry.change for entry in entries)])

    # -- the records ------------------------------------------------------------------------------------

    def records_of_batch(self, text: str) -> list[bytes]:
        """Also accept the JSON arrays that release 0.1.0 stored. Today's batches are Base64, which has no "["."""
        if text.startswith("["):
            return [msgspec.msgpack.encode(record) for record in _decode_json_batch(text)]
        return super().records_of_batch(text)

    def apply_records(self, records: list[bytes], size: int) -> None:
        for server, propose in map(_decode, records):
            self.append(server, propose)
            if isinstance(change := propose.changes[0], Lead):
                self.named_server = change.leader
        offset = self.batch_ends[-1].offset if self.batch_ends else 0
        self.batch_ends.append(BatchEnd(self.batches_read + 1, self.last_zxid, size, offset + size))

    def is_log_full(self) -> bool:
        ends = self.batch_ends
        return (
            bool(ends) and ends[-1].offset - ends[0].offset + ends[0].size >= self.config.capacity
        )

    def after_batches(self) -> None:
        before, self.published_zxid = self.published_zxid, self.last_zxid
        if self.office_term is not None:
            self.publish(before)

    def after_office_change(self) -> None:
        """Reset the leader state. A new leader announces itself to the servers, and appoints one of them."""
        self.appointed, self.taken = None, {}
        self.published_at, self.unpublished_after = {}, {}
        if self.office_term is not None:
            for server in self.config.servers:
                self.send(server, self.batch_after(self.last_zxid))
            if self.config.local_server is not None:
                self.name_leader(self.config.local_server)

    # -- releasing old entries --------------------------------------------------------------------------

    def on_archived(self, archived: Archived, server: Address) -> None:
        if not self.config.releases_entries:
            return
        known = self.archived_zxids
        known[server] = max(known.get(server, 0), archived.zxid)
        if self.office_term is not None and (end := self._releasable()) is not None:
            self.release_batches(end.next_batch, msgspec.msgpack.encode(self._summary_at(end.zxid)))

    def _releasable(self) -> BatchEnd | None:
        """Return the end of the last batch that a majority has archived and that the log need not retain."""
        zxids = sorted(self.archived_zxids.get(server, 0) for server in self.config.servers)
        majority, last = zxids[(len(zxids) - 1) // 2], None
        for end in self.batch_ends:
            is_retained = self.batch_ends[-1].offset - end.offset < self.config.retained
            if end.zxid > majority or (is_retained and end.zxid > zxids[0]):
                break
            last = end
        return last

    def _summary_at(self, zxid: int) -> Summary:
        before = self.released_summary
        counts, leader = dict(before.counts), before.leader
        for entry in self.entries[: zxid - before.zxid]:
            if isinstance(entry.change, Lead):
                leader = entry.change.leader
            else:
                counts[entry.server, entry.life] = counts.get((entry.server, entry.life), 0) + 1
        return Summary(zxid, counts, leader)

    def after_release(self, summary: bytes, has_missed_batches: bool) -> None:
        released = msgspec.msgpack.decode(summary, type=Summary)
        if has_missed_batches:
            self.counts, self.named_server = dict(released.counts), released.leader
        del self.entries[: released.zxid - self.released_summary.zxid]
        self.released_summary = released
        while self.batch_ends and self.batch_ends[0].next_batch <= self.batches_released:
            self.batch_ends.popleft()


def _encoded(server: Address, propose: Propose) -> Iterator[bytes]:
    """Yield the encoded proposal, split into one proposal per change if it is larger than a batch."""
    whole = msgspec.msgpack.encode((server, propose))
    if len(whole) <= BATCH_BYTES:
        yield whole
        return
    for number, change in enumerate(propose.changes, propose.first):
        yield msgspec.msgpack.encode((server, Propose(propose.life, number, (change,))))


def _check_names() -> None:
    """Raise ``StudentError`` if the student's Raft has a method or field whose name this module also uses."""
    ours = {*vars(Log), *Log.state_fields, *RaftLog.__annotations__, *RecordLog.__annotations__} - {
        *dir(Node),
        "config",
    }
    if shared := sorted(ours & {*dir(Raft), *Raft.state_fields}):
        raise StudentError(
            f"lab 6's log extends your Raft, and needs the name {', '.join(shared)}: rename yours"
        )


_check_names()
