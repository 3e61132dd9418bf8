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
        # The lost copies may have committed records by themselves, unless a good copy ends as one of them did.
        ends = {_last_segment(one, part) for one in lost if part not in one.rebuilding}
        return any(_last_segment(one, part) in ends for one in good)


def _last_segment(inventory: Inventory, part: str) -> tuple[str, int, int] | None:
    segments = (entry for entry in inventory.entries() if entry.path.endswith(".log"))
    return max((entry for entry in segments if entry.path.startswith(f"{part}/")), default=None)
