"""The replicated log: messages, errors, configs, operations and the probe. Given.

=======================  =========================================================================================
producer -> leader       ``Produce``, answered by ``Produced``
consumer -> leader       ``Fetch``, answered by ``Fetched``; ``ListOffsets``, by ``ListedOffset``
follower -> leader       the same ``Fetch``; ``OffsetForEpoch``, answered by ``EpochOffset`` (part 2C)
controller -> broker     ``LeaderAndIsr``, again and again until ``Heard``
broker -> controller     ``Alive``; ``AlterPartition``, answered by ``PartitionAltered`` (part 2E)
=======================  =========================================================================================

They are Kafka's, without topics, sessions and versions. All are datagrams: they may be lost, repeated or overtaken.
Each answer carries the ``id`` of its question, and a node never uses an id twice in one incarnation.

Records travel as bytes, in batches as in ``batches.py``: a broker stores and sends what it was given.
"""

from __future__ import annotations

from typing import Any

from msgspec import Struct

from distlab.core import MS, SECOND, Address, Config, Message, Operation

# -- errors -----------------------------------------------------------------------------------------------------------

NONE = ""
CORRUPT_MESSAGE = "CORRUPT_MESSAGE"
"""A batch does not fit its CRC. Nothing was appended."""
OFFSET_OUT_OF_RANGE = "OFFSET_OUT_OF_RANGE"
"""The offset is neither in the log nor its end."""
NOT_LEADER = "NOT_LEADER_OR_FOLLOWER"
"""This broker does not lead the partition; nothing was done."""
FENCED_LEADER_EPOCH = "FENCED_LEADER_EPOCH"
"""The follower is in an older epoch than the broker."""
UNKNOWN_LEADER_EPOCH = "UNKNOWN_LEADER_EPOCH"
"""The follower is in a newer epoch than the broker."""
NOT_ENOUGH_REPLICAS = "NOT_ENOUGH_REPLICAS"
"""The ISR is smaller than min.insync; nothing was appended."""
NOT_ENOUGH_REPLICAS_AFTER_APPEND = "NOT_ENOUGH_REPLICAS_AFTER_APPEND"
"""The ISR has shrunk below min.insync since; the record is in the log, and may stay there."""
REQUEST_TIMED_OUT = "REQUEST_TIMED_OUT"
"""Not committed in time; the record is in the log, and may stay there."""

STORAGE_ERROR = "KAFKA_STORAGE_ERROR"
"""The disk failed; the record may be in the log or not. (A broker may as well stop.)"""

REFUSED = frozenset((CORRUPT_MESSAGE, NOT_LEADER, NOT_ENOUGH_REPLICAS))
"""Errors of ``Produce`` after which certainly nothing was appended."""

ALL = -1
"""``acks``: answer once the record is committed. 0: do not answer; 1: answer once the leader has appended it."""

NO_EPOCH = -1
"""No epoch is known, or none is asked for."""

ANY_LIFE = 0
"""``LeaderAndIsr.life`` from a controller that does not address incarnations."""
FIRST_LIFE = -1
"""``LeaderAndIsr.life`` before the broker's first heartbeat: only for the incarnation that creates the log."""

# -- producers and consumers ------------------------------------------------------------------------------------------


class Produce(Message, frozen=True):
    """Append this batch."""

    id: int
    partition: str
    acks: int
    records: bytes
    """One batch. The leader sets its base offset and epoch."""
    timeout: int = 1 * SECOND
    """Longest time to wait for ``acks`` of ALL."""


class Produced(Message, frozen=True):
    """Answer to :class:`Produce`, unless its acks are 0."""

    id: int
    partition: str
    error: str = NONE
    base_offset: int = -1
    """Offset of the batch's first record; -1 if it was not appended."""


class Fetch(Message, frozen=True):
    """Read from ``offset`` on. The broker may wait for up to ``max_wait`` until there are ``min_bytes``."""

    id: int
    partition: str
    offset: int
    max_bytes: int = 1000
    """Most bytes of the answer; a first batch that is larger comes whole."""
    min_bytes: int = 0
    max_wait: int = 0
    replica: str = ""
    """Address of the follower that fetches; empty for a consumer."""
    leader_epoch: int = NO_EPOCH
    """The epoch that the follower is in."""
    last_epoch: int = NO_EPOCH
    """The epoch of the last batch that the follower has; NO_EPOCH if its log is empty."""


class EpochEnd(Struct, frozen=True):
    """An epoch, and the first offset behind its last record."""

    epoch: int
    end_offset: int


class Fetched(Message, frozen=True):
    """Answer to :class:`Fetch`."""

    id: int
    partition: str
    error: str = NONE
    high_watermark: int = -1
    """The offset before which everything is committed."""
    log_start: int = 0
    leader_epoch: int = NO_EPOCH
    """The leader's epoch."""
    diverging: EpochEnd | None = None
    """Set if the follower's log differs from the leader's: cut it here. Then there are no records."""
    records: bytes = b""
    """Whole batches, one after the other. The first one holds ``offset``, and may begin before it."""


class ListOffsets(Message, frozen=True):
    """Find the first record that is not older than ``timestamp``."""

    id: int
    partition: str
    timestamp: int


class ListedOffset(Message, frozen=True):
    """Answer to :class:`ListOffsets`; -1 if all are older."""

    id: int
    partition: str
    error: str = NONE
    offset: int = -1


# -- brokers and their controller -------------------------------------------------------------------------------------


class OffsetForEpoch(Message, frozen=True):
    """A follower in a new epoch asks where ``epoch`` ends in the leader's log."""

    id: int
    partition: str
    leader_epoch: int
    """The epoch that the follower is in."""
    epoch: int
    """The epoch of the follower's last batch."""


class EpochOffset(Message, frozen=True):
    """Answer to :class:`OffsetForEpoch`: the largest epoch of the leader's that is not greater, and where it ends."""

    id: int
    partition: str
    error: str = NONE
    epoch: int = NO_EPOCH
    """NO_EPOCH: the leader knows none that is not greater."""
    end_offset: int = -1


class PartitionState(Struct, frozen=True):
    """The controller's decisions about one partition."""

    partition: str
    replicas: tuple[str, ...]
    """The brokers that have a copy, the preferred leader first."""
    leader: str
    """Address of the leader; empty if no replica can lead."""
    leader_epoch: int
    """Number that rises with each election."""
    isr: tuple[str, ...]
    """The in-sync replicas: those that have everything that is committed."""
    version: int
    """Number that rises with each change, of the ISR too."""
    elr: tuple[str, ...] = ()
    """Eligible leader replicas (part 2E): not in the ISR, and yet they have everything that is committed."""
    unclean: int = NO_EPOCH
    """The newest epoch whose leader was elected though it may lack what was committed before (part 2E)."""


class Alive(Message, frozen=True):
    """A broker's heartbeat to the controller."""

    life: int
    """Number of the broker's incarnation: a different one after each start, never 0."""
    previous: int = 0
    """The incarnation before this one, if it ended cleanly, with everything on disk (part 2E); else 0."""
    sent_at: int = 0
    """The broker's wall clock, which orders the heartbeats of different incarnations (part 2E); 0 if unknown."""


class LeaderAndIsr(Message, frozen=True):
    """The controller tells a broker the state of a partition; repeated until the broker answers ``Heard``."""

    controller_epoch: int
    state: PartitionState
    life: int = ANY_LIFE
    """The incarnation that it is for (KIP-380). A restarted broker has no other way to recognize an old state."""

    def is_for(self, life: int, *, has_old_log: bool) -> bool:
        """Whether that incarnation should apply it. ``has_old_log``: an earlier one left a log, not yet opened."""
        return not has_old_log if self.life == FIRST_LIFE else self.life in (ANY_LIFE, life)


class Heard(Message, frozen=True):
    """The broker has seen this version, or a newer one."""

    partition: str
    version: int
    life: int
    """As in :class:`Alive`: a new incarnation has forgotten what the one before it heard."""


class AlterPartition(Message, frozen=True):
    """A leader asks the controller for another ISR."""

    id: int
    partition: str
    leader_epoch: int
    isr: tuple[str, ...]
    version: int
    """The version that the leader knows. The controller refuses if it is not the latest (compare-and-set)."""


class PartitionAltered(Message, frozen=True):
    """Answer to :class:`AlterPartition`: the partition's latest state, whether the request was granted or not."""

    id: int
    state: PartitionState


# -- configs ----------------------------------------------------------------------------------------------------------


class LogConfig(Config, frozen=True):
    """Segments, syncs and retention of one partition."""

    segment_bytes: int = 1000
    """Most bytes of a segment before it is rolled; a single batch may be larger."""
    segment_age: int = 10 * SECOND
    """Age of a segment's first batch at which the segment is rolled, by the timestamps."""
    index_interval: int = 200
    """Bytes between two entries of an index, about."""
    flush_messages: int = 1
    """Number of unsynced records at which a broker syncs before it answers. (Kafka's default is: never.)"""
    retention_bytes: int | None = None
    """Old segments are deleted as long as the others have this many bytes; None: none are."""
    retention_time: int | None = None
    """Segments are deleted once all their records are older than this; None: none are."""
    compact: bool = False
    """Whether the cleaner removes the old values of each key."""
    delete_retention: int = 1 * SECOND
    """Shortest time for which a tombstone can be read."""


class StorageConfig(Config, frozen=True):
    """Config of the broker of part 2A: one partition, no replicas."""

    log: LogConfig = LogConfig()
    partition: str = "orders-0"
    tend_every: int = 100 * MS
    """Time between two rounds of retention, cleaning, and moving the recovery point."""


class BrokerConfig(Config, frozen=True):
    """Config of the brokers of part 2B and later."""

    controllers: tuple[str, ...] = ("controller",)
    log: LogConfig = LogConfig()
    min_insync: int = 2
    lag_time: int = 300 * MS
    """Time after which a follower that has not been caught up is taken out of the ISR."""
    fetch_wait: int = 50 * MS
    """Longest time that a leader may hold back an empty answer to a follower."""
    retry: int = 150 * MS
    """Time without an answer after which to ask again: more than ``fetch_wait`` and the slowest round trip."""
    fetch_bytes: int = 1000
    tend_every: int = 100 * MS
    producer_expiry: int = 60 * SECOND
    """Time after which a producer that has appended nothing is forgotten (part 2F)."""


# -- operations -------------------------------------------------------------------------------------------------------


class Append(Operation, frozen=True):
    """Produce one batch. Ok(base offset); with ``acks`` of 0, Ok(None) as soon as it is sent."""

    values: tuple[str, ...]
    keys: tuple[str | None, ...] = ()
    """A key for each value; empty: no record has one. The value ``""`` is a tombstone."""
    acks: int = ALL
    damage: int = -1
    """Number of a bit to flip on the way, after the producer has computed its CRC; -1: none."""
    to: str = ""
    """The broker to send it to; empty: the leader, as far as the client knows."""
    timeout: int = 1 * SECOND


class Read(Operation, frozen=True):
    """Fetch once. Ok(the error, or the offsets and values that came)."""

    offset: int
    max_bytes: int = 1000
    min_bytes: int = 0
    max_wait: int = 0
    to: str = ""


class Poll(Operation, frozen=True):
    """Fetch from where this client's last poll ended; at first, from the beginning. Ok(offsets and values)."""

    max_bytes: int = 1000
    min_bytes: int = 1
    max_wait: int = 50 * MS


class Drain(Operation, frozen=True):
    """Read everything, from the beginning to the end, however long it takes. Ok(offsets and values)."""


class ShutDown(Operation, frozen=True):
    """Asked of a broker: end cleanly, and remember it (part 2E)."""


class LookUp(Operation, frozen=True):
    """The first offset that is not older than so many microseconds after the start."""

    timestamp: int


# -- the probe --------------------------------------------------------------------------------------------------------


class Stored(Struct, frozen=True):
    """One batch of the log, in short."""

    base_offset: int
    epoch: int
    crc: int


class Replica(Struct, frozen=True):
    """The public state of one partition on one broker."""

    partition: str
    leader: str = ""
    leader_epoch: int = NO_EPOCH
    isr: tuple[str, ...] = ()
    log_start: int = 0
    end: int = 0
    """The log end offset (LEO): where the next record will stand."""
    high_watermark: int = 0
    epochs: tuple[tuple[int, int], ...] = ()
    """(epoch, its first offset), oldest first."""
    batches: tuple[Stored, ...] = ()


class BrokerProbe(Struct, frozen=True):
    """What ``probe`` returns."""

    replicas: tuple[Replica, ...] = ()

    def of(self, partition: str) -> Replica | None:
        return next((r for r in self.replicas if r.partition == partition), None)


def crc_of(blob: bytes) -> int:
    """The CRC that a batch carries."""
    return int.from_bytes(blob[17:21], "big")


def is_leader(view: Any, address: Address) -> bool:
    """Whether the broker believes that it leads."""
    return isinstance(view, Replica) and view.leader == address
