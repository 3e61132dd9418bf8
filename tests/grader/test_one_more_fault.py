"""Schedules are run again with one more fault at each point that a run shows."""

from pathlib import Path

import pytest

from distlab.core import MS, Node
from distlab.faults import At
from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.runs.perform import perform
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.reports.result import State
from distlab.grader.stages.one_more_fault import POINTS, OneMoreFault
from distlab.trace import NOTICED
from tests.grade.toygrader import grade, promise, reference, tree


@pytest.mark.system
def test_a_disk_full_bug_is_found_without_a_schedule_for_it(tmp_path: Path) -> None:
    source = reference().replace("import Address, Node", "import Address, DiskFull, Node")
    append = '        self.disk.append("wal", put)\n'
    assert append in source
    careless = f"        try:\n    {append}        except DiskFull:\n            return\n"
    result = promise(grade(tree(tmp_path, source.replace(append, careless))))
    assert result.state is State.FAILED
    assert result.broken is not None
    assert result.broken.found.endswith(", and one more fault")
    assert "returned Ok, but its effect was lost" in result.broken.reason


def test_the_plan_ends_after_all_its_faults() -> None:
    lab = load_lab("lab2")
    part = lab.part("A")
    name = "the power fails after segments expire, variant 0"
    schedule = next(schedule for schedule in part.schedules if schedule.name == name)
    assert schedule.scenario.plan.heal_at is None
    solution = load_solution(lab, part, "reference")
    shown = perform(part, solution, schedule.scenario, record=NOTICED | part.record | POINTS)
    more = OneMoreFault(ALL_FAULTS, frozenset(f"{lab.package}.{m}" for m in part.modules))
    more.note(name, shown)
    plans = [scenario.plan for _, scenario in more.scenarios()]
    assert plans
    for plan in plans:
        times = [fault.when.time for fault in plan.faults if isinstance(fault.when, At)]
        assert plan.heal_at >= max(times) + 100 * MS


def test_a_wall_clock_timeout_is_caught(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    lab = load_lab("lab3")
    part = lab.part("E1")
    solution = load_solution(lab, part, "reference")
    monkeypatch.setattr(solution.module("manager").ResourceManager, "monotonic", Node.now)
    result = Grading(lab, part, solution, keep=False).grade()
    broken = [p.broken for p in result.promises if p.broken is not None]
    assert broken
    assert all(found.found.endswith(", and one more fault") for found in broken)


@pytest.mark.system
def test_a_disk_fills_between_two_writes_of_one_handler(tmp_path: Path) -> None:
    source = reference().replace("import Address, Node", "import Address, DiskFull, Node")
    append = '        self.disk.append("wal", put)\n'
    first = '        self.disk.append("seen", put)\n        self.disk.sync("seen", "/")\n'
    careless = f"{first}        try:\n    {append}        except DiskFull:\n            return\n"
    result = promise(grade(tree(tmp_path, source.replace(append, careless))))
    assert result.state is State.FAILED
    assert result.broken is not None
    assert "returned Ok, but its effect was lost" in result.broken.reason
