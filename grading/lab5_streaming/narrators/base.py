"""The base class of the narrators of lab 5."""

from __future__ import annotations


def shortened(items: list[str], most: int = 4) -> str:
    """The items in brackets; of a long list, the first two and the last."""
    return f"[{', '.join(items if len(items) <= most else [*items[:2], '...', items[-1]])}]"
