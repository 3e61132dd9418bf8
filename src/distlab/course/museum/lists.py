"""Generates HTML lists of known bugs, with attributes by which the site's ``museum.js`` filters them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from html import escape

from distlab.course.museum.exhibits import address, classics, known_bugs
from distlab.course.museum.origins import papers_in, systems_in
from distlab.course.prose import prose_as_html
from distlab.grade.lab import Lab, Mutant, Part
from distlab.grade.loading.withholding import withholding
from distlab.grader.reports.result import Report, State

FILTERS = '<div id="find-bugs"></div>\n<script defer src="../js/museum.js"></script>'
"""The placeholder in which the script inserts its filter controls."""
LEADING = 3
"""How many of a part's bugs are shown before the fold."""


def lab_list(lab: Lab, most: int | None = None) -> str:
    """Return Markdown that lists a lab's bugs by part. They link to their pages, unless ``most`` is 0."""
    sections = (
        f"## {lab.number}{part.code} {part.title} {{ #{lab.number}{part.code} }}\n\n"
        + _folded_list(lab, most, part)
        for part in lab.parts
    )
    return "\n\n".join([FILTERS, *sections])


def classic_bugs(labs: Iterable[Lab], most: int | None = None) -> str:
    """Return an HTML list of the classic bugs of these labs, each with its description and source."""
    html = []
    for lab in labs:
        bugs = {bug.name: bug for bug in known_bugs(lab.name)}
        html.append(f'<h3>Lab {lab.number}: {escape(lab.title)}</h3>\n<ul class="classics">')
        for name, told in classics().get(lab.name, {}).items():
            bug, title = bugs[name], escape(told["title"])
            title = title if most == 0 else f'<a href="{escape(address(lab, bug))}">{title}</a>'
            source = (
                "A common mistake"
                if bug.source == "classic"
                else f"Source: {prose_as_html(bug.source)}"
            )
            html.append(
                f"<li><b>{title}</b><br>{prose_as_html(told['story'])}<br>"
                f"<small>{source}. Part {lab.number}{bug.part}, {bug.breaks}.</small>"
            )
        html.append("</ul>")
    return "\n".join(html)


def catalogue(labs: Iterable[Lab], most: int | None = None) -> str:
    """Return an HTML list of all bugs of these labs."""
    return "\n".join([FILTERS, *(_list(lab, most, known_bugs(lab.name)) for lab in labs)])


def of_solved(labs: Iterable[Lab], report: Report | None) -> str:
    """Return an HTML list of the bugs in the parts for which the student has full points. Other parts would be
    spoilers.
    """
    results = report.labs if report is not None and report.solution == "own" else ()
    passed = {
        (lab.name, part.code, promise.code)
        for lab in results
        for part in lab.parts
        for promise in part.promises
        if promise.state is State.PASSED
    }
    lists = [
        _folded_list(lab, 0, part) + _withheld_note(lab, part)
        for lab in labs
        for part in lab.parts
        if all((lab.name, part.code, promise.code) in passed for promise in part.promises)
    ]
    return "\n".join([FILTERS, *lists]) if lists else "<p>No part has full points yet.</p>"


def _withheld_note(lab: Lab, part: Part) -> str:
    if embargo := withholding(lab).of_bugs(part):
        text = f"All known bugs of part {lab.name_of(part)} become available with {embargo}."
        return f"<p>{escape(text)}</p>"
    return ""


def _leading(lab: Lab, bugs: Sequence[Mutant]) -> list[Mutant]:
    """Return the bugs that teach most: classics, then those of real systems and papers, for different promises."""
    featured = classics().get(lab.name, {})
    chosen: list[Mutant] = []

    def rank(bug: Mutant) -> tuple[bool, ...]:
        return (
            bug.name in featured,
            bool(systems_in(bug.source) or papers_in(bug.source)),
            bug.source != "ours",
            all(bug.breaks != other.breaks for other in chosen),
            bug.kind == "safety",
        )

    for _ in bugs[:LEADING]:
        chosen.append(max((bug for bug in bugs if bug not in chosen), key=rank))
    return chosen


def _folded_list(lab: Lab, most: int | None, part: Part) -> str:
    bugs = [bug for bug in known_bugs(lab.name) if bug.part == part.code]
    first = _leading(lab, bugs)
    rest = [bug for bug in bugs if bug not in first]
    if len(rest) < LEADING:
        return f'<div class="part-bugs">{_list(lab, most, first + rest)}</div>'
    return (
        f'<div class="part-bugs">{_list(lab, most, first)}'
        f"<details><summary>{len(rest)} more bugs of {lab.name_of(part)}</summary>"
        f"{_list(lab, most, rest)}</details></div>"
    )


def _list(lab: Lab, most: int | None, bugs: Iterable[Mutant]) -> str:
    entries = (_entry(lab, bug, has_page=most != 0) for bug in bugs)
    return f'<ul class="bugs">{"".join(entries)}</ul>'


def _entry(lab: Lab, bug: Mutant, has_page: bool) -> str:
    name = escape(bug.name)
    if has_page:
        name = f'<a href="{escape(address(lab, bug))}">{name}</a>'
    part = f"{lab.number}{bug.part}"
    found_by = {
        "part": [part],
        "promise": [bug.breaks],
        "kind": [bug.kind],
        "system": systems_in(bug.source),
        "paper": papers_in(bug.source),
    }
    data = "".join(
        f' data-{what}="{escape("|".join(values))}"' for what, values in found_by.items() if values
    )
    source = "" if bug.source == "ours" else f"; {prose_as_html(bug.source)}"
    return (
        f"<li{data}><b>{name}</b> <small>{part}, {bug.kind}{source}</small>"
        f"<br>{prose_as_html(' '.join(bug.story.split()))} <small>{escape(bug.breaks)}</small></li>"
    )
