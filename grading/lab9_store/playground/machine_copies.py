"""Divides a machine's disk into the parts that it can copy from the other machines."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from distlab.live import Copies, Inventory

FRONT: Final = "front-"


def group_of(guest: str) -> str:
    """Return the group of a replica or of its Raft node, or ``FRONT``."""
    return guest.removeprefix("log-")[:-1]


class MachineCopies(Copies):
    """A replica and its Raft node form one part, because each deletes what the other has stored."""

    def part_of(self, path: str) -> str:
        guest, slash, _ = path.partition("/")
        return group_of(guest) if slash else FRONT

    def can_rebuild(self, part: str, good: Sequence[Inventory], lost: Sequence[Inventory]) -> bool:
        return part == FRONT or super().can_rebuild(part, good, lost)
