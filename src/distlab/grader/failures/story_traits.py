"""Finds the details that set a step apart from others of its kind: a branch, a constant or a direction of change.

A bug that survives the simple tests is usually in a case that seldom occurs, such as a full buffer, or a reply that
lists a failure. Such a step may receive the same class of message, and call the same functions, as many harmless ones.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from enum import Enum

from msgspec import Struct, structs

from distlab.grader.failures.activity import Activity

DEEPEST, MOST_ITEMS = 4, 20
"""How far the search for constants descends into a message, and how many items of each collection it examines."""


def traits_of(
    subjects: Iterable[object], activity: Activity, states: Sequence[Mapping[str, str]]
) -> frozenset[Hashable]:
    """Return the traits of a step, given what it received and sent, and its node's fields before and after it."""
    constants = (each for subject in subjects for each in _constants(subject, 0))
    return frozenset((*activity.lines, *constants, *(_resizes(*states) if states else ())))


def codes_in(message: object) -> set[Hashable]:
    """Return the enum members in the message."""
    return {item for _, _, item in _constants(message, 0) if isinstance(item, Enum)}


def _constants(value: object, depth: int) -> Iterator[tuple[str, str, Enum | bool]]:
    """Yield the enum members and the Booleans in the value's fields, however they are nested."""
    if depth > DEEPEST:
        return
    if isinstance(value, Struct):
        for field, item in structs.asdict(value).items():
            if isinstance(item, Enum | bool):
                yield type(value).__name__, field, item
            else:
                yield from _constants(item, depth + 1)
    elif isinstance(value, tuple | list):
        for item in value[:MOST_ITEMS]:
            yield from _constants(item, depth + 1)


def _resizes(before: Mapping[str, str], after: Mapping[str, str]) -> Iterator[Hashable]:
    """For each changed field, yield whether it has more items than before, fewer, or as many."""
    for name, new in after.items():
        if (old := before.get(name, new)) != new:
            yield name, _size(new) > _size(old), _size(new) < _size(old)


def _size(text: str) -> int:
    return text.count(", ") - text.count("[]") - text.count("{}") - text.count("()")
