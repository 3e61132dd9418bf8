"""Limits the size of the messages between the servers and the log, which the lab limits only in number of changes."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from labs.lab6_coordination.replica import Change, Write

FULL: Final = 1 << 20
"""The number of characters of data at which a message accepts no further changes."""


def size_of(change: Change) -> int:
    """Return roughly how many bytes a change takes when it is encoded."""
    if not isinstance(change, Write):
        return 64
    return (
        64 + len(getattr(change.operation, "path", "")) + len(getattr(change.operation, "data", ""))
    )


def count_until_full(changes: Iterable[Change]) -> int | None:
    """Return how many of the first changes fill a message, or None if all of them together do not fill one."""
    size = 0
    for count, change in enumerate(changes, 1):
        if isinstance(change, Write):
            size += len(getattr(change.operation, "data", ""))
            if size >= FULL:
                return count
    return None
