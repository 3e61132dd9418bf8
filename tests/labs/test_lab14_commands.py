"""The students' commands on lab 14, whose files are scripts."""

import re
import shutil

import pytest

from distlab.grade.project.layout import root
from tests.command_line import output_of, run_distlab
from tests.releases import release_through

LAB = "lab14_sockets"
GRADE = ("grade", "--part", "14a", "--schedule", "no faults")


def solve(project, first_line):
    """Create a project with the reference solution, whose office begins with this line."""
    for folder in ("labs", "grading", "solutions"):
        shutil.copytree(root() / folder / LAB, project / folder / LAB)
    own = project / "labs" / LAB
    shutil.copytree(project / "solutions" / LAB / "reference", own, dirs_exist_ok=True)
    office = own / "office.py"
    office.write_text(f"{first_line}\n{office.read_text()}")


@pytest.mark.system
@pytest.mark.parametrize("options", [(), ("--sandbox",)])
def test_a_forgotten_breakpoint_costs_no_points(tmp_path, options):
    solve(tmp_path, "import pdb, time; breakpoint(); pdb.set_trace()")
    output = output_of(tmp_path, *GRADE, *options)
    assert "office.py:1: breakpoint(): ignored" in output
    assert "office.py:1: time" not in output


@pytest.mark.system
def test_a_syntax_error_is_in_no_function(tmp_path):
    solve(tmp_path, "def f(:")
    output = " ".join(output_of(tmp_path, *GRADE, code=1).split())
    assert f"Where: labs/{LAB}/office.py:1 def f(:" in output


@pytest.mark.system
def test_an_infinite_loop_is_reported_in_the_terms_of_a_script(tmp_path):
    solve(tmp_path, "while True: pass")
    output = " ".join(output_of(tmp_path, *GRADE, code=1).split())
    assert f"Where: labs/{LAB}/office.py:1, in <module> while True: pass" in output
    assert "handler" not in output


@pytest.mark.system
def test_the_quiz_says_why_it_has_no_questions(tmp_path):
    solve(tmp_path, "")
    done = run_distlab(tmp_path, "quiz", "--part", "14a")
    assert "part 14A has whole programs" in done.stderr


@pytest.mark.system
def test_a_replay_does_not_offer_the_debugger(tmp_path):
    solve(tmp_path, "breakpoint(); raise KeyError")
    output_of(tmp_path, *GRADE, code=1)
    output = output_of(tmp_path, "replay", "--debug", code=1)
    assert "cannot stop in a whole program" in output
    assert "ignored while grading. To stop there" not in output


def test_a_release_has_the_tools_that_its_site_imports():
    files = release_through(0)
    for module in re.findall(r"from (tools\.\S+)", (root() / "tools/site_pages.py").read_text()):
        assert f"{module.replace('.', '/')}.py" in files
