"""Students' own pytest files: their failures are minimized and replayed, and ``distlab own`` scores them."""

import re
import shlex

import pytest

from distlab.course.classroom.own_tests import Bonus, bonus
from distlab.grade.solution import root
from distlab.grader.sandbox.confine import level
from tests.cli.test_pytest_plugin import KEEPS_TWICE, outcomes, project, run  # noqa: F401
from tests.cli.test_together import write
from tests.grade.toygrader import reference, tree

pytestmark = pytest.mark.system

IMPORTS = """
from hypothesis import assume, given, strategies as st
from distlab.testing import *
"""
PROMISES = """
@given(scenarios("9A"))
def test_promises(scenario):
    simulate("9A", scenario)
"""
ASSERTION = """
class TestKeeper:
    @given(scenarios("9A"), st.integers(0, 9))
    def test_no_duplicates(self, scenario, number):
        run = simulate("9A", scenario, check_promises=False)
        assume("server" in run.probes)
        assert len(set(run.probes["server"])) == len(run.probes["server"])
"""
BY_HAND = """
def test_power_failure():
    crash = Fault(At(50_000), Crash("server", 10_000, Survival.NOTHING))
    calls = (Call(0, "client", "Keep", {"id": 1}),)
    assert simulate("9A", Scenario(calls, Plan((crash,), heal_at=100_000))).probes["server"] == [1]
"""
FILE = "labs/lab9_toy/test_mine.py"


def toy(directory, tests, keeper=None):
    (tree(directory, keeper) / FILE).write_text(IMPORTS + tests)
    (directory / "labs/lab9_toy/own_test.py").unlink()
    return directory


def counterexample(output):
    return re.search(r"make replay ID=(\w+)", output)[1]


@pytest.mark.parametrize("tests", [PROMISES, ASSERTION], ids=["promise", "assertion"])
def test_a_failure_is_minimized_drawn_and_replayed(tmp_path, tests):
    status, output = run(toy(tmp_path, tests, KEEPS_TWICE), "pytest", FILE)
    assert status == 1
    assert "Smallest failing run: 1 operation and 0 faults" in output
    name = counterexample(output)
    assert counterexample(run(tmp_path, "pytest", FILE)[1]) == name
    assert (tmp_path / f".distlab/pictures/{name}.html").exists()
    status, output = run(tmp_path, "distlab", "replay")
    assert status == 1
    assert f"still broken: {name}" in output
    (tmp_path / "labs/lab9_toy/keeper.py").write_text(reference())
    status, output = run(tmp_path, "distlab", "replay", "--neighbours", "5")
    assert status == 0
    assert f"fixed: {name}" in output


def test_the_advice_for_a_test_that_cannot_be_replayed_can_be_pasted(tmp_path):
    marked = '    @pytest.mark.parametrize("words", ["a b"])\n    @given'
    tests = ASSERTION.replace("    @given", marked).replace("self, ", "self, words, ")
    run(toy(tmp_path, "import pytest\n" + tests, KEEPS_TWICE), "pytest", FILE)
    (tmp_path / FILE).unlink()
    advice = " ".join(run(tmp_path, "distlab", "replay")[1].split()).split("`")[1]
    assert shlex.split(advice) == ["pytest", f"{FILE}::TestKeeper::test_no_duplicates[a b]"]


def test_pdb_stops_in_the_handler_that_breaks_a_promise(tmp_path):
    _, output = run(toy(tmp_path, PROMISES, KEEPS_TWICE), "pytest", FILE, "--pdb", typed="q\n")
    assert "on_put()\n-> self.send(" in output


def test_pdb_shows_the_nodes_if_no_line_is_to_blame(project):  # noqa: F811
    write(project, "server")
    write(project, "client", extra="Client.finish = lambda self, ticket, outcome: None\n")
    (project / "labs/lab0_rpc/test_mine.py").write_text(IMPORTS + PROMISES.replace("9A", "0B"))
    typed = "p type(nodes['s0']).__name__\nq\n"
    assert "(Pdb) 'Server'" in run(project, "pytest", "-k", "test_mine", "--pdb", typed=typed)[1]


def test_a_wrong_assertion_is_minimized_and_pointed_out(tmp_path):
    tests = PROMISES.replace("simulate(", "assert len(simulate(").rstrip() + ".history) < 3\n"
    _, output = run(toy(tmp_path, tests), "pytest", FILE)
    assert "Smallest failing run: 3 operations and 0 faults" in output
    assert "Our solution fails here too" in " ".join(output.split())
    (tmp_path / FILE).unlink()
    status, output = run(tmp_path, "distlab", "replay")
    assert status == 2
    assert "its test is missing" in output


def test_a_test_of_unwritten_code_is_skipped_and_the_run_fails(tmp_path):
    toy(tmp_path, PROMISES, reference().replace("self.write(put)", "raise NotImplementedError"))
    assert outcomes(tmp_path, FILE) == (1, {"test_mine::test_promises": "skipped"})


@pytest.mark.parametrize(
    ("tests", "score"),
    [
        (ASSERTION, "catches 1 of 2"),
        (PROMISES, "catches 0 of 2"),
        (ASSERTION + BY_HAND + "def test_is_not_scored(): assert False", "catches 2 of 2"),
    ],
    ids=["one test", "no assertion", "three tests"],
)
def test_own_scores_the_tests_that_simulate(tmp_path, tests, score):
    status, output = run(toy(tmp_path, tests), "distlab", "own", "--lab", "9")
    assert status == 0
    assert score in output


def test_own_adds_up_both_forms_and_ignores_other_files(tmp_path):
    toy(tmp_path, BY_HAND)
    (tmp_path / "labs/lab9_toy/test_scratch.py").write_text("1 / 0")
    old_form = (root() / "tests/grade/toy/labs/lab9_toy/own_test.py").read_text()
    (tmp_path / "labs/lab9_toy/own_test.py").write_text(old_form + "SCHEDULES = []\n")
    assert "catches 2 of 2" in run(tmp_path, "distlab", "own", "--lab", "9")[1]


@pytest.mark.parametrize(
    ("tests", "reason"),
    [
        (BY_HAND.replace("== [1]", "== [2]"), "test_power_failure: AssertionError"),
        (BY_HAND + "import numpy", "cannot import 'numpy'"),
        (BY_HAND + "    while True: pass", "did not return within 5 s"),
        ("def test_nothing(): simulate", "no test calls simulate()"),
    ],
    ids=["wrong", "import", "endless", "no call"],
)
def test_own_explains_why_a_file_scores_nothing(tmp_path, tests, reason):
    status, output = run(toy(tmp_path, tests), "distlab", "own", "--lab", "9")
    assert status == 1
    assert reason in output


@pytest.mark.skipif(not level().startswith("sealed:"), reason="this machine has no sandbox")
def test_class_grading_scores_a_submitted_file_in_the_sandbox(tmp_path, monkeypatch):
    run(toy(tmp_path, ASSERTION + BY_HAND), "distlab", "submit")
    assert FILE in run(tmp_path, "tarfile", "--list", "submission.tar.gz")[1]
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    assert bonus("lab9_toy") == Bonus(10, "catches 2 of 2 bugs of 9A")


def test_the_examples_of_the_manual_pass_on_a_solved_lab(project):  # noqa: F811
    page = (root() / "docs/testing.md").read_text()
    write(project, "client", "server")
    for path, source in re.findall(r'```python title="(.*?)"\n(.*?)```', page, re.DOTALL):
        (project / path).write_text(source)
    status, found = outcomes(project, "-k", "test_")
    assert (status, list(found.values())) == (0, ["passed"] * 3)
    for command in re.findall(r"^\.venv/bin/(pytest .*)", page, re.MULTILINE):
        assert run(project, *shlex.split(command, comments=True), "--collect-only")[0] == 0


def test_the_fixtures_cause_no_warning(tmp_path):
    tests = "def test_fixtures(node, cluster):\n    pass\n"
    code, output = run(toy(tmp_path, tests), "pytest", FILE)
    assert (code, "Warning" in output) == (0, False), output
