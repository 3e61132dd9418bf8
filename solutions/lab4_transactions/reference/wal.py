"""A write-ahead log: what a node says it will do is on disk before it says so (part 4A).

Theory of operation. A log is a file of records, and grows at its end. A record is

    CRC-32 (4 bytes) | length of the body (4) | forced (8) | body        all little-endian

and the checksum covers all that follows it. ``append`` puts a record behind the others, in memory as it
were: a crash may keep it, lose it or tear it, and each record by itself. ``force`` makes everything that
stands in the log so far last, with one sync however many records that is.

What was not forced may have holes after a crash, so the log ends at its first record that is not whole,
and everything behind that is cut off: a *torn tail*. What was forced has no holes; where it has one, bits
have rotted, and cutting there would throw away what was promised. So the two must be told apart. That is
what ``forced`` is for: how far the log had been forced when this record was appended. A sync is a fence:
nothing written after it reaches the disk before it is done. So a whole record behind the bad one whose mark
lies behind the bad one proves that the bad one was whole, once.

A cut must be forced, too. If the next crash undid it, what was cut off could stand there again, whole.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from struct import Struct as Layout

from distlab.core import DamagedFile, Disk

HEADER = Layout("<IIQ")
"""Checksum, length of the body, forced."""

CHECKED_FROM = 4
"""Position in a record from which the checksum is computed."""


@dataclass
class Wal:
    """The writer's state of a log. The bytes are on the disk, which is an argument of each method."""

    path: str
    end: int = 0
    """Bytes in the log: the position of the next record."""
    forced: int = 0
    """Bytes at the front that are on disk, or will be before the next message leaves."""

    def append(self, disk: Disk, body: bytes) -> None:
        """One more record, whose mark says how far the log has been forced. Not forced itself."""
        # BEGIN SOLUTION 4A: write one record at the end of the log
        tail = len(body).to_bytes(4, "little") + self.forced.to_bytes(8, "little") + body
        disk.append(self.path, zlib.crc32(tail).to_bytes(4, "little") + tail)
        self.end += HEADER.size + len(body)
        # END SOLUTION

    def force(self, disk: Disk) -> None:
        """All records are on disk before anything that this node says from now on. Costs at most one sync,
        and none where there is nothing new."""
        # BEGIN SOLUTION 4A: one sync, of the bytes, and of the file's name if it is new
        if self.forced == self.end:
            return
        if self.forced == 0:
            disk.sync(self.path, "/")
        else:
            disk.sync(self.path)
        self.forced = self.end
        # END SOLUTION


def open_wal(disk: Disk, path: str) -> tuple[Wal, list[bytes]]:
    """The log of that name, and the bodies of its records; an empty one where there is no file.

    A torn tail is cut off, for good. Raises ``DamagedFile`` where a record that had been forced is not
    whole; then nothing is changed. Call it in ``on_start``: what is there then is as good as forced.
    """
    # BEGIN SOLUTION 4A: read up to the first record that is not whole; is it a torn tail, or rot?
    data = disk.read(path) if disk.exists(path) else b""
    bodies, end = scan(data)
    if any(mark > end for mark in marks_behind(data, end)):
        raise DamagedFile(f"{path}: the record at byte {end} was whole once")
    if end < len(data):
        disk.truncate(path, end)
        disk.sync(path)
    return Wal(path, end, end), bodies
    # END SOLUTION


def scan(data: bytes) -> tuple[list[bytes], int]:
    """The bodies of the whole records at the front of ``data``, and where the last of them ends."""
    # BEGIN SOLUTION 4A: one record after the other
    bodies, at = [], 0
    while (found := record_at(data, at)) is not None:
        bodies.append(found[1])
        at += HEADER.size + len(found[1])
    return bodies, at
    # END SOLUTION


# BEGIN SOLUTION 4A: your own helpers
def record_at(data: bytes, at: int) -> tuple[int, bytes] | None:
    """Mark and body of the record that begins at ``at``; None where no whole one does."""
    if len(data) - at < HEADER.size:
        return None
    checksum, length, forced = HEADER.unpack_from(data, at)
    end = at + HEADER.size + length
    if end > len(data) or zlib.crc32(data[at + CHECKED_FROM : end]) != checksum:
        return None
    return forced, data[at + HEADER.size : end]


def marks_behind(data: bytes, bad: int) -> Iterator[int]:
    """The marks of all whole records behind a bad one, wherever they begin: its length may be what is bad.

    Only a mark beyond the bad record matters, and none can be beyond the record that bears it: asking that
    first spares a checksum at most places.
    """
    for at in range(bad + 1, len(data) - HEADER.size + 1):
        if bad < HEADER.unpack_from(data, at)[2] <= at and (found := record_at(data, at)):
            yield found[0]


# END SOLUTION
