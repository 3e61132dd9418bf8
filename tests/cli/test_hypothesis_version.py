"""With another version of Hypothesis, grading warns and reuses no result."""

import os
import shutil
import subprocess
import sys

import pytest

from distlab.grade.project.layout import root
from tests.command_line import COMMAND

pytestmark = pytest.mark.system

WARNING = "Hypothesis 6.1.2 draws other scenarios"


@pytest.fixture
def run(tmp_path):
    for name in ("grading", "solutions"):
        shutil.copytree(root() / name / "lab0_rpc", tmp_path / name / "lab0_rpc")
    shutil.copytree(root() / "solutions/lab0_rpc/reference", tmp_path / "labs/lab0_rpc")
    (package := tmp_path / "other/hypothesis-6.1.2.dist-info").mkdir(parents=True)
    (package / "METADATA").write_text("Name: hypothesis\nVersion: 6.1.2\n")

    def output_of(*command, is_locked=False, project=tmp_path):
        env = os.environ | {"DISTLAB_ROOT": str(project)}
        if not is_locked:
            env["PYTHONPATH"] = str(package.parent)
        done = subprocess.run(command, capture_output=True, text=True, env=env, cwd=tmp_path)
        return done.stdout + done.stderr

    return output_of


def test_grade_warns_and_grades_again(run, monkeypatch):
    monkeypatch.delenv("DISTLAB_FRESH")
    command = *COMMAND, "grade", "--part", "0a", "--runs", "1", "--details"
    assert "draws other" not in run(*command, is_locked=True)
    assert "Reused" in run(*command, is_locked=True)
    output = run(*command)
    assert output.count(WARNING) == 1
    assert "Reused" not in output


@pytest.mark.parametrize("command", ["doctor", "class labs --dry-run --lab 0"])
def test_a_command_warns(run, command):
    assert WARNING in run(*COMMAND, *command.split())


def test_the_results_of_a_class_have_other_keys(run):
    code = "from distlab.course.classroom.course import release; print(release())"
    assert run(sys.executable, "-c", code) != run(sys.executable, "-c", code, is_locked=True)


def test_a_release_refuses_to_record_answers(run):
    code = "from distlab.course.publish.answers import *\n"
    code += "recorded_answers(Path(), 'lab6_coordination', ['tree'])"
    assert WARNING in run(sys.executable, "-c", code, project=root())
