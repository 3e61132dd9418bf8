"""The Python side of the workbench (the in-browser editor), which a web worker calls through Pyodide.

A browser has no child processes, so a part is graded in this process, and the labs' modules are imported again
each time. Runs with different hash seeds cannot be compared. A call into C that never returns can be stopped only
by terminating the worker.
"""

from __future__ import annotations

import base64
import codecs
import contextlib
import linecache
import sys
import time
from collections.abc import Callable, Iterable, Mapping
from functools import cache, partial
from html import escape
from pathlib import Path
from typing import Any

import msgspec
from msgspec import Struct

from distlab.cli.play.session import Player, Session
from distlab.cli.progress import draw_pictures, hints_file
from distlab.cli.state_folder import own_folder
from distlab.cli.submission_archive import archive_of
from distlab.cli.untouched_steps import with_untouched_step
from distlab.cli.views.explained import explained, replay_verdict, warnings
from distlab.cli.views.lab_page import unit_tests_passed
from distlab.cli.views.replayed import ReplayVerdict, as_report
from distlab.course.assignments.loading import load_lab
from distlab.course.classroom import submissions
from distlab.course.pages.lab_tables import promises_of
from distlab.course.pages.states import steps_done
from distlab.course.teaching import hints
from distlab.course.teaching.steps import stubs_of
from distlab.grade.lab import Lab
from distlab.grade.limits.breakpoints import ignore_breakpoints
from distlab.grade.limits.cpu_limit import Silence, processor_time
from distlab.grade.project.layout import root
from distlab.grade.solution import load_solution
from distlab.grader.engine import replay as replaying
from distlab.grader.engine.grading import Grading, Progress
from distlab.grader.engine.partial_checks import results_so_far
from distlab.grader.engine.step_checks import StepChecks, with_step_results
from distlab.grader.failures import counterexample
from distlab.grader.failures.counterexample import Counterexample
from distlab.grader.failures.explain import Explainer
from distlab.grader.lints.lint import lint
from distlab.grader.reports.result import PartResult
from distlab.trace.files import read
from distlab.trace.story import Story, story_of

SEED = 1

NEIGHBOURS = 20
"""The number of similar runs to try after a replay. It is small so that a replay is faster than a grading."""

Files = Mapping[str, str]
"""Source code by file name, such as ``framing.py``."""


class Graded(Struct, frozen=True):
    """What the page shows after a grading or a replay."""

    summary: str
    report: str
    """HTML: the part's promises, and its failures explained."""
    pictures: dict[str, str] = {}
    """The HTML page of each run, by its path ``pictures/ID.html``."""
    counterexamples: dict[str, str] = {}
    """Each counterexample as JSON, by ID. The page stores them, because a worker's files are lost when it
    terminates.
    """
    earned: int | None = None
    """The points earned, or None after a replay."""


class Opened(Struct, frozen=True):
    """The sources in a file that a student has opened."""

    files: dict[str, str]
    """Source code by path, such as ``lab0_rpc/framing.py``."""
    refused: str = ""


def call(name: str, values: str, progress: Progress) -> str:
    """Call a function of this module by name. The arguments and the result are JSON, with bytes encoded as Base64."""
    functions: dict[str, Callable[..., Any]] = {
        "grade": partial(grade, progress=progress),
        "replay": partial(replay, progress=progress),
        **{each.__name__: each for each in (archive, opened, play)},
    }
    ignore_breakpoints()
    with Silence() as silence, contextlib.redirect_stdout(silence):
        return msgspec.json.encode(functions[name](*msgspec.json.decode(values))).decode()


def grade(lab_name: str, part_code: str, files: Files, progress: Progress) -> Graded:
    """Grade a part with these files as the student's."""
    written = _write(lab_name, files)
    lab = _loaded_anew(lab_name)
    part = lab.part(part_code)
    others = {module for each in lab.parts for module in each.modules} - set(part.modules)
    found = [finding for file in written if file.stem not in others for finding in lint(file)]
    began = time.monotonic()
    solution = load_solution(lab, part)
    grading = Grading(lab, part, solution, seed=SEED, prefers_runs=True, progress=progress)
    result, folded = grading.grade(), ""
    if part.steps:
        explainer = Explainer(lab, part, solution, SEED, "reference", lambda: None)
        steps = StepChecks(lab, part, solution).results(explainer, defers=False)
        checked = with_step_results(result, steps)
        if (result := with_untouched_step(lab.name, checked)) != checked:
            summary = "<summary>If you have done this step already: why its check fails</summary>"
            folded = f"<details>{summary}{explained(checked)}</details>\n"
    elif result.unstarted:
        results = results_so_far(lab, part, solution, result.unstarted, grading.so_far())
        result = msgspec.structs.replace(result, so_far=results)
    result = msgspec.structs.replace(result, seconds=time.monotonic() - began)
    pictures = draw_pictures(result)
    passed = unit_tests_passed(result) if result.is_not_started else 0
    so_far = f"; tests that pass so far: {passed}" if passed else ""
    if result.current_step:
        so_far = f"; {steps_done(result)}"
    stubs = [s for s in stubs_of(lab.name) if s.part == part.code and not result.is_passed]
    return Graded(
        f"{lab.name_of(part)}: {result.earned} of {result.points} points{so_far}",
        explained(result, pictures, _hints(lab_name, result), _stories(pictures), stubs)
        + folded
        + warnings(found)
        + "".join(f'<p><span class="odd">warning</span> {escape(w)}\n' for w in result.warnings)
        + promises_of(_without_runs(result)),
        *_runs(pictures),
        earned=result.earned,
    )


def replay(saved_json: str, files: Files, progress: Progress) -> Graded:
    """Run a counterexample on these files."""
    saved = msgspec.json.decode(saved_json, type=Counterexample)
    counterexample.save(saved)
    _write(saved.lab, files)
    lab = _loaded_anew(saved.lab)
    part = lab.part(saved.part)
    solution = load_solution(lab, part)
    answer = replaying.replay(lab, part, solution, saved, neighbours=NEIGHBOURS, progress=progress)
    word, style, text = ReplayVerdict(saved, answer).words("this run", "press Grade.")
    report, pictures = replay_verdict(word, style, text, answer.missed), {}
    if answer.broken is not None:
        _, _, result, _ = as_report(lab, saved, answer)
        if answer.outcome is replaying.Outcome.BROKEN and answer.trace:
            Path(answer.trace).replace(counterexample.trace_file(saved.id))
            counterexample.save(msgspec.structs.replace(saved, reason=answer.broken.reason))
        pictures = draw_pictures(result)
        report += explained(result, pictures, _hints(saved.lab, result), _stories(pictures))
    return Graded(f"Replay: {word}", report, *_runs(pictures))


def archive(lab_name: str, files: Files) -> bytes:
    """Return the file to hand in, as ``distlab submit`` creates it."""
    return archive_of(_write(lab_name, files))


def opened(lab_name: str, name: str, encoded: str) -> Opened:
    """Read a submission, or one module of this lab."""
    content = base64.b64decode(encoded)
    if name.endswith(".py"):
        return Opened({f"{lab_name}/{name}": _text(content)})
    file = own_folder() / Path(name).name
    file.write_bytes(content)
    found = submissions.read(file)
    return Opened({path: _text(source) for path, source in found.files.items()}, found.refused)


def play(request: str) -> msgspec.Raw:
    """Answer a request of the playground page."""
    return msgspec.Raw(_player().answer(request))


@cache
def _player() -> Player:
    return Player(lambda subject: Session(_loaded_anew(subject.lab), subject))


# -- files and results ------------------------------------------------------------------------------------------------


def _text(source: bytes) -> str:
    """Decode a source file from UTF-8, UTF-16 with a byte order mark, or Windows-1252, and normalize its line
    endings.
    """
    is_wide = source.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    try:
        text = source.decode("utf-16" if is_wide else "utf-8-sig")
    except UnicodeDecodeError:
        text = source.decode("cp1252", errors="replace")
    return text.replace("\r\n", "\n").replace("\r", "\n")


def _write(lab_name: str, files: Files) -> list[Path]:
    folder = root() / "labs" / lab_name
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        (folder / name).write_text(text, encoding="utf-8")
    return [folder / name for name in files]


def _loaded_anew(lab_name: str) -> Lab:
    processor_time.forget()
    linecache.clearcache()
    for name in [name for name in sys.modules if name.partition(".")[0] in ("labs", "grading")]:
        del sys.modules[name]
    return load_lab(lab_name)


def _runs(pictures: Mapping[str, Path]) -> tuple[dict[str, str], dict[str, str]]:
    """Return the ``pictures`` and ``counterexamples`` fields of :class:`Graded`."""
    return (
        {
            f"pictures/{name}.html": page.read_text(encoding="utf-8")
            for name, page in pictures.items()
        },
        {name: msgspec.json.encode(counterexample.load(name)).decode() for name in pictures},
    )


def _hints(lab_name: str, part: PartResult) -> dict[str, tuple[str, ...]]:
    """Return each promise's hints, starting with the one that reveals the least."""
    known = hints.load(hints_file(lab_name))
    return {p.code: known.get(hints.key_of(known, p.code, part.code), ()) for p in part.promises}


def _stories(names: Iterable[str]) -> dict[str, Story]:
    """Return the step-by-step accounts of these counterexamples, by ID."""
    heads = {name: read(counterexample.trace_file(name).read_bytes())[1] for name in names}
    return {name: story for name, head in heads.items() if (story := story_of(head))}


def _without_runs(part: PartResult) -> PartResult:
    """Return the result without counterexample IDs, which only the command line uses, and without plots and
    causes, which the explanations already show.
    """
    replace = msgspec.structs.replace
    return replace(
        part,
        promises=tuple(
            replace(
                p, broken=p.broken and replace(p.broken, counterexample="", plot=None, cause=None)
            )
            for p in part.promises
        ),
    )
