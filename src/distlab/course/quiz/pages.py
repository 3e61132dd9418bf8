"""Formats a quiz as printable pages. All text from a submission is escaped, and the pages allow no scripts."""

from __future__ import annotations

from collections.abc import Iterable
from html import escape
from importlib.resources import files

import msgspec

from distlab.course.prose import prose_as_html
from distlab.course.quiz.exhibits import ROWS, wrapped
from distlab.course.quiz.model import Question
from distlab.course.quiz.sheets import Quiz, Sheet

FILES = ("quiz.json", "sheets.html", "spares.html", "keys.html")
MARK = b'<meta name="generator" content="distlab quiz">'
_RULES = (
    "The code is yours, without its comments. To say what a step <em>does</em>, list the messages that it sends, "
    "the operations that it finishes, the jobs that it starts or cancels, and the new value of each field shown that "
    "changes. Ignore timers, logging and the disk. Times are in microseconds, and "
    "<code>...</code> omits what does not matter."
)


def files_of(quiz: Quiz) -> dict[str, bytes]:
    """Return the content of each file in :data:`FILES`."""
    sheets = quiz.sheets
    problems = [
        f"{s.student}, {s.part}: {s.questions.problem}" for s in sheets if s.questions.problem
    ]
    listed = f"<section><h1>Problems</h1>{_list(problems)}</section>" if problems else ""
    contents = (
        msgspec.json.encode(quiz),
        _document("Check-off sheets", (_sheet(sheet, 0) for sheet in sheets)),
        _document("Spare questions", (_sheet(sheet, 1) for sheet in sheets)),
        _document("Keys", [listed, *map(_key, sheets)]),
    )
    return dict(zip(FILES, contents, strict=True))


def _document(title: str, sections: Iterable[str]) -> bytes:
    style = files(__package__).joinpath("pages.css").read_text(encoding="utf-8")
    return (
        f'<!doctype html><html lang="en"><meta charset="utf-8">{MARK.decode()}'
        """<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">"""
        f"<title>{title}</title><style>{style}</style>{''.join(sections)}</html>\n"
    ).encode(errors="replace")


def _numbered(sheet: Sheet, index: int) -> list[tuple[str, Question]]:
    """Return the main questions for the index 0, and the spares for 1, with their titles."""
    kinds = {"A": sheet.questions.steps, "B": sheet.questions.changes}
    title = "Spare question" if index else "Question"
    return [(f"{title} {name}", kind[index]) for name, kind in kinds.items() if kind[index:]]


def _section(sheet: Sheet, introduction: str, articles: list[str]) -> str:
    if not articles:
        return ""
    part = escape(f"Part {sheet.part}: {sheet.title}")
    return (
        f"<section><h1>{escape(sheet.student)} <small>{part}</small></h1><p>{introduction}</p>"
        f"<div>{''.join(f'<article>{one}</article>' for one in articles)}</div></section>\n"
    )


def _sheet(sheet: Sheet, index: int) -> str:
    return _section(sheet, _RULES, [_question(*one) for one in _numbered(sheet, index)])


def _question(title: str, question: Question) -> str:
    shown = question.exhibit
    code = "\n".join(
        f"<mark>{_code(line)}</mark>" if is_changed else _code(line)
        for is_changed, line in shown.code
    )
    task = "What does this step do?"
    if question.change:
        task = (
            f"(1) {task} (2) In the marked line, we {prose_as_html(question.change.description)}. "
            "What does the step do now? (3) What can go wrong later?"
        )
    given = "\n".join(map(_code, shown.given))
    return (
        f"<h2{' class=long' * (shown.rows > ROWS)}>{title}</h2>"
        f"<p>{prose_as_html(f'Node `{shown.node}` runs `{shown.handler}` with:')}</p>"
        f"<pre>{given}</pre><pre>{code}</pre><p><b>{task}</b></p>"
    )


def _key(sheet: Sheet) -> str:
    introduction = (
        "Key. Accept any order and any equivalent notation. A wrong answer is a reason to talk further, and is "
        "no proof of cheating."
    )
    questions = _numbered(sheet, 0) + _numbered(sheet, 1)
    return _section(sheet, introduction, [_answer(*one) for one in questions])


def _answer(title: str, question: Question) -> str:
    shown = question.exhibit
    answers = [_list(answer or ["nothing"], "answer") for answer in shown.answers]
    heading = f"<h2>{title}: <code>{escape(shown.handler)}</code></h2>"
    if question.change is None:
        return heading + answers[0]
    return (
        f"{heading}<p>(1) The student's code:</p>{answers[0]}"
        f"<p>(2) After we {prose_as_html(question.change.description)}:</p>{answers[1]}"
        "<p>(3) This is one run that fails; accept any other valid run. The change may also affect later steps.</p>"
        + _list([question.violation], "consequence")
        + _list(question.story, "story")
        + f"<p>The grader counts this under {escape(question.promise)}</p>"
    )


def _list(items: Iterable[str], kind: str = "") -> str:
    return f'<ul class="{kind}">{"".join(f"<li>{escape(item[:800])}</li>" for item in items)}</ul>'


def _code(line: str) -> str:
    code = escape("\n".join(wrapped(line)))
    return f"<b>{code}</b>" if line.startswith("def ") else code
