"""Copies a job's committed results to a topic, exactly once, as an idempotent producer (KIP-98).

Before a batch is sent, its producer ID, sequence number and range in ``results.jsonl`` are stored. After a crash or a
timeout, the same batch is sent again, and the broker (part 2F) recognizes it if it is a duplicate. Only one batch is
in flight. No transaction is involved, so consumers need no isolation level.
"""

from __future__ import annotations

from contextlib import closing
from pathlib import Path
from urllib.parse import quote
from zlib import crc32

from msgspec.structs import replace

from distlab.jobs import UnusableJob
from grading.lab5_streaming.own_job.topics import release, requests
from grading.lab5_streaming.own_job.topics.connection import Connection, Refusal
from grading.lab5_streaming.own_job.topics.progress import Pending, Progress, load, store
from grading.lab5_streaming.own_job.topics.requests import Description

BATCH_BYTES = 512 << 10
"""The maximum size of a batch of several lines."""
_HEADER_BYTES, _RECORD_BYTES = 61, 13
"""The most that Kafka's format adds to a batch, and to each value in it."""
_LAST_FIRST_SEQUENCE = 1 << 30
"""Above this number, the next batch gets a new producer ID, so that sequence numbers never wrap around."""
_REPLICAS = 3


def require_writable(topic: str) -> None:
    """Raise ``UnusableJob`` if a writer could not start, so that no job runs in vain."""
    release.require_idempotence()
    with closing(Connection(f"topic {topic!r}")) as connection:
        connection.require_cluster()


class TopicWriter:
    """Sends each line of ``out/results.jsonl`` to partition 0 of the topic. Only one may use ``out`` at a time."""

    def __init__(self, out: Path, topic: str, connection: Connection | None = None) -> None:
        self._results = out / "results.jsonl"
        self._file = out / "_state" / f"topic-{quote(topic, safe='')[:200]}.json"
        self._topic = topic
        self._partition = f"{topic}-0"
        self._connection = connection or Connection(f"topic {topic!r}")
        self._progress = load(self._file)
        self._has_started = False

    @property
    def count(self) -> int:
        """The number of lines that the topic has acknowledged, including those of earlier runs."""
        return self._progress.count if self._progress else 0

    def forward(self) -> bool:
        """Send at most one batch, and return whether the topic has acknowledged all lines.

        The first call checks the cluster and creates the topic, even if there are no results yet. A call blocks during
        a failover. It raises ``UnusableJob`` if it cannot continue, or not without losing or repeating lines.
        """
        if not self._has_started:
            self._start()
            self._has_started = True
        try:
            if self._unsent_bytes():
                self._send(self._progress_with_batch())
        except Refusal as refusal:
            if refusal.code in (requests.UNKNOWN_TOPIC, requests.TOPIC_REPLACED):
                raise self._replaced() from None
            raise
        return not self._unsent_bytes()

    def close(self) -> None:
        self._connection.close()

    def _start(self) -> None:
        release.require_idempotence()
        self._connection.require_cluster()
        try:
            if self._progress is None:
                self._connection.ask(requests.NewTopic(self._topic, 1, _REPLICAS))
            else:
                self._describe()
        except Refusal as refusal:
            if refusal.code == requests.UNKNOWN_TOPIC:
                raise self._replaced() from None
            if refusal.code != requests.TOPIC_EXISTS:
                raise

    def _describe(self) -> Description:
        """Describe the partition, and check that it still has the acknowledged lines."""
        found, progress = self._connection.describe(self._partition), self._progress
        if progress and found.topic_id != progress.topic_id:
            raise self._replaced()
        if progress and found.high_watermark < progress.next_offset:
            raise self._mismatch()
        return found

    def _progress_with_batch(self) -> Progress:
        """Return the stored progress, after choosing and storing the next batch if none is pending."""
        found, progress = self._describe(), self._progress
        if progress and progress.pending:
            # A broker accepts sequence number 0 from a producer that it has forgotten.
            if not progress.sequence:
                self._require_evidence(progress.pending, found)
            return progress
        progress = progress or Progress(found.topic_id, self._new_producer_id())
        if progress.sequence > _LAST_FIRST_SEQUENCE:
            progress = replace(progress, producer_id=self._new_producer_id(), sequence=0)
        lines = self._next_lines(progress, found.max_batch_bytes)
        pending = Pending(len(lines), crc32(lines), found.high_watermark)
        return self._store(replace(progress, pending=pending))

    def _send(self, progress: Progress) -> None:
        pending = progress.pending
        assert pending is not None
        lines = self._read(progress.size, pending.size)
        if crc32(lines) != pending.checksum:
            raise self._changed()
        values = tuple(lines.split(b"\n")[:-1])
        request = requests.AppendBatch(
            self._partition, progress.topic_id, progress.producer_id, progress.sequence, values
        )
        try:
            offset = self._connection.ask(request)
        except Refusal as refusal:
            if refusal.code == requests.OUT_OF_ORDER:
                raise self._mismatch() from None
            if refusal.code != requests.UNKNOWN_PRODUCER:
                raise
            self._replace_producer(progress)
            return
        if offset < pending.earliest_offset:  # The broker took another batch for this one.
            raise self._mismatch()
        acknowledged = replace(
            progress,
            sequence=progress.sequence + len(values),
            count=progress.count + len(values),
            size=progress.size + pending.size,
            next_offset=offset + len(values),
            pending=None,
        )
        self._store(acknowledged)

    def _replace_producer(self, progress: Progress) -> None:
        """Continue under a new ID. A broker forgets a producer once retention has deleted all of its batches."""
        found = self._describe()
        if not progress.sequence or found.log_start < progress.next_offset:
            raise self._mismatch()
        self._store(replace(progress, producer_id=self._new_producer_id(), sequence=0))

    def _require_evidence(self, pending: Pending, found: Description) -> None:
        if found.log_start > pending.earliest_offset:
            raise UnusableJob(
                f"it is unknown whether topic {self._topic!r} received the results after line {self.count:,}, "
                f"because retention has deleted that part of its log. {self._advice()}"
            )

    def _next_lines(self, progress: Progress, max_batch_bytes: int) -> bytes:
        """Return as many of the unsent lines as fit a batch, with their newlines."""
        *lines, rest = self._read(progress.size, max_batch_bytes + 1).split(b"\n")
        longest = max_batch_bytes - _HEADER_BYTES - _RECORD_BYTES
        if len(lines[0] if lines else rest) > longest:
            raise UnusableJob(
                f"line {progress.count + 1:,} of {self._results} does not fit a message of topic {self._topic!r}, "
                f"which holds at most {max(longest, 0):,} bytes. Make the job's results smaller, "
                "and start again with a new output directory"
            )
        if not lines:
            raise self._changed()
        room = min(BATCH_BYTES, max_batch_bytes) - _HEADER_BYTES
        chosen: list[bytes] = []
        for line in lines:
            room -= len(line) + _RECORD_BYTES
            if room < 0 and chosen:
                break
            chosen.append(line)
        return b"\n".join(chosen) + b"\n"

    def _unsent_bytes(self) -> int:
        size = self._results.stat().st_size if self._results.exists() else 0
        progress = self._progress
        if progress is None:
            return size
        if size < progress.size + (progress.pending.size if progress.pending else 0):
            raise self._changed()
        return size - progress.size

    def _read(self, start: int, size: int) -> bytes:
        with self._results.open("rb") as file:
            file.seek(start)
            return file.read(size)

    def _new_producer_id(self) -> int:
        producer_id: int = self._connection.ask(requests.NewProducerId())
        return producer_id

    def _store(self, progress: Progress) -> Progress:
        store(self._file, progress)
        self._progress = progress
        return progress

    def _advice(self) -> str:
        return f"To send all results again, delete {self._file} and repeat the command"

    def _replaced(self) -> UnusableJob:
        return UnusableJob(
            f"topic {self._topic!r} is no longer the one to which the job has sent {self.count:,} results. It was "
            f"deleted, or lab 2's cluster was restarted without its DATA. {self._advice()}"
        )

    def _mismatch(self) -> UnusableJob:
        return UnusableJob(
            f"topic {self._topic!r} does not match the {self.count:,} results that it has acknowledged. Either DATA or "
            "the output directory is a copy, or the brokers have a bug, which make grade LAB=2 may find. "
            f"{self._advice()}"
        )

    def _changed(self) -> UnusableJob:
        return UnusableJob(
            f"{self._results} was changed while its lines were being sent to topic {self._topic!r}. "
            "Restore the file, or start again with a new output directory"
        )
