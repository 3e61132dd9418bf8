"""Students' own tests: scores a student's schedules and properties by the mutants that they catch.

``own_test.py`` in a lab's folder may define schedules (scenarios) and properties (judges). Both correct solutions must
pass them; then each mutant that they catch counts, in the parts that the test covers. A property judges the student's
schedules, the lab's written ones and a few random runs; a schedule is judged by the student's properties and the lab's
promises.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator, Sequence
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from types import ModuleType

from msgspec import Struct

from distlab.grade.engine.grading import random_scenario
from distlab.grade.lab import Judge, Lab, Part
from distlab.grade.limits.cpu_limit import RUN_LIMIT, Stuck, processor_time
from distlab.grade.lints.import_rule import ImportRule, enforce
from distlab.grade.reports.result import State
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_solution, root

BONUS = 10
"""Points for catching all mutants of a part that runs can show; fewer in proportion."""

_RANDOM_RUNS = 20
"""Number of random runs that a property judges."""


class Schedule(Struct, frozen=True):
    """A student's scenario for one part of the lab."""

    name: str
    part: str
    scenario: Scenario


class Property(Struct, frozen=True):
    """A student's judge for one part of the lab."""

    title: str
    part: str
    judge: Judge


class OwnPart(Struct, frozen=True):
    """Score of a student's test in one part."""

    code: str
    caught: tuple[str, ...]
    missed: tuple[str, ...]

    @property
    def points(self) -> int:
        total = len(self.caught) + len(self.missed)
        return BONUS * len(self.caught) // total if total else 0


class OwnResult(Struct, frozen=True):
    """Score of a student's test."""

    parts: tuple[OwnPart, ...]
    """The parts that the test covers."""
    objection: str = ""
    """The correct solution that fails the test, and how: then it scores nothing."""


class DoesNotReturn(Exception):
    """A schedule or property of the student's does not return; the text names it."""

    def __init__(self, what: str) -> None:
        super().__init__(f"{what} did not return within {RUN_LIMIT:g} s of computing")


def own_test_file(lab: Lab) -> Path:
    return root() / "labs" / lab.name / "own_test.py"


def score(lab: Lab, progress: Callable[[int, int], None] = lambda done, of: None) -> OwnResult:
    """Score the student's test of a lab; ``progress`` is called with (mutants tried, all mutants)."""
    try:
        return _score(lab, progress)
    except DoesNotReturn as error:
        return OwnResult((), str(error))


def _score(lab: Lab, progress: Callable[[int, int], None]) -> OwnResult:
    file = own_test_file(lab)
    if not file.exists():
        where = file.relative_to(root())
        return OwnResult((), f"there is no {where}; the lab's handout has one to begin with")
    load_solution(lab, lab.parts[0], "reference")
    enforce(ImportRule(file.parent, is_test=True), file)
    try:
        with processor_time():
            module = _load(file)
    except Stuck:
        raise DoesNotReturn("the import of own_test.py") from None
    except Exception as error:
        return OwnResult((), f"own_test.py raises {type(error).__name__}: {error}")
    schedules: Sequence[Schedule] = getattr(module, "SCHEDULES", ())
    properties: Sequence[Property] = getattr(module, "PROPERTIES", ())
    items: list[Schedule | Property] = [*schedules, *properties]
    if not items:
        return OwnResult((), "it has neither SCHEDULES nor PROPERTIES")
    known = {part.code for part in lab.parts}
    for item in items:
        if item.part.upper() not in known:
            return OwnResult((), f"part {item.part!r} is none of {', '.join(sorted(known))}")
    addressed = {item.part.upper() for item in items}
    parts = [part for part in lab.parts if part.code in addressed]
    for solution in ("reference", "alternative"):
        for part in parts:
            if objection := _first_objection(lab, part, solution, schedules, properties):
                return OwnResult((), f"the correct solution {solution!r} fails it: {objection}")
    load_solution(lab, lab.parts[0], "reference")
    mutants = [m for m in lab.mutants() if m.part in addressed and lab.part(m.part).cluster]
    caught: set[str] = set()
    for number, mutant in enumerate(mutants, start=1):
        objection = _first_objection(
            lab, lab.part(mutant.part), f"mutant:{mutant.name}", schedules, properties
        )
        if objection:
            caught.add(mutant.name)
        progress(number, len(mutants))
    return OwnResult(
        tuple(
            OwnPart(
                part.code,
                tuple(m.name for m in mutants if m.part == part.code and m.name in caught),
                tuple(m.name for m in mutants if m.part == part.code and m.name not in caught),
            )
            for part in parts
        )
    )


def _first_objection(
    lab: Lab, part: Part, name: str, schedules: Sequence[Schedule], properties: Sequence[Property]
) -> str:
    """The test's first failure with a solution, in words; empty if it passes."""
    mine = [p for p in properties if p.part.upper() == part.code]
    theirs = [p for p in part.promises if p.judge is not None]
    solution = load_solution(lab, part, name)
    for title, scenario, is_own in _scenarios(lab, part, schedules, bool(mine)):
        performance = perform(part, solution, scenario)
        if performance.problem is not None:
            if is_own:
                problem = performance.problem
                limit = f" within {RUN_LIMIT:g} s" if problem.state is State.STUCK else ""
                return f"{title}: {problem.text}{limit}"
            continue
        run = performance.run
        assert run is not None
        judges = [(p.title, p.judge) for p in mine]
        if is_own:
            judges += [(p.title, p.judge) for p in theirs if p.judge is not None]
        for promise, judge in judges:
            try:
                with processor_time():
                    verdict = judge(run)
            except Stuck:
                raise DoesNotReturn(f"{title}: the property {promise!r}") from None
            except Exception as error:
                return f"{title}: {promise}: the judge raises {type(error).__name__}: {error}"
            if verdict.is_broken:
                return f"{title}: {promise}: {verdict.reason}"
    return ""


def _scenarios(
    lab: Lab, part: Part, schedules: Sequence[Schedule], with_ours: bool
) -> Iterator[tuple[str, Scenario, bool]]:
    """The student's schedules for a part, then the lab's, which only the student's properties judge."""
    for schedule in schedules:
        if schedule.part.upper() == part.code:
            yield schedule.name, schedule.scenario, True
    if with_ours and part.cluster is not None:
        for written in part.schedules:
            yield written.name, written.scenario, False
        if part.generate is not None:
            for number in range(1, _RANDOM_RUNS + 1):
                yield f"run {number}", random_scenario(lab, part, 1, number), False


def _load(file: Path) -> ModuleType:
    spec = spec_from_file_location("own_test", file)
    assert spec is not None
    assert spec.loader is not None
    module = module_from_spec(spec)
    sys.modules["own_test"] = module
    spec.loader.exec_module(module)
    return module
