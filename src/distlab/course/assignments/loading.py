"""Loads ``course.toml``, and checks it against the labs of the project."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from functools import lru_cache
from itertools import pairwise
from pathlib import Path

from distlab.course.assignments.deadlines import describe_due, read_due, read_late_policy, read_zone
from distlab.course.assignments.document import Document, Place, quoted, read_text, suggestion
from distlab.course.assignments.model import Assignment, Course, LatePolicy, names_that_select
from distlab.course.assignments.points import read_points
from distlab.grade.lab import Lab, Part
from distlab.grade.project.commands import COURSE_FILE
from distlab.grade.project.layout import (
    TUTORIAL,
    find_lab_name,
    has_readable_solutions,
    lab_names,
    lab_number,
    lab_of,
    root,
)
from distlab.grade.solution import load_definition
from distlab.grader.engine.points import Points, lab_with_points

STYLES = ("guided", "bare")
FILES = ("assigned", "all")

_COURSE_KEYS = ("name", "timezone", "style", "files", "late", "assignment")
_ASSIGNMENT_KEYS = ("id", "title", "parts", "due", "points", "late")
_ID = re.compile(r"[A-Za-z0-9][A-Za-z0-9_-]{0,39}")
_RESERVED_IDS = re.compile(r"con|prn|aux|nul|com\d|lpt\d|all|none", re.IGNORECASE)
"""Device names on Windows, and words that options may use in place of an ID."""


def load_course(project: Path | None = None) -> Course | None:
    """Return the project's course, or None if it has no ``course.toml``. Raises :class:`CourseFileError`.

    This imports the definitions of the labs that the file names.
    """
    project = project or root()
    text = read_text(project)
    return None if text is None else parse_course(text, is_release=_may_lack_labs(project))


def parse_course(text: str, *, is_release: bool = False) -> Course:
    """Return the course that ``text`` defines. In a release, assignments may name labs that are absent."""
    document = _parse(text)
    places = _assignment_places(document)
    name = document.text(("name",), "CS 425: Distributed Systems")
    zone = read_zone(document)
    style, files = _read_choice(document, "style", STYLES), _read_choice(document, "files", FILES)
    late = read_late_policy(document, ("late",), LatePolicy())

    assignments: list[Assignment] = []
    for place in places:
        identifier = _read_id(document, (*place, "id"), assignments)
        parts, absent = _read_parts(document, (*place, "parts"), assignments, is_release)
        assignments.append(
            Assignment(
                identifier,
                document.text((*place, "title"), "RPC", default=identifier),
                (*parts, *absent),
                read_due(document, (*place, "due"), zone),
                read_late_policy(document, (*place, "late"), late),
                read_points(document, (*place, "points"), parts, absent),
            )
        )
    for place, (earlier, later) in zip(places[1:], pairwise(assignments), strict=True):
        if later.due.astimezone(UTC) < earlier.due.astimezone(UTC):
            problem = f"{later.id} is due before {earlier.id} ({describe_due(earlier.due)})"
            fix = "Correct the date, or list the assignments in the order of their due times."
            document.reject((*place, "due"), problem, fix)
    return Course(name, "" if zone is None else zone.key, style, tuple(assignments), files)


def _read_choice(document: Document, key: str, choices: tuple[str, str]) -> str:
    """Return one of two values. The first is the default."""
    value = document.text((key,), choices[0], default=choices[0])
    if value not in choices:
        fix = f'{suggestion(value, choices)}Write {key} = "{choices[0]}" or {key} = "{choices[1]}".'
        document.reject((key,), f"{key} cannot be {quoted(value)}", fix)
    return value


def load_deadlines(project: Path) -> dict[str, datetime]:
    """Return each assignment's due time by its ID. Unlike :func:`load_course`, this imports no lab."""
    text = read_text(project)
    if text is None:
        return {}
    document = _parse(text)
    zone = read_zone(document)
    return {
        document.text((*place, "id"), "hw1"): read_due(document, (*place, "due"), zone)
        for place in _assignment_places(document)
    }


def load_lab(name: str) -> Lab:
    """Return a lab, with the points of the project's ``course.toml`` if there is one."""
    lab = load_definition(name)
    return lab_with_points(lab, course_points([lab.name]))


def course_points(labs: Sequence[str] = ()) -> Points:
    """Return the points that the project's course sets for these labs, or for all labs if none is named.

    Unlike :func:`load_course`, this needs no time zone data, and imports only labs that share an assignment with them.
    """
    text = read_text(root())
    if text is None:
        return {}
    wanted = {
        str(lab_number(find_lab_name(name))) for name in labs or lab_names() if name != TUTORIAL
    }
    document = _parse(text)
    points: Points = {}
    for place in _assignment_places(document):
        named = {lab_of(name) for _, name in _part_names(document, (*place, "parts"))}
        if named & wanted and document.value((*place, "points")) is not None:
            is_release = _may_lack_labs(root())
            parts, absent = _read_parts(document, (*place, "parts"), [], is_release)
            points |= read_points(document, (*place, "points"), parts, absent)
    return points


def _may_lack_labs(project: Path) -> bool:
    """Return whether the project is a student release. A directory from ``distlab init`` has all labs."""
    return not has_readable_solutions(project) and not (project / COURSE_FILE).exists()


@lru_cache(maxsize=1)
def _parse(text: str) -> Document:
    return Document(text)


def _assignment_places(document: Document) -> list[Place]:
    document.table((), _COURSE_KEYS, "")
    assignments = document.value(("assignment",))
    if not isinstance(assignments, list) or not assignments:
        fix = "Start each assignment with the line [[assignment]], in double brackets."
        document.reject(("assignment",), "the course has no list of assignments", fix)
    places: list[Place] = [("assignment", index) for index in range(len(assignments))]
    for place in places:
        document.table(place, _ASSIGNMENT_KEYS, "[[assignment]]")
    return places


def _read_id(document: Document, place: Place, earlier: list[Assignment]) -> str:
    identifier = document.text(place, "hw1")
    if not _ID.fullmatch(identifier) or _RESERVED_IDS.fullmatch(identifier):
        problem = f"the id {quoted(identifier)} cannot be used in file names and commands"
        fix = 'Use up to 40 letters, digits, "-" and "_", and start with a letter or a digit: id = "hw1"'
        if _RESERVED_IDS.fullmatch(identifier):
            fix = 'This word is reserved. Choose another: id = "hw1"'
        document.reject(place, problem, fix)
    for index, other in enumerate(earlier):
        if other.id.lower() == identifier.lower():
            line = document.line_of(("assignment", index, "id"))
            problem = f"the id {quoted(identifier)} is already used in line {line}"
            document.reject(place, problem, "Give each assignment its own id.")
    return identifier


def _part_names(document: Document, place: Place) -> Iterator[tuple[str, str]]:
    """Yield each entry of ``parts`` as it is written, and in its normal form: ``lab2d`` and ``2D``."""
    names = document.value(place)
    if not isinstance(names, list) or not names or any(type(n) not in (str, int) for n in names):
        problem = "parts is missing" if names is None else "parts must be a list of names"
        document.reject(place, problem, 'Write for example: parts = ["0A", "0B"]')
    for name in names:
        written = name if isinstance(name, str) else str(min(name, 10**9))
        yield written, written.strip().upper().removeprefix("LAB").strip()


def _read_parts(
    document: Document, place: Place, earlier: list[Assignment], is_release: bool
) -> tuple[dict[str, Part], list[str]]:
    """Return an assignment's parts by name in the order of the labs, and the names that belong to absent labs."""
    labs = {name.partition("_")[0].removeprefix("lab"): name for name in lab_names()}
    found: dict[str, tuple[int, int, Part]] = {}
    absent: list[str] = []
    for written, wanted in _part_names(document, place):
        if lab_of(wanted) not in labs:
            if is_release and re.fullmatch(r"\d{1,2}([A-Z]\d?)?", wanted, re.ASCII):
                absent.append(wanted)
                continue
            fix = f'Start with the number of a lab ({", ".join(labs)}): "0A" is one part, and "0" is a whole lab.'
            document.reject(place, f"there is no part {quoted(written)}", fix, written)
        lab = load_definition(labs[lab_of(wanted)])
        known = {lab.name_of(p): (lab.number, index, p) for index, p in enumerate(lab.parts)}
        names = [name for name in known if wanted in names_that_select(name)]
        if not names:
            fix = (
                f"The parts of lab {lab.number} are {', '.join(known)}. Put each in its own quotes."
            )
            document.reject(place, f"there is no part {quoted(written)}", fix, written)
        for name in names:
            if other := next((each for each in earlier if name in each.parts), None):
                problem = f"part {name} is already in assignment {other.id}"
                fix = "A part can count only once. Remove it from one of the two assignments."
                document.reject(place, problem, fix, written)
            found[name] = known[name]
    return {name: found[name][2] for name in sorted(found, key=lambda n: found[n][:2])}, absent
