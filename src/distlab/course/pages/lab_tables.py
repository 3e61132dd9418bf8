"""The HTML tables of a report's labs, parts and promises, and the style sheet of the pages that contain them."""

from __future__ import annotations

from collections.abc import Container
from html import escape

from distlab.course.messages import plural, seconds
from distlab.course.pages.states import (
    WORDS,
    earned_of,
    how_looked,
    is_graded_apart,
    short_name,
    status,
    why_unknown,
)
from distlab.grade.project.commands import adapt_commands
from distlab.grader.reports.charts import chart_as_html
from distlab.grader.reports.diagnosis import places_as_html, places_of
from distlab.grader.reports.result import (
    Break,
    LabResult,
    PartResult,
    PromiseResult,
    Report,
    State,
    failing_together,
)

STYLE = """
:root { color-scheme: light dark; --line: #8884; --good: #1a7f37; --bad: #c62828; --odd: #9a6700 }
@media (prefers-color-scheme: dark) { :root { --good: #4ac26b; --bad: #ff7b72; --odd: #d29922 } }
body { font: 16px/1.5 system-ui, sans-serif; max-width: 58rem; margin: 2rem auto; padding: 0 1rem }
table { border-collapse: collapse; width: 100% } td { padding: .25rem .6rem; border-top: 1px solid var(--line) }
td { vertical-align: top } td:nth-child(-n+3) { white-space: nowrap } progress { width: 8rem }
h2 { margin-top: 2.5rem } h3 { margin-bottom: .3rem } .good { color: var(--good) } .bad { color: var(--bad) }
.odd { color: var(--odd) } .dim { opacity: .7 } code { font-size: .9em }
td p, td pre { margin: .2rem 0 } td pre { white-space: pre-wrap; overflow-wrap: anywhere }
"""


def labs_of(report: Report, pictures: Container[str] = ()) -> str:
    """Return an HTML fragment with all labs of a report, including their parts and promises."""
    return "".join(_lab(report, lab, pictures) for lab in report.labs)


def _lab(report: Report, lab: LabResult, pictures: Container[str]) -> str:
    word, style = status(lab, is_graded_apart(report, lab))
    return (
        f"<h2>{escape(short_name(lab))}: {escape(lab.title)}</h2>\n"
        f'<p><progress max="{lab.points}" value="{lab.earned}"></progress> {lab.earned}/{lab.points} points: '
        f'<span class="{style}">{escape(word)}</span></p>\n'
        + "".join(_part(lab, part, pictures) for part in lab.parts)
        + "".join(
            f"<h3>{lab.number}{part.code}, together with your other parts</h3>\n{promises_of(part, pictures)}"
            for part in failing_together(lab)
        )
    )


def _part(lab: LabResult, part: PartResult, pictures: Container[str]) -> str:
    looked = f"{plural(part.runs, 'run')} in {seconds(part.seconds)}" if part.runs else ""
    seen = ", ".join(f"{escape(what)} in {times}" for what, times in sorted(part.seen.items()))
    how = (
        f'<p class="dim">Tested with {looked}{"; " + seen if seen else ""}.</p>\n' if looked else ""
    )
    return (
        f"<h3>{lab.number}{part.code} {escape(part.title)}</h3>\n{promises_of(part, pictures)}{how}"
    )


def promises_of(part: PartResult, pictures: Container[str] = ()) -> str:
    """Return an HTML table of a part's promises. A failure that costs several of them is explained once."""
    rows = []
    explained: dict[Break, str] = {}
    for promise in part.promises:
        more, broken = "", promise.broken
        if promise.state in (State.UNKNOWN, State.NOT_GRADED):
            more = f'<br><span class="odd">{escape(why_unknown(promise))}</span>'
        elif broken is not None and promise.state is not State.NOT_STARTED:
            first = explained.setdefault(broken, promise.code)
            more = f'<br><span class="bad">The same failure as in {escape(first)}.</span>'
            if first == promise.code:
                more = _diagnosis(broken, pictures)
        rows.append(_row(promise, more))
    return f"<table>{''.join(rows)}</table>\n"


def _diagnosis(broken: Break, pictures: Container[str]) -> str:
    html = f'<br><span class="bad">{escape(broken.reason)}</span>'
    for label, value in (("Expected", broken.expected), ("Got", broken.got)):
        html += f"<p><b>{label}:</b> {escape(value)}</p>" * bool(value)
    html += places_as_html(places_of(broken))
    if name := escape(broken.counterexample):
        html += adapt_commands(f" <code>make replay ID={name}</code>")
        html += adapt_commands(f" <code>make play ID={name}</code>")
        if name in pictures:
            html += f' <a href="pictures/{name}.html">picture</a>'
        else:
            html += adapt_commands(f" <code>make show ID={name}</code>")
    if broken.apology:
        html += f"<p>{escape(broken.apology)}</p>"
    return html + chart_as_html(broken.plot)


def _row(promise: PromiseResult, more: str) -> str:
    word, style = WORDS[promise.state]
    return (
        f'<tr><td class="{style}">{word}<td>{earned_of(promise)}<td class="dim">{escape(promise.code)}'
        f'<td>{escape(promise.title)}{more}<td class="dim">{escape(how_looked(promise))}</tr>\n'
    )
