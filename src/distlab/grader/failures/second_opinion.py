"""Runs a scenario on the reference solution while another solution is being graded.

If the minimizer removes too much, even a correct program fails the scenario, which then demonstrates nothing. Two
solutions cannot be loaded in one process, so the reference runs in a forked copy of the process.

A release may lack the reference, so its answer must never decide points.
"""

from __future__ import annotations

from collections.abc import Callable

from distlab.core.errors import HarnessBug
from distlab.grade.lab import Lab, Part, Promise
from distlab.grade.project.layout import NoSuchThing
from distlab.grade.runs.perform import judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_solution
from distlab.grader.sandbox.copies import HAS_COPIES, Copy


class SecondOpinion:
    """Checks scenarios with the reference solution of one part. Without a reference or ``fork``, every scenario
    passes.
    """

    def __init__(self, lab: Lab, part: Part) -> None:
        self._lab, self._part = lab, part
        self._copy: Copy | None = None

    def keeps(self, promise: Promise, scenario: Scenario) -> tuple[bool, int]:
        """Return whether the reference satisfies the promise in this scenario, and the number of events in its run."""
        if not HAS_COPIES:
            return True, 0
        if self._copy is None:
            self._copy = Copy(self._judge)
        answer: tuple[bool, int] = self._copy.ask((promise.code, scenario))
        return answer

    def close(self) -> None:
        if self._copy is not None:
            self._copy.close()
            self._copy = None

    def _judge(self) -> Callable[[tuple[str, Scenario]], tuple[bool, int]]:
        try:
            reference = load_solution(self._lab, self._part, "reference")
        except NoSuchThing:
            return lambda question: (True, 0)
        promises = {promise.code: promise for promise in self._part.promises}

        def judged(question: tuple[str, Scenario]) -> tuple[bool, int]:
            code, scenario = question
            performance = perform(self._part, reference, scenario)
            try:
                is_broken = (
                    performance.problem is not None or judge(promises[code], performance).is_broken
                )
            except HarnessBug:  # a scenario that cannot be checked is useless too
                is_broken = True
            return not is_broken, performance.events

        return judged
