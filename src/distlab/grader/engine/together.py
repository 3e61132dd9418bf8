"""Integration tests: runs the student's parts together, after each has passed with our versions of the others.

Points come from grading each part alone, so that one bug does not cost the points of every later part. That hides a
bug in one part which only the tests of another part expose. Each part that passed is therefore run again on the
student's own modules. A failure there costs no points, but the lab is not done.

To keep grading fast, this second pass runs only a selection of the schedules. ``PRIOR=own`` runs all of them.
The pass also runs the promises' system tests, and so does ``PRIOR=own`` with one promise, where no points are at stake.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from distlab.grade.lab import Lab, Part
from distlab.grade.loading.required_modules import unwritten, written_for
from distlab.grade.loading.withholding import withholding
from distlab.grader.reports.result import (
    PartResult,
    Report,
    failing_together,
)
from distlab.grader.reports.sources import Source, label
from distlab.grader.stages.known_failures import tested_by_schedules

BUDGET = 0.12
"""The budget of the integration tests, as a fraction of the events simulated when the part was graded alone."""


def parts_to_run_together(lab: Lab, results: Sequence[PartResult]) -> list[Part]:
    """Return the parts that passed with our modules, if the student's versions of those modules have passed too.

    Unwritten modules do not exclude a part, because the integration tests also use our versions of them.
    """
    passed = [r for r in results if r.is_passed and not r.fault]
    proven = {module for result in passed for module in lab.part(result.code).modules}
    chosen = []
    for result in passed:
        part = lab.part(result.code)
        if result.substituted is None:  # it was graded in the sandbox, and this pass has none
            continue
        used = {*result.substituted, *system_modules(lab, part)}
        replaced = used and written_for(lab, part) & used
        if replaced and replaced <= proven:
            chosen.append(part)
    return chosen


def system_modules(lab: Lab, part: Part) -> set[str]:
    """Return the modules that the part's system tests run."""
    modules: set[str] = set()
    for promise in part.promises:
        for code in promise.system_test.parts if promise.system_test else ():
            modules.update(lab.part(code).modules)
    return modules


def with_system_tests(lab: Lab, part: Part) -> Part:
    """Return a copy in which the system tests are unit tests, unless they need a part that has no code at all."""
    if not system_modules(lab, part):
        return part
    lacking = withholding(lab).withheld.keys() & {each.code for each in unwritten(lab)}
    promises = []
    for promise in part.promises:
        system = promise.system_test
        if system is not None and lacking.isdisjoint(system.parts):
            promise = replace(promise, unit_tests=(*promise.unit_tests, system.test))
        promises.append(promise)
    return replace(part, promises=promises)


def choose_integration_tests(lab: Lab, part: Part, events: Mapping[str, int]) -> tuple[int, ...]:
    """Return the indices of the schedules that fit into the budget, given the event count of each earlier run.

    Short schedules, and schedules that are known to expose bugs, are preferred.
    """
    tested = tested_by_schedules(lab)
    names = [label(Source.SCHEDULE, schedule.name) for schedule in part.schedules]

    def cost_per_promise(position: int) -> float:
        return events[names[position]] / (1 + len(tested.get(names[position], ())))

    left, chosen = BUDGET * sum(events.values()), []
    for position in sorted(range(len(names)), key=cost_per_promise):
        if events[names[position]] <= left:
            left -= events[names[position]]
            chosen.append(position)
    return tuple(sorted(chosen))


def with_schedules_only(part: Part, positions: Sequence[int]) -> Part:
    """Return a copy of the part whose only tests are the schedules with these indices."""
    return replace(
        part,
        promises=[replace(promise, unit_tests=(), needs=()) for promise in part.promises],
        schedules=[part.schedules[position] for position in positions],
        faults=frozenset(),
        exhaustive=(),
        runs=0,
    )


def failures_together(report: Report) -> Report:
    """Return the failures of the integration tests, in the form of a report for ``PRIOR=own``."""
    labs = [replace(lab, parts=tuple(failing_together(lab))) for lab in report.labs]
    return replace(report, labs=tuple(lab for lab in labs if lab.parts), prior="own")
