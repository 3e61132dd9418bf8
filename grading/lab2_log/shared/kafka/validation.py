"""Checks a producer's batch as a Kafka broker does, and corrects the header fields that such a broker computes.

The lab's brokers trust a batch's header, because the lab's own producers fill it in. Kafka's clients need not: some
leave the maximum timestamp at -1, and retention would then delete their newest records. An acknowledged batch with
malformed records would stop every consumer that reaches it.
"""

from __future__ import annotations

from grading.lab2_log.shared.compression import CODEC_MASK, UnreadableBatch, decoded
from grading.lab2_log.shared.kafka.backend import Refused
from labs.lab2_log.batch import checked_head
from labs.lab2_log.batches import CHECKED_FROM, CONTROL, HEADER, Corrupt, head_at
from labs.lab2_log.brokers import CORRUPT_MESSAGE
from labs.lab2_log.checksum import crc32c

INVALID_RECORD = "INVALID_RECORD"
UNKNOWN_CODEC = "UNSUPPORTED_COMPRESSION_TYPE"
_ZSTD = 4
_LOG_APPEND_TIME = 0x08
"""With this attribute, consumers would give every record the batch's maximum timestamp."""
_CRC, _ATTRIBUTES, _MAX_TIMESTAMP = 4, 5, 8
"""Positions among the header's fields."""
_MOST_RECORDS = 1 << 20


def validated(batch: bytes, now_ms: int, must_be_readable: bool = False) -> bytes:
    """Return the batch to store, which is usually the same, or raise :class:`Refused`.

    A batch that the lab cannot decompress is accepted, unless it ``must_be_readable``. The broker checks the CRC of a
    batch that is returned unchanged.
    """
    if (head := head_at(batch)) is None or head.size != len(batch):
        raise Refused(INVALID_RECORD)
    fields = list(HEADER.unpack_from(batch))
    *_, attributes, last_delta, first, latest, producer_id, _, sequence, count = fields
    if attributes & CONTROL or not count == last_delta + 1 <= _MOST_RECORDS:
        raise Refused(INVALID_RECORD)
    if producer_id >= 0 > sequence or attributes & CODEC_MASK > _ZSTD:
        raise Refused(INVALID_RECORD)
    try:
        records = decoded(batch)
    except (Corrupt, UnreadableBatch) as error:
        is_beyond_the_lab = str(error) in (UNKNOWN_CODEC, "RECORD_LIST_TOO_LARGE")
        if must_be_readable or not is_beyond_the_lab:
            _require_crc(batch)
            raise Refused(
                UNKNOWN_CODEC if str(error) == UNKNOWN_CODEC else INVALID_RECORD
            ) from None
        newest = latest if latest >= first else max(first, now_ms)
    else:
        if any(one.offset != n for n, one in enumerate(records, head.base_offset)):
            _require_crc(batch)
            raise Refused(INVALID_RECORD)
        newest = max(one.timestamp for one in records)
    # Kafka measures the age of records without timestamps by their file's modification time.
    newest = now_ms if newest < 0 else min(newest, (1 << 63) - 1)
    if newest == latest and not attributes & _LOG_APPEND_TIME:
        return batch
    _require_crc(batch)  # a new CRC would hide the damage
    fields[_ATTRIBUTES], fields[_MAX_TIMESTAMP] = attributes & ~_LOG_APPEND_TIME, newest
    fields[_CRC] = crc32c(HEADER.pack(*fields)[CHECKED_FROM:] + batch[HEADER.size :])
    return HEADER.pack(*fields) + batch[HEADER.size :]


def _require_crc(batch: bytes) -> None:
    """Report damage in transit as such, because clients then send the batch again."""
    try:
        checked_head(batch)
    except Corrupt:
        raise Refused(CORRUPT_MESSAGE) from None
