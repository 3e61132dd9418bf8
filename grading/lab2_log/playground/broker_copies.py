"""Decides whether a broker that has lost a partition's files may copy them from the others."""

from __future__ import annotations

from collections.abc import Sequence

from distlab.live import WHOLE, Copies, Inventory
from grading.lab2_log.shared.topic_configs import MIN_INSYNC


class BrokerCopies(Copies):
    """Each partition's directory is a part."""

    def part_of(self, path: str) -> str:
        folder, slash, _ = path.partition("/")
        return folder if slash else WHOLE

    def can_rebuild(self, part: str, good: Sequence[Inventory], lost: Sequence[Inventory]) -> bool:
        if part == WHOLE:  # the controllers know the topics' IDs
            return True
        if len(lost) < MIN_INSYNC:
            return bool(good)
        # The lost copies may have committed records by themselves, unless a good copy has all that one of them had.
        complete = [_contents(one, part) for one in lost if part not in one.rebuilding]
        return any(had <= _contents(one, part) for had in complete for one in good)


def _contents(inventory: Inventory, part: str) -> set[tuple[int, int]]:
    """Return the size and checksum of each file that may hold records. The files' layout is the solution's choice."""
    return {
        (size, checksum)
        for path, size, checksum in inventory.entries()
        if path.startswith(f"{part}/") and not path.endswith((".index", "/recovery-point"))
    }
