"""Grades a lab's skeletons, and stores the results (:mod:`distlab.grader.processes.skeleton_results`).

``python -m distlab.grader.processes.skeleton_recorder`` does only this step of ``distlab skeleton``, for all labs.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from msgspec.structs import replace

from distlab.grade.lab import Lab
from distlab.grade.project.layout import lab_names, root
from distlab.grader.processes.request import GradePart
from distlab.grader.processes.result_cache import Grade, ResultCache, is_repeatable
from distlab.grader.processes.runner import Request, grade
from distlab.grader.processes.skeleton_results import write_results
from distlab.grader.reports.result import PartResult


class _Recorder(ResultCache):
    """Grades every part, and notes those whose result depends on no student's file outside their own lab."""

    def __init__(self) -> None:
        super().__init__(is_fresh=True)
        self.borrowed: dict[str, tuple[str, ...]] = {}
        """The modules that each such part imports from the reference solution, by part code."""

    def result(self, lab: Lab, ask: GradePart, grade: Grade) -> PartResult:
        result, recorded = grade(replace(ask, records_inputs=True))
        inputs = [each for each in recorded if each is not None]
        read = [Path(path) for each in inputs for path in each.files]
        if (
            len(inputs) == len(recorded)
            and is_repeatable(result, inputs, lab.part(ask.part).has_scripts)
            and all(path.is_relative_to(root() / "labs" / lab.name) for path in read)
        ):
            self.borrowed[ask.part] = inputs[0].borrowed
        return result

    def warnings(
        self, lab: Lab, key: object, find: Callable[[], tuple[str, ...]]
    ) -> tuple[str, ...]:
        return find()


def record_skeleton_results(name: str) -> None:
    """Grade the lab's files in ``labs/``, and store the results of the parts that are not started."""
    recorder = _Recorder()
    (graded,) = grade(Request(labs=(name,), defers=True), cache=recorder).labs
    results = [
        replace(
            part,
            seconds=0.0,
            substituted=recorder.borrowed[part.code],
        )
        for part in graded.parts
        if part.is_not_started and part.code in recorder.borrowed
    ]
    write_results(root(), name, results)


if __name__ == "__main__":
    for lab_name in lab_names(with_drafts=True):
        record_skeleton_results(lab_name)
