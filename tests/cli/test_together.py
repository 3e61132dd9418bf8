"""A student's parts are also run together, and ``PRIOR=own`` uses our code only for unwritten parts."""

import shutil
from pathlib import Path

import pytest

from distlab.grade.solution import load_definition, root
from tests.command_line import run_distlab

pytestmark = pytest.mark.system

LAB = "lab0_rpc"


@pytest.fixture
def project(tmp_path):
    """A project with lab 0 only, in which nothing is written."""
    shutil.copytree(root() / "labs" / LAB, tmp_path / "labs" / LAB)
    shutil.copytree(root() / "grading" / LAB, tmp_path / "grading" / LAB)
    return tmp_path


def write(project: Path, *modules: str, extra: str = "") -> None:
    for module in modules:
        source = (root() / "solutions" / LAB / "reference" / f"{module}.py").read_text()
        (project / "labs" / LAB / f"{module}.py").write_text(f"{source}\n# my work\n{extra}")


def distlab(project: Path, *arguments: str) -> tuple[int, str]:
    done = run_distlab(project, *arguments)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


ALL = [file.stem for file in (root() / "solutions" / LAB / "reference").glob("*.py")]

BREAKS_UNDER_A_LAYER = """
_on_start = Server.on_start

def on_start(self):
    if any(base.__name__ == "Clocked" for base in type(self).__mro__):
        raise ValueError("only under part D")
    _on_start(self)

Server.on_start = on_start
"""


def test_a_lab_whose_parts_work_together_is_done(project):
    write(project, *ALL)
    code, shown = distlab(project, "grade", "--lab", "0", "--details")
    assert code == 0
    assert shown.count("ok together with your other parts") == 2
    assert shown.endswith("done")


def test_a_lab_whose_parts_fail_together_is_not_done(project):
    write(project, *ALL)
    write(project, "server", extra=BREAKS_UNDER_A_LAYER)
    code, shown = distlab(project, "grade", "--lab", "0", "--export", "junit:result.xml")
    assert code == 1
    points = load_definition(LAB).points
    assert f"{points}/{points} points, not done" in shown
    assert "Part 0D passes with our versions of the other parts, but fails with yours" in shown
    assert "only under part D" in (project / "result.xml").read_text()
    assert "not done: your parts fail together" in (project / ".distlab/progress.html").read_text()
    code, shown = distlab(project, "replay")
    assert code == 1
    assert "only under part D" in shown


def test_prior_own_uses_our_code_only_for_unwritten_parts(project):
    write(project, "clocks", "clocked")
    arguments = ("grade", "--lab", "0", "--part", "d", "--prior", "own", "--runs", "20")
    code, shown = distlab(project, *arguments)
    assert code == 0
    assert "because their parts are not complete: client.py, server.py" in shown
    write(project, "client")
    write(project, "server", extra=BREAKS_UNDER_A_LAYER)
    code, shown = distlab(project, *arguments)
    assert code == 1
    assert "only under part D" in shown
    assert "not complete" not in shown


FIRST = load_definition(LAB).parts[0].promises[0].code


def edit(project: Path, module: str, addition: str) -> None:
    with (project / "labs" / LAB / f"{module}.py").open("a") as file:
        file.write(addition)


@pytest.mark.parametrize("isolation", [(), ("--sandbox",)])
def test_a_helper_in_a_replaced_file_costs_no_points(project, isolation):
    write(project, "framing", "echo", extra="from .client import DEBUG\nassert not DEBUG\n")
    edit(project, "client", "\nDEBUG = False\n")
    code, shown = distlab(project, "grade", "--part", "0a", "--promise", FIRST, *isolation)
    assert code == 0, shown


def test_a_changed_helper_is_graded_again(project):
    write(project, "framing", "echo", extra="from .client import DEBUG\n")
    arguments = "grade", "--part", "0a", "--promise", FIRST
    assert run_distlab(project, *arguments, DISTLAB_FRESH="0").returncode == 1
    edit(project, "client", "\nDEBUG = False\n")
    assert run_distlab(project, *arguments, DISTLAB_FRESH="0").returncode == 0


@pytest.mark.parametrize("is_in_own_server", [True, False])
def test_a_failure_that_our_file_causes_names_that_file(project, is_in_own_server):
    write(project, *ALL)
    edit(project, "clocked", "assert Server.IS_READY\n")
    edit(project, "server", "Server.IS_READY = True\n" * is_in_own_server)
    code, shown = distlab(project, "grade", "--part", "0d")
    assert code == 1
    assert ("passes with your own client.py, server.py, but" in shown) == is_in_own_server
