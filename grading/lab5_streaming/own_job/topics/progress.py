"""The durable record of which results a topic has, and which batch is in flight."""

from __future__ import annotations

from pathlib import Path

import msgspec
from msgspec import Struct

from distlab.jobs import UnusableJob
from distlab.live import sync_path


class Pending(Struct, frozen=True):
    """A batch that may have been sent. Its lines start at ``Progress.size`` in the results."""

    size: int
    checksum: int
    earliest_offset: int
    """If the batch is in the log, it is at this offset or later."""


class Progress(Struct, frozen=True):
    topic_id: str
    producer_id: int
    sequence: int = 0
    """The sequence number of the first line that is not acknowledged."""
    count: int = 0
    """The number of acknowledged lines."""
    size: int = 0
    """The size of those lines in bytes."""
    next_offset: int = 0
    """The offset after the last of those lines."""
    pending: Pending | None = None


def load(file: Path) -> Progress | None:
    try:
        return msgspec.json.decode(file.read_bytes(), type=Progress)
    except FileNotFoundError:
        return None
    except msgspec.DecodeError as error:
        raise UnusableJob(
            f"{file} is damaged ({error}), so it is unknown which results the topic has. "
            "Delete the file and the topic to send all results again"
        ) from None


def store(file: Path, progress: Progress) -> None:
    """Replace the file in one step. Unlike ``write_atomically``, this survives a power loss."""
    if not file.parent.is_dir():
        file.parent.mkdir(parents=True, exist_ok=True)
        sync_path(file.parent.parent)
    draft = file.with_suffix(".draft")
    draft.write_bytes(msgspec.json.encode(progress))
    sync_path(draft)
    draft.replace(file)
    sync_path(file.parent)
