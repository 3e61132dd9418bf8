"""A server's copy of its state on disk, which lets the log release old entries.

The archive is one file: a checkpoint of the server's state, followed by the changes that were applied after it. When
the changes outgrow the checkpoint, the file is replaced by a new checkpoint, so the work per change stays constant. A
server that needs entries that the log has released copies the file of another server.

The methods of :class:`Archive` are not part of the server's class, so that their names cannot collide with the
student's.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from msgspec import Struct

from distlab.core import Address, Message
from grading.lab6_coordination.playground.sizes import size_of
from labs.lab6_coordination.replica import Change, Replica

FILE: Final = "archive"
NEW_FILE: Final = "archive.new"


class Archived(Message, frozen=True):
    """A server's report to the log that the entries up to ``zxid`` are durable in its archive."""

    zxid: int


class Released(Message, frozen=True):
    """The log's reply to a ``Fetch`` for entries that it no longer has. Its oldest entry follows ``zxid``."""

    zxid: int
    servers: tuple[Address, ...]


class FetchArchive(Message, frozen=True):
    """A request for a part of the receiver's archive, if that reaches ``zxid``."""

    zxid: int
    checkpoint: int
    """The zxid of the checkpoint in the part that the sender already has."""
    offset: int


class ArchiveChunk(Message, frozen=True):
    """A part of an archive. It starts at offset 0 if the file has been replaced since the previous part."""

    checkpoint: int
    offset: int
    data: bytes
    is_last: bool


class Checkpoint(Struct, frozen=True, tag=True):
    """A part of the server's state after entry ``zxid``, split because a record's size is limited.

    These records can only be at the start of the file.
    """

    zxid: int
    part: bytes
    is_last: bool


class Changes(Struct, frozen=True, tag=True):
    """A record of consecutive changes."""

    changes: tuple[Change, ...]


class Download(Struct):
    """A copy of another server's archive that is in progress."""

    source: Address
    zxid: int
    updated_at: int
    checkpoint: int = 0
    offset: int = 0


class Archive:
    """The archive of one server, which is written after every ``interval`` bytes of changes.

    ``capture`` returns the server's state, or None if that cannot be saved.
    """

    def __init__(self, server: Replica, capture: Callable[[], bytes | None], interval: int) -> None:
        self._server, self._disk, self._capture = server, server.disk, capture
        self._interval, self._chunk_size = interval, 4 * interval
        self._unwritten, self._unwritten_size = list[Change](), 0
        self._zxid = self._checkpoint = self._checkpoint_size = 0
        self._download: Download | None = None

    def load(self, restore: Callable[[bytes], None]) -> None:
        """Bring a server that has just started to the state in its archive."""
        server, state = self._server, bytearray()
        for record in self._disk.recover(FILE, Checkpoint | Changes):
            if isinstance(record, Checkpoint):
                state += record.part
                if record.is_last:
                    server.zxid = self._checkpoint = record.zxid
                    self._checkpoint_size = len(state)
                    restore(bytes(state))
            else:
                for change in record.changes:
                    server.zxid += 1
                    server.apply(change, False)
        self._finish_write()

    # -- writing ----------------------------------------------------------------------------------------

    def note(self, change: Change) -> None:
        """Remember a change that the server has applied."""
        self._unwritten.append(change)
        self._unwritten_size += size_of(change)

    def write_if_due(self) -> None:
        """Make the applied changes durable, if enough of them have accumulated."""
        if self._unwritten_size < self._interval:
            return
        self._download, size = None, self._disk.size(FILE) if self._disk.exists(FILE) else 0
        is_outgrown = size + self._unwritten_size > 2 * self._checkpoint_size + 4 * self._interval
        if is_outgrown and (state := self._capture()) is not None:
            self._checkpoint, self._checkpoint_size = self._server.zxid, len(state)
            self._disk.delete(NEW_FILE)
            for start in range(0, len(state), self._chunk_size):
                end = start + self._chunk_size
                part = Checkpoint(self._checkpoint, state[start:end], end >= len(state))
                self._disk.append(NEW_FILE, part)
            self._replace_file()
        else:
            self._disk.append(FILE, Changes(tuple(self._unwritten)))
            self._disk.sync(FILE, *([] if size else ["/"]))
        self._finish_write()

    def _replace_file(self) -> None:
        self._disk.sync(NEW_FILE)
        self._disk.replace(NEW_FILE, FILE)
        self._disk.sync("/")

    def _finish_write(self) -> None:
        self._unwritten, self._unwritten_size, self._zxid = [], 0, self._server.zxid
        self.report()

    def report(self) -> None:
        """Send the archive's last zxid to the log. The runtime holds the messages until the last sync completes."""
        for node in self._server.config.log:
            self._server.send(node, Archived(self._zxid))

    # -- copying another server's archive -----------------------------------------------------------------

    def catch_up(self, released: Released) -> None:
        """Start to copy an archive. If a copy has stalled, try the next server."""
        server, stalled, now = self._server, self._download, self._server.monotonic()
        if released.zxid <= server.zxid or (
            stalled and now < stalled.updated_at + server.config.beat
        ):
            return
        peers = [peer for peer in released.servers if peer != server.address]
        source = peers[(peers.index(stalled.source) + 1) % len(peers) if stalled else 0]
        self._download = Download(source, released.zxid, now)
        server.send(source, FetchArchive(released.zxid, 0, 0))

    def serve(self, fetch: FetchArchive, peer: Address) -> None:
        if self._zxid >= fetch.zxid:
            offset = fetch.offset if fetch.checkpoint == self._checkpoint else 0
            data = self._disk.read(FILE, offset, self._chunk_size)
            is_last = offset + len(data) == self._disk.size(FILE)
            self._server.send(peer, ArchiveChunk(self._checkpoint, offset, data, is_last))

    def receive(self, chunk: ArchiveChunk, peer: Address) -> bool:
        """Store a chunk. Return True if it completes the copy, which the server must then load."""
        download = self._download
        if download is None or peer != download.source:
            return False
        if chunk.offset == 0 and (download.offset == 0 or chunk.checkpoint > download.checkpoint):
            download.checkpoint, download.offset = chunk.checkpoint, 0
            self._disk.delete(NEW_FILE)
        if (chunk.checkpoint, chunk.offset) != (download.checkpoint, download.offset):
            return False
        self._disk.append(NEW_FILE, chunk.data)
        download.offset += len(chunk.data)
        download.updated_at = self._server.monotonic()
        if chunk.is_last:
            self._replace_file()
        else:
            self._server.send(peer, FetchArchive(download.zxid, chunk.checkpoint, download.offset))
        return chunk.is_last
