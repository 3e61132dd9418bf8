"""Warm-ups: questions about recorded runs, such as what happens next or which promise breaks.

The questions are in ``grading/<lab>/warmup/questions.toml``. A ``[[run]]`` entry there has no question, and is
shown in the docs (:mod:`distlab.course.teaching.page_runs`). The runs are recorded on demand
(:mod:`.warmup_cache`). A release lacks the counterexamples needed to record them, so it contains each run as
``<name>.jsonl`` next to the questions.
"""

from __future__ import annotations

import tomllib
from pathlib import Path

import msgspec
from msgspec import Struct

from distlab.check import kept
from distlab.core.errors import HarnessBug, ScenarioError
from distlab.course.teaching.run_pictures import RunPictures
from distlab.course.teaching.warmup_cache import recordings
from distlab.grade.lab import Lab, Part
from distlab.grade.narrator import Narrator
from distlab.grade.project.layout import root, solutions_folder
from distlab.grade.runs.perform import Performance, judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import find_mutant, load_solution
from distlab.grader.failures.state_changes import view_history
from distlab.grader.failures.story import narrator_of
from distlab.grader.planted.witnesses import load_witness
from distlab.trace import EVERYTHING, Trace
from distlab.trace.files import Head, lines, read
from distlab.trace.labels import name_of, plain


class Recorded(Struct, frozen=True, kw_only=True):
    """A recorded run."""

    name: str
    part: str
    solution: str = "reference"
    """The solution that was run: ``reference``, or ``mutant:NAME``."""
    scenario: str | Scenario
    """The name of one of the part's schedules, ``witness`` for the mutant's counterexample, or the scenario itself."""
    since: int = 0
    """Time in microseconds from which the run is shown."""
    ends: int | None = None
    """The time in microseconds up to which the run is shown, or None for the whole run."""
    hide: tuple[str, ...] = ()
    """Classes of messages and timers that are not shown, such as heartbeats."""
    pictures: tuple[int, ...] = ()
    """The times in microseconds at which a page shows the lab's picture."""


class Question(Recorded, frozen=True, kw_only=True):
    """A question about a run."""

    until: int
    """Time in microseconds up to which the question shows the run; the answer shows the rest."""
    ask: str
    choices: tuple[str, ...]
    answer: int
    """Number of the right choice, from 1."""
    why: str


class _File(Struct, frozen=True):
    question: tuple[Question, ...]
    run: tuple[Recorded, ...] = ()


def folder(lab_name: str) -> Path:
    return root() / "grading" / lab_name / "warmup"


def questions(lab_name: str) -> tuple[Question, ...]:
    """Return the lab's questions in order, if it has any. Raises ``HarnessBug`` for an invalid file."""
    return _read(lab_name).question


def recorded(lab_name: str) -> tuple[Recorded, ...]:
    """Return all recorded runs of the lab, starting with those of the questions."""
    return (*_read(lab_name).question, *_read(lab_name).run)


def _read(lab_name: str) -> _File:
    file = folder(lab_name) / "questions.toml"
    if not file.exists():
        return _File(())
    try:
        found = msgspec.convert(tomllib.loads(file.read_text(encoding="utf-8")), _File)
    except (tomllib.TOMLDecodeError, msgspec.ValidationError) as error:
        raise HarnessBug(f"{file.relative_to(root())}: {error}") from None
    for question in found.question:
        if not 1 <= question.answer <= len(question.choices):
            raise HarnessBug(
                f"{file.relative_to(root())}: {question.name} has no choice {question.answer}"
            )
    return found


def run_of(lab_name: str, question: Recorded) -> tuple[Trace, Head]:
    """Return the recorded run. Raises ``HarnessBug`` if it cannot be recorded."""
    file = folder(lab_name) / f"{question.name}.jsonl"
    has_source = (solutions_folder(lab_name) / "reference").is_dir()
    if file.exists() and not has_source:
        return read(file.read_bytes(), file.name)
    return read(recordings(root(), lab_name)[question.name], file.name)


def asked(trace: Trace, question: Question) -> Trace:
    """Return the part of the trace that the question shows."""
    return _shown(trace, question, question.until)


def answered(trace: Trace, question: Question) -> Trace:
    """Return the part of the trace that the answer shows."""
    return _shown(trace, question, question.ends)


def _shown(trace: Trace, question: Recorded, until: int | None) -> Trace:
    return Trace(
        event
        for event in trace.events
        if event.time >= question.since
        and (until is None or event.time <= until)
        and name_of(plain(event.what)) not in question.hide
    )


def record(lab: Lab, question: Recorded) -> bytes:
    """Run the scenario and return the contents of its trace file. A run without a question keeps only the events
    shown.
    """
    part = lab.part(question.part)
    load_solution(lab, part, "reference")
    scenario = _scenario(lab, question)
    solution = load_solution(lab, part, question.solution)
    performance = perform(part, solution, scenario, record=EVERYTHING)
    if performance.run is None:
        raise HarnessBug(f"{question.name}: {performance.problem}")
    views = [*view_history(part, solution, _narrator(lab, part, performance), performance.digest)]
    about: dict[str, object] = {"views": views}
    if question.pictures:
        about["pictures"] = RunPictures(part, solution, scenario, question.pictures).figures
    head = Head(nodes=tuple(performance.run.cluster.members), about=about)
    trace = performance.run.trace
    if not isinstance(question, Question):
        trace = _shown(trace, question, question.ends)
    return b"".join(line + b"\n" for line in lines(trace.events, head))


def _narrator(lab: Lab, part: Part, performance: Performance) -> Narrator:
    """Return the object that describes the run. As in a report, the first broken promise may select the state to
    show.
    """
    assert performance.run is not None
    verdicts = ((p.code, judge(p, performance)) for p in part.promises if p.judge is not None)
    code, verdict = next((each for each in verdicts if each[1].is_broken), ("", kept()))
    narrator = narrator_of(lab, part)(performance.run, code, verdict)
    narrator.end, narrator.is_example = performance.run.trace.events[-1].id, True
    return narrator


def _scenario(lab: Lab, question: Recorded) -> Scenario:
    if isinstance(question.scenario, Scenario):
        return question.scenario
    if question.scenario == "witness":
        mutant = find_mutant(lab, question.solution.removeprefix("mutant:"))
        witness = load_witness(lab, mutant)
        if witness is None:
            raise ScenarioError(f"{mutant.name} has no witness")
        return witness.scenario
    known = {schedule.name: schedule.scenario for schedule in lab.part(question.part).schedules}
    if question.scenario not in known:
        raise ScenarioError(f"{question.scenario!r} is none of {', '.join(known)}")
    return known[question.scenario]
