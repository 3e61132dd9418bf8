"""Every command in the docs of a student release exists and prints what the docs describe."""

import contextlib
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from urllib.request import urlopen

import click
import pytest

from distlab.cli.program import COMMANDS, program
from distlab.course.publish.install import apply, changes
from distlab.course.publish.release import MANIFEST, release_tree
from distlab.grade.solution import load_lab
from distlab.grader.processes.runner import parts_of

PROJECT = Path(__file__).resolve().parents[2]
FENCE = re.compile(r"^```(\w*)[^\n]*\n(.*?)^```$", re.MULTILINE | re.DOTALL)
COMMAND = re.compile(r"(?:\$ |.*\| )?((?:make|\.venv/bin/\w+) .*)")


class Student:
    """A release outside any Git repository. It uses the current environment, so nothing is installed."""

    def __init__(self, folder: Path, tree: dict[str, bytes]) -> None:
        self.folder = folder
        apply(folder, tree, changes(folder, tree, manifest=MANIFEST), manifest=MANIFEST)
        (folder / ".venv").mkdir()
        (folder / ".venv/bin").symlink_to(Path(sys.executable).parent)
        for name in ("stamp", "stamp-docs", "stamp-tail"):
            (folder / ".venv" / name).write_text(f"as it should be\n{folder.resolve()}\n")
        git = folder.parent / "programs/git"  # mimics Git outside a repository
        git.parent.mkdir()
        git.write_text("#!/bin/sh\necho fatal: not a git repository >&2\nexit 128\n")
        git.chmod(0o755)
        left_out = ("DISTLAB_ROOT", "MAKEFLAGS", "MAKELEVEL")
        self.environment = {
            **{name: value for name, value in os.environ.items() if name not in left_out},
            "PATH": f"{git.parent}:{os.environ['PATH']}",
            "PYTHONPATH": str(folder / "src"),
            "PYTHONUTF8": "1",
            "COLUMNS": "100",
        }

    def types(self, command: str, code: int = 0) -> str:
        """Run a command and return its stdout and stderr. ``code`` is the expected exit code; make fails with 2."""
        done = subprocess.run(
            command, shell=True, cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300,
        )  # fmt: skip
        assert done.returncode == code, done.stdout
        assert "not a git repository" not in done.stdout
        return done.stdout

    def reads(self, page: str, language: str) -> list[str]:
        """Return a page's code blocks in this language."""
        text = (self.folder / page).read_text()
        return [block for kind, block in FENCE.findall(text) if kind == language]


@pytest.fixture(scope="module")
def student(tmp_path_factory: pytest.TempPathFactory) -> Student:
    return Student(tmp_path_factory.mktemp("student") / "course", release_tree(PROJECT, 1))


def named_on(pages: dict[str, bytes]) -> dict[str, str]:
    """Map every documented command to the page that mentions it."""
    found: dict[str, str] = {}
    for path, content in pages.items():
        if path.endswith(".md"):
            text = content.decode()
            typed = [line for _, block in FENCE.findall(text) for line in block.splitlines()]
            for line in [*typed, *re.findall(r"`([^`\n]+)`", FENCE.sub("", text))]:
                if command := COMMAND.fullmatch(line.strip()):
                    found.setdefault(command[1], path)
    return found


@pytest.mark.system
@pytest.mark.parametrize("through", [0, 5])
def test_every_documented_command_is_valid(
    through: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    tree = release_tree(PROJECT, through)
    commands = named_on(tree)
    assert len(commands) > 30
    (tmp_path / "Makefile").write_bytes(tree["Makefile"])
    (tmp_path / "folder").mkdir()
    for name in ("FILE", "stale.edn", "history.edn", "history.jsonl"):
        (tmp_path / name).touch()
    for name in ("job.py", *(path for path in tree if path.startswith("docs/examples/"))):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    monkeypatch.chdir(tmp_path)
    for command, page in commands.items():
        for line in behind(command):
            name, *arguments = shlex.split(line.partition(" >")[0])[1:]
            if name == "from-make":
                name, _, arguments = program.resolve_command(
                    click.Context(program), [name, *arguments]
                )
            assert name in COMMANDS, f"{page}: {command}"
            parsed = program.get_command(click.Context(program), name)
            assert parsed is not None
            if isinstance(parsed, click.Group) and not arguments:
                continue  # the table below it on the page has its commands
            options = parsed.make_context(name, arguments).params
            if options.get("lab"):
                lab = load_lab(options["lab"])
                assert lab.number <= through, f"{page}: {command}"
                assert parts_of(lab, options.get("part") or ""), f"{page}: {command}"


def behind(command: str) -> Iterator[str]:
    """Return the ``distlab`` invocations that a command runs."""
    if command.startswith("make "):
        # Everything is up to date, so that nothing is set up; -n runs nothing.
        words = [
            "make",
            "-n",
            "-o",
            ".venv/stamp",
            "-o",
            ".venv/stamp-docs",
            "-o",
            ".venv/stamp-tail",
        ]
        done = subprocess.run(
            [*words, *shlex.split(command)[1:]], capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, f"{command}: {done.stderr}"
        command = done.stdout
    yield from (line for line in command.splitlines() if line.startswith(".venv/bin/distlab"))


@pytest.mark.system
def test_help_lists_exactly_the_available_commands(student: Student) -> None:
    first, *listed = student.types("make help").splitlines()
    assert first.startswith("make COMMAND")
    names = {line.split()[0] for line in listed}
    assert {"grade", "own", "show", "docs", "clean"} <= names
    assert not {"test", "class", "release", "verify-graders", "lock"} & names
    for name in names:
        student.types(f"make -n {name}")


@pytest.mark.system
def test_make_grade_welcomes_a_student_and_then_suggests_the_next_part(student: Student) -> None:
    said = " ".join(student.types("PYTHONIOENCODING=ascii make grade", code=2).split())
    assert "begin make grade LAB=tutorial" in said
    assert "then make grade LAB=0 PART=b" in said
    assert 'which make reports as "Error 1"' in said
    files = [student.folder / "labs/lab0_rpc" / name for name in ("client.py", "server.py")]
    skeletons = {file: file.read_text() for file in files}
    for file in files:
        file.write_text((PROJECT / "solutions/lab0_rpc/reference" / file.name).read_text())
    assert "make grade LAB=0 PART=a" in student.types("make grade LAB=0 PART=b")
    assert "make grade LAB=0 PART=a" in student.types("make grade", code=2)
    for file, text in skeletons.items():
        file.write_text(text)


@pytest.mark.system
def test_a_student_can_find_and_fix_a_mistake_with_the_documented_commands(
    student: Student,
) -> None:
    framing = (PROJECT / "solutions/lab0_rpc/reference/framing.py").read_text()
    file = student.folder / "labs/lab0_rpc/framing.py"
    skeleton = file.read_text()
    file.write_text(framing.replace("register ^ 0xFFFFFFFF", "register"))
    assert "FAIL" in student.types("make grade LAB=0 PART=a", code=2)
    for command in ("show", "trace", "replay"):
        said = student.types(f"make {command}", code=2)
        assert "a unit test, which has no run" in said
        assert "Expected: 0xe3069283" in said
    assert "hint 1 of" in student.types("make hint")
    file.write_text(framing)
    assert "KEPT" in student.types("make replay")
    assert "submission.tar.gz: " in student.types("make submit")
    file.write_text(skeleton)


@pytest.mark.system
def test_a_student_test_is_scored(student: Student) -> None:
    (own_test,) = (b for b in student.reads("docs/labs/own-tests.md", "python") if "SCHEDULES" in b)
    call = 'Scenario((Call(10 * MS, "asker", "Ask", {"text": "hello"}),))'
    short = own_test.partition("SCHEDULES = ")[0] + f'SCHEDULES = [Schedule("x", "A", {call})]\n'
    (student.folder / "labs/lab0_rpc/own_test.py").write_text(short)
    assert "Part A: your own test catches" in student.types("make own LAB=0")


@pytest.mark.system
def test_real_processes_run_the_reference(student: Student) -> None:
    assert "passed after" in student.types("make live LAB=0 SOLUTION=reference")


@pytest.mark.system
def test_documented_output_of_other_commands_is_accurate(student: Student) -> None:
    folder = student.folder
    (folder / "lock.py").write_text(student.reads("docs/concepts/explorer.md", "python")[0])
    said = student.types(".venv/bin/distlab explore lock:lock Server Client", code=1)
    assert "a and b hold the lock" in said
    (folder / "counters.py").write_text(student.reads("docs/reference/explore.md", "python")[0])
    assert "VIOLATED" in student.types(".venv/bin/distlab explore counters:scope", code=1)

    (history,) = (b for b in student.reads("docs/concepts/linearizable.md", "") if ":type" in b)
    (folder / "stale.edn").write_text(history)
    (shown,) = (b for b in student.reads("docs/concepts/linearizable.md", "console") if "NOT" in b)
    command, _, verdict = shown.removeprefix("$ ").partition("\n")
    assert student.types(f"COLUMNS=80 {command}", code=1).strip() == verdict.strip()


def test_a_release_includes_the_editor_settings(student: Student) -> None:
    for name in (".vscode/launch.json", ".vscode/settings.json"):
        assert (student.folder / name).read_bytes() == (PROJECT / name).read_bytes()


@pytest.mark.system
def test_the_pages_are_served(student: Student) -> None:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    serving = subprocess.Popen(
        ["make", "docs", f"PORT={port}"], cwd=student.folder, env=student.environment,
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True,
    )  # fmt: skip
    try:
        page = ""
        while not page and serving.poll() is None:
            time.sleep(0.2)  # the server responds once the pages are built
            with contextlib.suppress(OSError):
                page = urlopen(f"http://127.0.0.1:{port}/labs/lab0.html").read().decode()
        assert "framing.py" in page
    finally:
        os.killpg(serving.pid, signal.SIGTERM)
        serving.wait()


@pytest.mark.system
def test_the_remaining_commands_run(student: Student) -> None:
    assert "Nothing was graded" in student.types("make warmup LAB=0")
    assert "0 to fix" in student.types("make doctor")
    copy = shutil.copytree(student.folder, student.folder.parent / "new", symlinks=True)
    (copy / "labs/lab0_rpc/server.py").write_text("# as released today\n")
    assert "1 file brought up to date" in student.types(f"make update INPUT={copy} EDITED=1")
