"""Finds what a shared library took from the real standard library when it was imported.

After ``from time import sleep`` it would sleep in real time, and with a global lock it would block the whole simulator.
So each process puts simulated ones in their place, in the packages that its own code imports.
"""

from __future__ import annotations

import _thread
import _threading_local
import dis
import sys
from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache
from types import CodeType, ModuleType
from typing import Any

from distlab.hosted.settings import Settings
from distlab.hosted.threads.locks import Lock, RLock

OURS = {"distlab", "zmq", "pytest", "hypothesis", "greenlet"}
_NEVER = (sys.stdlib_module_names - {"telnetlib", "urllib"}) | OURS
"""The simulator itself uses the standard library. It does not use these two, which keep a clock and ``urandom``."""
_FRESH: dict[type, Callable[[], object]] = {
    _thread.LockType: Lock,
    vars(_thread)["RLock"]: RLock,
    vars(_thread)["_local"]: _threading_local.local,
}


class SharedLibraries:
    def __init__(self, settings: Settings, fakes: Mapping[int, object]) -> None:
        """``fakes`` has the replacement for each real function or class, by its ``id``."""
        self._settings = settings
        self._fakes = fakes
        self._adapted: set[str] = set()
        self._own: dict[int, object] = {}
        """The replacement of each real lock, which several modules may have imported."""

    def adapt(self, package: str) -> None:
        if package in _NEVER:
            return
        for name in _modules_of(package, len(sys.modules)):
            if name not in self._adapted and (module := sys.modules.get(name)):
                self._adapted.add(name)
                for owner, attribute in self._captured(module):
                    self._replace(owner, attribute)

    def _captured(self, module: ModuleType) -> list[tuple[Any, str]]:
        known = _places.get(module.__name__)
        if known is None or known[0] is not module:
            found = []
            for owner in (module, *_classes_of(module)):
                for name, value in vars(owner).items():
                    if type(value) in _FRESH or id(value) in self._fakes:
                        found.append((owner, name))
            known = _places[module.__name__] = module, found
        return known[1]

    def _replace(self, owner: Any, attribute: str) -> None:
        real = vars(owner).get(attribute)
        if type(real) in _FRESH:
            fake = self._own.setdefault(id(real), _FRESH[type(real)]())
            for name, value in getattr(real, "__dict__", {}).items():  # thread-local data
                vars(fake).setdefault(name, value)
        else:
            fake = self._fakes.get(id(real), real)
        self._settings.keep_apart(owner, attribute)
        setattr(owner, attribute, fake)


_places: dict[str, tuple[ModuleType, list[tuple[Any, str]]]] = {}
"""Searching a large package for each process would take longer than a run."""


def _classes_of(module: ModuleType) -> Iterator[type]:
    for value in list(vars(module).values()):
        if issubclass(type(value), type) and vars(value).get("__module__") == module.__name__:
            yield value


@lru_cache(maxsize=256)
def _modules_of(package: str, count: int) -> list[str]:
    modules = list(sys.modules.items())
    return [n for n, m in modules if n.partition(".")[0] == package and type(m) is ModuleType]


@lru_cache(maxsize=1024)
def packages_imported_by(code: CodeType) -> tuple[str, ...]:
    names = {one.argval for one in dis.get_instructions(code) if one.opname == "IMPORT_NAME"}
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            names.update(packages_imported_by(constant))
    return tuple(sorted({name.partition(".")[0] for name in names} - _NEVER))
