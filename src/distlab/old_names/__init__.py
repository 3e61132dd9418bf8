"""Programs written against release 0.1.0 keep working: an import hook adds the names of :mod:`.tables` to today's code.

So no other module speaks of old names, and none is imported for their sake before one is used.
"""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable, Mapping, Sequence
from importlib import import_module
from importlib.abc import Loader
from importlib.machinery import ModuleSpec, PathFinder
from types import CodeType, ModuleType
from typing import Any

from distlab.old_names.tables import KEYWORDS, MEMBERS, MODULES, NAMES

_PACKAGE = "distlab."


class OldNames:
    """Finder of the modules that the tables name."""

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if not name.startswith(_PACKAGE):
            return None
        short = name.removeprefix(_PACKAGE)
        if short in MODULES:
            return ModuleSpec(name, _Alias())
        if not any(short in table for table in (NAMES, MEMBERS, KEYWORDS)):
            return None
        if (spec := PathFinder.find_spec(name, path, target)) is not None:
            spec.loader = _Adding(spec.loader)
        return spec


class _Alias(Loader):
    """Loader of a module that has moved: one module, with two names in ``sys.modules``."""

    def exec_module(self, module: ModuleType) -> None:
        today = MODULES[module.__name__.removeprefix(_PACKAGE)]
        sys.modules[module.__name__] = import_module(_PACKAGE + today)

    def get_code(self, name: str) -> CodeType:
        """The code that ``python -m`` runs for the old name."""
        today = _PACKAGE + MODULES[name.removeprefix(_PACKAGE)]
        source = f"import runpy; runpy.run_module({today!r}, run_name='__main__', alter_sys=True)"
        return compile(source, name, "exec")


class _Adding(Loader):
    """Loader that lets Python's own do the work, and then adds the module's old names."""

    def __init__(self, loader: Any) -> None:
        self._loader = loader

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: ModuleType) -> None:
        self._loader.exec_module(module)
        short = module.__name__.removeprefix(_PACKAGE)
        if short in NAMES:
            vars(module)["__getattr__"] = functools.partial(_moved, short)
        for path, today in MEMBERS.get(short, {}).items():
            setattr(*_place(module, path), _member(today))
        for path, keywords in KEYWORDS.get(short, {}).items():
            place = _place(module, path)
            setattr(*place, _taking(keywords, getattr(*place)))


def _place(module: ModuleType, path: str) -> tuple[Any, str]:
    """(module or class, name) of ``function`` or ``Class.member``."""
    owner, _, name = path.rpartition(".")
    return getattr(module, owner) if owner else module, name


def _moved(module: str, name: str) -> Any:
    """A module's ``__getattr__``."""
    if name not in NAMES[module]:
        raise AttributeError(f"module {_PACKAGE + module!r} has no attribute {name!r}")
    return _found(NAMES[module][name], module)


def _found(today: str, module: str = "") -> Any:
    place, _, name = today.rpartition(":")
    return getattr(import_module(_PACKAGE + (place or module)), name)


def _member(today: str) -> property:
    if ":" in today:
        return property(lambda self: _found(today).__get__(self))
    return property(lambda self: getattr(self, today), lambda self, to: setattr(self, today, to))


def _taking(keywords: Mapping[str, str], function: Callable[..., Any]) -> Callable[..., Any]:
    """The function, which also takes these old parameters."""
    most = function.__code__.co_argcount if "" in keywords.values() else None

    @functools.wraps(function)
    def call(*arguments: Any, **by_name: Any) -> Any:
        for old in keywords.keys() & by_name.keys() if by_name else ():
            value = by_name.pop(old)
            if keywords[old]:
                by_name[keywords[old]] = value
        return function(*arguments[:most], **by_name)

    return call


def install() -> None:
    """From here on, modules of distlab are imported with their old names."""
    sys.meta_path.insert(0, OldNames())
