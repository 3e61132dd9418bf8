"""``--pdb``, ``breakpoint()`` and editors' debuggers under pytest.

Verdicts always come from the grader's child processes, which ignore breakpoints. A debugger needs the student's code in
pytest's own process, so the failing case runs there once more. If nothing fails, the part's tests run there until one
of them reaches a breakpoint.
"""

from __future__ import annotations

import contextlib
import functools
import sys
from collections.abc import Generator
from pathlib import Path
from types import TracebackType
from typing import Any, NoReturn

import pytest

from distlab.course.assignments.loading import load_lab
from distlab.grade.lab import Lab, Part, Promise
from distlab.grade.limits import debugging
from distlab.grade.project.layout import root
from distlab.grade.rules.own_invariants import watching
from distlab.grade.runs.perform import perform
from distlab.grade.solution import Solution
from distlab.grader.engine.grading import Grading
from distlab.grader.failures.counterexample import load
from distlab.grader.failures.stack import stack_of_error, stack_of_run, stack_of_unit_test
from distlab.grader.lints.lint import find_breakpoints
from distlab.grader.processes.runner import Request
from distlab.grader.pytest_tests.loading import load_part
from distlab.grader.pytest_tests.plugin import EXPLAINED
from distlab.grader.pytest_tests.simulation import RunFailed
from distlab.grader.reports.result import Break, PromiseResult
from distlab.grader.reports.sources import Source, label


class _Quit(BaseException):
    """The user has quit the debugger. The simulator would report an ``Exception`` as a crash and continue."""


class _Reached(BaseException):
    """Ends the search for a breakpoint."""


class Debugger:
    """Runs the student's code in pytest's process when a debugger needs it."""

    KEY: pytest.StashKey[Debugger] = pytest.StashKey()

    def __init__(self, request: Request) -> None:
        self._request = request
        self._post_mortem = False
        self._in_test = False
        self._stops = 0
        self._visited: set[tuple[str, str]] = set()
        """(lab, part) of the parts that have already run to a breakpoint."""

    def pytest_configure(self, config: pytest.Config) -> None:
        self._post_mortem = config.getoption("usepdb", False)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Generator[None]:
        __tracebackhide__ = True
        self._in_test = True
        try:
            with debugging.allowed():
                return (yield)
        except RunFailed as error:
            if self._post_mortem and EXPLAINED in item.stash:
                saved, broken = item.stash[EXPLAINED]
                lab = load_lab(saved.lab)
                stack = self._stack(lab, lab.part(saved.part), error.found.promise, broken, "")
                error.with_traceback(stack or error.__traceback__)
            raise
        except _Quit:
            pytest.exit("Quitting debugger")
        finally:
            self._in_test = False

    def pytest_enter_pdb(self, pdb: Any) -> None:
        def leave(argument: str) -> NoReturn:
            pdb.set_quit()
            raise _Quit

        if self._in_test:
            self._stops += 1
            pdb.do_q = pdb.do_quit = pdb.do_exit = pdb.do_EOF = leave

    def repeat_failure(
        self, lab: Lab, part: Part, result: PromiseResult, prior: str
    ) -> TracebackType | None:
        """Repeat a failing run so that its breakpoints are hit. With ``--pdb``, return the stack to inspect."""
        broken = result.broken
        promise = next(p for p in part.promises if p.code == result.code)
        stack, stops = None, self._stops
        if broken is not None and self._has_breakpoints(lab, part, prior):
            self._repeat(load_part(lab, part, prior), part, promise, broken)
        if self._stops == stops:
            self.run_to_breakpoint(lab, part, promise)
        else:
            self._visited.add((lab.name, part.code))
        if broken is not None and self._post_mortem:
            stack = self._stack(lab, part, promise, broken, prior)
        return stack

    def run_to_breakpoint(self, lab: Lab, part: Part, promise: Promise) -> None:
        """Run the part's tests, the promise's unit tests first, until one has reached a breakpoint. Once per part."""
        if (lab.name, part.code) in self._visited:
            return
        self._visited.add((lab.name, part.code))
        if not self._has_breakpoints(lab, part, self._request.prior):
            return
        solution, stops = load_part(lab, part), self._stops

        def stop_if_reached(*_: int) -> None:
            if self._stops > stops:
                raise _Reached

        with contextlib.suppress(_Reached):
            for each in (promise, *(p for p in part.promises if p is not promise)):
                for unit_test in each.unit_tests:
                    stack_of_error(solution, functools.partial(unit_test.check, solution))
                    stop_if_reached()
            seed = self._request.seed
            Grading(
                lab, part, solution, seed=seed, keep=False, guard_runs=0, progress=stop_if_reached
            ).grade()

    def _repeat(self, solution: Solution, part: Part, promise: Promise, broken: Break) -> None:
        if broken.counterexample:
            perform(watching(part, promise.code), solution, load(broken.counterexample).scenario)
        else:
            _find_stack(solution, part, promise, broken)

    def _stack(
        self, lab: Lab, part: Part, promise: Promise | None, broken: Break, prior: str
    ) -> TracebackType | None:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(sys, "breakpointhook", lambda *_, **__: None)
            return _find_stack(load_part(lab, part, prior), part, promise, broken)

    def _has_breakpoints(self, lab: Lab, part: Part, prior: str) -> bool:
        if debugging.is_editor_attached():
            return True
        others = {m for other in lab.parts for m in other.modules} - set(part.modules)
        found = _modules_with_breakpoints(lab.name) if self._request.solution == "own" else set()
        return bool(found if prior == "own" else found - others)


def _find_stack(
    solution: Solution, part: Part, promise: Promise | None, broken: Break
) -> TracebackType | None:
    if broken.counterexample:
        judged = promise if broken.problem is None and promise and promise.judge else None
        return stack_of_run(part, solution, load(broken.counterexample).scenario, judged)
    for unit_test in promise.unit_tests if promise else ():
        if label(Source.UNIT_TEST, unit_test.name) == broken.found:
            if broken.problem is not None:
                return stack_of_error(solution, functools.partial(unit_test.check, solution))
            return stack_of_unit_test(solution, unit_test)
    modules = solution.importable(part)
    return stack_of_error(solution, lambda: list(map(solution.module, modules)))


@functools.cache
def _modules_with_breakpoints(lab_name: str) -> set[str]:
    files = {Path(finding.file) for finding in find_breakpoints(root() / "labs" / lab_name)}
    return {file.stem for file in files if not file.match("test_*.py")}
