"""Decorators that register a lab's mutants where they are defined.

A mutant is the reference solution with one known bug. For example, in ``grading/<lab>/**/mutants/consuming.py``::

    mutant = Mutants("G3")

    @mutant("CG-L5")
    class NoCommitOnRevoke(Member):
        '''Rejoins without committing its offsets, so the next owner reprocesses records.'''

        def on_revoked(self, ...) -> None: ...

    @mutant("CG-S2", replaces="assignors:spread")
    def assigns_all_to_first_member(...): ...

``"G3"`` is the part that is graded, ``"CG-L5"`` is the promise that must detect the bug, and the docstring
describes the bug. A class replaces its base class. For a function, ``replaces`` names the function to replace.
:func:`mutants_in` finds all mutants of a lab.

A *variant* is a correct program with a behavior that a judge could mistake for a bug. It must earn full points.
Variants are defined in the same way, in ``variants.py``::

    variant = Variants("G3")

    @variant()
    class CommitsWhileItJoins(Member):
        '''Commits between JoinGroup and Joined, which the coordinator accepts.'''
"""

from __future__ import annotations

import importlib
import inspect
import re
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from types import ModuleType
from typing import Any, TypeVar

from distlab.grade.lab import Edits, Mutant

T = TypeVar("T")

_KINDS = {"L": "liveness", "C": "cost"}


class Mutants:
    """The mutants of one module, in definition order. Call the object to get a decorator that adds a mutant."""

    def __init__(self, part: str) -> None:
        self.part = part
        self.listed: list[Mutant] = []

    def __call__(
        self,
        breaks: str,
        *,
        replaces: str = "",
        name: str = "",
        part: str = "",
        kind: str = "",
        code: str = "",
        source: str = "ours",
        story: str = "",
        fails_with: str = "",
    ) -> Callable[[T], T]:
        """Return a decorator that registers a class or function as a mutant, and returns it unchanged.

        The arguments are fields of :class:`Mutant`. ``name`` and ``story`` default to the name and docstring of
        the decorated object. ``kind`` is derived from the promise's code: ``CG-L5`` means liveness, and ``CG-C1``
        cost.
        """

        def add(by: T) -> T:
            self.listed.append(
                Mutant(
                    name=name or _kebab(getattr(by, "__name__", "")),
                    code=code,
                    part=part or self.part,
                    replaces=replaces or _base(by),
                    by=by,
                    story=story or " ".join((inspect.getdoc(by) or "").split()),
                    source=source,
                    breaks=breaks,
                    kind=kind or _KINDS.get(breaks.rpartition("-")[2][:1], "safety"),
                    fails_with=fails_with,
                )
            )
            return by

        return add

    def edit(
        self,
        name: str,
        script: str,
        story: str,
        *pairs: tuple[str, str],
        breaks: str = "",
        fails_with: str = "",
    ) -> None:
        """Register a change to the text of a script, which cannot be subclassed because it is never imported."""
        self(breaks, name=name, replaces=script, story=story, fails_with=fails_with)(Edits(pairs))


class Variants(Mutants):
    """The variants of one module. Call the object to get a decorator that adds a variant."""

    def __call__(self, breaks: str = "", **words: str) -> Callable[[T], T]:
        assert not breaks, "a variant breaks no promise"
        return super().__call__("", kind="right", **words)


def variants_in(package: str) -> Callable[[], Sequence[Mutant]]:
    """Return a function like that of :func:`mutants_in`, but for modules and directories named ``variants``."""
    return mutants_in(package, "variants")


def mutants_in(package: str, module: str = "mutants") -> Callable[[], Sequence[Mutant]]:
    """Return a function that lists all mutants in the package's modules and directories named ``module``.

    Mutants subclass the reference solution, so load it before calling that function. If the reference has been
    reloaded since the last call, the mutants are imported again.
    """
    loaded: ModuleType | None = None
    names: list[str] = []

    def find() -> Sequence[Mutant]:
        nonlocal loaded, names
        solution = sys.modules.get(f"labs.{package.rpartition('.')[2]}")
        if solution is not loaded or not names:
            loaded, names = solution, _modules_in(package, module)
            for name in names:
                sys.modules.pop(name, None)
        found = [each for name in names for each in vars(importlib.import_module(name)).values()]
        return [mutant for each in found if isinstance(each, Mutants) for mutant in each.listed]

    return find


def _modules_in(package: str, module: str) -> list[str]:
    folder = Path(importlib.import_module(package).__path__[0])
    files = sorted([*folder.rglob(f"{module}.py"), *folder.rglob(f"{module}/*.py")])
    return [".".join((package, *file.relative_to(folder).with_suffix("").parts)) for file in files]


def _kebab(name: str) -> str:
    """Convert a name such as ``SkipsSync`` or ``skips_sync`` to ``skips-sync``."""
    return re.sub(r"(?<=.)([A-Z]|(?<=[a-z])[0-9])", r"-\1", name).replace("_", "-").lower()


def _base(by: Any) -> str:
    """Return ``module:name`` of the nearest base class in ``labs``, or else of the first: ``member:Member``."""
    base = next((b for b in by.__mro__[1:] if b.__module__.startswith("labs.")), by.__bases__[0])
    return f"{base.__module__.rpartition('.')[2]}:{base.__name__}"
