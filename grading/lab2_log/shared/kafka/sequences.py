"""Decides whether a batch may follow a gap in its producer's sequence numbers.

A broker derives its producers' state from the log, so retention, compaction or a recreated topic can make it forget
batches. Kafka then accepts the next one, and most clients would treat an error as fatal. But a gap also arises if a
batch has just failed while later ones were in flight, and accepting those would reorder the records. The gateway
handles a connection's requests in order, so it can tell the two cases apart.
"""

from __future__ import annotations

import time

from labs.lab2_log.producing import Origin

MEMORY = 10.0
"""The seconds for which a failure is remembered. The batches that were in flight behind it arrive at once."""


class Failures:
    """The batch that each idempotent producer must send again before any later one, by partition."""

    def __init__(self) -> None:
        self._failed: dict[tuple[str, int, int], tuple[int, float]] = {}
        """A sequence number and the time of the latest failure, oldest first."""

    def note_failure(self, partition: str, origin: Origin) -> None:
        self._forget_old_ones()
        key = partition, origin.producer_id, origin.epoch
        sequence, _ = self._failed.pop(key, (origin.sequence, 0))
        self._failed[key] = sequence, time.monotonic()

    def note_success(self, partition: str, origin: Origin) -> None:
        self._failed.pop((partition, origin.producer_id, origin.epoch), None)

    def is_next(self, partition: str, origin: Origin) -> bool:
        """Return whether the producer has no earlier batch to send again."""
        self._forget_old_ones()
        failed = self._failed.get((partition, origin.producer_id, origin.epoch))
        return failed is None or failed[0] == origin.sequence

    def _forget_old_ones(self) -> None:
        while self._failed:
            key, (_, failed_at) = next(iter(self._failed.items()))
            if failed_at > time.monotonic() - MEMORY:
                return
            del self._failed[key]
