"""pytest is a front end to the graders: the same verdicts and reports, with pytest's selection and debugger."""

import json
import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from xml.etree import ElementTree

import pytest

from distlab.cli.pytest_plugin.front_end import FrontEnd
from distlab.grade.solution import root
from distlab.grader.pytest_tests.plugin import NOT_STARTED
from tests.cli.test_together import ALL, BREAKS_UNDER_A_LAYER, LAB, write
from tests.grade.toygrader import reference, tree

KEEPS_TWICE = reference().replace("if put.id not in self.kept:", "if True:")
REPLY = "self.send(sender, Stored(put.id))"


def run(directory: Path, *arguments: str, typed: str = "") -> tuple[int, str]:
    """The exit status and output of ``python -m`` with these arguments."""
    done = subprocess.run(
        [sys.executable, "-P", "-m", *arguments],
        cwd=directory,
        input=typed,
        capture_output=True,
        text=True,
        timeout=300,
    )
    return done.returncode, done.stdout + done.stderr


def outcomes(directory: Path, *arguments: str) -> tuple[int, dict[str, str]]:
    """pytest's exit status, and ``0B::RPC-S3`` -> outcome as JUnit XML has it."""
    status, _ = run(directory, "pytest", "--junitxml=results.xml", *arguments)
    return status, {
        f"{case.get('classname').rpartition('.')[2]}::{case.get('name')}": next(
            (child.tag for child in case if child.tag != "properties"), "passed"
        )
        for case in ElementTree.parse(directory / "results.xml").iter("testcase")
    }


@pytest.fixture
def project(tmp_path):
    for top in ("labs", "grading"):
        shutil.copytree(root() / top / LAB, tmp_path / top / LAB)
    return tmp_path


@pytest.mark.system
def test_pytest_and_grade_agree_on_every_promise(project):
    write(project, "framing", "echo", "client")
    write(project, "server", extra="Server.decide = lambda self, call: Answer(call.id, 0)\n")
    status, _ = run(project, "distlab", "grade", "--lab", "0", "--export", "json:results.json")
    expected = {
        f"0{part['code']}::{promise['code']}": {"passed": "passed", "not started": "skipped"}.get(
            promise["state"], "failure"
        )
        for part in json.loads((project / "results.json").read_text())["labs"][0]["parts"]
        for promise in part["promises"]
    }
    assert set(expected.values()) == {"passed", "skipped", "failure"}
    shutil.rmtree(project / ".distlab")
    assert outcomes(project, "-k", "not together") == (status, expected)


@pytest.mark.system
def test_a_failure_has_the_report_of_grade(tmp_path):
    tree(tmp_path, KEEPS_TWICE)
    _, report = run(tmp_path, "distlab", "grade", "--promise", "TOY-S1", "--seed", "5")
    status, output = run(tmp_path, "pytest", "--seed", "5")
    assert status == 1
    assert "make replay ID=" in report
    assert report[report.index("BROKEN") :] in output


@pytest.mark.system
@pytest.mark.parametrize(
    ("arguments", "first", "count"),
    [
        ((), "framing.py::0A::RPC-S1", 22),
        (("-k", "0B"), "client.py::0B::RPC-S3", 7),
        (("-k", "0B", "--prior", "own"), "client.py::0B::RPC-S3", 6),
        (("labs/lab0_rpc", "-k", "RPC-S4"), "client.py::0B::RPC-S4", 1),
        (("labs/lab0_rpc/server.py",), "server.py::0B::RPC-S3", 7),
        (("labs/lab0_rpc/client.py::0B::RPC-S5",), "client.py::0B::RPC-S5", 1),
    ],
)
def test_collection_selects_promises_without_importing_the_students_files(
    project, arguments, first, count
):
    for name in ("own_test", "client", "server"):
        (project / "labs" / LAB / f"{name}.py").write_text("raise SystemExit(")
    status, output = run(project, "pytest", "--collect-only", "-q", *arguments)
    found = [line for line in output.splitlines() if "::" in line]
    assert (status, found[0], len(found)) == (0, f"labs/lab0_rpc/{first}", count)
    assert not (project / ".distlab").exists()


@pytest.mark.system
def test_a_part_without_files_is_skipped_and_the_run_fails(project):
    for name in ("client", "server"):
        (project / "labs" / LAB / f"{name}.py").unlink()
    assert outcomes(project, "-k", "RPC-S3") == (1, {"0B::RPC-S3": "skipped"})


@pytest.mark.system
def test_parts_that_fail_together_fail_a_test_that_last_failed_repeats(project):
    write(project, *ALL)
    write(project, "server", extra=BREAKS_UNDER_A_LAYER)
    status, found = outcomes(project, "-x")
    assert status == 1
    assert {name: x for name, x in found.items() if x != "passed"} == {"0D::together": "failure"}
    status, output = run(project, "pytest", "--lf")
    assert status == 1
    assert "only under part D" in output
    assert " passed" not in output.splitlines()[-1]


@pytest.mark.system
@pytest.mark.parametrize(
    ("keeper", "line"),
    [
        (reference().replace(REPLY, "self.kept[put.id + 100]"), "self.kept[put.id + 100]"),
        (KEEPS_TWICE, REPLY),
    ],
    ids=["crash", "broken promise"],
)
def test_pdb_stops_in_the_students_handler(tmp_path, keeper, line):
    _, output = run(tree(tmp_path, keeper), "pytest", "--pdb", typed="p 'from', sender\nq\n")
    assert f"on_put()\n-> {line}" in output
    assert "('from', 'client')" in output


@pytest.mark.system
def test_pdb_shows_the_function_that_fails_a_unit_test(project):
    write(project, "echo")
    write(project, "framing", extra="def seal(body):\n    wrong = body * 2\n    return wrong\n")
    arguments = ("pytest", "labs/lab0_rpc/framing.py", "--pdb")
    assert "labs/lab0_rpc/framing.py(" in run(project, *arguments, typed="q\n")[1]


@pytest.mark.system
@pytest.mark.parametrize("options", [(), ("-s",)])
def test_a_breakpoint_gives_a_prompt_and_does_not_change_the_verdict(tmp_path, options):
    tree(tmp_path, reference().replace(REPLY, f"breakpoint()\n        {REPLY}"))
    typed = "p 'from', sender\nimport sys; sys.breakpointhook = lambda: None\nc\n"
    status, output = run(tmp_path, "pytest", *options, typed=typed)
    assert "('from', 'client')" in output
    assert status == 0


@pytest.mark.system
def test_a_breakpoint_stops_in_the_failing_run_and_quit_ends_the_session(tmp_path):
    tree(tmp_path, KEEPS_TWICE.replace(REPLY, f"breakpoint()\n        {REPLY}"))
    status, output = run(tmp_path, "pytest", typed="c\np self.kept\nq\n")
    assert "[7, 7]" in output
    assert "Quitting debugger" in output
    assert status == pytest.ExitCode.INTERRUPTED


@pytest.mark.system
@pytest.mark.parametrize("option", ["--solution=best", "--solution=mutant:none", "--prior=best"])
def test_an_unknown_name_is_a_usage_error(tmp_path, option):
    status, output = run(tree(tmp_path), "pytest", option)
    assert status == pytest.ExitCode.USAGE_ERROR
    assert "there is no" in output
    assert "Traceback" not in output


@pytest.mark.system
def test_plain_pytest_runs_the_labs_with_the_settings_of_an_older_release(tmp_path):
    settings = '[tool.pytest]\nstrict = true\ntestpaths = ["tests"]\nfilterwarnings = ["error"]\n'
    (tree(tmp_path) / "pyproject.toml").write_text(settings)
    assert outcomes(tmp_path) == (0, {"9A::TOY-S1": "passed"})


@pytest.mark.system
def test_a_lab_can_be_tested_from_another_directory(tmp_path):
    tree(tmp_path / "course")
    assert outcomes(tmp_path, "course/labs") == (0, {"9A::TOY-S1": "passed"})
    assert outcomes(tmp_path / "course/labs/lab9_toy") == (0, {"9A::TOY-S1": "passed"})


@pytest.mark.system
def test_the_plugin_does_nothing_in_another_project(tmp_path):
    (tmp_path / "labs").mkdir()
    (tmp_path / "conftest.py").write_text(
        "def pytest_addoption(parser): parser.addoption('--seed')"
    )
    (tmp_path / "test_other.py").write_text(
        "import sys\n"
        "def test_nothing_is_loaded():\n"
        "    assert 'distlab.cli.pytest_plugin' in sys.modules\n"
        "    assert not {'distlab.core', 'msgspec', 'click', 'rich'} & set(sys.modules)\n"
    )
    status, output = run(tmp_path, "pytest", "--seed", "x")
    assert status == 0, output


def test_the_plugin_is_inactive_in_our_own_tests(pytestconfig):
    assert pytestconfig.pluginmanager.has_plugin("distlab")
    assert not pytestconfig.pluginmanager.has_plugin("distlab-graders")


def test_a_report_from_another_process_makes_the_exit_status_1(pytestconfig):
    """With pytest-xdist, the process that decides the exit status runs no test and receives only reports."""
    item = SimpleNamespace(stash=pytest.Stash())
    item.stash[NOT_STARTED] = True
    worker, controller = (FrontEnd(None, None, None, []) for _ in range(2))
    report = pytest.TestReport("test", ("file", 1, "test"), {}, "skipped", None, "call")
    hook = worker.pytest_runtest_makereport(item, pytest.CallInfo.from_call(lambda: 1 / 0, "call"))
    next(hook)
    with pytest.raises(StopIteration):
        hook.send(report)
    sent = pytestconfig.hook.pytest_report_to_serializable(config=pytestconfig, report=report)
    controller.pytest_runtest_logreport(
        pytestconfig.hook.pytest_report_from_serializable(config=pytestconfig, data=sent)
    )
    session = SimpleNamespace(exitstatus=pytest.ExitCode.OK)
    controller.pytest_sessionfinish(session)
    assert session.exitstatus == pytest.ExitCode.TESTS_FAILED
