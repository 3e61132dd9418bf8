"""Presents the committed messages of a partition as :class:`distlab.streams.lines.Lines` presents a file.

A position is an offset and a checksum. The checksum's upper half identifies the topic, so a replaced topic is noticed
even if the last message has been removed. Its lower half covers the value of that message.
"""

from __future__ import annotations

import codecs
from collections import deque
from collections.abc import Iterator
from zlib import crc32

from distlab.jobs import UnusableJob
from grading.lab5_streaming.own_job.topics import requests
from grading.lab5_streaming.own_job.topics.connection import Connection, Refusal
from grading.lab5_streaming.own_job.topics.requests import Description

_VALUE_BITS = 32


class PartitionLines:
    """Iterating yields each remaining message as a line. A followed partition yields None while it has no more.

    Iterating and ``skip_to`` block during a failover, and raise ``UnusableJob`` if the partition cannot be read.
    """

    def __init__(
        self,
        partition: str,
        follow: bool,
        connection: Connection | None = None,
        encoding: str = "utf-8",
    ) -> None:
        self.name = f"topic:{partition}"
        self.number = 0
        """The offset after the last message that was yielded."""
        self.checksum = 0
        self.text = b""
        self._partition = partition
        self._follow = follow
        self._encoding = codecs.lookup(encoding).name
        self._connection = connection or Connection(self.name)
        self._first_seen: Description | None = None
        self._next_offset = 0
        self._end = 0
        self._fetched: deque[tuple[int, bytes]] = deque()
        """The offsets and values below ``_next_offset`` that have not been yielded."""
        self._lines = self._read()

    def __iter__(self) -> Iterator[bytes | None]:
        return self._lines

    def skip_to(self, position: tuple[int, int]) -> None:
        """Continue after a stored position. A header may have been read before."""
        number, checksum = position
        if not number:
            return
        try:
            seen = self._description()
        except Refusal as refusal:
            raise self._explained(refusal, number) from None
        if checksum >> _VALUE_BITS != _checksum_of_topic(seen) or number > seen.high_watermark:
            raise self.rewritten(number)
        self._fetched.clear()
        # The last message is read again for its checksum, unless it has been deleted.
        self._next_offset = number - 1 if number > seen.log_start else number
        self._fetch()
        if self._fetched and self._fetched[0][0] == number - 1:
            self.text = self._fetched.popleft()[1]
            if crc32(self.text) != checksum % (1 << _VALUE_BITS):
                raise self.rewritten(number)
        self.number, self.checksum = number, checksum

    def share_read(self) -> tuple[int, int]:
        """Return the number of offsets that have been read, and their total. Both are 0 before the first request."""
        if self._first_seen is None:
            return 0, 0
        start = self._first_seen.log_start
        reached = self._fetched[0][0] if self._fetched else self._next_offset
        return max(0, min(reached, self._end) - start), max(0, self._end - start)

    def close(self) -> None:
        self._connection.close()

    def rewritten(self, offset: int) -> UnusableJob:
        return UnusableJob(
            f"{self.name} is no longer the partition that the job has read up to offset {offset:,}. The topic was "
            "deleted, or lab 2's cluster was restarted without its DATA. Restart the cluster with that DATA, "
            "or start again with a new output directory"
        )

    def _read(self) -> Iterator[bytes | None]:
        topic = _checksum_of_topic(self._description()) << _VALUE_BITS
        fetched = self._fetched
        while True:
            while fetched:
                offset, value = fetched.popleft()
                self.number, self.checksum = offset + 1, topic | crc32(value)
                line = self.text = self._as_line(value)
                yield line
            before = self._next_offset
            if not self._follow and before >= self._end:
                return
            self._fetch()
            if self._next_offset == before:
                if self._follow:
                    yield None
                else:  # This waits for a new leader's high watermark to catch up.
                    self._require_end()

    def _as_line(self, value: bytes) -> bytes:
        """Return what a file with this message would give: UTF-8, without the line's end."""
        if self._encoding != "utf-8":
            try:
                value = value.decode(self._encoding).encode()
            except UnicodeError:
                return b"\xff" + value  # the parsers report this as a bad line
        return value.rstrip(b"\r\n")

    def _description(self) -> Description:
        if self._first_seen is None:
            self._first_seen = self._connection.describe(self._partition)
            self._next_offset, self._end = self._first_seen.log_start, self._first_seen.last_stable
        return self._first_seen

    def _require_end(self) -> None:
        if self._connection.describe(self._partition).last_stable < self._end:
            raise self.rewritten(self._next_offset)

    def _fetch(self) -> None:
        request = requests.ReadCommitted(
            self._partition, self._description().topic_id, self._next_offset
        )
        try:
            stable, self._next_offset, offsets, values = self._connection.ask(request)
        except Refusal as refusal:
            raise self._explained(refusal, request.offset) from None
        self._fetched.extend(zip(offsets, values, strict=True))
        if self._follow:
            self._end = max(self._end, stable)
        while self._fetched and self._fetched[-1][0] >= self._end:
            self._fetched.pop()

    def _explained(self, refusal: Refusal, offset: int) -> UnusableJob:
        if refusal.code == requests.OUT_OF_RANGE:
            start = self._connection.describe(self._partition).log_start
            if offset < start:
                return UnusableJob(
                    f"retention has deleted the offsets {offset:,} to {start - 1:,} of {self.name}, which the job "
                    "has not read. Start again with a new output directory, and use a topic with a longer retention"
                )
        if refusal.code in (requests.OUT_OF_RANGE, requests.TOPIC_REPLACED, requests.UNKNOWN_TOPIC):
            return self.rewritten(offset)
        return UnusableJob(f"{refusal}. The job has read it up to offset {offset:,}")


def _checksum_of_topic(description: Description) -> int:
    """Return 31 bits, so that a whole checksum fits a signed 64-bit integer."""
    return crc32(description.topic_id.encode()) >> 1
