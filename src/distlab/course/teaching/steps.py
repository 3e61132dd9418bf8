"""The steps of the functions that students write. A stub states only its contract, and ``make hint`` shows these.

They are in the optional file ``grading/labN/steps.toml``, in the order in which the functions should be written::

    [D2."coordinator.Coordinator"]    # the part, and the module with the class, if any
    job_runs = ["Find the highest ID in use.", "Set the timer."]

In a release of the ``bare`` style, the file is empty.
"""

from __future__ import annotations

import ast
import tomllib
import warnings
from collections.abc import Sequence
from pathlib import Path
from typing import Annotated, TypeGuard

import msgspec
from msgspec import Meta, Struct

from distlab.core.errors import ScenarioError
from distlab.grade.project.layout import grading_folder, root
from distlab.grader.reports.result import PromiseResult, State

FILE = "steps.toml"

_Steps = Annotated[tuple[Annotated[str, Meta(pattern=r"\S")], ...], Meta(min_length=1)]


class Stub(Struct, frozen=True):
    """A function that students write, and its steps."""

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

    def is_called(self, name: str) -> bool:
        """Return whether ``name`` is this function's name, with or without its module and its class."""
        return f".{self.name}".endswith(f".{name}") or name == f"{self.module}.{self.function}"


def stubs_of(lab: str) -> list[Stub]:
    """Return the lab's functions that have steps. Raises ``ScenarioError`` for an invalid file."""
    file = grading_folder(lab) / FILE
    try:
        table = tomllib.loads(file.read_text(encoding="utf-8-sig"))
        parts = msgspec.convert(table, dict[str, dict[str, dict[str, _Steps]]])
    except FileNotFoundError:
        return []
    except (tomllib.TOMLDecodeError, UnicodeDecodeError, msgspec.ValidationError) as error:
        raise ScenarioError(
            f'{file}: {error}. Below [PART."module.Class"], write function = ["a step", "the next step"]'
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


def placeholders(source: str | bytes, file: Path) -> dict[str, ast.Raise]:
    """Return each unwritten function's ``raise`` statement, by the function's full name. Raises ``SyntaxError``."""
    try:
        with warnings.catch_warnings(action="ignore"):
            module = ast.parse(source, str(file))
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        raise SyntaxError(f"{file.name} is not valid Python: {error}") from None
    classes = (node for node in module.body if isinstance(node, ast.ClassDef))
    scopes = {file.stem: module.body} | {f"{file.stem}.{node.name}": node.body for node in classes}
    found: dict[str, ast.Raise] = {}
    for scope, body in scopes.items():
        for node in body:
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                for statement in filter(_is_placeholder, ast.walk(node)):
                    found.setdefault(f"{scope}.{node.name}", statement)
    return found


def _is_placeholder(node: ast.AST) -> TypeGuard[ast.Raise]:
    return isinstance(node, ast.Raise) and ast.unparse(node).startswith("raise NotImplementedError")


def unwritten(stubs: Sequence[Stub]) -> list[Stub]:
    """Return the stubs that the student has not written. Raises ``SyntaxError`` for an invalid file."""
    files = dict.fromkeys(stub.file for stub in stubs)
    names = {file: unwritten_functions(root() / file) for file in files}
    return [stub for stub in stubs if stub.name in names[stub.file]]


def reached_by(promise: PromiseResult, stubs: Sequence[Stub]) -> Stub | None:
    """Return the stub at which the grading of a promise stopped, if it is one of ``stubs``."""
    problem = promise.broken.problem if promise.broken is not None else None
    if promise.state is not State.NOT_STARTED or problem is None or not problem.frames:
        return None
    frame = problem.frames[-1]
    in_file = (stub for stub in stubs if stub.module == Path(frame.file).stem)
    return next((stub for stub in in_file if stub.is_called(frame.function)), None)
