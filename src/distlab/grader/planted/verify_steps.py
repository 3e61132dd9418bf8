"""Tests a part's steps: correct programs must pass them, and the skeleton must not. This runs in a child process.

The skeleton is derived from the reference here, because the files in ``labs/`` may be outdated, solved or missing.
"""

from __future__ import annotations

import ast
import traceback
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing

from msgspec import Struct
from msgspec.structs import replace

from distlab.grade.lab import Lab, Part
from distlab.grade.problems import ACCEPTED, State
from distlab.grade.project.markers import blocks, with_stubs
from distlab.grade.solution import load_definition, load_solution
from distlab.grader.engine.step_checks import StepChecks
from distlab.grader.planted.grade_slips import project_of_references
from distlab.grader.sandbox.copies import in_copy

SKELETON = "skeleton"
"""The name of the program that has stubs for a part, and for all later parts."""

_NO_IMPORT = "the part's modules cannot be imported, so no step was checked"


class StepsVerified(Struct, frozen=True, tag=True):
    """The result of testing the steps of one part."""

    lab: str
    part: str
    programs: tuple[str, ...]
    problems: tuple[str, ...]
    """Each problem names the program and the step, and what the author must change."""


def verify_steps(
    lab: Lab, part: Part, programs: Sequence[str], progress: Callable[[int, int], None]
) -> StepsVerified:
    """Run the part's steps on each program. An exception in a check is a problem, and is not raised."""
    problems: list[str] = []
    for done, program in enumerate(programs, 1):
        problems += (
            f"{program}: {one}" for one in in_copy(_problems, lab.name, part.code, program)
        )
        progress(done, len(programs))
    return StepsVerified(lab.name, part.code, tuple(programs), tuple(problems))


def _problems(lab_name: str, code: str, program: str) -> list[str]:
    lab = load_definition(lab_name)
    part = lab.part(code)
    try:
        return list(
            _too_weak(lab, part) if program == SKELETON else _too_strict(lab, part, program)
        )
    except Exception as error:  # An author's check may raise anything.
        place = traceback.extract_tb(error.__traceback__)[-1]
        return [
            f"a step's check raised {error!r} at {place.filename}:{place.lineno}. "
            "Fix the check, or students will see no steps"
        ]


def _too_strict(lab: Lab, part: Part, program: str) -> Iterator[str]:
    """Yield the first step that rejects a correct program. Later steps may fail only as a consequence."""
    accepted: Sequence[State] = ACCEPTED
    advice = "Check only what the handout requires, or name a later step in replaced_by"
    if program == "reference":  # It has the skeleton's design, so every step applies to it.
        part = replace(part, steps=[replace(step, replaced_by="") for step in part.steps])
        accepted, advice = [State.PASSED], "The reference must pass every step, and may skip none"
    with closing(load_solution(lab, part, program)) as solution:
        results = StepChecks(lab, part, solution).results()
    if not results:
        yield _NO_IMPORT
    elif step := next((one for one in results if one.state not in accepted), None):
        broken = step.failure and step.failure.broken
        reason = broken.reason.removesuffix(".") if broken else step.state
        if step.unseen and step.state is not State.SKIPPED:
            reason = f"this never happened: {'; '.join(step.unseen)}"
        yield f"step {step.number}, {step.title!r}, does not pass: {reason}. {advice}"


def _too_weak(lab: Lab, part: Part) -> Iterator[str]:
    """Yield each step that accepts the skeleton. Each runs alone, because a failure can hide later steps."""
    solved = [one.code for one in lab.parts[: lab.parts.index(part)]]
    with project_of_references(lab.name) as project:
        for file in (project / "labs" / lab.name).glob("*.py"):
            if file.stem in part.modules:
                source = file.read_text(encoding="utf-8")
                stubs = [block for block in blocks(source) if block.part not in solved]
                file.write_text(with_stubs(source, ast.parse(source), stubs), encoding="utf-8")
        with closing(load_solution(lab, part, "own")) as solution:
            for number, step in enumerate(part.steps, 1):
                alone = replace(part, steps=[replace(step, replaced_by="")])
                results = StepChecks(lab, alone, solution).results()
                if not results:
                    yield _NO_IMPORT
                    return
                if results[0].state in ACCEPTED:
                    yield (
                        f"step {number}, {step.title!r}, accepts a program in which nothing is written. "
                        "Add a check that needs the step's functions"
                    )
