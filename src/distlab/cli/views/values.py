"""Shortens an expected and an actual value, so that a report shows their difference."""

from __future__ import annotations

CONTEXT = 20
"""The characters that are shown before the first difference of two long values, and after the last."""


def from_the_difference(expected: str, got: str, width: int) -> tuple[str, str]:
    """Return both values, with their common prefix and suffix shortened if these are longer than a line."""
    start = _common_length(expected, got)
    end = _common_length(expected[start:][::-1], got[start:][::-1])
    if end > width:
        expected, got = f"{expected[: CONTEXT - end]}...", f"{got[: CONTEXT - end]}..."
    if start > width:
        expected, got = f"...{expected[start - CONTEXT :]}", f"...{got[start - CONTEXT :]}"
    return expected, got


def _common_length(one: str, other: str) -> int:
    """Return the length of the longest common prefix."""
    differences = (place for place, (a, b) in enumerate(zip(one, other, strict=False)) if a != b)
    return next(differences, min(len(one), len(other)))
