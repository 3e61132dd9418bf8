"""What the oracle of part 2A records about batches and requests."""

from __future__ import annotations

from dataclasses import dataclass

from labs.lab2_log.batches import Record
from labs.lab2_log.brokers import (
    Fetch,
    ListOffsets,
    Produce,
)

FRAME = 16
"""So many bytes a program may write round each batch, a length and a check value of its own, and count them."""


@dataclass
class Kept:
    """A batch of the log as it must be."""

    base: int
    next: int
    blob: bytes
    """As it was stored."""
    records: tuple[Record, ...]
    life: int
    """How often the broker had crashed when it was appended."""


@dataclass
class Question:
    """A request, and the log as it was for certain when it came: the answer may tell of that, or of any time since."""

    request: Produce | Fetch | ListOffsets
    start: int
    least_end: int
    batches: int
    """So many had been asked for."""
