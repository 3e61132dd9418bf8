"""A wheel, built from the sdist and installed in a new environment, gives a working course directory."""

import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import sysconfig
import tarfile
import time
import zipfile
from importlib.util import find_spec
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import click
import pytest

from distlab.cli.program import FAILED, SETUP, USAGE, program
from distlab.course.publish.release import leaks
from distlab.course.publish.release_pages import files_below
from distlab.grade.solution import lab_names
from tests.exam_bank import files_with_exam_answers

pytestmark = pytest.mark.system

PROJECT = Path(__file__).resolve().parents[2]
MAKE = re.compile(
    r"\bmake (grade|demo|live|replay|show|hint|docs|clean|help)\b|\b(LAB|ID|PART|SANDBOX)="
)
ENVIRONMENT = {
    name: value for name, value in os.environ.items() if name not in ("DISTLAB_ROOT", "PYTHONPATH")
} | {"COLUMNS": "120"}


def build(kind, source, out):
    code = f"import build_backend; print(build_backend.build_{kind}({str(out)!r}))"
    environment = ENVIRONMENT | {"PYTHONPATH": "tools"}
    name = subprocess.check_output([sys.executable, "-c", code], cwd=source, env=environment)
    return out / name.decode().strip()


@pytest.fixture(scope="module")
def venv(tmp_path_factory):
    """An environment with the wheel. It borrows the dependencies of this one, so nothing is downloaded."""
    top = tmp_path_factory.mktemp("wheel")
    with tarfile.open(build("sdist", PROJECT, top)) as sdist:
        sdist.extraction_filter = getattr(tarfile, "data_filter", None)
        sdist.extractall(top / "sdist")
    wheel = build("wheel", next((top / "sdist").iterdir()), top)
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", top / "venv"], check=True)
    python = ["--python", top / "venv/bin/python"]
    pip = [sys.executable, "-m", "pip", *python, "install"]
    installer = pip if find_spec("pip") else ["uv", "pip", "install", *python]
    subprocess.run([*installer, "--no-deps", "--no-index", wheel], check=True, env=ENVIRONMENT)
    (packages,) = (top / "venv").glob("lib/python*/site-packages")
    (packages / "borrowed.pth").write_text(sysconfig.get_path("purelib") + "\n")
    return top / "venv"


@pytest.fixture(scope="module")
def distlab(venv):
    def run(directory, command, code=0):
        done = subprocess.run(
            [venv / "bin/distlab", *shlex.split(command)], cwd=directory, env=ENVIRONMENT, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600,
        )  # fmt: skip
        assert done.returncode == code, done.stdout
        assert not MAKE.search(done.stdout), done.stdout
        return done.stdout

    return run


@pytest.fixture(scope="module")
def course(distlab, tmp_path_factory):
    top = tmp_path_factory.mktemp("student")
    assert f"{len(lab_names())} labs" in distlab(top, "init 'my course' --bare")
    return top / "my course"


def test_a_solved_part_of_a_new_course_gets_full_points(distlab, tmp_path):
    distlab(tmp_path, "init course")
    for name in ("framing.py", "echo.py"):
        solution = (PROJECT / "solutions/lab0_rpc/reference" / name).read_text()
        (tmp_path / "course/labs/lab0_rpc" / name).write_text(solution)
    assert re.search(r" (\d+)/\1 points", distlab(tmp_path / "course", "grade --part 0a"))


def test_a_course_has_no_source_and_no_readable_solution(course):
    assert not {"src", "solutions", "Makefile"} & {entry.name for entry in course.iterdir()}
    assert (course / "grading/lab0_rpc/reference.pack").is_file()
    assert not list(leaks(PROJECT, files_below(course, course)))


def test_neither_a_course_nor_the_wheel_has_exam_answers(course, venv):
    assert files_with_exam_answers(files_below(course, course)) == []
    with zipfile.ZipFile(venv / "share/distlab/course.zip") as archive:
        files = {name: archive.read(name) for name in archive.namelist()}
    assert files_with_exam_answers(files) == []


def test_the_solutions_are_not_where_sandboxed_code_may_read(venv):
    assert [file.relative_to(venv).parts[0] for file in venv.rglob("course.zip")] == ["share"]
    assert [file.relative_to(venv).parts[0] for file in venv.rglob("prepared.zip")] == ["share"]


def test_the_prepared_course_equals_one_that_is_built_now(distlab, venv, tmp_path):
    distlab(tmp_path, "init prepared --bare")
    archive = venv / "share/distlab/prepared.zip"
    hidden = archive.rename(tmp_path / archive.name)
    try:
        distlab(tmp_path, "init built --bare")
    finally:
        hidden.rename(archive)
    prepared, built = (files_below(tmp_path / n, tmp_path / n) for n in ("prepared", "built"))
    assert [path for path in prepared | built if prepared.get(path) != built.get(path)] == []


def test_the_commands_on_its_pages_are_valid_without_make(course):
    pages = {page: page.read_text() for page in course.rglob("*.md")}
    assert [page for page, text in pages.items() if MAKE.search(text)] == []
    commands = set(re.findall(r"`distlab (\w+) ([^`\n]*--lab[^`\n]*)`", "".join(pages.values())))
    assert len(commands) > 20
    for name, arguments in commands:
        command = program.get_command(click.Context(program), name)
        command.make_context(name, shlex.split(arguments))


def test_the_commands_that_a_failure_report_suggests_work(distlab, course):
    assert "to do" in distlab(course / "labs", "grade --lab 0 --part a", FAILED)
    report = distlab(course, "grade --lab 0 --promise RPC-S3 --solution mutant:no-table", FAILED)
    suggested = dict(re.findall(r"  distlab (\w+) (.*?)(?=  |$)", report, re.MULTILINE))
    assert "still broken" in distlab(course, f"replay {suggested['replay']}", FAILED)
    # play runs until Ctrl-C, and show takes the same ID.
    assert ".html" in distlab(course, f"show {suggested['play']}")
    assert "RPC-S3" in distlab(course, f"hint {suggested['hint']}")


def test_plain_pytest_runs_the_labs(venv, course):
    command = [venv / "bin/python", "-m", "pytest", "-k", "RPC-S3", "--solution=mutant:no-table"]
    done = subprocess.run(command, cwd=course, env=ENVIRONMENT, capture_output=True, text=True)
    assert "FAILED labs/lab0_rpc/client.py::0B::RPC-S3" in done.stdout
    assert "distlab replay --id" in done.stdout
    assert not list(venv.rglob("distlab/core/__pycache__/*pytest*")), "assertions were rewritten"


def test_the_other_student_commands_work(distlab, course):
    assert "passed" in distlab(course, "live --lab 0 --solution reference")
    assert "--solution reference" in distlab(course, "live --lab 0", FAILED)
    assert "submission.tar.gz" in distlab(course, "submit")
    assert re.search(r"ok +environment", distlab(course, "doctor"))
    assert "--lab 0" in distlab(course, "own", USAGE)
    assert "Question 1 of" in distlab(course, "warmup --lab 0")
    assert "checkout" in distlab(course, "gradescope", SETUP)


def test_a_course_file_is_written_from_a_plan(distlab, course):
    said = distlab(course, "course --plan raft --start 2027-01-11 --timezone Europe/Paris")
    (course / "course.toml").unlink()
    assert "Sun 2027-01-17 23:59 CET" in said


def test_the_handouts_are_served(venv, course):
    command = [venv / "bin/distlab", "docs"]
    with subprocess.Popen(
        command, cwd=course / "labs", env=ENVIRONMENT, stdout=subprocess.PIPE, text=True
    ) as server:
        try:
            address = next(filter(None, (re.search(r"http://\S+", x) for x in server.stdout)))[0]
            for _ in range(1200):
                assert server.poll() is None
                try:
                    with build_opener(ProxyHandler({})).open(
                        f"{address}labs/own-tests.html"
                    ) as page:
                        assert "<code>distlab own --lab 0" in page.read().decode()
                    return
                except OSError:
                    time.sleep(0.5)
            pytest.fail("the server never answered")
        finally:
            server.terminate()


def test_the_demo_runs_outside_a_course(distlab, tmp_path):
    said = distlab(tmp_path, "demo")
    assert "the live cluster survived" in said
    assert "distlab init" in said
    assert not list(tmp_path.iterdir())


def test_init_refuses_a_directory_that_is_not_empty(distlab, course, tmp_path):
    (tmp_path / "README.md").write_text("mine")
    assert "is not empty" in distlab(tmp_path, "init .", USAGE)
    assert "is a file" in distlab(tmp_path, "init README.md", USAGE)
    assert files_below(tmp_path, tmp_path) == {"README.md": b"mine"}
    assert "distlab update" in distlab(course, "init .", USAGE)


def test_update_brings_in_the_installed_course_and_keeps_work(distlab, venv, course):
    before, installed = files_below(course, course), files_below(venv, venv)
    mine = "labs/lab0_rpc/clocks.py"
    older = {
        ".course.json": b'{"style": "bare", "version": "0.1.9"}',
        "docs/start.md": b"old",
        mine: b"# old\n",
    }
    manifest = json.loads(before[".release.json"])
    for path, content in older.items():
        (course / path).write_bytes(content)
        manifest[path] = hashlib.sha256(content).hexdigest()
    (course / ".release.json").write_text(json.dumps(manifest))
    (course / mine).write_text("# my work\n")
    assert "run distlab update" in distlab(course, "doctor")
    assert "2 files brought up to date, 1 kept" in distlab(course, "update")
    after = files_below(course, course)
    assert b"-# my work" in after.pop(f".distlab/update/{mine}.1.diff")
    assert after == before | {
        mine: b"# my work\n",
        f".distlab/update/{mine}": before[mine],
    }
    assert files_below(venv, venv) == installed
