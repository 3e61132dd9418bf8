"""The children of one command share the hangs that they find, unless they decide points."""

import pytest
from msgspec.structs import replace

from distlab.grade.limits.long_calls import Hang, Suspicion
from distlab.grader.processes.children import open_children
from distlab.grader.processes.hangs import Hangs
from distlab.grader.processes.request import CheckSteps, GradePart
from distlab.grader.reports.result import State
from tests.grade import toygrader

KEEPER = "labs/lab9_toy/keeper.py"
GRADE = GradePart("lab9_toy", "A")
STEPS = CheckSteps("lab9_toy", "A")
HANG = Hang(KEEPER, "on_put", (17, 18))


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(toygrader.tree(tmp_path)))
    return tmp_path


@pytest.fixture
def hangs(project):
    hangs = Hangs()
    hangs.for_child(GRADE)[1](HANG)
    return hangs


@pytest.mark.parametrize(
    "ask", [STEPS, replace(GRADE, keep=False), replace(GRADE, defers=True, runs=5)]
)
def test_a_child_that_decides_no_points_receives_the_known_hangs(hangs, ask):
    assert hangs.for_child(ask)[0] == [HANG]


@pytest.mark.parametrize(
    "options", [{}, {"defers": True}, {"runs": 5}, {"isolation": "sealed"}, {"prior": "own"}]
)
def test_a_child_that_decides_points_receives_none(hangs, options):
    assert hangs.for_child(replace(GRADE, **options))[0] == []


@pytest.mark.parametrize("options", [{"part": "B"}, {"solution": "reference"}])
def test_a_hang_says_nothing_about_another_program(hangs, options):
    assert hangs.for_child(replace(STEPS, **options))[0] == []


def test_an_edit_discards_the_hangs_also_of_a_child_that_still_runs(hangs, project):
    _, note = hangs.for_child(GRADE)
    (project / KEEPER).write_text("")
    assert hangs.for_child(STEPS)[0] == []
    note(HANG)
    assert hangs.for_child(STEPS)[0] == []


def test_a_function_is_suspected_once_in_a_command(project):
    said = []
    hangs = Hangs(said.append)
    for ask, line in ((GRADE, 17), (STEPS, 18)):
        hangs.for_child(ask)[1](Suspicion(str(project / KEEPER), line, "on_put", 2.0))
    assert said == [f"{KEEPER}:17, in on_put, has run for 2 s. Is this an endless loop?"]


@pytest.mark.system
def test_a_slow_call_in_a_known_loop_keeps_its_points_and_ends_early_elsewhere(project):
    """Only the first call outside a unit test that counts lines is slow."""
    loop = "while _used() < until: sum(range(9999))"
    source = toygrader.with_line(
        f"until = _used() + SLOW.pop() * slowness() if SLOW and not gettrace() else 0\n        {loop}",
        top="from sys import gettrace\nfrom distlab.grade.limits.cpu_limit import _used, slowness\nSLOW = [2.5]",
    )
    (project / KEEPER).write_text(source)
    line = source[: source.index(loop)].count("\n") + 1
    said = []
    with open_children(said.append) as children:
        children._hangs.for_child(GRADE)[1](Hang(str(project / KEEPER), "on_put", (line, line)))
        compared = children.ask(replace(GRADE, keep=False), "0").result
        assert (compared.promises[0].state, said) == (State.STUCK, [])
        graded = children.ask(GRADE, "0").result
    assert graded.earned == graded.points, graded.promises[0].broken
    (sentence,) = said
    assert sentence.startswith(f"{KEEPER}:{line}, in on_put, has run for")
