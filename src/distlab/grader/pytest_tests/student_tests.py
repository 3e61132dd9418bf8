"""Scores a student's own tests by the number of mutants (known bugs) that they detect.

``own_test.py`` in a lab's directory may define schedules (scenarios) and properties (checks of a run). Both
correct solutions must pass them. Each mutant that they detect then counts toward the score of its part.

A student's property is checked on the student's schedules, the lab's schedules and a few random runs. A student's
schedule is checked against the student's properties and the lab's promises.

A test in a ``test_*.py`` file counts in the same way if it calls ``simulate``. It covers the parts that it
simulates, and it detects a mutant by failing.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterator, Sequence
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from types import ModuleType

from msgspec import Struct

from distlab.core.errors import HarnessBug
from distlab.grade.lab import Judge, Lab, Part
from distlab.grade.limits.cpu_limit import RUN_LIMIT, Stuck, processor_time
from distlab.grade.loading.import_rule import ImportRule, enforce
from distlab.grade.loading.withholding import Withheld, withholding
from distlab.grade.project.layout import root
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_solution
from distlab.grader.engine.grading import random_scenario
from distlab.grader.reports.result import State

BONUS = 10
"""The points for detecting all of a part's mutants that a run can expose. Partial credit is proportional."""

_RANDOM_RUNS = 20
"""The number of random runs on which a student's property is checked."""


class Schedule(Struct, frozen=True):
    """A student's scenario for one part of the lab."""

    name: str
    part: str
    scenario: Scenario


class Property(Struct, frozen=True):
    """A check that a student wrote for the runs of one part."""

    title: str
    part: str
    judge: Judge


class OwnPart(Struct, frozen=True):
    """The mutants of one part that the student's tests detected and missed."""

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
    """The reason why the tests earn no points, such as a correct solution that fails them. It is empty otherwise."""


class DoesNotReturn(Exception):
    """A student's schedule or property exceeded the CPU time limit. The message says which one."""

    def __init__(self, what: str) -> None:
        super().__init__(f"{what} did not return within {RUN_LIMIT:g} s of CPU time")


def own_test_file(lab: Lab) -> Path:
    return root() / "labs" / lab.name / "own_test.py"


def is_own_test(path: str, source: bytes) -> bool:
    """Return whether the file at this path below ``labs/``, such as ``lab0_rpc/test_retries.py``, is scored."""
    name = path.rpartition("/")[2]
    is_for_pytest = name.startswith("test_") and name.endswith(".py")
    return path.partition("/")[2] == "own_test.py" or (
        is_for_pytest and b"distlab" in source and re.search(rb"\bsimulate\b", source) is not None
    )


def own_test_files(directory: Path) -> list[Path]:
    """Return the test files in a lab's directory that are scored."""
    # Imported late, because that package imports this module.
    from distlab.core.ignored_files import is_passed_over

    paths = {f: f.relative_to(directory.parent).as_posix() for f in directory.rglob("*test*.py")}
    return sorted(
        file
        for file, path in paths.items()
        if file.is_file() and not is_passed_over(path) and is_own_test(path, file.read_bytes())
    )


def score(lab: Lab, progress: Callable[[int, int], None] = lambda done, of: None) -> OwnResult:
    """Score the student's test of a lab; ``progress`` is called with (mutants tried, all mutants)."""
    try:
        return _score(lab, progress)
    except DoesNotReturn as error:
        return OwnResult((), str(error))


def _score(lab: Lab, progress: Callable[[int, int], None]) -> OwnResult:
    file, held = own_test_file(lab), withholding(lab)
    if all(map(held.of_bugs, lab.parts)):
        _require_known_bugs(lab, lab.parts[:1])
    pytest_files = [found for found in own_test_files(file.parent) if found != file]
    if not file.exists() and not pytest_files:
        return OwnResult(
            (),
            f"there is no {file.relative_to(root())}; docs/labs/own-tests.md explains how to write one. "
            "You can also write a test_*.py file that calls simulate(): see docs/testing.md",
        )
    schedules: Sequence[Schedule] = ()
    properties: Sequence[Property] = ()
    if file.exists():
        load_solution(lab, held.first_with_reference(), "reference")
        enforce(ImportRule(file.parent, is_test=True), file)
        try:
            with processor_time():
                module = _load(file)
        except Stuck:
            raise DoesNotReturn("the import of own_test.py") from None
        except Exception as error:
            return OwnResult((), f"own_test.py raises {type(error).__name__}: {error}")
        schedules, properties = getattr(module, "SCHEDULES", ()), getattr(module, "PROPERTIES", ())
    items: list[Schedule | Property] = [*schedules, *properties]
    if not items and not pytest_files:
        return OwnResult((), "it has neither SCHEDULES nor PROPERTIES")
    known = {part.code for part in lab.parts}
    for item in items:
        if item.part.upper() not in known:
            return OwnResult((), f"part {item.part!r} is not one of {', '.join(sorted(known))}")
    addressed = {item.part.upper() for item in items}
    addressed = {
        part.code for part in _require_known_bugs(lab, [*map(lab.part, sorted(addressed))])
    }
    tests: dict[str, list[str]] = {}
    has_second = not (held.withheld or lab.is_capstone)
    for solution in ("reference", "alternative") if has_second else ("reference",):
        objections = (
            _first_objection(lab, part, solution, schedules, properties)
            for part in lab.parts
            if part.code in addressed
        )
        objection = next(filter(None, objections), "")
        if pytest_files and not objection:
            objection, tests = _run_pytest(lab, pytest_files, solution)
        if objection:
            return OwnResult((), f"the correct solution {solution!r} fails it: {objection}")
    parts = [part for part in lab.parts if part.code in addressed or part.code in tests]
    if not parts:
        return OwnResult((), f"no test calls simulate() for a part of lab {lab.number}")
    parts = _require_known_bugs(lab, parts)
    load_solution(lab, held.first_with_reference(), "reference")
    covered = {part.code for part in parts if part.cluster}
    mutants = [mutant for mutant in lab.mutants_of_reference() if mutant.part in covered]
    caught: set[str] = set()
    for number, mutant in enumerate(mutants, start=1):
        name, objection = f"mutant:{mutant.name}", ""
        if mutant.part in addressed:
            objection = _first_objection(lab, lab.part(mutant.part), name, schedules, properties)
        if mutant.part in tests and not objection:
            objection, _ = _run_pytest(lab, pytest_files, name, tests[mutant.part])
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


def _require_known_bugs(lab: Lab, parts: Sequence[Part]) -> list[Part]:
    """Return those of ``parts`` whose known bugs the release has. Raises ``Withheld`` if it withholds them all."""
    held = withholding(lab)
    available = [part for part in parts if held.of_bugs(part) is None]
    if parts and not available and (embargo := held.of_bugs(parts[0])):
        raise Withheld(f"complete set of known bugs of part {lab.name_of(parts[0])}", embargo)
    return available


def _run_pytest(
    lab: Lab, files: Sequence[Path], solution: str, only: Sequence[str] | None = None
) -> tuple[str, dict[str, list[str]]]:
    """Run the test files on a solution. Return the first failure (or "") and the pytest node IDs for each part."""
    from distlab.grader.pytest_tests.embedded import Scoring  # imports pytest

    scoring = Scoring(lab, only).run(files, solution)
    return scoring.failure, scoring.tests


def _first_objection(
    lab: Lab, part: Part, name: str, schedules: Sequence[Schedule], properties: Sequence[Property]
) -> str:
    """Describe the first failure of the student's tests on solution ``name``, or return "" if they pass."""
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
                if all(judge is not own.judge for own in mine):
                    raise HarnessBug(f"the judge of {promise!r} raised {error!r}") from error
                return f"{title}: {promise}: the judge raises {type(error).__name__}: {error}"
            if verdict.is_broken:
                return f"{title}: {promise}: {verdict.reason}"
    return ""


def _scenarios(
    lab: Lab, part: Part, schedules: Sequence[Schedule], with_ours: bool
) -> Iterator[tuple[str, Scenario, bool]]:
    """Yield (name, scenario, whether the student wrote it): the student's schedules, then optionally the lab's."""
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
