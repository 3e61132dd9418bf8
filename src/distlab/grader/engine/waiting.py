"""Sets aside what a student cannot check yet, because it needs a later part whose solution the release withholds.

The promises and steps that our solution cannot pass without that part are measured (``Needs.waits``), and do not run.
Another design may reach the later part's stubs in other tests too. Those are *not graded yet* as well.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path

from msgspec.structs import replace

from distlab.grade.lab import Lab, Part, Promise
from distlab.grade.loading.withholding import withholding
from distlab.grade.project.placeholders import part_in
from distlab.grade.solution import Solution
from distlab.grader.reports.result import PromiseResult, State


class Waiting:
    """The promises and steps of a part that wait for later parts. Outside a course's release, there are none."""

    def __init__(
        self, lab: Lab, part: Part, solution: Solution, promises: Sequence[Promise]
    ) -> None:
        self._lab, self._part, self._promises = lab, part, promises
        self._held = withholding(lab)
        is_students = solution.name == "own"
        self._awaited = self._held.awaited(part) if is_students else []
        self.names = self._held.waiting(part) if is_students else {}
        """The later parts that each waits for, by a promise's code or a step's section."""
        self.graded = [promise for promise in promises if promise.code not in self.names]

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
        """Return a result for every promise, given those of the graded ones."""
        graded = {result.code: result for result in results}
        if not self._awaited:
            return tuple(graded.values())
        is_written = self._held.is_written(self._part)
        is_untouched = not is_written and all(
            result.state is State.NOT_STARTED for result in graded.values()
        )
        completed = []
        for promise in self._promises:
            page = self._part.page_of(promise)
            blank = PromiseResult(
                promise.code, promise.title, promise.points, State.NOT_GRADED, page=page
            )
            result = graded.get(promise.code)
            if result is None and is_untouched:
                stopped = next((each.broken for each in graded.values()), None)
                result = replace(blank, state=State.NOT_STARTED, broken=stopped)
            elif result is None:
                result = replace(blank, unseen=self.names[promise.code])
            elif is_written and (later := self.reached_in(result)):
                result = replace(blank, unseen=later)
            completed.append(result)
        return tuple(completed)
