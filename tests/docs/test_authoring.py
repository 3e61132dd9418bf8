"""The part that docs/instructors/authoring.md adds to lab 0 works as it is printed, and breaks no other test."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.grade.solution import lab_names, load_definition, root

PAGE = root() / "docs/instructors/authoring.md"
INSTRUCTION = re.compile(
    r'(Create|Edit|Append to|Insert before "([\w ]+)" in) `(\S+)`:\n\n```\w+\n(.*?)```', re.DOTALL
)
STRUCTURAL_TESTS = (
    "course/test_route.py",
    "docs/test_benchmark_coverage.py",
    "docs/test_drawings.py",
    "docs/test_first_task.py",
    "docs/test_lectures.py::test_a_lecture_fills_a_class_and_answers_its_questions[lab0-rpc]",
    "docs/test_points.py",
    "docs/test_solution_pages.py",
    "docs/test_teaching_material.py",
    "docs/test_wording.py",
    "labs/test_checklist.py",
    "labs/test_definitions.py",
    "labs/test_layout.py",
    "labs/test_systems.py",
    "steps/test_other_parts.py::test_the_modules_are_in_the_order_of_the_handout",
)
"""The tests that state a rule for every lab or part. Their cases for other labs, and the site's, are omitted."""
TYPE_CHECK = """
from tools.typecheck import check_solution
assert check_solution(["reference"], ["grading"])
assert check_solution(["reference", "alternative"])
"""


def follow_guide(project: Path) -> None:
    for verb, heading, path, block in INSTRUCTION.findall(PAGE.read_text()):
        file = project / path
        file.parent.mkdir(exist_ok=True)
        text = "" if verb == "Create" else file.read_text()
        if verb == "Edit":
            for old, new in re.findall(r"(?m)^-(.*)\n\+(.*)", block):
                assert old in text, f"{path} no longer has a line that the guide edits"
                text = text.replace(old, new)
        elif heading:
            assert f"## {heading}\n" in text, f"{path} lacks the heading that the guide names"
            text = text.replace(f"## {heading}\n", f"{block}\n## {heading}\n")
        else:
            text += block
        file.write_text(text)


def python(project: Path, *arguments: str) -> str:
    """Run Python with the project's own code and settings, and return its output. It must succeed."""
    path = os.pathsep.join(map(str, (project / "src", project)))
    ours = {key: value for key, value in os.environ.items() if not key.startswith("PYTEST_")}
    done = subprocess.run(
        [sys.executable, *arguments],
        cwd=project,
        env=ours | {"DISTLAB_ROOT": str(project), "PYTHONPATH": path},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.system
@pytest.mark.timeout(900)
def test_the_example_part_works_and_obeys_the_rules_of_the_project(tmp_path: Path) -> None:
    project = tmp_path / "project"
    ignored = shutil.ignore_patterns(".venv", ".git", ".*cache", ".distlab", "node_modules")
    shutil.copytree(root(), project, ignore=ignored)
    if load_definition("lab0_rpc").parts[-1].code == "D":  # Otherwise a reader has added the part.
        follow_guide(project)
    python(project, "-m", "tools.regenerate", "--lab=0")
    output = python(project, "-m", "distlab", "verify-graders", "--part=0e", "--runs=5")
    assert "(E): caught by" in output

    others = " or ".join(name for name in lab_names(with_drafts=True) if name != "lab0_rpc")
    options = ("-q", f"--basetemp={tmp_path / 'inner'}", "-k", f"not ({others} or site)")
    python(project, "-m", "pytest", *options, *(f"tests/{name}" for name in STRUCTURAL_TESTS))

    # Linting and type checking would take minutes with the other labs.
    for folder in project.glob("*/lab*_*/"):
        if folder.name != "lab0_rpc":
            shutil.rmtree(folder)
    python(project, "-m", "ruff", "check", "grading", "labs", "solutions")
    python(project, "-m", "ruff", "format", "--check", "grading", "labs", "solutions")
    python(project, "-c", TYPE_CHECK)


def test_the_files_that_the_guide_points_to_exist() -> None:
    prose = INSTRUCTION.sub("", PAGE.read_text())
    paths = re.findall(r"`((?:grading|src|tests|tools)/[a-z\d_/.]+)`", prose)
    assert [path for path in paths if not (root() / path).exists()] == []
