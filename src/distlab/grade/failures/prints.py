"""What a program has printed in the run or the exam that breaks a promise. Runs student code."""

from __future__ import annotations

import contextlib
import io

from distlab.core.errors import DistlabError
from distlab.core.log import check_printed
from distlab.grade.failures.counterexample import trace_file
from distlab.grade.lab import Part, UnitTest
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.reports.result import PromiseResult, State
from distlab.grade.reports.sources import Source, label
from distlab.grade.solution import Solution
from distlab.trace import Kind
from distlab.trace.files import read

LINES, WIDTH = 12, 200
"""Most lines that are returned, the last ones; most characters of each."""


def printed(part: Part, solution: Solution, promise: PromiseResult) -> list[str]:
    """The last lines that were printed where this promise broke."""
    if promise.broken is None or promise.state in (State.STUCK, State.NOT_STARTED):
        return []
    unit_tests = {
        label(Source.UNIT_TEST, unit_test.name): unit_test
        for each in part.promises
        for unit_test in each.unit_tests
    }
    unit_test = unit_tests.get(promise.broken.found)
    lines = (
        _of_unit_test(unit_test, solution) if unit_test else _of_run(promise.broken.counterexample)
    )
    return [line[:WIDTH] for line in lines[-LINES:]]


def _of_run(counterexample: str) -> list[str]:
    try:
        trace, _ = read(trace_file(counterexample).read_bytes())
    except (OSError, DistlabError):
        return []
    prints = (event for event in trace.of(Kind.LOG) if event.what.get("subsystem") == "print")
    return [f"{event.time / 1000:.1f} ms, {event.node}: {event.what['text']}" for event in prints]


def _of_unit_test(unit_test: UnitTest, solution: Solution) -> list[str]:
    text = _Limited()
    with (
        contextlib.redirect_stdout(text),
        contextlib.suppress(Exception, SystemExit, Stuck),
        solution.limited(solution.unit_test_limit(unit_test)),
    ):
        unit_test.check(solution)
    return text.getvalue().splitlines()


class _Limited(io.StringIO):
    def write(self, text: str) -> int:
        check_printed(self.tell() + len(text))
        return super().write(text)
