"""Formats a node's state for reports, including the attributes of objects that have no ``__repr__``."""

from __future__ import annotations

import inspect
import re
import sys
from collections import deque
from collections.abc import Container, Mapping
from contextlib import suppress
from enum import Enum
from types import MemberDescriptorType
from typing import Any

from distlab.core.node import Node
from distlab.trace.labels import written

_DEEPEST = 12
"""Values that are nested more deeply, as in a linked list, show only their class."""
_MOST_REPEATS = 1_000
"""How often a field may show a value again. Objects that refer to each other have exponentially many paths."""


def fields_as_text(state: Mapping[str, Any], hidden: Container[str] = ()) -> dict[str, str]:
    """Format each field as a Python expression. An object's attributes become fields, such as ``core.term``.

    Objects show only their class if it is from distlab, the standard library or one of the ``hidden`` modules.
    """
    fields = {}
    for name, value in state.items():
        attributes = _attributes(value, hidden)
        for key, item in attributes.items():
            fields[f"{name}.{key}"] = _Field(hidden, id(value)).text(item)
        if not attributes:
            fields[name] = _Field(hidden).text(value)
    return fields


def _is_plain(cls: Any) -> bool:
    return cls.__repr__ is object.__repr__


def _attributes(value: object, hidden: Container[str]) -> dict[str, Any]:
    """Return the attributes of a plain object without running its code, or {} for any other value."""
    cls = type(value)
    if not _is_plain(cls):
        return {}
    package = cls.__module__.partition(".")[0]
    if package == "distlab" or package in sys.stdlib_module_names or cls.__module__ in hidden:
        return {}
    attributes = {}
    with suppress(AttributeError):
        attributes.update(object.__getattribute__(value, "__dict__"))
    for base in cls.__mro__:
        for name, member in vars(base).items():
            if isinstance(member, MemberDescriptorType):
                with suppress(AttributeError):  # the slot is empty
                    attributes[name] = member.__get__(value)
    return attributes


class _Field:
    """Formats one field, even if its value contains itself."""

    def __init__(self, hidden: Container[str], *owners: int) -> None:
        self._hidden = hidden
        self._path = list(owners)
        self._seen: dict[int, object] = {}
        self._repeats = 0

    def text(self, value: Any) -> str:
        if isinstance(value, int | float | str | bytes | None):
            return written(value)
        is_repeat = id(value) in self._seen and not isinstance(value, tuple | frozenset | Enum)
        self._repeats += is_repeat
        is_too_much = len(self._path) > _DEEPEST or (is_repeat and self._repeats > _MOST_REPEATS)
        if is_too_much or id(value) in self._path:
            return f"<{type(value).__name__}>"
        self._seen[id(value)] = value
        self._path.append(id(value))
        text = self._opened(value)
        self._path.pop()
        return text

    def _opened(self, value: Any) -> str:
        cls = type(value)
        if attributes := _attributes(value, self._hidden):
            fields = (f"{name}={self.text(item)}" for name, item in attributes.items())
            return f"{cls.__name__}({', '.join(fields)})"
        if _is_plain(cls) or isinstance(value, Node):
            return f"<{cls.__name__}>"
        if isinstance(value, deque):
            return f"deque({self.text(list(value))})"
        if inspect.ismethod(value):  # its repr would include its whole object
            return f"<{value.__name__}>"
        text = written(value, self.text)
        # Addresses differ between runs.
        return re.sub(r" at 0x[0-9a-fA-F]+>$", ">", text) if text.endswith(">") else text
