"""Keeps a student's own helpers available when an overlay replaces the file that defines them.

A part is graded with our versions of the lab's other modules. If the student's ``replication.py`` calls
``election.dprint``, our ``election.py`` has no such function. The name is then taken from a private copy of the
student's file. The same goes for a method that the student has added to a class of another part.

Three properties keep this from changing any other result:

* Python calls ``__getattr__`` only after the normal lookup has failed, so our names always win.
* The student's file is read only then. It may be half-written, and editing it must not invalidate cached results.
* The caller is checked at each lookup, and nothing is stored in our module. Judges, unit tests and our own modules
  therefore never get such a name.
"""

from __future__ import annotations
import __future__

import ast
import contextlib
import importlib
import io
import os
import sys
from collections.abc import Collection, Sequence
from functools import partial
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import FrameType, FunctionType, ModuleType
from typing import Any

_COPY = "__own"
"""The suffix of a copy's module name. A copy is importable, because other processes find classes by their module."""

_MISSING = object()


class OwnHelpers(MetaPathFinder):
    """An import finder that adds the fallback to the replaced modules of one package, and loads the copies."""

    def __init__(self, package: str, folder: Path, pinned: Collection[str]) -> None:
        self.package = package
        self._folder = folder
        self._prefix = f"{folder}{os.sep}"
        self._pinned = frozenset(pinned)
        self._sources: dict[str, bytes] = {}

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        package, _, name = fullname.rpartition(".")
        if package != self.package:
            return None
        if name.endswith(_COPY):
            file = self._file_of(fullname.removesuffix(_COPY))
            return ModuleSpec(fullname, _CopyLoader(file), origin=str(file))
        for finder in sys.meta_path[sys.meta_path.index(self) + 1 :]:
            spec = finder.find_spec(fullname, path, target)
            if spec is None:
                continue
            if spec.origin is not None and not spec.origin.startswith(self._prefix):
                spec.loader = _ReplacementLoader(spec.loader, name in self._pinned)
            return spec
        return None

    def is_students(self, frame: FrameType) -> bool:
        """Return whether the frame runs the student's code."""
        file = frame.f_globals.get("__file__")
        if file is None:
            # A class's annotations are evaluated with the names of its module as the locals.
            file = frame.f_locals.get("__file__")
        return isinstance(file, str) and file.startswith(self._prefix)

    def names_in(self, module: str, wanted: str = "") -> dict[str, Any]:
        """Return the names of the student's version of a module, or none if its text does not contain ``wanted``."""
        if module not in self._sources:
            file = self._file_of(module)
            self._sources[module] = file.read_bytes() if file.is_file() else b""
        source = self._sources[module]
        # A misspelled name must not be reported as an error in an unrelated, half-written file.
        if not source or wanted.encode() not in source:
            return {}
        return vars(importlib.import_module(module + _COPY))

    def _file_of(self, module: str) -> Path:
        return self._folder / f"{module.rpartition('.')[2]}.py"


def add_fallback(module: ModuleType) -> None:
    """Let the student's code find its own names in this module, whenever the package has an :class:`OwnHelpers`."""
    vars(module).setdefault("__getattr__", partial(_missing_name, module))


def _helpers_for(module: str, caller: FrameType) -> OwnHelpers | None:
    """Return the finder of the module's package, if the caller is the student's code."""
    package = module.rpartition(".")[0]
    for finder in sys.meta_path:
        if isinstance(finder, OwnHelpers) and finder.package == package:
            return finder if finder.is_students(caller) else None
    return None


def _missing_name(module: ModuleType, name: str) -> Any:
    helpers = _helpers_for(module.__name__, sys._getframe(1))
    if helpers is not None and name == "__all__":
        # ``import *`` may need none of the student's names, so it must work even if their file does not.
        with contextlib.suppress(Exception):
            names = vars(module) | helpers.names_in(module.__name__)
            return [each for each in names if not each.startswith("_")]
    if helpers is not None and not name.startswith("__"):
        found = helpers.names_in(module.__name__, name).get(name, _MISSING)
        if found is not _MISSING:
            return found
    raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")


def _missing_member(instance: object, name: str) -> Any:
    caller = sys._getframe(1)
    for cls in type(instance).__mro__:
        if vars(cls).get("__getattr__") is not _missing_member or name.startswith("__"):
            continue
        helpers = _helpers_for(cls.__module__, caller)
        if helpers is None:
            continue
        replaced = helpers.names_in(cls.__module__, f"def {name}").get("__replaced__", {})
        member = vars(replaced.get(cls.__name__, object)).get(name)
        if isinstance(member, FunctionType | property | staticmethod | classmethod):
            return member.__get__(instance, type(instance))
    return object.__getattribute__(instance, name)  # raises the original error again


class _ReplacementLoader(Loader):
    """Loads one of our modules as usual, and adds the fallbacks."""

    def __init__(self, loader: Any, is_of_a_part: bool) -> None:
        self._loader = loader
        self._is_of_a_part = is_of_a_part

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: ModuleType) -> None:
        # This comes first, because our module may import one of the student's that needs a helper immediately.
        add_fallback(module)
        self._loader.exec_module(module)
        _link_copy(module)
        # The provided classes are left alone: ``__getattr__`` slows down every attribute, and they are the messages.
        if self._is_of_a_part:
            for value in vars(module).values():
                if _is_class_of(module, value) and "__getattr__" not in vars(value):
                    value.__getattr__ = _missing_member


class _CopyLoader(Loader):
    """Loads the student's version of a replaced module."""

    def __init__(self, file: Path) -> None:
        self._file = file

    def exec_module(self, module: ModuleType) -> None:
        module.__file__ = str(self._file)
        ours = importlib.import_module(module.__name__.removesuffix(_COPY))
        tree = ast.parse(self._file.read_bytes(), self._file)
        whole = compile(tree, self._file, "exec", dont_inherit=True)
        flags = whole.co_flags & __future__.annotations.compiler_flag
        # This happens once, possibly inside a handler. A print would make that run differ from its repetition.
        with contextlib.redirect_stdout(io.StringIO()):
            # Linking after each statement also reaches constants and subclasses, such as ``NO_OP = Entry()``.
            for statement in tree.body:
                step = ast.Module([statement], [])
                exec(compile(step, self._file, "exec", flags, dont_inherit=True), vars(module))
                _link_copy(ours)


def _link_copy(ours: ModuleType) -> None:
    """Make the helpers use our versions of the module's classes and functions, as the rest of the program does.

    Otherwise a helper would set a timer of a class that no node handles, or call a stub.
    """
    copy = sys.modules.get(ours.__name__ + _COPY)
    if copy is None:
        return
    names = vars(copy)
    replaced = names.setdefault("__replaced__", {})
    for name, value in vars(ours).items():
        theirs = names.get(name, value)
        if theirs is value:
            continue
        is_same_class = isinstance(value, type) and _is_class_of(copy, theirs)
        if not name.startswith("_") and (is_same_class or _have_same_parameters(value, theirs)):
            replaced[name] = theirs
            names[name] = value


def _is_class_of(module: ModuleType, value: object) -> bool:
    return isinstance(value, type) and value.__module__ == module.__name__


def _have_same_parameters(ours: object, theirs: object) -> bool:
    """Tell a function of the skeleton from a helper that only happens to have the name of one of ours."""
    if not isinstance(ours, FunctionType) or not isinstance(theirs, FunctionType):
        return False
    return _parameters(ours) == _parameters(theirs)


def _parameters(function: FunctionType) -> tuple[str, ...]:
    code = function.__code__
    return code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
