"""Adds the course's name, assignments and points to the Markdown pages of the site and of a release.

A page that already has them does not change, because a release's site is built from the release's pages.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence

from distlab.course.assignments.deadlines import describe_due, describe_late_policy
from distlab.course.assignments.loading import load_lab
from distlab.course.assignments.model import Assignment, Course
from distlab.course.prose import as_text
from distlab.course.publish.handout_points import with_points
from distlab.course.teaching.route import without_skip_notes
from distlab.grade.lab import Part
from distlab.grade.project.layout import by_number, is_displaced, lab_names
from distlab.grade.solution import load_definition

ASSIGNMENTS_PAGE = "labs/assignments.md"

_BEGIN, _END = "<!-- BEGIN COURSE -->", "<!-- END COURSE -->"
_INSERTED = re.compile(rf"\n{_BEGIN}\n.*?\n{_END}\n", re.DOTALL)
_TITLE = re.compile(r"^# .*\n", re.MULTILINE)
_PART_HEADING = re.compile(r"^##+ (?:Part \d*|(?=[A-Z]\d?:))([A-Z]\d?)\b.*\n", re.MULTILINE)
_PROMISE = re.compile(r"^\*\*([\w-]+)\*\* \((\d+ points?)([^)]*)\)", re.MULTILINE)
_REPEATED_PROMISES = re.compile(r"^Besides .*this part checks .*(?:\n.+)*", re.MULTILINE)


def with_course(
    markdown: str,
    page: str,
    course: Course,
    labs: Collection[str] | None = None,
    released: Collection[str] | None = None,
    selection: Collection[str] | None = None,
) -> str:
    """Return a page such as ``labs/lab0.md`` with the course's details.

    ``labs`` names the labs that readers have, and ``released`` their assignments. ``selection`` has the parts whose
    handouts they have. Each default is all.
    """
    if page != "index.md" and not re.fullmatch(r"labs/(index|assignments|lab\d[\w-]*)\.md", page):
        return markdown
    if _BEGIN in markdown and any(each.total is None for each in course.assignments):
        return markdown  # the release wrote these points, and they may depend on labs that it lacks
    markdown = without_skip_notes(_INSERTED.sub("", markdown))  # assignments replace the route
    if page in ("index.md", "labs/index.md") and f"# {as_text(course.name)}\n" not in markdown:
        link = ASSIGNMENTS_PAGE if page == "index.md" else "assignments.md"
        note = f"This is the site of **{as_text(course.name)}**. See its [assignments and deadlines]({link})."
        markdown = _after_title(markdown, note)
    parts = {
        lab.name_of(part): part
        for lab in map(load_lab, lab_names() if labs is None else by_number(labs))
        if not is_displaced(lab.name)
        for part in lab.parts
    }
    if page == ASSIGNMENTS_PAGE:
        linked = {name: parts[name] for name in parts if selection is None or name in selection}
        return _after_title(markdown, _table(course, linked, released))
    numbered = [(name.removesuffix(part.code), part) for name, part in parts.items()]
    counted = [name for name in parts if course.assignment_of(name)]
    markdown = with_points(markdown, page.removeprefix("labs/"), numbered, counted)
    return _handout(markdown, page, parts, course)


def _inserted(text: str) -> str:
    return f"\n{_BEGIN}\n\n{text}\n\n{_END}\n"


def _after_title(markdown: str, text: str) -> str:
    return _TITLE.sub(lambda title: title[0] + _inserted(text), markdown, count=1)


def _table(course: Course, parts: dict[str, Part], released: Collection[str] | None) -> str:
    def status(assignment: Assignment) -> str:
        return "" if released is None or assignment.id in released else " (not released yet)"

    def link(name: str) -> str:
        if name in parts and parts[name].page.startswith("labs/"):
            return f"[{name}]({parts[name].page.removeprefix('labs/')})"
        return f"lab {name}" if name.isdecimal() else name

    rows = [
        f"| {_name(each)}{status(each)} | {', '.join(map(link, each.parts))} "
        f"| {'not released' if each.total is None else each.total} "
        f"| {describe_due(each.due)} | {describe_late_policy(each.late)} |"
        for each in course.assignments
    ]
    zone = f" Times are in the time zone {as_text(course.timezone)}." if course.timezone else ""
    return "\n".join(
        [
            f"These are the assignments of **{as_text(course.name)}**.{zone}\n",
            "| Assignment | Parts | Points | Due | If late |",
            "|---|---|---|---|---|",
            *rows,
        ]
    )


def _name(assignment: Assignment) -> str:
    title = "" if assignment.title == assignment.id else f": {as_text(assignment.title)}"
    return f"`{assignment.id}`{title}"


def _handout(markdown: str, page: str, all_parts: dict[str, Part], course: Course) -> str:
    """Return the handout with each promise's points, and with a note on the assignment in each part's section."""
    parts = {name: part for name, part in all_parts.items() if part.page.partition("#")[0] == page}
    if not parts:
        return markdown
    # A part on another page may share a promise that this page defines.
    defined = {name: here for name, part in all_parts.items() if (here := _points_on(page, part))}
    names = {part.code: name for name, part in parts.items()}
    headings = [found for found in _PART_HEADING.finditer(markdown) if found[1] in names]
    changed = [
        name
        for name in {*parts, *defined}
        if _points(all_parts[name]) != _points(_default(name, all_parts[name]))
    ]

    def promise(found: re.Match[str]) -> str:
        code, is_shared = found[1], bool(found[3])
        points = {name: by_code[code] for name, by_code in defined.items() if code in by_code}
        section = [names[heading[1]] for heading in headings if heading.start() < found.start()][
            -1:
        ]
        if not is_shared and section and section[0] in points:
            points = {section[0]: points[section[0]]}
        if set(points).isdisjoint(changed):
            return found[0]
        return f"**{code}** ({_describe_points(list(points.items()))})"

    markdown = _PROMISE.sub(promise, markdown)
    if changed:  # the definition of each promise lists its points in all parts
        markdown = _REPEATED_PROMISES.sub(
            lambda found: re.sub(r"\s\(\d+\spoints?(\seach)?\)", "", found[0]), markdown
        )

    def note(name: str) -> str:
        assignment = course.assignment_of(name)
        if assignment is None:
            return f"Part {name} is in no [assignment](assignments.md), so its points do not count."
        return (
            f"Part {name} belongs to [assignment](assignments.md) {_name(assignment)}. It is worth "
            f"{_describe_points([(name, parts[name].points)])} and is due **{describe_due(assignment.due)}**."
            + (" Sample reports on this page show the default points." if name in changed else "")
        )

    markdown = _PART_HEADING.sub(
        lambda found: found[0] + (_inserted(note(names[found[1]])) if found[1] in names else ""),
        markdown,
    )
    with_heading = {found[1] for found in headings}
    others = [note(name) for code, name in names.items() if code not in with_heading]
    return _after_title(markdown, "\n\n".join(others)) if others else markdown


def _points_on(page: str, part: Part) -> dict[str, int]:
    return {p.code: p.points for p in part.promises if part.page_of(p).partition("#")[0] == page}


def _points(part: Part) -> dict[str, int]:
    return {promise.code: promise.points for promise in part.promises}


def _default(name: str, part: Part) -> Part:
    return load_definition(name.removesuffix(part.code)).part(part.code)


def _describe_points(points: Sequence[tuple[str, int]]) -> str:
    """Return ``5 points`` for one part, or ``5 points in 1B, 2 in 1C`` for several."""
    (name, first), *others = points
    text = f"{first} point{'s' * (first != 1)}"
    return (
        ", ".join([f"{text} in {name}", *(f"{n} in {part}" for part, n in others)])
        if others
        else text
    )
