"""Runs a user's own job (:mod:`distlab.streams`) on the solution's parts. No points depend on this package.

``stages`` cuts the job into operators, ``cluster`` gives each subtask a ``task``, and ``launch`` runs them live.
One source reads all inputs in a fixed order, and ``rounds`` keeps that order in every stage, so that the results
do not depend on timing, parallelism or crashes.
"""

from distlab.check import Verdict
from distlab.grade.lab import Solution, SystemTest, UnitTest

PARTS = ("A1", "B1", "B2", "C1", "D1", "D2", "E1")


def _check(solution: Solution) -> Verdict:
    from grading.lab5_streaming.own_job.simulated import check  # most gradings do not need it

    return check(solution)


WHOLE_JOB = SystemTest(
    PARTS, UnitTest("a whole job on your parts, with crashes", _check, is_search=True)
)
