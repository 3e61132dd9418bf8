"""The class's overview page and each student's page, as plain, escaped HTML without scripts or external resources."""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape

from distlab.course.classroom.course import Origin, Record, Summary
from distlab.course.classroom.merging import apart, news, second_gradings
from distlab.course.classroom.rosters import NOTHING
from distlab.course.messages import plural
from distlab.course.pages.lab_tables import STYLE, labs_of
from distlab.course.pages.states import WORDS, broken, is_done, with_state
from distlab.course.pages.student_notes import final_grades, rerun_advice, without_saved_runs
from distlab.course.prose import prose_as_html
from distlab.grade.project.layout import prior_name
from distlab.grader.reports.exports import parts_of_all
from distlab.grader.reports.result import Break, PartResult, State, unknown_causes
from distlab.grader.stages.hidden_state import SHARED_MEMORY

_TABLE = """
body { max-width: 76rem } table { width: auto } .scroll { overflow-x: auto }
td, th { white-space: nowrap; text-align: left; padding: .25rem .6rem; vertical-align: top }
td.number, th.number { text-align: right; font-variant-numeric: tabular-nums }
td.text { white-space: normal; min-width: 18rem; overflow-wrap: anywhere }
"""
_FACTS = """
dl { display: grid; grid-template-columns: max-content auto; gap: .15rem 1rem } dt { opacity: .7 } dd { margin: 0 }
"""


def class_page(records: Sequence[Record], total: Summary, how: Origin | None = None) -> str:
    """Return a page with the grading options and a table that has a row per student and a column per part."""
    how = how or Origin(total.release, total.seeds, total.isolation, total.prior)
    parts = parts_of_all([record.report for record in records if record.report])
    best = sum(part.points for part in parts.values())
    title = f"{plural(total.submissions, 'submission')}, {total.graded} graded"
    heads = "".join(
        f'<th class="number" title="{escape(part.title)}">{escape(name)} <span class="dim">/{part.points}</span>'
        for name, part in parts.items()
    )
    rows = "".join(_row(record, list(parts), how) for record in records)
    budget = ", ".join(f"{part}: {runs}" for part, runs in total.budget.items())
    return (
        _head(f"distlab: {title}", f"A class: {title}", _TABLE)
        + "<dl>"
        + _fact("Release", total.release)
        + _fact("Seeds", total.seeds)
        + _fact("Isolation", total.isolation)
        + _fact("Code of other parts", _PRIOR.get(prior_name(total.prior), total.prior))
        + _fact("Budget", f"maximum runs per part: {budget}" if budget else "")
        + _fact(
            "Rate",
            f"{total.rate:,.0f} submissions per CPU hour" if total.rate else "",
        )
        + "</dl>\n"
        + f'<div class="scroll"><table><tr><th>Student<th class="number">Points <span class="dim">/{best}</span>'
        + f"{heads}<th>To look at</tr>\n{rows}</table></div>\n"
        + '<p><a href="difficulties.html">What was difficult</a></p>\n'
        + '<p class="dim">Numbers are points earned. A mark shows why points were lost: '
        + ", ".join(f"<i>{_MARKS[state]}</i> {escape(state.value)}" for state in _MARKS)
        + ".</p></html>\n"
    )


_PRIOR = {
    "reference": "our code: each part is graded by itself",
    "own": "the student's own code",
}

_MARKS = {
    State.FAILED: "F",
    State.CRASHED: "C",
    State.STUCK: "S",
    State.NOT_DETERMINISTIC: "V",
    State.UNKNOWN: "?",
    State.NOT_STARTED: "–",
}


def _row(record: Record, names: Sequence[str], how: Origin) -> str:
    link = f'<a href="students/{record.slug}/index.html">{escape(record.name)}</a>'
    if record.report is None:
        why, style = (
            (record.refused if record.refused == NOTHING else f"refused: {record.refused}", "odd")
            if record.refused
            else (f"not graded: {record.failed}", "bad")
        )
        text = "; ".join((why, *record.remarks))
        return f'<tr><td>{link}<td colspan="{1 + len(names)}"><td class="text {style}">{escape(text)}</tr>\n'
    parts = record.parts
    cells = "".join(_cell(parts[name]) if name in parts else "<td>" for name in names)
    remarks = [
        escape(text)
        for text in (
            *to_look_at(record),
            *apart(record, how),
            *second_gradings(record),
            *unknown_causes(record.report),
            *news(record),
            *record.remarks,
        )
    ]
    remarks += [
        f'<a href="students/{record.slug}/earlier/{number}/index.html">{points} points before</a>'
        for number, points in enumerate(record.earlier, 1)
    ]
    return (
        f'<tr><td>{link}<td class="number"><b>{record.earned}</b>{cells}'
        f'<td class="text">{"; ".join(remarks)}</tr>\n'
    )


def _cell(part: PartResult) -> str:
    marks = [_MARKS[state] for state in _MARKS if with_state(part, state)]
    style = "good" if is_done(part) else "bad" if broken(part) else "dim"
    mark = f" <i>{''.join(marks)}</i>" if marks else ""
    return f'<td class="number {style}">{part.earned}{mark}'


_SUSPICIOUS = ("isolation:", "Operation not permitted", "Permission denied", "share memory")
"""Substrings that indicate a sandbox violation in results of earlier releases, which have no ``Problem.kind``."""


def _is_suspicious(broken: Break) -> bool:
    problem = broken.problem
    if problem is None or not problem.kind:
        return any(mark in broken.reason for mark in _SUSPICIOUS)
    return problem.breaks_isolation or problem.kind in (PermissionError.__name__, SHARED_MEMORY)


def to_look_at(record: Record) -> list[str]:
    """Return notes for the instructor about sandbox violations and files that were left out."""
    found = []
    for name, part in record.parts.items():
        reasons = {p.broken.reason for p in part.promises if p.broken and _is_suspicious(p.broken)}
        found += [f"{name}: {_short(reason)}" for reason in sorted(reasons)]
    if record.left_out:
        found.append(f"{plural(len(record.left_out), 'file')} left out")
    return found


def _short(text: str) -> str:
    return text if len(text) <= 160 else text[:159] + "…"


def student_page(record: Record, *, notes: Sequence[str] = ()) -> str:
    """Return a student's page, which shows points, promises and failures, but not the secret seed."""
    report, how = record.report, record.newest
    if report is None or how is None:
        why = f"refused: {record.refused}" if record.refused else "not graded yet"
        return _head(record.name, record.name) + f'<p class="odd">{escape(why)}</p></html>\n'
    title = f"{record.name}: {report.earned} of {report.points} points"
    left_out = "".join(f"<li><code>{escape(one)}</code>" for one in record.left_out)
    words = ", ".join(f"{WORDS[state][0]}: {state.value}" for state in WORDS)
    remarks = "".join(
        f'<p class="odd">{escape(_SECRET.sub("", text))}</p>\n'
        for text in (*_news(record), *apart(record, how), *second_gradings(record), *notes)
    )
    grades = final_grades(record)
    advice = map(prose_as_html, rerun_advice(record))
    return (
        _head(title, f"{title} before adjustments" if grades else title)
        + "".join(f"<p><b>{escape(text)}</b></p>\n" for text in grades)
        + "<dl>"
        + _fact("Release", report.release)
        + _fact("Seeds", how.seeds.partition(" (")[0])
        + _fact("Isolation", report.isolation)
        + _fact("Code of other parts", _PRIOR.get(prior_name(report.prior), report.prior))
        + "</dl>\n"
        + remarks
        + (f"<h2>Files left out of the submission</h2><ul>{left_out}</ul>\n" if left_out else "")
        + "".join(f"<p>{text}</p>\n" for text in advice)
        + labs_of(without_saved_runs(report))
        + f'<p class="dim">{escape(words)}.</p></html>\n'
    )


_SECRET = re.compile(r" \(secret \w+\)")
"""The secret's fingerprint, which students do not see."""


def _news(record: Record) -> list[str]:
    """Return the notes for the student, without the details of distlab's own errors."""
    return ["a newer submission is not graded yet"] if record.failed else news(record)


def _head(title: str, heading: str, style: str = "") -> str:
    return (
        "<!doctype html>\n"
        '<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">\n'
        f"<title>{escape(title)}</title><style>{STYLE}{_FACTS}{style}</style>\n<h1>{escape(heading)}</h1>\n"
    )


def _fact(name: str, text: str) -> str:
    return f"<dt>{name}<dd>{escape(text)}" if text else ""
