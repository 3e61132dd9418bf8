"""Saves the values in the state of a function without changing their types. This file is provided.

A snapshot holds only numbers, strings, lists and dicts. Any other value becomes a dict that names its class.
Otherwise, a tuple would be restored as a list, and no longer equal the tuple that the function looks for.
"""

from __future__ import annotations

import dataclasses
import importlib
import sys
from collections import Counter, defaultdict, deque
from enum import Enum
from typing import Any

import msgspec

_CLASS = "$class"
_COLLECTIONS = (tuple, set, frozenset)

_FACTORIES = {
    cls.__name__: cls for cls in (int, float, bool, str, list, tuple, set, dict, deque, Counter)
}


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
        fields = {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
        return to_plain(fields | getattr(value, "__dict__", {}))
    if isinstance(value, Enum):
        return to_plain(value.value)
    if zone := getattr(getattr(value, "tzinfo", None), "key", None):
        return [value.isoformat(), zone]
    try:
        return msgspec.to_builtins(value)  # dates, decimals and the like
    except TypeError:
        raise TypeError(
            f"a {type(value).__name__} in the state cannot be saved: use a dataclass or built-in types"
        ) from None


def from_plain(plain: Any) -> Any:
    """Reverse ``to_plain``.

    What has no name cannot be found again: an instance of a local class becomes a tuple or a dict, and a
    ``defaultdict`` of a lambda loses its default. Using what is lost then raises an exception.
    """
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
    return found if isinstance(found, type) else None


def _rebuilt(cls: Any, contents: Any) -> Any:
    if cls is None:
        return tuple(contents) if isinstance(contents, list) else contents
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
        return defaultdict(_FACTORIES.get(factory), entries)
    if issubclass(cls, msgspec.Struct):
        struct = cls(**contents)
        for name, value in contents.items():  # __post_init__ may have changed them again
            msgspec.structs.force_setattr(struct, name, value)
        return struct
    if issubclass(cls, Enum):
        return cls(contents)
    if hasattr(cls, "__dataclass_fields__"):
        record = object.__new__(cls)  # __init__ may not take all fields
        for name, value in contents.items():
            object.__setattr__(record, name, value)
        return record
    if isinstance(contents, list):
        moment, zone = contents
        # Imported here, because few jobs need it.
        return cls.fromisoformat(moment).astimezone(
            importlib.import_module("zoneinfo").ZoneInfo(zone)
        )
    return msgspec.convert(contents, cls)
