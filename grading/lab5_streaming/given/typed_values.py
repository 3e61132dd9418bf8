"""Saves the values in the state of a function without changing their types. This file is provided.

A snapshot holds only numbers, strings, lists and dicts. Any other value becomes a dict that names its class.
Otherwise, a tuple would be restored as a list, and no longer equal the tuple that the function looks for.
"""

from __future__ import annotations

import dataclasses
import sys
from collections import Counter, defaultdict, deque
from enum import Enum
from typing import Any

import msgspec

_CLASS = "$class"
_COLLECTIONS = (tuple, set, frozenset)

_FACTORIES = {cls.__name__: cls for cls in (int, float, str, list, set, dict, Counter)}


def to_plain(value: Any) -> Any:
    """Return a copy that MessagePack can hold. Raises ``TypeError`` for a value that could not be restored."""
    cls = type(value)
    if value is None or cls in (bool, int, float, str, bytes):
        return value
    if cls is list:
        return [to_plain(item) for item in value]
    if cls is dict and all(type(key) in (str, int) and key != _CLASS for key in value):
        return {key: to_plain(item) for key, item in value.items()}
    return {_CLASS: f"{cls.__module__}:{cls.__qualname__}", "of": _contents(value)}


def _contents(value: Any) -> Any:
    if isinstance(value, (*_COLLECTIONS, list)):
        return to_plain(list(value))
    if isinstance(value, deque):
        return to_plain([str(value.maxlen or ""), list(value)])
    if isinstance(value, dict):
        factory = getattr(getattr(value, "default_factory", None), "__name__", "")
        return to_plain([factory, list(value), list(value.values())])
    if isinstance(value, msgspec.Struct):
        return to_plain(msgspec.structs.asdict(value))
    if dataclasses.is_dataclass(value):
        return {f.name: to_plain(getattr(value, f.name)) for f in dataclasses.fields(value)}
    if isinstance(value, Enum):
        return value.name
    try:
        return msgspec.to_builtins(value)  # dates, decimals and the like
    except TypeError:
        raise TypeError(
            f"a {type(value).__name__} in the state cannot be saved: use a dataclass or built-in types"
        ) from None


def from_plain(plain: Any) -> Any:
    """Reverse ``to_plain``. Raises ``TypeError`` if the original type cannot be rebuilt."""
    if isinstance(plain, (list, tuple)):
        return [from_plain(item) for item in plain]
    if not isinstance(plain, dict):
        return plain
    if _CLASS not in plain:
        return {key: from_plain(item) for key, item in plain.items()}
    return _rebuilt(_class_named(plain[_CLASS]), from_plain(plain["of"]))


def _class_named(path: str) -> Any:
    module, _, name = path.partition(":")
    found: Any = sys.modules.get(module)
    for part in name.split("."):
        found = getattr(found, part, None)
    if not isinstance(found, type):
        raise TypeError(f"a {name} cannot be restored: define its class at the top of a module")
    return found


def _rebuilt(cls: Any, contents: Any) -> Any:
    if issubclass(cls, (*_COLLECTIONS, list)):
        return getattr(cls, "_make", cls)(contents)  # a named tuple has _make
    if cls is deque:
        limit, items = contents
        return deque(items, int(limit) if limit else None)
    if issubclass(cls, dict):
        factory, keys, values = contents
        entries = dict(zip(keys, values, strict=True))
        if cls is not defaultdict:
            return cls(entries)
        if factory and factory not in _FACTORIES:
            raise TypeError(f"a defaultdict of {factory} cannot be restored: use a dict")
        return defaultdict(_FACTORIES.get(factory), entries)
    if issubclass(cls, msgspec.Struct):
        return cls(**contents)
    if issubclass(cls, Enum):
        return cls[contents]
    if hasattr(cls, "__dataclass_fields__"):
        record = object.__new__(cls)  # __init__ may not take all fields
        for name, value in contents.items():
            object.__setattr__(record, name, value)
        return record
    return msgspec.convert(contents, cls)
