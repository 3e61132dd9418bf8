"""Finds the function with which a student should begin a part.

The first stub that a run reaches is usually ``on_start``, which needs most of the design. A part's ``begin`` in
``listing.toml`` names an easier one. Reports name it only until the student has written any stub of the part, because
a student with another design may never write that function, and must still learn where the runs stop.
"""

from __future__ import annotations

import ast
from collections.abc import Mapping
from pathlib import Path

from distlab.core.overlay import is_there
from distlab.course.publish.skeleton import Style, skeleton_of
from distlab.course.teaching.route import efforts_of
from distlab.course.teaching.steps import placeholders
from distlab.grade.problems import Frame, Problem, State
from distlab.grade.project.layout import lab_number, root, solutions_folder
from distlab.grader.engine.advice import ADVICE
from distlab.grader.reports.result import PartResult


def first_function(lab: str, part: str) -> str:
    """Return the full name of the part's first function, such as ``wal.Wal.append``, or "" if it declares none."""
    effort = efforts_of(lab).get(part)
    return effort.begin if effort else ""


def first_task(part: PartResult) -> Problem | None:
    """Return the place and the message of the part's first function, or None if the student has begun the part."""
    needs_other_part = any(warning.startswith(ADVICE) for warning in part.warnings)
    if needs_other_part or not part.modules:
        return None
    lab = Path(part.modules[0]).parent.name
    name = first_function(lab, part.code)
    if not name:
        return None
    unwritten: dict[str, ast.Raise] = {}
    try:
        for file in map(root().joinpath, part.modules):
            unwritten |= placeholders(file.read_bytes(), file)
    except (OSError, SyntaxError):  # the grading reports these
        return None
    if name not in unwritten or _is_begun(lab, part, unwritten):
        return None
    stub = unwritten[name]
    module, *_, function = name.split(".")
    frame = Frame(f"labs/{lab}/{module}.py", stub.lineno, function, ast.unparse(stub))
    return Problem(State.NOT_STARTED, _message(stub), frames=(frame,))


def _is_begun(lab: str, part: PartResult, unwritten: Mapping[str, ast.Raise]) -> bool:
    labels = (part.code, f"{lab_number(lab)}{part.code}")
    for module in part.modules:
        reference = solutions_folder(lab) / "reference" / Path(module).name
        if not is_there(reference):
            continue
        # The student may have either style, and every stub of a bare skeleton is also in the guided one.
        for name, stub in placeholders(skeleton_of(reference, Style.BARE), reference).items():
            if _message(stub).partition(":")[0] in labels and name not in unwritten:
                return True
    return False


def _message(stub: ast.Raise) -> str:
    match stub.exc:
        case ast.Call(args=[ast.Constant(value=str(text))]):
            return text
    return ""
