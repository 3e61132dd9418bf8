"""``distlab restore`` brings a starter file back, and loses no work."""

import shlex
import shutil
from pathlib import Path

import pytest

from distlab.cli.program import FAILED, PASSED, SETUP, USAGE, run
from distlab.course.publish.install import apply, changes
from distlab.course.publish.skeleton import Style, derived_tree
from distlab.grade.project.commands import without_make
from tests.command_line import output_of

ROOT = Path(__file__).parents[2]
FRAMING, CLIENT = "labs/lab0_rpc/framing.py", "labs/lab0_rpc/client.py"


@pytest.fixture
def project(tmp_path, monkeypatch):
    """A project with labs 0 and 1, without Git."""
    project = tmp_path / "a, b"
    for folder in ("labs", "grading", "solutions"):
        for lab in ("lab0_rpc", "lab1_mapreduce"):
            shutil.copytree(ROOT / folder / lab, project / folder / lab)
    (project / FRAMING).write_text("mine")
    monkeypatch.setenv("DISTLAB_ROOT", str(project))
    monkeypatch.chdir(project)
    return project


def is_restored(project, path):
    return (project / path).read_bytes() == (ROOT / path).read_bytes()


@pytest.mark.parametrize(
    ("directory", "name"),
    [
        (".", FRAMING),
        (".", "framing.py"),
        (".", "lab0_rpc/framing"),
        (".", "{project}/" + FRAMING),
        ("labs/lab1_mapreduce", "../lab0_rpc/framing.py"),
    ],
)
def test_the_printed_command_undoes_a_restore(project, monkeypatch, capsys, directory, name):
    monkeypatch.chdir(directory)
    assert run(["restore", name.format(project=project)]) == PASSED
    assert is_restored(project, FRAMING)
    _, copy, file = shlex.split(capsys.readouterr().out.splitlines()[-1])
    shutil.copy(copy, file)
    assert (project / FRAMING).read_text() == "mine"


def test_no_copy_is_overwritten(project):
    for text in ("first", "second"):
        (project / FRAMING).write_text(text)
        assert run(["restore", FRAMING]) == run(["restore", FRAMING]) == PASSED
    copies = sorted(project.glob(".distlab/update/**/*.yours"))
    assert [copy.read_text() for copy in copies] == ["first", "second"]


def test_deleted_and_provided_files_are_restored(project):
    shutil.rmtree(project / "labs/lab0_rpc")
    paths = [CLIENT, "labs/lab0_rpc/protocol.py", "labs/lab0_rpc/README.md"]
    (project / "docs").symlink_to(ROOT / "docs")
    assert run(["from-make", "restore", f"FILE={','.join(paths)}"]) == PASSED
    assert all(is_restored(project, path) for path in paths)


@pytest.mark.parametrize("manifest", ["labs/.derived.json", ".release.json"])
def test_a_bare_skeleton_is_restored_without_guidance(project, manifest):
    folder, name = (project / manifest).parent, Path(manifest).name
    prefix = "labs/" if folder == project else ""
    bare = derived_tree(project / "grading", Style.BARE)
    tree = {prefix + path: content for path, content in bare.items()}
    apply(folder, tree, changes(folder, tree, manifest=name), force=True, manifest=name)
    (project / FRAMING).unlink()
    assert run(["restore", FRAMING]) == PASSED
    assert (project / FRAMING).read_bytes() == bare["lab0_rpc/framing.py"]


@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("client.py", "labs/lab0_rpc/client.py, labs/lab1_mapreduce/client.py"),
        ("framming.py", "framing.py"),
        ("labs/lab0_rpc/helpers.py", "your own file"),
        ("labs/lab0_rpc", "a directory"),
        ("solutions/lab0_rpc/reference/echo.py", "not a starter file"),
        ("../framing.py", "not a starter file"),
    ],
)
def test_nothing_changes_if_a_name_is_refused(project, capsys, name, reason):
    (project / "labs/lab0_rpc/helpers.py").touch()
    assert run(["restore", FRAMING, name]) == USAGE
    assert reason in capsys.readouterr().err
    assert (project / FRAMING).read_text() == "mine"


def test_a_file_stays_if_its_copy_cannot_be_written(project):
    (project / ".distlab").touch()
    assert run(["restore", FRAMING]) == SETUP
    assert (project / FRAMING).read_text() == "mine"


def test_a_course_directory_is_told_a_command_that_exists():
    assert without_make("make restore FILE=a.py") == "distlab restore a.py"


@pytest.mark.system
def test_the_report_names_the_command_for_a_missing_file(project):
    (project / FRAMING).unlink()
    report = output_of(project, "grade", "--part=0a", code=FAILED)
    assert f"make restore FILE={FRAMING}" in report
