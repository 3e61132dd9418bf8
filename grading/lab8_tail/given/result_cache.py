"""A least-recently-used cache for the root's results (part B)."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass
class ResultCache:
    """Maps the text of a search to its results. It holds at most ``capacity`` entries."""

    capacity: int
    entries: dict[str, tuple[str, ...]] = field(default_factory=dict)

    def get(self, text: str) -> tuple[str, ...] | None:
        """Return the cached results, or None if there are none."""
        results = self.entries.pop(text, None)
        if results is not None:
            self.entries[text] = results
        return results

    def put(self, text: str, results: tuple[str, ...]) -> None:
        """Store the results, and evict the least recently used entry if the cache is full."""
        self.entries.pop(text, None)
        self.entries[text] = results
        if len(self.entries) > self.capacity:
            del self.entries[next(iter(self.entries))]
