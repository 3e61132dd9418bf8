"""Resolves ASSIGNMENT, LAB, PART, PROMISE, SOLUTION and PRIOR to what is graded."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

import click

from distlab.cli.program import NotReady, usage
from distlab.course.assignments.loading import course_points, load_course, load_lab
from distlab.course.assignments.model import Assignment, Course
from distlab.course.assignments.selection import checked_prior as checked_prior
from distlab.course.assignments.selection import part_names as part_names
from distlab.grade.project.layout import (
    TUTORIAL,
    NoSuchThing,
    by_number,
    find_lab_name,
    is_displaced,
    lab_names,
    lab_of,
    root,
)
from distlab.grade.project.released import released_assignments
from distlab.grade.project.scripts import SCRIPT
from distlab.grade.solution import CHANGED, SOLUTIONS
from distlab.grader.processes.runner import Request

_Command = TypeVar("_Command", bound=Callable[..., Any])


def list_option(name: str, text: str, *, required: bool = False) -> Callable[[_Command], _Command]:
    """Return an option that may be repeated or hold a list. The command receives one string, such as ``a,b``."""

    def join(context: click.Context, parameter: click.Parameter, values: Sequence[str]) -> str:
        return ",".join(split(",".join(values)))

    return click.option(name, multiple=True, callback=join, required=required, help=text)


def single_option(
    name: str, text: str, *, required: bool = False
) -> Callable[[_Command], _Command]:
    """Return an option that refuses several values. The command receives a string, which is empty by default."""

    def only(context: click.Context, parameter: click.Parameter, values: Sequence[str]) -> str:
        names = split(",".join(values))
        if len(names) > 1:
            usage(
                f"this command takes only one {name.removeprefix('--')}, but got {', '.join(names)}. "
                "Run it once for each."
            )
        return "".join(names)

    return click.option(name, multiple=True, callback=only, required=required, help=text)


assignment_option = list_option("--assignment", "only this assignment of course.toml: hw1")
lab_option = list_option("--lab", "only these labs: 1, lab1, lab1_mapreduce or 0,1")
part_option = list_option("--part", "only these parts: c, 1c or 0a,2d1")


def split(names: str) -> list[str]:
    """Return the distinct names in a list that is separated by commas or spaces."""
    return list(dict.fromkeys(names.replace(",", " ").split()))


def chosen(
    lab: str,
    part: str,
    promise: str,
    seed: int,
    solution: str,
    prior: str,
    runs: int | None = None,
    jobs: int = 0,
    *,
    or_tutorial: bool = False,
    assignment: str = "",
) -> Request:
    """Make a grading request from the options.

    ``LAB`` may be 1, lab1 or lab1_mapreduce; ``PART`` may be c or 1c. D means D1, D2 and so on, if these are the parts.
    With ``or_tutorial``, ``LAB`` may also be ``tutorial``. ``LAB``, ``PART`` and ``ASSIGNMENT`` may be lists.
    With an assignment, the other options select among its parts.
    """
    names = lab_names(with_drafts=True)
    if not names:
        raise NotReady(
            f"there are no labs to grade in {root()}: run this command in the project's folder, "
            "or create one with `distlab init DIR`"
        )
    assignments = find_assignments(assignment)
    if assignments:
        labs, part = _within(assignments, lab, part)
    else:
        labs, part = _selection(split(lab), split(part), or_tutorial)
    if promise and len(labs) != 1:
        labs = (_lab_that_promises(promise, labs or names),)
    if solution not in (*SOLUTIONS, SCRIPT) and not solution.startswith(CHANGED):
        raise NoSuchThing("solution", solution, [*SOLUTIONS, "mutant:NAME", "variant:NAME"])
    return Request(
        labs=labs,
        part=part,
        promise=promise,
        seed=seed,
        solution=solution,
        prior=checked_prior(prior),
        runs=runs,
        jobs=jobs,
        points=course_points(labs),
        assignments=tuple(each.id for each in assignments),
    )


def find_assignments(names: str) -> list[Assignment]:
    """Return the assignments in a list such as ``hw1,hw2``, in the course's order. They must be released."""
    if not names:
        return []
    course = load_course()
    if course is None:
        usage(
            f"there is no assignment {names}, because {root()} has no course.toml. Use LAB= or PART= instead"
        )
    wanted = [course.assignment(name) for name in split(names)]
    for each in wanted:
        if each not in available_assignments(course):
            usage(
                f"assignment {each.id} is not in this release yet. Install a newer release with make update"
            )
    return [each for each in course.assignments if each in wanted]


def available_assignments(course: Course) -> list[Assignment]:
    """Return the assignments that can be graded in this project. In a release, these are the released ones."""
    released = released_assignments(root())
    return [
        each
        for each in course.assignments
        if each.total is not None and (released is None or each.id in released)
    ]


def default_assignments(course: Course | None) -> str:
    """Return the value of ``ASSIGNMENT`` for a command that names nothing to grade. It is empty without a course."""
    return "" if course is None else ",".join(each.id for each in available_assignments(course))


def _within(assignments: Sequence[Assignment], lab: str, part: str) -> tuple[tuple[str, ...], str]:
    """Return the labs and parts of the assignments, or those of them that ``lab`` and ``part`` name."""
    names = [name for each in assignments for name in each.parts]
    numbers = sorted(set(map(lab_of, names)), key=int)
    if lab or part:
        ids = ", ".join(each.id for each in assignments)
        implied = numbers if len(numbers) == 1 and not lab_of(part) else []
        labs, wanted = _selection(split(lab) or implied, split(part), False)
        for name in filter(is_displaced, labs):
            usage(f"{name} is not in {ids}, where its number refers to another lab")
        for entry in split(wanted) or [""]:
            for name in [find_lab_name(lab_of(entry))] if lab_of(entry) else labs:
                if set(part_names([name], entry)).isdisjoint(names):
                    what = f"part {entry}" if entry else name
                    usage(f"{what} is not in {ids}, which has parts {', '.join(names)}")
        names = [name for name in part_names(labs, wanted) if name in names]
    return tuple(by_number({find_lab_name(lab_of(name)) for name in names})), ",".join(names)


def _selection(labs: list[str], parts: list[str], or_tutorial: bool) -> tuple[tuple[str, ...], str]:
    """Return the values of ``Request.labs`` and ``Request.part``. A lab without a named part is selected entirely."""
    in_labs = [re.fullmatch(r"(?:lab)?(\d+)([A-Za-z]\d*)", lab) for lab in labs]
    if not parts:  # LAB=1c means LAB=1 PART=c
        parts = [both[1] + both[2] for both in in_labs if both]
        labs = [both[1] if both else lab for lab, both in zip(labs, in_labs, strict=True)]
    codes: dict[str, list[str]] = {find_lab_name(lab, or_tutorial=or_tutorial): [] for lab in labs}
    for name in filter(is_displaced, codes):
        if (own_lab := find_lab_name(name.partition("_")[0])) in codes:
            usage(f"{name} and {own_lab} have the same number: run this command once for each")
    for part in sorted(parts, key=lambda part: not lab_of(part)):
        if number := lab_of(part):
            named = [name for name in codes if name.startswith(f"lab{number}_")]
            if labs and not named:
                usage(f"part {part} does not belong to lab {', '.join(labs)}")
            codes.setdefault(named[0] if named else find_lab_name(number), []).append(
                part.removeprefix(number)
            )
        elif len(codes) == 1:
            next(iter(codes.values())).append(part)
        else:
            usage(f"which lab's part {part}? Add LAB=1 PART={part}, or PART=1{part}")
    if len(codes) == 1:
        ((name, own),) = codes.items()
        return (name,), "" if "" in own else ",".join(own)
    if TUTORIAL in codes:
        usage("the tutorial is graded separately: use LAB=tutorial without other labs")
    names = [
        name.partition("_")[0].removeprefix("lab") + code
        for name in by_number(codes)
        for code in codes[name] or [""]
    ]
    return tuple(by_number(codes)), ",".join(names) if parts else ""


def _lab_that_promises(code: str, names: Sequence[str]) -> str:
    known: dict[str, str] = {}
    for name in names:
        for part in load_lab(name).parts:
            known |= {promise.code: name for promise in part.promises}
    for promise, name in known.items():
        if promise.lower() == code.lower():
            return name
    raise NoSuchThing("promise", code, sorted(known))
