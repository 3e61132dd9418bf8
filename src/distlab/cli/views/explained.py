"""Explains broken promises as HTML for the workbench (the in-browser editor): the failure, its location and its run."""

from __future__ import annotations

from collections.abc import Container, Mapping, Sequence
from html import escape
from pathlib import Path
from types import MappingProxyType

from distlab.cli.views.failure import is_program_error
from distlab.cli.views.step_list import advice, word_of
from distlab.course.pages.states import WORDS, failures_to_show, with_state
from distlab.course.prose import prose_as_html
from distlab.course.publish.first_task import first_task, is_begun, own_progress
from distlab.course.teaching.steps import Stub
from distlab.grader.engine.advice import ADVICE
from distlab.grader.lints.lint import Finding
from distlab.grader.reports.charts import chart_as_html
from distlab.grader.reports.diagnosis import places_as_html, places_of
from distlab.grader.reports.exports import steps_as_html
from distlab.grader.reports.result import Break, Frame, PartResult, PromiseResult, State
from distlab.grader.reports.sources import found_by
from distlab.trace.story import Story, as_html


def explained(
    part: PartResult,
    pictures: Container[str] = (),
    hints: Mapping[str, Sequence[str]] = MappingProxyType({}),
    stories: Mapping[str, Story] = MappingProxyType({}),
    stubs: Sequence[Stub] = (),
) -> str:
    """Return an HTML section for each distinct failure of the part.

    Links lead to ``pictures/ID.html``, ``replay#ID``, ``FILE#LINE`` and the handout. ``hints`` holds each
    promise's hints, which the reader opens one at a time. ``stories`` holds each counterexample's step-by-step
    account. ``stubs`` holds the part's functions, whose hints the reader also opens one at a time.
    """
    broken = [p for p in failures_to_show(part) if p.broken is not None]
    different = {p.broken: p for p in reversed(broken)}
    sections = (
        _section(p, pictures, hints.get(p.code, ()), stories) for p in reversed(different.values())
    )
    following = "" if part.current_step else _next_step(part)
    return _step_list(part) + "".join(sections) + following + _function_hints(stubs)


def _step_list(part: PartResult) -> str:
    items = []
    for step in part.steps or ():
        word, style = word_of(step, step is part.current_step)
        page = escape(step.page.replace(".md", ".html"))
        items.append(
            f'<li><span class="{style}">{word}</span> <a href="{page}">{escape(step.title)}</a>'
        )
        if step is part.current_step and step.unwritten and not step.has_failed:
            items += (
                f"<p>Write {escape(one.function)} in {_place(one.file, one.line)}</p>"
                for one in step.unwritten
            )
        elif step is part.current_step:
            lab = Path(part.modules[0]).parent.name
            items += (f"<p>{escape(text)}</p>" for text in advice(lab, part.code, step))
    return f"<h3>Steps</h3>\n<ol>{''.join(items)}</ol>\n" if part.current_step else ""


def warnings(findings: Sequence[Finding]) -> str:
    """Return an HTML paragraph for each lint warning."""
    return "".join(
        f'<p><span class="odd">warning</span> {_place(one.file, one.line)}: {escape(f"{one.what}: {one.text}")}\n'
        for one in findings
    )


def replay_verdict(word: str, style: str, text: str, missed: tuple[str, ...]) -> str:
    return f'<p><b class="{style}">{word}</b>: {escape(text)}</p>\n{_listed(missed)}'


def _next_step(part: PartResult) -> str:
    """Return HTML that points to the part's first task, or to the first unwritten function that grading reached."""
    for promise in with_state(part, State.NOT_STARTED):
        problem = promise.broken.problem if promise.broken is not None else None
        if problem is not None and problem.text.startswith(ADVICE):
            return f"<h3>Write this next</h3>\n<p>{escape(problem.text)}</p>\n"
        if problem is not None and problem.frames:
            frames = [(first_task(part) or problem).frames[-1]]
            if is_begun(part) and frames[0].function != problem.frames[-1].function:
                frames.append(problem.frames[-1])
            return f"{_so_far(part)}<h3>Write this next</h3>\n{''.join(map(_frame, frames))}"
    return ""


def _so_far(part: PartResult) -> str:
    so_far = own_progress(part)
    items = [f'<li><span class="good">ok</span> {escape(name)}' for name in so_far.passed]
    items += (f'<li><span class="bad">FAIL</span> {escape(text)}' for text in so_far.failed)
    return f"<h3>Tests so far</h3>\n<ul>{''.join(items)}</ul>\n" if items else ""


def _function_hints(stubs: Sequence[Stub]) -> str:
    """Return a closed list of the functions, each with its hints."""
    functions = "".join(
        f"<p><code>{escape(stub.name)}</code></p>{_folded(stub.steps)}" for stub in stubs
    )
    summary = "<summary>If you are stuck: the hints for each function</summary>"
    return f"<details>{summary}{functions}</details>\n" if stubs else ""


def _section(
    promise: PromiseResult,
    pictures: Container[str],
    hints: Sequence[str],
    stories: Mapping[str, Story],
) -> str:
    found = promise.broken or Break("", "")
    word, style = WORDS[promise.state]
    facts = (
        ("Expected", found.expected),
        ("Got", found.got),
        ("Similar known bug", promise.like),
        ("Found", found_by(found.found)),
        ("Our fault", found.apology),
    )
    picture = (
        f'<p><a class="picture" href="pictures/{escape(found.counterexample)}.html">See the run</a>'
        f' · <a href="replay#{escape(found.counterexample)}">Replay it on your current code</a>'
        if found.counterexample in pictures
        else ""
    )
    story = stories.get(found.counterexample)
    code = places_as_html(places_of(found, story), has_links=True)
    told = _listed(found.story or found.standing or found.asked) if story is None else ""
    return (
        f'<section><h3><span class="{style}">{word}</span> {_title(promise)}</h3>\n'
        f"<p>{escape(found.reason)}{escape(f' {story.why}') if story and story.why else ''}\n"
        f"<dl>{''.join(f'<dt>{name}<dd>{escape(text)}' for name, text in facts if text)}</dl>\n"
        f"{code}{as_html(story) if story else ''}"
        f"{chart_as_html(found.plot)}{steps_as_html(found.steps)}{told}{_printed(found.printed)}"
        f"{picture}{_folded(hints)}</section>\n"
    )


def _title(promise: PromiseResult) -> str:
    if is_program_error(promise):
        return "the program did not run to its end"
    page = escape(promise.page.replace(".md", ".html"))
    return f'<a href="{page}">{escape(promise.code)}</a> {escape(promise.title)}'


def _printed(lines: Sequence[str]) -> str:
    text = "\n".join(lines)
    return f"<p>The last lines that your code printed:<pre>{escape(text)}</pre>\n" if lines else ""


def _folded(hints: Sequence[str], number: int = 1) -> str:
    """Return the hints from ``number`` on, as nested ``<details>`` elements."""
    if number > len(hints):
        return ""
    hint = prose_as_html(hints[number - 1])
    inside = f"<p>{hint}</p>{_folded(hints, number + 1)}"
    return f"<details><summary>Hint {number} of {len(hints)}</summary>{inside}</details>"


def _frame(frame: Frame) -> str:
    return (
        f'<p class="frame">{_place(frame.file, frame.line)}{escape(frame.function and f" in {frame.function}")}'
        f"<pre>{escape(frame.code)}</pre>\n"
    )


def _place(file: str, line: int) -> str:
    return f'<a href="{escape(file)}#{line}">{escape(file)}:{line}</a>'


def _listed(lines: tuple[str, ...]) -> str:
    return f"<ol>{''.join(f'<li>{escape(line)}' for line in lines)}</ol>\n" if lines else ""
