"""The broker's half of idempotent producers: recognises batches that it has appended already (KIP-98).

Each record of a producer has a sequence number, per partition: 0, 1, 2, ... A batch carries the first one, so a leader
can tell what it is shown: the next batch, one that it has, or one before which something is missing. For each producer
it remembers the epoch, and the last five batches: as many as a producer may have under way, so a batch that comes again
is one of them.

All of this is *derived from the log*. It is nowhere else: a leader learns it by appending, a follower by copying,
whoever starts or has cut its log by reading what is there. So a new leader knows what the old one knew of all that is
committed, and nothing of what was cut off.

Nothing in here touches a disk, a clock or a message.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from labs.lab2_log.brokers import NONE
from labs.lab2_log.producing import (
    INVALID_PRODUCER_EPOCH,
    MAX_IN_FLIGHT,
    MAX_SEQUENCE,
    OUT_OF_ORDER_SEQUENCE,
    UNKNOWN_PRODUCER_ID,
    Origin,
)


@dataclass(frozen=True)
class Appended:
    """One batch that is in the log."""

    sequence: int
    count: int
    offset: int
    """Offset of its first record."""


@dataclass
class Known:
    """The latest batches of one producer in the log."""

    epoch: int
    batches: list[Appended] = field(default_factory=list)
    """Its newest batches in that epoch, at least one, oldest first."""
    timestamp: int = 0
    """Timestamp of its newest record."""


Producers = dict[int, Known]
"""Producer id -> its latest batches, in one partition."""


def sequence_after(sequence: int, count: int) -> int:
    """The sequence number ``count`` places behind ``sequence``. They begin again at 0."""
    # BEGIN SOLUTION 2F: 0 comes after MAX_SEQUENCE
    return (sequence + count) % (MAX_SEQUENCE + 1)
    # END SOLUTION


def examine(producers: Producers, origin: Origin) -> tuple[str, int]:
    """Decide about a batch: (NONE, -1) append it; (NONE, offset) it is there already; (an error, -1) refuse it."""
    # BEGIN SOLUTION 2F: who is unknown; an older epoch, a newer one; a repeat, the next one, a gap
    known = producers.get(origin.producer_id)
    is_first = origin.sequence == 0
    if known is None:
        return NONE if is_first else UNKNOWN_PRODUCER_ID, -1
    if origin.epoch < known.epoch:
        return INVALID_PRODUCER_EPOCH, -1
    if origin.epoch > known.epoch:
        return NONE if is_first else OUT_OF_ORDER_SEQUENCE, -1
    for batch in known.batches:
        if (batch.sequence, batch.count) == (origin.sequence, origin.count):
            return NONE, batch.offset
    newest = known.batches[-1]
    is_next = origin.sequence == sequence_after(newest.sequence, newest.count)
    return NONE if is_next else OUT_OF_ORDER_SEQUENCE, -1
    # END SOLUTION


def note(producers: Producers, origin: Origin, offset: int) -> None:
    """Record a batch that was appended at ``offset``. It is in the log already, so it is not examined."""
    # BEGIN SOLUTION 2F: another epoch makes what was known void; keep the newest MAX_IN_FLIGHT batches, and the time
    known = producers.get(origin.producer_id)
    if known is None or known.epoch != origin.epoch:
        known = producers[origin.producer_id] = Known(origin.epoch)
    known.batches.append(Appended(origin.sequence, origin.count, offset))
    del known.batches[:-MAX_IN_FLIGHT]
    known.timestamp = max(known.timestamp, origin.timestamp)
    # END SOLUTION


def expire(producers: Producers, horizon: int) -> None:
    """Forget the producers whose newest record is older than ``horizon``."""
    # BEGIN SOLUTION 2F: a table that only grows is a leak
    for producer_id in [p for p, known in producers.items() if known.timestamp < horizon]:
        del producers[producer_id]
    # END SOLUTION
