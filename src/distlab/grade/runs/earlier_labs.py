"""Loads the solutions of earlier labs, so that a later lab can run them as nodes of its own.

The student's code never imports these labs. A grader wraps their nodes, and translates its own messages. It should
name a lab in full, because a number may select an instructor's own lab.
"""

from __future__ import annotations

from distlab.core.overlay import inherited, overlay
from distlab.grade.lab import Lab, Part
from distlab.grade.loading.withholding import withholding
from distlab.grade.project.layout import (
    by_number,
    earlier_lab_name,
    find_lab_name,
    lab_number,
    root,
    solutions_folder,
)
from distlab.grade.solution import load_definition, load_whole

CHOSEN: dict[str, str] = {}
"""The solution that :func:`play` loads instead of the reference, by lab name. Only ``distlab combine`` sets it."""


def earlier_labs(capstone: Lab) -> list[Lab]:
    """Return the labs whose solutions the capstone runs, ordered by number."""
    parts = (name for part in capstone.parts for name in part.earlier_parts)
    names = {earlier_lab_name(capstone.name, part) for part in parts}
    return [load_definition(name) for name in by_number(names)]


def load_beside(lab: str, solution: str) -> list[Part]:
    """Load another lab's solution of the same name, or its reference for a mutant or a variant.

    Return the parts that the student has not written, which the reference supplies.
    """
    name = solution if solution in ("own", "alternative") else "reference"
    return load_whole(load_definition(lab), name, is_prior=True)[1]


def load_component(lab: str, part: str, name: str, solution: str) -> str:
    """Call :func:`load_beside`, and describe whose code implements ``part``, such as ``your Raft (lab 2D)``."""
    missing = load_beside(lab, solution)
    number = lab_number(find_lab_name(lab))
    if ours := [f"{number}{each.code}" for each in missing if each.code.startswith(part)]:
        return f"lab {number}{part}, with our {', '.join(ours)}"
    whose = {"own": "your", "alternative": "the alternative's"}.get(solution, "the reference's")
    return f"{whose} {name} (lab {number}{part})"


def play(lab: str) -> None:
    """Make another lab's reference solution importable. A student release contains that solution in packed form."""
    if f"labs.{find_lab_name(lab)}" in inherited:
        return  # a live node has its supervisor's solution, and loading the grader would delay its restart
    known = load_definition(lab)
    if known.name in CHOSEN:
        load_whole(known, CHOSEN[known.name], is_prior=True)
        return
    if withholding(known).withheld:  # the student's modules replace the withheld ones
        load_whole(known, "own", is_prior=True)
        return
    folder = root() / "grading" / known.name
    modules = {module for part in known.parts for module in part.modules}
    reference = solutions_folder(known.name) / "reference"
    pins = {module: reference / f"{module}.py" for module in sorted(modules)}
    given = [file.stem for file in (folder / "given").glob("*.py")]
    overlay(known.package, [folder / "given"], pins, keep=given)
