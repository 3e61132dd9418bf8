"""Adds advice to a student's result.

The advice says whether the program's work grows too fast. If a release withholds solutions, it also says which part to
write first, and which parts were faked.
"""

from __future__ import annotations

from msgspec.structs import replace

from distlab.grade.lab import Lab, Part
from distlab.grade.loading.withholding import withholding
from distlab.grade.runs.growth import GrowthTest
from distlab.grader.reports.result import PartResult, PromiseResult, State

ADVICE = "Write part"
"""The first words of the advice."""


def with_advice(lab: Lab, part: Part, result: PartResult) -> PartResult:
    """Return the result with the advice in its warnings and in the promises that are not started."""
    result = replace(result, warnings=(*result.warnings, *growth_warnings(part, result)))
    held = withholding(lab)
    if not held.withheld or not result.promises:
        return result
    if held.fakes(part, is_own=True) and result.is_settled:
        later = ", ".join(lab.name_of(p) for p in held.awaited(part) if held.fakes_of([p]))
        warning = (
            f"Until you have written {later}, the tests use simple fakes. "
            "The final grading uses real code, which can expose more bugs."
        )
        result = replace(result, warnings=(*result.warnings, warning))
    missing = held.to_write_first(part)
    if not missing or result.is_settled:
        return result
    is_earlier = lab.parts.index(missing[0]) < lab.parts.index(part)
    advice = (
        f"{ADVICE} {lab.name_of(missing[0])} {'first' if is_earlier else 'too'}: the tests of part "
        f"{lab.name_of(part)} run on your code for {', '.join(map(lab.name_of, missing))}, "
        "because this release does not contain ours."
    )

    def advised(promise: PromiseResult) -> PromiseResult:
        broken = promise.broken
        if promise.state is not State.NOT_STARTED or broken is None or broken.problem is None:
            return promise
        problem = broken.problem
        is_own = problem.text.partition(":")[0] in (part.code, lab.name_of(part))
        if is_own and not is_earlier:
            return promise
        problem = replace(problem, text=advice, frames=() if is_own else problem.frames)
        return replace(promise, broken=replace(broken, reason=advice, problem=problem))

    promises = tuple(map(advised, result.promises))
    if promises == result.promises and not is_earlier:  # no test has stopped in a later part
        return result
    return replace(result, promises=promises, warnings=(*result.warnings, advice))


def growth_warnings(part: Part, result: PartResult) -> list[str]:
    """Return the warnings of the passed promises, all of whose unit tests have just run."""
    passed = {promise.code for promise in result.promises if promise.state is State.PASSED}
    tests = (test for p in part.promises if p.code in passed for test in p.unit_tests)
    return [text for test in tests if isinstance(test, GrowthTest) for text in test.warnings]
