"""Exports a report as JSON, Gradescope results, Classroom 50 results, JUnit XML or CSV.

Each exporter is a pure function from a :class:`~distlab.grader.reports.result.Report` to text. The schemas follow
Gradescope's "Autograder Specifications" (results.json), JUnit XML as pytest writes it (family xunit2), and RFC
4180 for CSV.
"""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from html import escape
from typing import Any
from xml.etree import ElementTree

import msgspec

from distlab.grade.problems import ACCEPTED, WHY_SKIPPED, why_not_graded
from distlab.grade.project.commands import adapt_commands
from distlab.grader.reports.charts import chart_as_text
from distlab.grader.reports.diagnosis import places_of
from distlab.grader.reports.result import (
    LabResult,
    PartResult,
    PromiseResult,
    Report,
    State,
    failing_together,
    last_steps,
    unknown_causes,
)
from distlab.grader.reports.sources import found_by
from distlab.trace.labels import printable

_FAILED = (State.FAILED, State.NOT_STARTED)


def to_json(report: Report) -> str:
    """Return the whole report in the format of distlab's ``results.json``."""
    return _json(report)


def _to_shareable_json(report: Report) -> str:
    """Return :func:`to_json` without what our solution does, because an export may be handed to a student."""

    def cleared(value: Any) -> Any:
        if isinstance(value, dict):
            ours = {"contrast": ""} if "basis" in value and "places" in value else {}
            return {key: cleared(each) for key, each in value.items()} | ours
        return [cleared(each) for each in value] if isinstance(value, list | tuple) else value

    return _json(cleared(msgspec.to_builtins(report)))


def from_json(text: str | bytes) -> Report:
    """Read a report that :func:`to_json` wrote. Raises ``msgspec.DecodeError``."""
    return msgspec.json.decode(text, type=Report)


def to_gradescope(
    report: Report,
    explain: Callable[[PromiseResult], str] | None = None,
    *,
    is_hidden: bool = False,
) -> str:
    """Return Gradescope's ``results.json``. ``explain`` returns the text for a failed promise, with ANSI colors.

    With ``is_hidden``, the seed is omitted, and students see the results only after they are published.
    """
    seed = "hidden seed" if is_hidden else f"seed {report.seed}"
    notes = [f"distlab {report.release}, {seed}, prior {report.prior}, {report.isolation}"]
    if not is_hidden:  # students see this text immediately
        notes += unknown_causes(report)
        notes += [
            f"{p.code} {in_words(p)}" for _, _, p in _rows(report) if p.state is State.SKIPPED
        ]
    tests = []
    for lab, part, promise in _scored_rows(report):
        test: dict[str, Any] = {
            "score": promise.earned,
            "max_score": promise.points,
            "status": "passed" if promise.state in ACCEPTED else "failed",
            "name": _test_name(promise),
            "number": f"{lab.number}.{part.code}",
            "tags": [lab.name, f"{lab.number}{part.code}", promise.state.value],
            "visibility": "after_published" if is_hidden else "visible",
            "extra_data": {"state": promise.state.value, "runs": promise.runs},
        }
        if promise.state is not State.PASSED:
            test |= {
                "output": explain(promise) if explain else in_words(promise),
                "output_format": "ansi",
            }
        tests.append(test)
    return _json(
        {
            "output": "\n".join(notes),
            "output_format": "text",
            "execution_time": round(report.seconds, 1),
            "tests": tests,
            "extra_data": {
                "release": report.release,
                "seed": None if is_hidden else report.seed,
                "solution": report.solution,
                "prior": report.prior,
                "isolation": report.isolation,
            },
        }
    )


def refusal_for_gradescope(reason: str) -> str:
    """Return Gradescope's ``results.json`` for a refused upload. Students cannot read the autograder's log."""
    advice = adapt_commands("Run `make submit`, and upload the file that it writes.")
    output = f"Your upload was not graded: {printable(reason).removesuffix('.')}.\n{advice}"
    return _json({"score": 0, "output": output, "output_format": "text"})


def to_junit(report: Report) -> str:
    """Return JUnit XML with one suite per part.

    A violated promise is a failure, a crash is an error, and an untested promise is skipped.
    """
    top = ElementTree.Element("testsuites", name="distlab")
    for lab in report.labs:
        for part in lab.parts:
            _suite(top, lab, part)
        for part in failing_together(lab):
            _suite(top, lab, msgspec.structs.replace(part, code=f"{part.code}.together"))
    ElementTree.indent(top)
    return _xml_safe(ElementTree.tostring(top, encoding="unicode", xml_declaration=True)) + "\n"


def _suite(top: ElementTree.Element, lab: LabResult, part: PartResult) -> None:
    suite = ElementTree.SubElement(
        top, "testsuite", name=f"{lab.name}.{part.code}", time=f"{part.seconds:.3f}"
    )
    count = {"tests": len(part.promises), "failures": 0, "errors": 0, "skipped": 0}
    for promise in part.promises:
        case = ElementTree.SubElement(
            suite,
            "testcase",
            classname=f"{lab.name}.{part.code}",
            name=f"{promise.code}: {promise.title}",
        )
        case.set("time", "0.000")  # promises share runs, so none has a duration
        if promise.state is State.PASSED:
            continue
        tag = (
            "failure"
            if promise.state in _FAILED
            else "skipped"
            if promise.state in (State.UNKNOWN, State.SKIPPED, State.NOT_GRADED)
            else "error"
        )
        count[{"failure": "failures", "error": "errors", "skipped": "skipped"}[tag]] += 1
        inner = ElementTree.SubElement(case, tag, message=in_words(promise).splitlines()[0])
        inner.text = in_words(promise)
    for name, number in count.items():
        suite.set(name, str(number))


COLUMNS = (
    "lab",
    "part",
    "code",
    "title",
    "state",
    "points",
    "earned",
    "runs",
    "found",
    "reason",
    "counterexample",
)


def to_csv(report: Report) -> str:
    """Return CSV with one row per promise."""
    text = io.StringIO()
    table = csv.writer(text, lineterminator="\r\n")
    table.writerow(COLUMNS)
    for lab, part, promise in _rows(report):
        broken = promise.broken
        table.writerow(
            _harmless(str(cell))
            for cell in (
                lab.name,
                part.code,
                promise.code,
                promise.title,
                promise.state.value,
                promise.points,
                promise.earned,
                promise.runs,
                broken.found if broken else "",
                broken.reason if broken else "; ".join(promise.unseen),
                broken.counterexample if broken else "",
            )
        )
    return text.getvalue()


def in_words(promise: PromiseResult) -> str:
    """Return a plain-text explanation of why a promise did not pass."""
    broken = promise.broken
    if promise.state is State.UNKNOWN:
        never = "; ".join(promise.unseen) or "no run got far enough"
        return f"unknown: not broken in {promise.runs} runs, but not tested either: {never}"
    if promise.state is State.SKIPPED:
        return f"skipped: {WHY_SKIPPED}"
    if promise.state is State.NOT_GRADED:
        return why_not_graded(promise.unseen)
    if broken is None:
        return promise.state.value
    lines = [f"{promise.state.value}: {broken.reason}"]
    if broken.expected or broken.got:
        lines += [f"expected: {broken.expected}", f"got: {broken.got}"]
    lines += chart_as_text(broken.plot)
    if broken.steps:
        title, steps = last_steps(broken.steps)
        lines += [f"{title.lower()}:", *(f"  {number}. {step}" for number, step in steps)]
    if broken.found:
        lines.append(
            f"found: {found_by(broken.found)}" + (f", {broken.size}" if broken.size else "")
        )
    for place in places_of(broken):
        lines.append(f"{place.label.lower()}: {place.name}")
        lines += [f"  {text}" for text in (place.code, place.evidence) if text]
    if broken.apology:
        lines.append(broken.apology)
    if promise.replacement_advice:
        lines.append(promise.replacement_advice)
    if broken.counterexample:
        lines.append(adapt_commands(f"steer: make play ID={broken.counterexample}"))
        lines.append(adapt_commands(f"replay: make replay ID={broken.counterexample}"))
    # Gradescope would obey the escape sequences in a student's exception.
    return "\n".join(map(printable, "\n".join(lines).split("\n")))


def steps_as_html(steps: Sequence[str]) -> str:
    """Return the last steps of a unit test as a numbered HTML list, or "" if there are none."""
    title, shown = last_steps(steps)
    items = "".join(f'<li value="{number}">{escape(step)}' for number, step in shown)
    return f"<p>{title}:</p><ol>{items}</ol>\n" if shown else ""


def _rows(report: Report) -> Iterator[tuple[LabResult, PartResult, PromiseResult]]:
    for lab in report.labs:
        for part in lab.parts:
            for promise in part.promises:
                yield lab, part, promise


def _scored_rows(report: Report) -> Iterator[tuple[LabResult, PartResult, PromiseResult]]:
    """Omit skipped promises without points, because an autograder shows each test as either passed or failed."""
    for lab, part, promise in _rows(report):
        if promise.state is not State.SKIPPED or promise.points:
            yield lab, part, promise


def _test_name(promise: PromiseResult) -> str:
    """Return the name for an autograder's list of tests, which may be all that an instructor reads."""
    name = f"{promise.code}: {promise.title}"
    if promise.has_unknown_cause:
        return f"{name} (the cause is unknown and may be a bug in the grader)"
    return f"{name} (not checked)" if promise.state is State.SKIPPED else name


def _xml_safe(text: str) -> str:
    """Replace the characters that XML 1.0 forbids, which a program's exception message may contain."""
    return re.sub(r"[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]", "?", text)


def to_classroom50(report: Report) -> str:
    """Return Classroom 50's ``result.json`` without the student's identity, which ``autograder.py`` adds.

    In the schema "classroom50/result/v1", points are integers, and a test may have additional fields.
    """
    tests = [
        {
            "test-name": _test_name(promise),
            "passed": promise.state in ACCEPTED,
            "score": promise.earned,
            "max-score": promise.points,
            "state": promise.state.value,
            "part": f"{lab.number}{part.code}",
            **({} if promise.state is State.PASSED else {"output": in_words(promise)}),
        }
        for lab, part, promise in _scored_rows(report)
    ]
    return _json(
        {
            "schema": "classroom50/result/v1",
            "score": report.earned,
            "max-score": report.points,
            "tests": tests,
        }
    )


def class_table(
    rows: Sequence[tuple[str, str, Report | None]],
    notes: Mapping[str, str] | None = None,
    assignments: Mapping[str, Sequence[str]] | None = None,
) -> str:
    """Return CSV with each student's total and points per part, given (name, state, report) tuples.

    The cell of a part that was not graded is empty. ``notes`` maps names to remarks. ``assignments`` maps IDs to
    part names, and adds a column with the total of each assignment that has results.
    """
    parts = parts_of_all([report for _, _, report in rows if report is not None])
    totals = {key: names for key, names in (assignments or {}).items() if parts.keys() & names}
    lines: list[Sequence[object]] = [
        (
            "student",
            "state",
            "points",
            "of",
            *(f"{key} total" for key in totals),
            *parts,
            "release",
            "seed",
            "isolation",
            "prior",
            "note",
        )
    ]
    for name, state, report in rows:
        note = (notes or {}).get(name, "")
        if report is None:
            lines.append((name, state, *[""] * (len(totals) + len(parts) + 6), note))
            continue
        earned = {
            f"{lab.number}{part.code}": part.earned for lab in report.labs for part in lab.parts
        }
        cells = [
            sum(earned.get(part, 0) for part in names) if earned.keys() & names else ""
            for names in totals.values()
        ] + [earned.get(part, "") for part in parts]
        how = (report.release, report.seed or "hidden", report.isolation, report.prior)
        lines.append((name, state, report.earned, report.points, *cells, *how, note))
    return table(lines)


def parts_of_all(reports: Iterable[Report]) -> dict[str, PartResult]:
    """Return one result for each part that occurs in these reports, by the part's name, such as ``2D1``."""
    found = {
        (lab.number, part.code): part
        for report in reports
        for lab in report.labs
        for part in lab.parts
    }
    return {f"{number}{code}": found[number, code] for number, code in sorted(found)}


def promises_table(rows: Sequence[tuple[str, Report]]) -> str:
    """Return CSV with one row for each promise of each student."""
    lines: list[Sequence[object]] = [("student", "part", "code", "state", "points", "earned")]
    lines += [
        (name, f"{lab.number}{part.code}", p.code, p.state.value, p.points, p.earned)
        for name, report in rows
        for lab, part, p in _rows(report)
    ]
    return table(lines)


def table(lines: Sequence[Sequence[object]]) -> str:
    """Return the rows as CSV, with cells escaped so that a spreadsheet does not evaluate them as formulas."""
    text = io.StringIO()
    csv.writer(text, lineterminator="\r\n").writerows(
        [_harmless(str(cell)) for cell in line] for line in lines
    )
    return text.getvalue()


def for_excel(table: str) -> bytes:
    """Convert CSV to tab-separated UTF-16, which Excel opens correctly in every locale."""
    text = io.StringIO()
    rows = csv.reader(io.StringIO(table, newline=""))
    csv.writer(text, dialect="excel-tab").writerows(rows)
    return b"\xff\xfe" + text.getvalue().encode("utf-16-le")


def _harmless(cell: str) -> str:
    """Escape a cell that a spreadsheet would evaluate as a formula, because students control some of the text."""
    return "'" + cell if cell[:1] in ("=", "+", "-", "@", "\t", "\r") else cell


def _json(value: Any) -> str:
    return msgspec.json.format(msgspec.json.encode(value)).decode() + "\n"


WRITERS: dict[str, Callable[[Report], str]] = {
    "json": _to_shareable_json,
    "gradescope": to_gradescope,
    "junit": to_junit,
    "csv": to_csv,
    "classroom50": to_classroom50,
}
"""The exporter for each format name."""

MARKS = {
    "json": b'"solution"',
    "gradescope": b'"tests"',
    "junit": b"<testsuites",
    "csv": b"lab,part,code",
    "classroom50": b"classroom50/result",
}
"""For each format name: a byte string that every file in that format contains."""
