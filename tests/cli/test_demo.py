"""``distlab demo`` catches a bug, passes the fix and runs a cluster, without changing the student's files."""

import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from distlab.cli.student import demo
from distlab.course.publish.release import release_tree
from distlab.course.publish.release_pages import documentation, files_below
from tests.cli.test_student import PROJECT, Student
from tests.interpreter import run_python
from tests.live.listing import below, listing

DEMO = [sys.executable, "-m", "distlab", "demo"]
SUCCESS = "The grader caught the bug, the fix passed, and the live cluster survived."


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A project with a student's work and saved state."""
    folder = tmp_path / "project"
    shutil.copytree(PROJECT / "labs/lab2_log", folder / "labs/lab2_log")
    (folder / ".distlab/live/lab2_log").mkdir(parents=True)
    for name in ("last.json", "shown.json", "live/lab2_log/events"):
        (folder / ".distlab" / name).write_text("saved by the student")
    for entry in PROJECT.iterdir():
        if not entry.name.startswith(".") and entry.name != "labs":
            (folder / entry.name).symlink_to(entry)
    monkeypatch.setenv("DISTLAB_ROOT", str(folder))
    monkeypatch.setenv("COLUMNS", "100")
    return folder


@pytest.fixture
def temporary(monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The demo's ``TMPDIR``. Its path is short enough for Unix sockets."""
    with tempfile.TemporaryDirectory() as folder:
        monkeypatch.setenv("TMPDIR", folder)
        yield Path(folder)


def student_files(project: Path) -> dict[str, bytes]:
    return files_below(project, project / "labs") | files_below(project, project / ".distlab")


@pytest.mark.system
def test_the_demo_passes_and_changes_no_student_file(project: Path, temporary: Path) -> None:
    before = student_files(project)
    done = subprocess.run(DEMO, capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    correct, wrong = re.findall(r"^  [-+] +(.*)", done.stdout, re.MULTILINE)
    assert correct == wrong.replace(":", " and reply.term == server.current_term:")
    for expected in (
        "BROKEN RF-S1",
        "both became leader in term",
        "30/30",
        "killed (kill -9)",
        SUCCESS,
    ):
        assert expected in done.stdout
    assert "replication.py" not in done.stdout.partition("Step 2")[0]  # the bug is elsewhere
    assert "ID=" not in done.stdout  # the counterexample is not kept
    assert student_files(project) == before
    assert not list(temporary.glob("distlab-demo-*"))


@pytest.mark.system
@pytest.mark.usefixtures("project")
def test_the_demo_fails_if_the_bug_is_not_caught() -> None:
    script = (
        f"import {demo.__name__} as demo, distlab.cli.program as program;"
        "demo.PROMISE = 'RF-S6';"  # the mutant keeps this promise
        "raise SystemExit(program.run(['demo']))"
    )
    done = run_python("-c", script, code=1)
    assert "the grader did not catch the bug" in done.stdout
    assert "Step 2" not in done.stdout


@pytest.mark.system
@pytest.mark.usefixtures("project")
def test_ctrl_c_leaves_no_process_and_no_file(temporary: Path) -> None:
    with subprocess.Popen(DEMO, stdout=subprocess.PIPE, text=True, process_group=0) as process:
        assert process.stdout is not None
        assert any("killed (kill -9)" in line for line in process.stdout)
        started = below(process.pid)
        os.killpg(process.pid, signal.SIGINT)
        process.communicate(timeout=120)
    assert process.returncode == 130
    assert started
    assert not [row for row in listing() if row.pid in started and not row.state.startswith("Z")]
    assert not list(temporary.glob("distlab-demo-*"))


@pytest.mark.system
def test_in_a_release_the_demo_shows_no_solution_source(tmp_path: Path) -> None:
    student = Student(tmp_path / "course", release_tree(PROJECT, 2))
    output = student.types("make demo")
    assert SUCCESS in output
    assert "The source is not shown" in output
    assert not re.search(r"server\.\w|def |reference/", output)
    command = next(line for line in output.splitlines() if "SOLUTION=mutant" in line)
    assert "make replay ID=" in student.types(command, code=2)

    shutil.rmtree(student.folder / "grading/lab2_log")
    assert "lab 2, which is not in this release" in student.types(".venv/bin/distlab demo", code=3)


@pytest.mark.parametrize("through", [1, 2])
def test_a_release_documents_the_demo_only_with_lab_2(through: int) -> None:
    pages = documentation(PROJECT, through)
    for page in ("README.md", "docs/reference/commands.md"):
        assert (b"make demo" in pages[page]) == (through == 2)
