"""Backward compatibility with earlier releases: an import hook adds the old names in :mod:`.tables` to current modules.

Other modules therefore need no compatibility code, and nothing extra is imported until an old name is used. Each
use of an old name issues a ``DeprecationWarning``.
"""

from __future__ import annotations

import functools
import re
import sys
from collections.abc import Callable, Mapping, Sequence
from importlib import import_module
from importlib.abc import Loader
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

from distlab.old_names.labs import add_aliases
from distlab.old_names.own_names import inherited_names
from distlab.old_names.tables import (
    ADAPTERS,
    KEYWORDS,
    MEMBERS,
    MODULES,
    NAMES,
    PLAYGROUND_MODULES,
    STILL_PUBLIC,
)
from distlab.old_names.warning import deprecated

_PACKAGE = "distlab."
_REMOVED = ("cli.removed:", "old_names.", "grading.lab2_log.playground.removed:")
"""The name prefixes of the modules that exist only for backward compatibility."""


class OldNames:
    """An import finder for the modules that have moved or that contain renamed names."""

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name.startswith("grading.") and "exams" in name.split("."):
            return _unit_tests_of_a_lab(name, path)
        if path and re.fullmatch(r"grading\.\w+\.(reference|alternative)", name):
            return _solution_of_a_lab(name, Path(next(iter(path))))
        if name.startswith("labs.") and name.count(".") > 1:
            return self._extended(name, path, target, lambda module: add_aliases(module, name))
        if name.startswith("grading.") and (alias := _module_of_a_playground(name, path)):
            return alias
        if name.startswith("grading.") and _has_old_names(name):
            return self._extended(name, path, target, _add_old_names)
        if not name.startswith(_PACKAGE):
            return None
        short = name.removeprefix(_PACKAGE)
        if (today := current_name(short)) != short:
            return ModuleSpec(name, _Alias(_PACKAGE + today))
        if not _has_old_names(short):
            return None
        if (spec := PathFinder.find_spec(name, path, target)) is not None:
            spec.loader = _Adding(spec.loader, _add_old_names)
        return spec

    def _extended(
        self,
        name: str,
        path: Sequence[str] | None,
        target: ModuleType | None,
        add: Callable[[ModuleType], None],
    ) -> ModuleSpec | None:
        """Return the spec of the finder that knows this module of a lab, changed to call ``add`` after loading."""
        for finder in sys.meta_path[sys.meta_path.index(self) + 1 :]:
            if (spec := finder.find_spec(name, path, target)) is not None:
                if spec.origin is not None:  # a sandboxed module gets its aliases in the sandbox
                    spec.loader = _Adding(spec.loader, add)
                return spec
        return None


def current_name(module: str) -> str:
    """Follow all moves of a module, and of the packages above it. The most specific entry applies first."""
    moved = module
    while moved and moved not in MODULES:
        moved = moved.rpartition(".")[0]
    return current_name(MODULES[moved] + module.removeprefix(moved)) if moved else module


def _has_old_names(module: str) -> bool:
    return any(module in table for table in (NAMES, MEMBERS, KEYWORDS, ADAPTERS))


def full_name(module: str) -> str:
    """Return the importable name of a module in the tables."""
    return module if module.startswith("grading.") else _PACKAGE + module


def _unit_tests_of_a_lab(name: str, path: Sequence[str] | None) -> ModuleSpec | None:
    """Return an alias for a lab's ``exams`` module or one of its submodules, if it was renamed to ``unit_tests``."""
    package, _, module = name.rpartition(".")
    module = "unit_tests" if module == "exams" else module
    today = f"{sys.modules[package].__name__}.{module}"
    is_renamed = today != name and PathFinder.find_spec(today, path) is not None
    return ModuleSpec(name, _Alias(today)) if is_renamed else None


def _module_of_a_playground(name: str, path: Sequence[str] | None) -> ModuleSpec | None:
    """Return an alias for a module that has left a playground, unless the course directory is older than the move."""
    package, _, module = name.rpartition(".")
    if package in PLAYGROUND_MODULES and (today := sys.modules[package].__name__) != package:
        return ModuleSpec(name, _Alias(f"{today}.{module}"))
    if name not in PLAYGROUND_MODULES or getattr(PathFinder.find_spec(name, path), "origin", None):
        return None
    return ModuleSpec(name, _Alias(full_name(PLAYGROUND_MODULES[name])))


def _solution_of_a_lab(name: str, lab: Path) -> ModuleSpec | None:
    """Return a spec for ``grading.<lab>.reference`` or ``.alternative`` if the solution has moved to ``solutions/``."""
    solution = name.rpartition(".")[2]
    moved = lab.resolve().parents[1] / "solutions" / lab.name / solution
    if any((lab / solution).glob("*.py")) or not moved.is_dir():
        return None
    deprecated(name, f"solutions.{lab.name}.{solution}")
    spec = ModuleSpec(name, None, is_package=True)
    spec.submodule_search_locations = [str(moved)]
    return spec


class _Alias(Loader):
    """A loader for a module that has moved. It registers the same module under both names in ``sys.modules``."""

    def __init__(self, today: str) -> None:
        self._today = today

    def exec_module(self, module: ModuleType) -> None:
        deprecated(module.__name__, self._today)
        sys.modules[module.__name__] = import_module(self._today)

    def get_code(self, name: str) -> CodeType:
        """Return the code that ``python -m`` runs for the old module name."""
        today = self._today
        source = f"import runpy; runpy.run_module({today!r}, run_name='__main__', alter_sys=True)"
        return compile(source, name, "exec")


class _Adding(Loader):
    """A loader that delegates to the standard loader, and then adds the module's old names."""

    def __init__(self, loader: Any, add: Callable[[ModuleType], None]) -> None:
        self._loader, self._add = loader, add

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: ModuleType) -> None:
        self._loader.exec_module(module)
        self._add(module)


def _add_old_names(module: ModuleType) -> None:
    short = module.__name__.removeprefix(_PACKAGE)
    if short in NAMES:
        vars(module)["__getattr__"] = functools.partial(_moved, short)
    for path, today in MEMBERS.get(short, {}).items():
        cls, old = _place(module, path)
        # A playground's class may extend a student's, whose own member the alias must not hide.
        if old not in inherited_names(cls):
            setattr(cls, old, _member(path, today))
    for path, keywords in KEYWORDS.get(short, {}).items():
        place = _place(module, path)
        setattr(*place, _taking(path, keywords, getattr(*place)))
    for path, adapter in ADAPTERS.get(short, {}).items():
        place = _place(module, path)
        function = getattr(*place)
        adapt = _found(f"old_names.adapters:{adapter}")  # imported late, because it needs msgspec
        setattr(*place, functools.wraps(function)(adapt(function)))


def _place(module: ModuleType, path: str) -> tuple[Any, str]:
    """Resolve a path like ``function`` or ``Class.member`` to (its module or class, its name)."""
    owner, _, name = path.rpartition(".")
    return getattr(module, owner) if owner else module, name


def _moved(module: str, name: str) -> Any:
    """Look up an old name and warn about it. This serves as a module's ``__getattr__``."""
    if name not in NAMES[module]:
        raise AttributeError(f"module {full_name(module)!r} has no attribute {name!r}")
    today = NAMES[module][name]
    place, _, new = today.rpartition(":")
    replacement = "" if today.startswith(_REMOVED) else f"{full_name(place or module)}.{new}"
    if (module, name) not in STILL_PUBLIC:
        deprecated(f"{full_name(module)}.{name}", replacement)
    return _found(today, module)


def _found(today: str, module: str = "") -> Any:
    place, _, name = today.rpartition(":")
    return getattr(import_module(full_name(place or module)), name)


def _member(path: str, today: str) -> property:
    is_removed = today.startswith(_REMOVED)
    replacement = "" if is_removed else f"{path.partition('.')[0]}.{today}"

    def read(self: object) -> Any:
        deprecated(path, replacement)
        return _found(today).__get__(self) if is_removed else getattr(self, today)

    def write(self: object, value: object) -> None:
        deprecated(path, replacement)
        setattr(self, today, value)

    return property(read, None if is_removed else write)


def _taking(
    path: str, keywords: Mapping[str, str], function: Callable[..., Any]
) -> Callable[..., Any]:
    """Wrap ``function`` so that it also accepts the old parameter names in ``keywords``."""
    most = function.__code__.co_argcount if "" in keywords.values() else None
    called = path.removesuffix(".__init__")

    @functools.wraps(function)
    def call(*arguments: Any, **by_name: Any) -> Any:
        for old in keywords.keys() & by_name.keys() if by_name else ():
            value = by_name.pop(old)
            deprecated(f"{called}({old}=)", keywords[old] and f"{called}({keywords[old]}=)")
            if keywords[old]:
                by_name[keywords[old]] = value
        if most is not None and len(arguments) > most:
            deprecated(f"The last argument of {called}()", "")
        return function(*arguments[:most], **by_name)

    return call


def install() -> None:
    """Install the import hook, so that distlab modules imported from now on also have their old names."""
    sys.meta_path.insert(0, OldNames())
