"""Formats a node's state for reports, including the attributes of objects that have no ``__repr__``."""

from __future__ import annotations

import re
import sys
from collections import deque
from collections.abc import Container, Mapping
from typing import Any

from distlab.core.node import Node
from distlab.trace.labels import safe_repr, written

_DEEPEST = 6
"""Objects that are nested more deeply, as in a linked list, show only their class."""


def fields_as_text(state: Mapping[str, Any], hidden: Container[str] = ()) -> dict[str, str]:
    """Format each field as a Python expression. An object's attributes become fields, such as ``core.term``.

    Objects show only their class if it is from distlab, the standard library or one of the ``hidden`` modules.
    """
    objects = _Objects(hidden)
    fields: dict[str, Any] = {}
    for name, value in state.items():
        inner = {f"{name}.{key}": item for key, item in objects.open(value).items()}
        fields |= inner or {name: value}
    return {name: written(value, objects.text) for name, value in fields.items()}


class _Objects:
    """Opens each object once, because objects may refer to each other."""

    def __init__(self, hidden: Container[str]) -> None:
        self._hidden = hidden
        self._opened: set[int] = set()
        self._depth = 0

    def open(self, value: Any) -> dict[str, Any]:
        """Return the attributes of a plain object, or {} for any other value."""
        cls: Any = type(value)
        if cls.__repr__ is not object.__repr__ or id(value) in self._opened:
            return {}
        package = cls.__module__.partition(".")[0]
        is_ours = package == "distlab" or cls.__module__ in self._hidden
        if is_ours or package in sys.stdlib_module_names or self._depth >= _DEEPEST:
            return {}
        self._opened.add(id(value))
        attributes = dict(getattr(value, "__dict__", {}))
        for base in cls.__mro__:
            slots = (name for name in vars(base).get("__slots__", ()) if name[:2] != "__")
            attributes |= {name: getattr(value, name) for name in slots if hasattr(value, name)}
        return attributes

    def text(self, value: Any) -> str:
        cls: Any = type(value)
        if attributes := self.open(value):
            self._depth += 1
            fields = [f"{name}={written(item, self.text)}" for name, item in attributes.items()]
            self._depth -= 1
            return f"{cls.__name__}({', '.join(fields)})"
        if isinstance(value, deque):
            return f"deque({written(list(value), self.text)})"
        if cls.__repr__ is object.__repr__ or isinstance(value, Node) or callable(value):
            return f"<{getattr(value, '__name__', cls.__name__)}>"
        # Addresses differ between runs.
        return re.sub(r" at 0x[0-9a-fA-F]+>", ">", safe_repr(value))
