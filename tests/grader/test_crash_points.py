"""Schedules are run again with a crash at each write, and with each set of surviving writes."""

import copy

import pytest

from distlab.core.errors import ScenarioError
from distlab.core.files import Files
from distlab.faults import At, Crash, Plan, Survivors
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.reports.result import State
from distlab.grader.stages.crash_points import CrashPoints
from distlab.grader.stages.scenarios import Schedules
from distlab.sim.crash_outcomes import all_kept, outcomes
from distlab.sim.disk import crash_with
from tests.grade.toygrader import grade, promise, reference, tree

WRITE = '        self.disk.append("wal", put)\n        self.disk.sync("wal", "/")\n'
REWRITE = """        self.disk.delete("new")
        for number in self.kept:
            self.disk.append("new", Put(number))
"""
SAFE = f"""{REWRITE}        self.disk.sync("new")
        self.disk.replace("new", "wal")
        self.disk.sync("/")
"""
BUGS = {
    "renames before it syncs": f"""{REWRITE}        self.disk.replace("new", "wal")
        self.disk.sync("wal", "/")
""",
    "writes the rest after the rename": """        self.disk.delete("new")
        self.disk.append("new", put)
        self.disk.sync("new")
        self.disk.replace("new", "wal")
        for number in self.kept[:-1]:
            self.disk.append("wal", Put(number))
        self.disk.sync("wal", "/")
""",
    "rewrites in place": """        if self.disk.exists("wal"):
            self.disk.truncate("wal", 0)
        for number in self.kept:
            self.disk.append("wal", Put(number))
        self.disk.sync("wal", "/")
""",
}


def graded(folder, write, *, enumerates):
    """Grade a keeper without random runs, which could find its bug by luck, and without the limit on cost."""
    assert WRITE in reference()
    root = tree(folder, reference().replace(WRITE, write))
    part = root / "grading/lab9_toy/storing/__init__.py"
    with part.open("a") as file:
        file.write(
            "from msgspec.structs import replace\n"
            "(part,) = PARTS\n"
            "promises = [replace(promise, unit_tests=()) for promise in part.promises]\n"
            "three = replace(part.schedules[0], scenario=schedules.load(3))\n"
            "part = replace(part, generate=None, schedules=[three], promises=promises)\n"
            "part = replace(part, faults=frozenset([FaultKind.POWER]))\n"
            f"PARTS = [replace(part, enumerates_crashes={enumerates})]\n"
        )
    return promise(grade(root))


@pytest.mark.system
@pytest.mark.parametrize("bug", BUGS)
def test_a_bug_that_needs_particular_survivors_is_found(tmp_path, bug):
    assert graded(tmp_path / "without", BUGS[bug], enumerates=False).broken is None
    result = graded(tmp_path / "with", BUGS[bug], enumerates=True)
    assert result.state is State.FAILED
    assert "returned Ok, but its effect was lost" in result.broken.reason


@pytest.mark.system
def test_an_atomic_replacement_survives_every_crash(tmp_path):
    assert graded(tmp_path, SAFE, enumerates=True).broken is None


def disk_after(files, survivors):
    crashed = copy.deepcopy(files)
    crash_with(crashed, survivors)
    return tuple((path, crashed.read(path)) for path in crashed.files())


def test_each_write_is_lost_torn_or_kept_and_equal_disks_count_once():
    files = Files()
    files.append("old", b"x")
    files.settle(files.mark("old", "/"))
    files.append("old", b"aa")
    files.append("new", b"bb")
    disks = [disk_after(files, survivors) for survivors in outcomes(files)]
    assert disks[0] == (("old", b"x"),)
    assert sorted(disks) == sorted(
        (*new, ("old", old))
        for old in (b"x", b"xa", b"xaa")
        for new in ([], [("new", b"")], [("new", b"b")], [("new", b"bb")])
    )


def test_a_write_behind_a_pending_sync_never_survives():
    files = Files()
    files.append("wal", b"a")
    files.mark("wal", "/")
    files.append("wal", b"b")
    assert disk_after(files, all_kept(files)) == (("wal", b"a"),)
    assert [change.size for change in files.changes_at_risk()] == [1, 1]


def test_many_writes_have_a_bounded_number_of_outcomes():
    files = Files()
    for number in range(40):
        files.append(f"file{number}", b"data")
    assert len(outcomes(files)) <= 5 * 2 * 3**3


def test_a_plan_with_survivors_is_stored_and_checked():
    plan = Plan.of((At(5), Crash("node", 1, Survivors((1.0, 0.5), 2))))
    assert Plan.from_json(plan.to_json()) == plan
    for wrong in (Survivors((1.5,)), Survivors((), -1)):
        with pytest.raises(ScenarioError, match="each share must be from 0 to 1"):
            Plan.of((At(5), Crash("node", 1, wrong))).check()


@pytest.mark.parametrize("name", ["0B", "1C", "2D3", "2E", "3A", "4A", "5D1", "5D2"])
def test_every_place_of_a_core_part_that_writes_is_tried(name):
    lab = load_lab(name[0])
    part = lab.part(name[1:])
    grading = Grading(lab, part, load_solution(lab, part, "reference"), keep=False)
    assert not grading.first_failure(Schedules, CrashPoints)
    (stage,) = [stage for stage in grading._stages if isinstance(stage, CrashPoints)]
    assert any(reason == "place" for reason, _, _ in stage._best)
    assert not stage.omitted_places
