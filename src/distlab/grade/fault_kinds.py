"""The faults that a part's programs must tolerate at any moment: see :mod:`distlab.grade.runs.one_more_fault`."""

from __future__ import annotations

from enum import Enum


class FaultKind(Enum):
    """What may go wrong once more in the schedules of a part."""

    MESSAGES = "messages"
    """One message is lost, delayed or duplicated. This includes :attr:`REDELIVERY`."""
    REDELIVERY = "redelivery"
    """Earlier messages are delivered again after a restart, a change of role or a final outcome."""
    POWER = "power"
    """A node loses power, and all that was not synced, right before it sends, syncs or stores."""
    DISK = "disk"
    """A sync fails; a disk is full for a moment."""
    PAUSE = "pause"
    """A node stands still when a timer is due."""
    CLOCK = "clock"
    """A node's wall clock is set an hour forth or back, if its program reads it."""


ALL_FAULTS = frozenset(FaultKind)
