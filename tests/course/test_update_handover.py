"""The code of the release that is being installed does the update."""

import pytest

from distlab.cli.program import PASSED, SETUP
from distlab.course.publish.release_pages import files_below
from distlab.grade.solution import root
from tests.course.test_update_safety import RELEASES, A, unpack, update

pytestmark = pytest.mark.system

MAIN = "src/distlab/__main__.py"


def code(main):
    """Return a release's source. Earlier releases depend on these paths, so they are spelled out."""
    empty = ("src/distlab/__init__.py", "src/distlab/course/updates/handover.py")
    return dict.fromkeys(empty, b"") | {MAIN: main.encode()}


@pytest.fixture
def own(tmp_path):
    return unpack(RELEASES[0], tmp_path / "own")


def release(own, files):
    return unpack(RELEASES[1] | files, own.with_name("new release"))


def test_todays_code_takes_over(own, capfd):
    source = files_below(root(), root() / "src")
    assert code("").keys() <= source.keys()
    path = "src/distlab/cli/student/update.py"
    source[path] = source[path].replace(b"brought up to date", b"installed by the new code")
    assert update(own, release(own, source)) == PASSED
    assert "installed by the new code" in capfd.readouterr().out
    assert (own / A).read_bytes() == RELEASES[1][A]


def test_edited_code_runs_only_on_request_and_gets_the_options(own, capfd):
    new = release(own, code(""))
    (new / MAIN).write_text("import sys\nprint(*sys.argv[1:])\nsys.exit('--help' not in sys.argv)")
    assert update(own, new) == SETUP
    assert update(own, new, "--edited") == 1
    assert capfd.readouterr().out == f"update --input {new} --edited\n"


@pytest.mark.parametrize(
    "files",
    [
        {},
        {"src/distlab/__init__.py": b"", MAIN: b""},
        code("import a_new_package") | {"requirements.lock": b"a_new_package\n"},
    ],
    ids=["no source", "older release", "new dependency"],
)
def test_the_installed_code_updates_if_the_release_cannot(own, files):
    assert update(own, release(own, files)) == PASSED
    assert (own / A).read_bytes() == RELEASES[1][A]


@pytest.mark.parametrize(
    ("main", "reason"),
    [
        ("def broken(", "does not start (SyntaxError"),
        ("import os, sys\nif '--help' not in sys.argv: os.kill(os.getpid(), 9)", "signal 9"),
    ],
)
def test_broken_code_is_not_installed(own, capfd, main, reason):
    before = files_below(own, own)
    assert update(own, release(own, code(main))) == SETUP
    (line,) = capfd.readouterr().err.splitlines()
    assert reason in line
    assert files_below(own, own) == before
