"""Finds the place where ``replay --debug`` stops, by running the failed test once without a debugger.

An *entry* is a call into the student's code from other code: a handler, a step of a job, or a call by a unit test.
Tests are deterministic, so the number of an entry identifies the same moment when the test runs again in the debugger.
"""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Callable, Iterator
from types import FrameType
from typing import Any

from msgspec import Struct

from distlab.grade.lab import Part
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.project.layout import NoSuchThing
from distlab.grade.rules.own_invariants import watching
from distlab.grade.runs.perform import Performance, judge, perform, set_up
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.engine.direct_tests import import_problem
from distlab.grader.engine.step_checks import with_step_promises
from distlab.grader.failures.failure_location import decisive_event, troubled_by
from distlab.grader.reports.sources import Source, label
from distlab.hosted.decoding.paths import ProgramPaths
from distlab.sim import Simulation
from distlab.trace import EVERYTHING, Event
from distlab.trace.labels import event_words, milliseconds
from distlab.trace.page.model import steps


class FailedTest(Struct, frozen=True):
    """A failed test to run again: the scenario if there is one, or else a unit test or the import of the part."""

    lab: str
    part: str
    promise: str
    solution: str
    prior: str
    found: str
    """The test's label (:mod:`distlab.grader.reports.sources`)."""
    scenario: Scenario | None = None


class Stop(Struct, frozen=True, tag=True):
    """The place where the debugger stops."""

    entry: int | None
    """The index of the call into the student's code at which to stop, counted from 0, or None if there is none."""
    text: str
    """A description of the place, or the reason why there is none."""


class Rerun:
    """Runs a failed test in this process, without judging it."""

    def __init__(self, part: Part, solution: Solution, test: FailedTest) -> None:
        self._part, self._solution, self._test = part, solution, test
        self._folders = tuple(
            str(f) if f.suffix == ".py" else f"{f}{os.sep}" for f in solution.folders
        )
        self.simulation: Simulation | None = None

    def is_students(self, frame: FrameType) -> bool:
        return frame.f_code.co_filename.startswith(self._folders)

    def run(self, on_entry: Callable[[FrameType], Any] | None = None) -> None:
        """Run the test. ``on_entry`` gets the frame of each entry, and returns a trace function for it or None.

        Errors of the program end the test silently, because the report that follows shows them.
        """
        part, solution, scenario = self._part, self._solution, self._test.scenario
        if import_problem(part, solution) is not None:
            return
        with contextlib.suppress(Exception, SystemExit, Stuck), self._tracing(on_entry):
            if scenario is not None and part.cluster is not None:
                with solution.limited():
                    stage = part.cluster(solution, scenario)
                    self.simulation = set_up(stage, scenario, EVERYTHING)
                    self.simulation.run(stage.until, settle=stage.settle)
                    self.simulation.probes()
                return
            for promise in with_step_promises(part).promises:
                for unit_test in promise.unit_tests:
                    name = label(Source.UNIT_TEST, unit_test.name)
                    if (promise.code, name) == (self._test.promise, self._test.found):
                        with solution.limited(solution.unit_test_limit(unit_test)):
                            unit_test.check(solution)

    @contextlib.contextmanager
    def _tracing(self, on_entry: Callable[[FrameType], Any] | None) -> Iterator[None]:
        if on_entry is None:  # an editor's debugger may be tracing
            yield
            return
        sys.settrace(lambda frame, event, _: on_entry(frame) if self._is_entry(frame) else None)
        try:
            yield
        finally:
            sys.settrace(None)

    def _is_entry(self, frame: FrameType) -> bool:
        # Calls of __eq__ and __hash__ depend on the hash seed, and probe() only reads the state.
        name = frame.f_code.co_name
        is_incidental = name == "probe" or (name.startswith(("__", "<")) and name != "__init__")
        if is_incidental or not self.is_students(frame):
            return False
        caller = frame.f_back
        while caller is not None and not self.is_students(caller):
            caller = caller.f_back
        return caller is None


def find_stop(part: Part, solution: Solution, test: FailedTest, number: int | None) -> Stop:
    """Return where to stop for event ``number`` (from 1), or by default for the event that caused the failure.

    For a unit test, each call into the student's code counts as an event, and the default is the last call.
    Raises ``NoSuchThing`` if the number is out of range.
    """
    rerun = Rerun(part, solution, test)
    entries: list[tuple[int, str]] = []
    rerun.run(
        lambda frame: entries.append(
            (rerun.simulation.cause if rerun.simulation else 0, frame.f_code.co_name)
        )
    )
    if not entries:
        return Stop(None, "This test does not call any of your functions.")
    if test.scenario is None or rerun.simulation is None:
        number = _checked(len(entries) if number is None else number, len(entries), "call")
        called = entries[number - 1][1]
        return Stop(number - 1, f"Call {number} of {len(entries)} into your code: {called}()")

    events = steps(ProgramPaths(rerun.simulation.cluster, rerun.simulation.trace).trace)
    if number is None:
        performance = perform(
            watching(part, test.promise), solution, test.scenario, record=EVERYTHING
        )
        wanted = _decisive(part, solution, test, performance)
        if wanted is None:
            return Stop(
                0, "No single event caused the failure, so this is the first call into your code."
            )
    else:
        wanted = events[_checked(number, len(events), "event") - 1].id
    first_entry = {cause: entry for entry, (cause, _) in reversed(list(enumerate(entries)))}
    causes = reversed(rerun.simulation.trace.story(wanted))
    later = (event for event in events if event.id > wanted)
    for event in (*causes, *later):
        if event.id in first_entry:
            shown = [e for e in events if e.id in (event.id, wanted)]
            return Stop(first_entry[event.id], "\n".join(_described(e, events) for e in shown))
    return Stop(None, "None of your code runs at that event or after it.")


def _decisive(
    part: Part, solution: Solution, test: FailedTest, performance: Performance
) -> int | None:
    """Return the ID of the event whose source line the report shows, if there is one."""
    if performance.run is None:
        return None
    if performance.problem is not None:
        return (troubled_by(performance) or (performance.run.trace.events[-1].id,))[-1]
    for promise in part.promises:
        if promise.judge is not None and test.promise in ("", promise.code):
            verdict = judge(promise, performance)
            if verdict.is_broken and verdict.events:
                return decisive_event(performance, verdict, solution)[0] or verdict.events[-1]
    return None


def _checked(number: int, count: int, what: str) -> int:
    if not 1 <= number <= count:
        raise NoSuchThing(what, str(number), [f"1 to {count}"])
    return number


def _described(event: Event, events: list[Event]) -> str:
    place = f"Event {events.index(event) + 1} of {len(events)}"
    return f"{place}, {milliseconds(event.time)} ms, {event.node or '-'}: {event_words(event)}"
