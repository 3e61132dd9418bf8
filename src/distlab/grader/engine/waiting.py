"""Sets aside what a student cannot check yet, because it needs a later part whose solution the release withholds.

Tests run as far as they can, so that a student still learns of every bug that they find. A promise that nothing has
violated is *not graded yet* if one of its tests stopped at a stub of the later part, or of its fake. Only the checks in
``Needs.waits`` do not run, because they would blame a correct program for the fake, or crash in every run. That
list also has the situations that a fake never brings about.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path

from msgspec.structs import replace

from distlab.grade.lab import Lab, Part, Promise
from distlab.grade.loading.withholding import withholding
from distlab.grade.problems import ACCEPTED
from distlab.grade.project.placeholders import part_in
from distlab.grade.solution import Solution
from distlab.grader.reports.result import PromiseResult, State


class Waiting:
    """The promises and steps of a part that wait for later parts. Outside a course's release, there are none."""

    def __init__(
        self, lab: Lab, part: Part, solution: Solution, promises: Sequence[Promise]
    ) -> None:
        self._lab, self._part = lab, part
        self._held = withholding(lab)
        is_students = solution.name == "own"
        self._awaited = self._held.awaited(part) if is_students else []
        self.names = self._held.waiting(part) if is_students else {}
        """The later parts that each waits for, by the names in ``Needs.waits``."""
        self.graded = [self._checkable(promise) for promise in promises]
        """The promises, without the judges and unit tests that wait."""

    def _checkable(self, promise: Promise) -> Promise:
        if promise.code not in self.names:
            return promise
        tests = [test for test in promise.unit_tests if test.name not in self.names]
        return replace(promise, judge=None, needs=(), unit_tests=tests)

    def reached_in(self, result: PromiseResult) -> tuple[str, ...]:
        """Return the name of the later part at whose stub a test has stopped, if any."""
        problem = result.broken.problem if result.broken else None
        if problem is None or problem.state is not State.NOT_STARTED:
            return ()
        code = part_in(problem.text)
        modules = {Path(frame.file).stem for frame in problem.frames[-1:]} - {*self._part.modules}
        later = (
            p for p in self._awaited if p.code == code or (not code and modules & {*p.modules})
        )
        return tuple(map(self._lab.name_of, later))

    def completed(self, results: Iterable[PromiseResult]) -> tuple[PromiseResult, ...]:
        """Return the results of :attr:`graded`, with those that wait marked as not graded yet."""
        results = tuple(results)
        if not self._awaited and not self.names:
            return results
        if self._held.is_written(self._part):
            return tuple(self._marked(one, self.reached_in(one)) for one in results)
        tested = [one for one in results if one.broken or one.runs]
        if tested and all(one.state is State.NOT_STARTED for one in tested):
            stopped = {"state": State.NOT_STARTED, "broken": tested[0].broken}
            return tuple(one if one.broken else replace(one, **stopped) for one in results)
        return tuple(map(self._marked, results))

    def _marked(self, result: PromiseResult, later: tuple[str, ...] = ()) -> PromiseResult:
        if later or result.state in (*ACCEPTED, State.UNKNOWN):
            names = (result.code, *result.unseen)
            later = next((self.names[name] for name in names if name in self.names), later)
        if not later:
            return result
        return replace(result, state=State.NOT_GRADED, broken=None, unseen=later)
