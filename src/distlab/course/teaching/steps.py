"""The hints for the functions that students write. A stub states only its contract, and ``make hint`` shows these.

They are in the optional file ``grading/labN/steps.toml``, in the order in which the functions should be written::

    [D2."coordinator.Coordinator"]    # the part, and the module with the class, if any
    job_runs = ["Find the highest ID in use.", "Set the timer."]

    [D2.by-step]                      # for steps that write only a part of a function, by section
    step-restart = ["Which IDs were in use before the restart?"]

In a release of the ``bare`` style, the file is empty.
"""

from __future__ import annotations

import tomllib
from collections.abc import Sequence
from contextlib import suppress
from itertools import pairwise
from pathlib import Path
from typing import Annotated

import msgspec
from msgspec import Meta, Struct

from distlab.core.errors import ScenarioError
from distlab.grade.lab import Part, Solution
from distlab.grade.project.layout import grading_folder, root
from distlab.grade.project.placeholders import placeholders
from distlab.grader.reports.result import PromiseResult, State

FILE = "steps.toml"
_OF_STEPS = "by-step"

_Steps = Annotated[tuple[Annotated[str, Meta(pattern=r"\S")], ...], Meta(min_length=1)]


class Stub(Struct, frozen=True):
    """A function that students write, and its hints."""

    lab: str
    part: str
    name: str
    """The full name, such as ``coordinator.Coordinator.job_runs``."""
    steps: tuple[str, ...]

    @property
    def module(self) -> str:
        return self.name.partition(".")[0]

    @property
    def file(self) -> str:
        """The student's file, relative to the project."""
        return f"labs/{self.lab}/{self.module}.py"

    @property
    def function(self) -> str:
        return self.name.rpartition(".")[2]

    @property
    def is_step(self) -> bool:
        """Whether these are the hints of a step, instead of a function."""
        return self.module == _OF_STEPS

    def is_called(self, name: str) -> bool:
        """Return whether ``name`` is this function's name, with or without its module and its class."""
        return f".{self.name}".endswith(f".{name}") or name == f"{self.module}.{self.function}"


def stubs_of(lab: str) -> list[Stub]:
    """Return the lab's functions that have hints. Raises ``ScenarioError`` for an invalid file."""
    return [entry for entry in _entries(lab) if not entry.is_step]


def hints_of_step(lab: str, part: str, section: str) -> Stub | None:
    wanted = (part, f"{_OF_STEPS}.{section}")
    return next((entry for entry in _entries(lab) if (entry.part, entry.name) == wanted), None)


def _entries(lab: str) -> list[Stub]:
    file = grading_folder(lab) / FILE
    try:
        table = tomllib.loads(file.read_text(encoding="utf-8-sig"))
        parts = msgspec.convert(table, dict[str, dict[str, dict[str, _Steps]]])
    except FileNotFoundError:
        return []
    except (tomllib.TOMLDecodeError, UnicodeDecodeError, msgspec.ValidationError) as error:
        raise ScenarioError(
            f'{file}: {error}. Below [PART."module.Class"], write function = ["a hint", "the next hint"]'
        ) from None
    return [
        Stub(lab, part.upper(), f"{scope}.{function}", steps)
        for part, scopes in parts.items()
        for scope, functions in scopes.items()
        for function, steps in functions.items()
    ]


def unwritten_functions(file: Path) -> set[str]:
    """Return the full names of the functions that raise ``NotImplementedError``. Raises ``SyntaxError``."""
    try:
        return set(placeholders(file.read_bytes(), file))
    except OSError:
        return set()


def unwritten(stubs: Sequence[Stub]) -> list[Stub]:
    """Return the stubs that the student has not written. Raises ``SyntaxError`` for an invalid file."""
    files = dict.fromkeys(stub.file for stub in stubs)
    names = {file: unwritten_functions(root() / file) for file in files}
    return [stub for stub in stubs if stub.name in names[stub.file]]


def promises_ahead(part: Part, solution: Solution) -> set[str]:
    """Return the promises that the student need not keep yet, because the step that earns them is unwritten."""
    stubs: set[str] = set()
    for module in part.modules if solution.name == "own" else ():
        with suppress(SyntaxError):
            stubs |= unwritten_functions(solution.source_of(module))
    earners = {code: later for step, later in pairwise(part.steps) for code in step.not_yet}
    return {code for code, step in earners.items() if stubs.intersection(step.writes)}


def reached_by(promise: PromiseResult, stubs: Sequence[Stub]) -> Stub | None:
    """Return the stub at which the grading of a promise stopped, if it is one of ``stubs``."""
    problem = promise.broken.problem if promise.broken is not None else None
    if promise.state is not State.NOT_STARTED or problem is None or not problem.frames:
        return None
    frame = problem.frames[-1]
    in_file = (stub for stub in stubs if stub.module == Path(frame.file).stem)
    return next((stub for stub in in_file if stub.is_called(frame.function)), None)
