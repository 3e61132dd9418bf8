"""Snapshots of a node's state as trees of text, which can be pruned, printed and compared in another process."""

from __future__ import annotations

import contextlib
import dataclasses
from collections import deque
from collections.abc import Container, Hashable, Iterator, Sequence
from enum import Enum
from functools import lru_cache
from typing import Any, NamedTuple

from msgspec import Struct, structs

UNPRINTABLE = "\N{HORIZONTAL ELLIPSIS}"
"""Stands for a value that is too large, or that has no readable form. No question may contain it."""
_LONGEST, _MOST_ITEMS, _DEEPEST = 400, 16, 7
_CONTAINERS = (dict, list, deque, tuple, set, frozenset)


class Tree(Struct, array_like=True):
    """A mutable value. Immutable values are only ever replaced as a whole, so their snapshots are strings."""

    kind: str
    """``dict``, ``list``, or the name of a class."""
    items: dict[str, Tree | str]

    @property
    def is_object(self) -> bool:
        return self.kind not in ("dict", "list")


def fields_of(value: Any) -> dict[str, Any] | None:
    """Return the fields of a Struct, a named tuple or a dataclass, or None for any other value."""
    if isinstance(value, type):
        return None
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    names = getattr(value, "__struct_fields__", getattr(value, "_fields", None))
    return None if names is None else {name: getattr(value, name) for name in names}


@lru_cache(maxsize=256)
def defaults_of(cls: type) -> str:
    """Return the default values of a Struct's or a dataclass's fields, as in ``round=0, votes=[]``."""
    fields: Sequence[Any] = ()
    if issubclass(cls, Struct):
        with contextlib.suppress(NameError, TypeError):  # an annotation cannot be evaluated
            fields = structs.fields(cls)
    elif dataclasses.is_dataclass(cls):
        fields = dataclasses.fields(cls)
    values = {
        field.name: field.default_factory()
        if field.default_factory in (list, dict, set)
        else field.default
        for field in fields
    }
    return ", ".join(f"{k}={text(v)}" for k, v in values.items() if text(v) != UNPRINTABLE)


def snapshot(value: Any, depth: int = 0) -> Tree | str:
    """Copy a value. This does not use the program's ``__repr__`` methods, which may omit fields."""
    if type(value) in (int, str, float, bool, bytes, range) or value is None:
        return _limited(repr(value))
    if isinstance(value, Enum):
        return f"{type(value).__name__}.{value.name}"
    if depth > _DEEPEST:
        return UNPRINTABLE
    if (fields := fields_of(value)) is not None:
        tree = Tree(type(value).__name__, {k: snapshot(v, depth + 1) for k, v in fields.items()})
        is_flat = _is_frozen(value) and all(isinstance(v, str) for v in tree.items.values())
        return _limited(written(tree)) if is_flat else tree
    if not isinstance(value, _CONTAINERS):
        return UNPRINTABLE
    if len(value) > _MOST_ITEMS:
        return UNPRINTABLE
    if isinstance(value, dict):
        return Tree("dict", {text(k): snapshot(v, depth + 1) for k, v in value.items()})
    items = [snapshot(item, depth + 1) for item in value]
    if isinstance(value, list | deque):
        return Tree("list", {str(index): item for index, item in enumerate(items)})
    if isinstance(value, tuple):
        return _limited(f"({', '.join(map(written, items))}{',' * (len(items) == 1)})")
    return _limited(f"{{{', '.join(sorted(map(written, items)))}}}" if items else "set()")


def _limited(value: str) -> str:
    return value if len(value) <= _LONGEST else UNPRINTABLE


def text(value: Any) -> str:
    """Return a value as a Python expression."""
    return _limited(written(snapshot(value)))


def written(value: Tree | str, names: Container[str] | None = None) -> str:
    """Return a snapshot as a Python expression. Objects show only the fields in ``names``, if that is given."""
    if isinstance(value, str):
        return value
    items = {key: written(item, names) for key, item in _named(value, names).items()}
    if value.kind == "list":
        return f"[{', '.join(items.values())}]"
    if value.kind == "dict":
        return f"{{{', '.join(f'{key}: {item}' for key, item in items.items())}}}"
    fields = [f"{key}={item}" for key, item in items.items()]
    return f"{value.kind}({', '.join(fields + ['...'] * (len(items) < len(value.items)))})"


def _named(tree: Tree, names: Container[str] | None) -> dict[str, Tree | str]:
    if names is None or not tree.is_object:
        return tree.items
    return {key: item for key, item in tree.items.items() if key in names}


class Changed(NamedTuple):
    """A change to one place in the state."""

    place: str
    """An expression such as ``self.peers['s2'].match``."""
    fields: tuple[str, ...]
    """The fields on the way to it, such as ``("peers", "match")``."""
    value: str | None
    """The new value, or None if the entry is removed."""

    def __str__(self) -> str:
        return f"{self.place} is removed" if self.value is None else f"{self.place} = {self.value}"


def changed_places(
    old: Tree | str,
    new: Tree | str,
    names: Container[str] | None = None,
    path: str = "self",
    fields: tuple[str, ...] = (),
) -> Iterator[Changed]:
    """Yield each change to the fields in ``names``, or to all fields."""
    if old == new or written(old, names) == written(new, names):
        return
    if (
        isinstance(old, str)
        or isinstance(new, str)
        or old.kind != new.kind
        or (old.kind == "list" and len(old.items) != len(new.items))
    ):
        yield Changed(path, fields, written(new, names))
        return
    before, after = _named(old, names), _named(new, names)
    for key in before | after:
        place = f"{path}.{key}" if old.is_object else f"{path}[{key}]"
        inner = (*fields, key) if old.is_object else fields
        if key in after:
            yield from changed_places(before.get(key, ""), after[key], names, place, inner)
        else:
            yield Changed(place, inner, None)


def small_numbers(
    value: Any, fields: tuple[str, ...] = (), depth: int = 0
) -> Iterator[tuple[tuple[str, ...], int]]:
    """Yield the integers of up to three digits in a value, each with the fields of mutable objects that lead to it."""
    if type(value) is int and abs(value) < 1000:
        yield fields, value
    elif depth > _DEEPEST or isinstance(value, str | int):
        return
    elif (parts := fields_of(value)) is not None:
        for name, part in parts.items():
            yield from small_numbers(
                part, fields if _is_frozen(value) else (*fields, name), depth + 1
            )
    elif isinstance(value, _CONTAINERS) and len(value) <= _MOST_ITEMS:
        for item in value.items() if isinstance(value, dict) else value:
            yield from small_numbers(item, fields, depth + 1)


def _is_frozen(value: Any) -> bool:
    return (
        value.__struct_config__.frozen if isinstance(value, Struct) else isinstance(value, Hashable)
    )
