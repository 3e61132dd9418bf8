"""Counts the entries that a program keeps in memory, the lines that it executes, and the strings that it compares.

These functions must run in the program's process, so call them through ``Solution.entries`` or
``Solution.beside``. This module uses only the standard library.
"""

from __future__ import annotations

import contextlib
import sys
from collections import deque
from collections.abc import Iterable, Mapping
from importlib import import_module
from pathlib import PurePath
from traceback import walk_stack
from types import FrameType, FunctionType, MethodType, ModuleType
from typing import Any

UNMETERED = "__unmetered__"
"""A global variable that excludes a module's lines from the count, because only the grader calls that module."""


def entries(*things: object) -> int:
    """Count the elements of all containers reachable from these objects, plus one per 64 bytes of strings and
    buffers.
    """
    return entries_besides(things, ())[0]


def entries_by_field(thing: object) -> dict[str, int]:
    """Count the entries in each attribute of an object. What two attributes share counts for both."""
    return {name: entries(value) for name, value in vars(thing).items()}


def entries_besides(things: Iterable[object], kinds: tuple[type, ...]) -> tuple[int, list[object]]:
    """Count entries like :func:`entries`, but skip objects of the given types. Return the count and those objects."""
    total, seen, left, skipped = 0, set[int](), [*things], list[object]()
    while left:
        one = left.pop()
        if id(one) in seen or isinstance(one, (type, ModuleType, FunctionType, MethodType)):
            continue
        seen.add(id(one))
        if isinstance(one, kinds):
            skipped.append(one)
        elif isinstance(one, (str, bytes, bytearray)):
            total += len(one) // 64
        elif isinstance(one, Mapping):
            total += len(one)
            left += [*one.keys(), *one.values()]
        elif isinstance(one, (list, tuple, set, frozenset, deque)):
            total += len(one)
            left += one
        elif not type(one).__module__.startswith("distlab."):
            names = {name for cls in type(one).__mro__ for name in getattr(cls, "__slots__", ())}
            left += [getattr(one, name, None) for name in names - {"__weakref__", "__dict__"}]
            left += getattr(one, "__dict__", {}).values()
    return total, skipped


def entries_with_tables(thing: object, module: str) -> int:
    """Count the entries in an object, plus those in the containers and unbounded caches of its classes and
    ``module``.
    """
    places = (sys.modules[module], *type(thing).__mro__)
    found = [v for place in places for name, v in vars(place).items() if not name.startswith("__")]
    caches = [one.cache_info() for one in found if hasattr(one, "cache_info")]
    tables = [one for one in found if isinstance(one, (dict, set, list))]
    cached: int = sum(cache.currsize for cache in caches if cache.maxsize is None)
    return entries(thing, *tables) + cached


def comparisons(module: str, function: str, *arguments: object) -> int:
    """Call the function, and return how often it has tested the strings in its arguments for equality.

    This reveals searches such as ``key in a_list``, which execute only one line however long the list is.
    """
    count = 0

    class Counted(str):
        __hash__ = str.__hash__

        def __eq__(self, other: object) -> bool:
            nonlocal count
            count += 1
            return super().__eq__(other)

    def counted(value: Any) -> Any:
        if fields := getattr(value, "__struct_fields__", ()):
            return type(value)(**{name: counted(getattr(value, name)) for name in fields})
        if type(value) is tuple:
            return tuple(map(counted, value))
        return Counted(value) if type(value) is str else value

    # Other tests judge the result. A correct program may refuse a subclass of str, as sys.intern does.
    with contextlib.suppress(TypeError):
        getattr(import_module(module), function)(*map(counted, arguments))
    return count


class Lines:
    """Counts the lines that are executed in these directories, from its creation until :meth:`stop`."""

    def __init__(self, folders: tuple[str, ...]) -> None:
        self._folders = folders
        self._count = 0
        self._before = sys.gettrace()
        sys.settrace(self._call)

    def stop(self) -> int:
        """Stop counting, and return the number of lines executed."""
        sys.settrace(self._before)
        return self._count

    def _call(self, frame: FrameType, event: str, _: object) -> Any:
        is_inside = frame.f_code.co_filename.startswith(self._folders)
        return self._line if is_inside and UNMETERED not in frame.f_globals else None

    def _line(self, frame: FrameType, event: str, _: object) -> Any:
        self._count += event == "line"
        return self._line


class TooManyLines(BaseException):
    """Stops a program at its limit of lines. It is a ``BaseException`` so that ``except Exception`` misses it."""


class LimitedLines(Lines):
    """Raises :class:`TooManyLines` in a program that executes more than ``most`` lines.

    The lab's provided modules count too, because ``filter(need.fits, nodes)`` would otherwise be free.
    """

    def __init__(self, folders: tuple[str, ...], most: int) -> None:
        self._most, self._place = most, ""
        super().__init__(folders)

    def place(self) -> str:
        """Return the program's line at which the limit was exceeded, or an empty string if it was not."""
        return self._place

    def _call(self, frame: FrameType, event: str, _: object) -> Any:
        is_of_a_lab = frame.f_globals.get("__name__", "").startswith("labs.")
        return self._line if is_of_a_lab else super()._call(frame, event, _)

    def _line(self, frame: FrameType, event: str, _: object) -> Any:
        self._count += event == "line"
        if self._count <= self._most:
            return self._line
        stack = [each for each, _ in walk_stack(frame)]
        own = next((f for f in stack if f.f_code.co_filename.startswith(self._folders)), frame)
        self._place = f"line {own.f_lineno} of {PurePath(own.f_code.co_filename).name}"
        raise TooManyLines
