"""The stored results of untouched skeletons equal those of a real grading, and are used only in its place."""

import json
import shutil

import pytest
from msgspec.structs import replace

from distlab.course.publish.obscure import obscured
from distlab.course.publish.release import release_tree
from distlab.course.publish.skeleton import Style, derived_tree
from distlab.grade.solution import lab_names, load_lab, root
from distlab.grader.processes import result_cache, skeleton_results
from distlab.grader.processes.children import Children
from distlab.grader.processes.request import GradePart
from distlab.grader.processes.result_cache import ResultCache
from distlab.grader.processes.runner import Request, grade
from distlab.grader.processes.skeleton_results import file_of, read_results, with_skeleton_results
from tests.cli.test_commands import Toy, planted
from tests.grade.toygrader import reference

PROJECT = root()
LAB = "lab0_rpc"
REGENERATE = "run make regenerate, or if distlab changed, python -m distlab.grader.processes.skeleton_recorder"


def parts_of(report):
    return [replace(part, seconds=0.0) for lab in report.labs for part in lab.parts]


@pytest.mark.parametrize("name", lab_names())
def test_the_stored_results_are_those_of_a_real_grading(name, monkeypatch):
    assert len(read_results(PROJECT, name)) == len(load_lab(name).parts), REGENERATE
    real = parts_of(grade(Request(labs=(name,), defers=True)))
    monkeypatch.delattr(Children, "ask")
    assert parts_of(grade(Request(labs=(name,), defers=True), cache=ResultCache())) == real, (
        REGENERATE
    )


@pytest.fixture
def project(tmp_path):
    for top in ("labs", "grading", "solutions"):
        ignored = shutil.ignore_patterns("__pycache__")
        shutil.copytree(PROJECT / top / LAB, tmp_path / top / LAB, ignore=ignored)
    assert read_results(tmp_path, LAB), REGENERATE
    return tmp_path


@pytest.mark.parametrize(
    "path",
    [
        f"labs/{LAB}/framing.py",
        f"labs/{LAB}/protocol.py",
        f"labs/{LAB}/new.txt",
        f"grading/{LAB}/__init__.py",
        f"solutions/{LAB}/reference/server.py",
        f"grading/{LAB}/{skeleton_results.FILE}",
    ],
)
def test_an_edited_new_or_missing_file_invalidates_the_results(project, path):
    file = project / path
    existed = file.exists()
    with file.open("a") as opened:
        opened.write("\n")
    assert not read_results(project, LAB)
    file.unlink()
    assert bool(read_results(project, LAB)) != existed


def test_the_results_do_not_depend_on_the_readme(project):
    (project / f"labs/{LAB}/README.md").write_text("My notes\n")
    assert read_results(project, LAB)


def test_another_version_of_distlab_invalidates_the_results(project, monkeypatch):
    monkeypatch.setattr(skeleton_results, "__version__", "99")
    assert not read_results(project, LAB)


def test_other_options_and_withheld_solutions_need_a_real_grading(monkeypatch):
    lab, ask = load_lab(LAB), GradePart(LAB, "A")
    assert ResultCache().skeleton_result(lab, ask)
    assert not ResultCache(is_fresh=True).skeleton_result(lab, ask)
    for option in (
        {"isolation": "sealed"},
        {"solution": "reference"},
        {"prior": "own"},
        {"seed": 2},
        {"runs": 3},
        {"only": "RPC-S1"},
        {"schedule": "no faults"},
    ):
        assert not ResultCache().skeleton_result(lab, replace(ask, **option)), option
    monkeypatch.setattr(result_cache, "withheld_parts", lambda project: {"0B": object()})
    assert not ResultCache().skeleton_result(lab, ask)


def graded(toy, *options):
    """The report without times, and whether any part was graded for real."""
    shutil.rmtree(toy.root / ".distlab", ignore_errors=True)
    done = toy.run("grade", *options, DISTLAB_FRESH="0")
    assert not done.stderr
    text = (toy.root / ".distlab/last.json").read_text()
    report = json.loads(text, object_hook=lambda fields: fields | {"seconds": 0})
    return (done.returncode, report), (toy.root / ".distlab/cache").exists()


def test_a_release_with_other_points_reports_the_same_as_a_real_grading(tmp_path):
    for path, content in release_tree(PROJECT, 0).items():
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_bytes(content)
    course = 'name = "C"\n[[assignment]]\nid = "a"\nparts = ["0"]\ndue = 2120-01-01T00:00:00Z\npoints = 77\n'
    (tmp_path / "course.toml").write_text(course)
    toy = Toy(tmp_path)
    real, was_graded = graded(toy, "--fresh")
    assert was_graded
    assert graded(toy) == (real, False)
    shown = toy.run("grade", "--lab", "0", DISTLAB_FRESH="0").stdout
    assert "0/77" in shown


def test_a_module_without_blanks_counts_as_substituted_if_the_reference_is_packed(monkeypatch):
    lab = load_lab("lab5_streaming")
    ask = GradePart(lab.name, "E2")
    assert "pipeline" not in ResultCache().skeleton_result(lab, ask).substituted
    monkeypatch.setattr("distlab.grade.lab.text_of", lambda file: obscured(file.read_text()))
    assert "pipeline" in ResultCache().skeleton_result(lab, ask).substituted


def test_a_release_with_other_skeletons_has_no_stored_results():
    path = file_of(PROJECT, LAB).relative_to(PROJECT).as_posix()
    for style in Style:
        tree = {f"labs/{p}": c for p, c in derived_tree(PROJECT / "grading", style).items()}
        release = with_skeleton_results(PROJECT, [LAB], tree | {path: b"of the project"})
        assert (path in release) == (style is Style.GUIDED)


def test_the_skeleton_command_records_skeletons_but_not_edited_files(tmp_path):
    toy = planted(tmp_path, reference())
    assert toy.run("skeleton", "--lab", "9").returncode == 1
    assert not file_of(toy.root, "lab9_toy").exists()
    assert toy.run("skeleton", "--lab", "9", "--force").returncode == 0
    real, was_graded = graded(toy, "--fresh")
    assert was_graded
    assert graded(toy) == (real, False)
    toy.write(reference())
    (code, _), was_graded = graded(toy)
    assert (code, was_graded) == (0, True)


def test_a_change_to_a_server_outdates_no_result_but_one_to_a_grader_does(tmp_path):
    lab = "lab4_transactions"
    for top in ("grading", "labs", "solutions"):
        shutil.copytree(root() / top / lab, tmp_path / top / lab)
    (tmp_path / "grading" / lab / "playground/cluster.py").write_text("")
    assert read_results(tmp_path, lab)
    (tmp_path / "grading" / lab / "twophase/cluster.py").write_text("")
    assert not read_results(tmp_path, lab)
