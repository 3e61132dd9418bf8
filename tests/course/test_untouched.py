"""The overview runs no test of an untouched lab, and every other lab and report is graded."""

import json
import runpy
import shutil

import pytest

from distlab.cli.program import run
from distlab.course.publish import install, release
from distlab.course.publish.skeleton import Style, derived_tree
from distlab.course.updates import untouched
from distlab.course.updates.untouched import untouched_labs
from distlab.grade.solution import lab_names, root
from distlab.grader.processes.children import Children

ROOT, LAB = root(), "lab0_rpc"


def installed(folder, tree, manifest=install.MANIFEST):
    todo = install.changes(folder, tree, manifest=manifest)
    install.apply(folder, tree, todo, manifest=manifest)


def skeletons(style=Style.GUIDED):
    return derived_tree(ROOT / "grading", style, [LAB])


def is_untouched(project):
    return untouched_labs(project, [LAB]) == (LAB,)


@pytest.fixture
def project(tmp_path):
    installed(tmp_path / "labs", skeletons())
    assert is_untouched(tmp_path)
    return tmp_path


def test_every_lab_of_a_clone_is_untouched():
    assert list(untouched_labs(ROOT, lab_names())) == lab_names(), "run make regenerate"


@pytest.mark.parametrize("style", Style)
def test_a_lab_of_a_release_is_untouched(tmp_path, style):
    tree = {f"labs/{path}": content for path, content in skeletons(style).items()}
    installed(tmp_path, tree, release.MANIFEST)
    assert is_untouched(tmp_path)


@pytest.mark.parametrize("name", ["framing.py", "protocol.py", "helpers.py", "server/__init__.py"])
def test_an_edited_or_new_file_touches_the_lab(project, name):
    file = project / "labs" / LAB / name
    file.parent.mkdir(exist_ok=True)
    with file.open("a") as opened:
        opened.write("\n")
    assert not is_untouched(project)


def test_a_missing_file_touches_the_lab(project):
    (project / "labs" / LAB / "protocol.py").unlink()
    assert not is_untouched(project)


def test_line_endings_notes_and_caches_do_not_touch_the_lab(project):
    folder = project / "labs" / LAB
    for file in folder.glob("*.py"):
        file.write_bytes(file.read_bytes().replace(b"\n", b"\r\n"))
    (folder / "__pycache__").mkdir()
    for name in ("README.md", ".DS_Store", "__pycache__/echo.pyc"):
        (folder / name).write_text("mine")
    assert is_untouched(project)


@pytest.mark.parametrize("text", [None, "", "{}", "[1]", "<<<<<<< HEAD"])
def test_no_lab_is_untouched_without_a_valid_manifest(project, text):
    manifest = project / "labs" / install.MANIFEST
    manifest.unlink()
    if text is not None:
        manifest.write_text(text)
    assert not is_untouched(project)


def test_a_lab_that_was_installed_with_the_solution_of_a_part_is_graded(project):
    solved = (ROOT / "solutions" / LAB / "reference/clocks.py").read_bytes()
    installed(project / "labs", skeletons() | {f"{LAB}/clocks.py": solved})
    assert not is_untouched(project)


def test_a_lab_that_is_not_shipped_is_graded(project, monkeypatch):
    monkeypatch.setattr(untouched, "SHIPPED", ())
    assert not is_untouched(project)


def test_every_lab_is_graded_if_solutions_are_withheld(project):
    withheld = {"1A": {"assignment": "hw1", "due": "soon", "position": 0}}
    (project / "grading").mkdir()
    released = {"assignments": ["hw1"], "withheld": withheld}
    (project / "grading/released.json").write_text(json.dumps(released))
    assert not is_untouched(project)


@pytest.fixture
def course(project, monkeypatch):
    """Make the project current, with lab 0 as its only lab and with a file of an earlier release."""
    ignored = shutil.ignore_patterns("__pycache__")
    for top in ("grading", "solutions"):
        shutil.copytree(ROOT / top / LAB, project / top / LAB, ignore=ignored)
    (project / "grading" / LAB / "skeleton_results.jsonl").write_text('"0"\n{}\n')
    monkeypatch.setenv("DISTLAB_ROOT", str(project))
    monkeypatch.delenv("DISTLAB_FRESH")
    monkeypatch.chdir(project)
    return project


@pytest.mark.system
def test_the_overview_starts_no_child_and_prints_the_same_as_a_grading(course, monkeypatch, capsys):
    def overview(*options):
        code = run(["grade", *options])
        (lab,) = json.loads((course / ".distlab/last.json").read_text())["labs"]
        parts = [
            (part["modules"], [(p["code"], p["points"], p["state"]) for p in part["promises"]])
            for part in lab["parts"]
        ]
        return code, capsys.readouterr(), parts

    real = overview("--fresh")
    assert (course / ".distlab/cache").exists()
    shutil.rmtree(course / ".distlab")
    monkeypatch.delattr(Children, "ask")
    assert overview() == real


@pytest.mark.system
@pytest.mark.parametrize("options", [["--export", "json:report.json"], ["--part", "0a"]])
def test_a_report_and_the_page_of_a_part_come_from_a_grading(course, options):
    run(["grade", *options])
    assert "0A: compute the checksum" in (course / ".distlab/last.json").read_text()


@pytest.mark.filterwarnings("ignore:.* is deprecated")
def test_the_command_that_recorded_the_results_of_skeletons_still_runs(capsys):
    runpy.run_module("distlab.grader.processes.skeleton_recorder", run_name="__main__")
    assert "Nothing to record" in capsys.readouterr().out
