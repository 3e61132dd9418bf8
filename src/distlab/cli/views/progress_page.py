"""Progress page: one HTML file without scripts and external resources, written after each grading."""

from __future__ import annotations

from collections.abc import Container
from html import escape

from distlab.cli.views.assignments import results_of
from distlab.course.assignments.deadlines import describe_due
from distlab.course.assignments.model import Course
from distlab.course.pages.lab_tables import STYLE, labs_of
from distlab.course.pages.states import not_graded_in
from distlab.grader.reports.result import (
    Report,
)


def progress_page(
    report: Report, pictures: Container[str] = (), course: Course | None = None
) -> str:
    """Return the page's HTML. ``pictures`` holds the IDs of the counterexamples that have a diagram to link to."""
    title, assignments = f"distlab: {report.earned} of {report.points} points", ""
    if course is not None:
        results = [(each, results_of(each, report)) for each in course.assignments]
        earned, total = (
            sum(found.earned for _, found in results),
            sum(found.points for _, found in results),
        )
        title = f"{escape(course.name)}: {earned} of {total} points in the graded parts{not_graded_in(report)}"
        rows = (
            f"<tr><td>{escape(each.id)}<td>{found.earned if found.parts else '-'}/{each.total or '-'}"
            f"<td>due {describe_due(each.due)}<td>{escape(each.title)} ({', '.join(each.parts)})</tr>\n"
            for each, found in results
        )
        assignments = f"<table>{''.join(rows)}</table>\n<p>Parts that are not in this table do not count.</p>\n"
    return (
        "<!doctype html>\n"
        '<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">\n'
        f"<title>{title}</title><style>{STYLE}</style>\n"
        f"<h1>{title}</h1>\n"
        f"<p>distlab {escape(report.release)}, seed {report.seed}, earlier work by {escape(report.prior)}.</p>\n"
        f"{assignments}{labs_of(report, pictures)}</html>\n"
    )
