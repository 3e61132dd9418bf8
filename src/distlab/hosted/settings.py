"""The interpreter's settings, and a program's patches of the standard library, which belong to one process.

A change that leaked would affect the other members, the later runs, and the grader.
"""

from __future__ import annotations

import _locale
import csv
import gc
import os
import resource
import socket
import sys
import tracemalloc
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from operator import call
from types import ModuleType
from typing import Any

from distlab.hosted.refusals import refusing
from distlab.virtual_stdlib import Replacements

RECURSION_LIMIT = 1000
HEADROOM = 300
"""The frames of the simulator and the test count toward the recursion limit, so the real limit is this much higher."""

_get_limit, _set_limit = sys.getrecursionlimit, sys.setrecursionlimit
_all_locales = partial(_locale.setlocale, _locale.LC_ALL)
_ACCESSORS: tuple[tuple[Callable[[], Any], Callable[[Any], object]], ...] = (
    (sys.getswitchinterval, sys.setswitchinterval),
    (sys.get_int_max_str_digits, sys.set_int_max_str_digits),
    (gc.get_threshold, lambda thresholds: gc.set_threshold(*thresholds)),
    (gc.get_debug, gc.set_debug),
    (socket.getdefaulttimeout, socket.setdefaulttimeout),
    (csv.field_size_limit, csv.field_size_limit),
    (_all_locales, _all_locales),
)
_READERS = [read for read, _ in _ACCESSORS]
_ABSENT = object()


@dataclass(slots=True)
class _Setting:
    read: Callable[[], Any]
    write: Callable[[Any], object]
    inner: Any
    outer: Any = None
    is_entered: bool = False


def read_settings() -> list[Any]:
    return list(map(call, _READERS))


class Settings:
    """Only what the process has changed is exchanged in each step."""

    def __init__(self) -> None:
        self._all = [_Setting(_get_limit, _set_limit, RECURSION_LIMIT + HEADROOM)]
        self._patched: set[tuple[object, str]] = set()

    def enter(self) -> None:
        for each in self._all:
            each.outer = each.read()
            each.is_entered = True
            if each.outer != each.inner:
                each.write(each.inner)

    def leave(self, outer: list[Any]) -> None:
        """``outer`` is from :func:`read_settings`. This may be called again if it was interrupted."""
        for each in self._all:
            if each.is_entered:
                each.inner = each.read()
                if each.outer != each.inner:
                    each.write(each.outer)
                each.is_entered = False
        if read_settings() != outer:
            for (read, write), value in zip(_ACCESSORS, outer, strict=True):
                if read() != value:
                    self._all.append(_Setting(read, write, read()))
                    write(value)

    def assigning(self, owner: object, name: str) -> object:
        """Prepare for an assignment such as ``json.dumps = ...``, and return the attribute's owner."""
        if _is_standard(owner):
            self.keep_apart(owner, name)
        return owner

    def keep_apart(self, owner: object, name: str) -> None:
        """From now on, give the process its own value of this attribute."""
        if (owner, name) not in self._patched:
            self._patched.add((owner, name))
            read = partial(vars(owner).get, name, _ABSENT)
            write = partial(_write_attribute, owner, name)
            self._all.append(_Setting(read, write, read(), read(), is_entered=True))


def _is_standard(owner: object) -> bool:
    """Return whether this is a module or class of Python or pyzmq. Other libraries are documented as shared."""
    if not isinstance(owner, ModuleType | type):
        return False
    module = owner.__module__ if isinstance(owner, type) else owner.__name__
    package = module.partition(".")[0]
    return package == "zmq" or package in sys.stdlib_module_names


def _write_attribute(owner: object, name: str, value: object) -> None:
    if value is _ABSENT:
        delattr(owner, name)
    else:
        setattr(owner, name, value)


def setting_functions() -> Replacements:
    """Return the recursion limit's functions, and stand-ins for the changes that could not be undone."""

    def ignored(*arguments: object) -> None:
        pass

    return {
        sys: {
            "getrecursionlimit": lambda: _get_limit() - HEADROOM,
            "setrecursionlimit": lambda limit: _set_limit(min(limit + HEADROOM, 2**31 - 1)),
        },
        gc: {"enable": ignored, "freeze": ignored},
        os: {"nice": lambda increment: 0},
        resource: {"setrlimit": ignored},
        tracemalloc: {"start": ignored, "take_snapshot": refusing("tracemalloc")},
    }
