"""Decides whether a batch may follow a gap in its producer's sequence numbers.

A broker derives its producers' state from the log, so retention, compaction or a recreated topic can make it forget
batches. Kafka then accepts the next one, and most clients would treat an error as fatal. But a gap also arises if an
earlier batch has failed or is still on its way, and accepting the later one would reorder the records. The gateway
knows of such batches, and the broker accepts a gap only if its log has really lost something.
"""

from __future__ import annotations

import time

from labs.lab2_log.producing import Origin

MEMORY = 300.0
"""The seconds after a producer's latest attempt for which its unacknowledged batch is remembered."""


class Unacknowledged:
    """The first batch that each idempotent producer has sent to a partition without success so far."""

    def __init__(self) -> None:
        self._first: dict[tuple[str, int, int], tuple[int, float]] = {}
        """A sequence number and the time of the latest attempt, oldest first."""

    def note_attempt(self, partition: str, origin: Origin) -> bool:
        """Return whether the producer has no earlier batch to send again."""
        now, key = time.monotonic(), (partition, origin.producer_id, origin.epoch)
        while self._first and next(iter(self._first.values()))[1] < now - MEMORY:
            del self._first[next(iter(self._first))]
        sequence, _ = self._first.pop(key, (origin.sequence, now))
        self._first[key] = min(sequence, origin.sequence), now
        return origin.sequence <= sequence

    def note_success(self, partition: str, origin: Origin) -> None:
        key = partition, origin.producer_id, origin.epoch
        if key in self._first and self._first[key][0] <= origin.sequence:
            del self._first[key]
