"""``verify-graders`` reports each kind of faulty step, and accepts a step that another design skips."""

import pytest

from tests.cli.test_commands import planted

pytestmark = pytest.mark.system

STEPS = """
from msgspec.structs import replace

from distlab.grade.lab import Step
from distlab.grade.unit_tests import require, skeleton_function, unit_test


def step(name, check, **more):
    return Step(name, name, ["keeper.Keeper.on_put"], [unit_test(name, check)], **more)


def is_unchanged(solution):
    solution.module("keeper")
    require(solution.name != "{rejected}", "It has another design.")
    require(solution.name != "own", "It is not written.")


def is_written(solution):
    solution.module("keeper")
    if solution.name in ("{rejected}", "own"):
        raise NotImplementedError("It has another design.")


STORES = Step("stores", "stores", ["keeper.Keeper.on_put"], ["no fault"])
PARTS = (replace(PARTS[0], steps=[{steps}]),)
"""


def verified(folder, steps, rejected=""):
    """Verify the toy lab with these steps. Its file in labs/ is missing, as before the first ``make regenerate``."""
    toy = planted(folder)
    (toy.root / "labs/lab9_toy/keeper.py").unlink()
    with (toy.root / "grading/lab9_toy/storing/__init__.py").open("a") as file:
        file.write(STEPS.format(steps=steps, rejected=rejected))
    return toy.run("verify-graders", "--quick", "--runs=0")


def test_another_design_may_skip_a_step_that_a_later_one_replaces(tmp_path):
    done = verified(tmp_path, "step('a', is_written, replaced_by='stores'), STORES", "alternative")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "ok    steps A: 4 programs" in done.stdout


@pytest.mark.parametrize(
    ("steps", "rejected", "problem"),
    [
        (
            "STORES, step('a', is_unchanged)",
            "alternative",
            "alternative: step 2, 'a', does not pass: It has another design. Check only",
        ),
        (
            "step('a', is_unchanged, replaced_by='stores'), STORES",
            "variant:answers-twice",
            "variant:answers-twice: step 1, 'a', does not pass",
        ),
        (
            "step('a', is_unchanged, replaced_by='stores'), STORES",
            "reference",
            "The reference must pass every step",
        ),
        (
            "step('a', lambda s: skeleton_function(s, 'keeper.typo', 0))",
            "",
            "reference: step 1, 'a', does not pass: skipped",
        ),
        (
            "STORES, step('a', lambda s: None)",
            "",
            "skeleton: step 2, 'a', accepts a program in which nothing is written",
        ),
        ("step('a', lambda s: 1 / 0)", "", "reference: a step's check raised ZeroDivisionError"),
    ],
    ids=["alternative", "variant", "replaced", "skipped", "vacuous", "raising"],
)
def test_a_faulty_step_is_a_problem(tmp_path, steps, rejected, problem):
    done = verified(tmp_path, steps, rejected)
    assert done.returncode == 1, done.stdout + done.stderr
    assert "BAD   steps A" in done.stdout
    assert problem in done.stdout
