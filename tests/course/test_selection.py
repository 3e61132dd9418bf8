"""A release has only the files of its assignments, and grades them as a release with all files does."""

import json
import re
import shutil
import subprocess
import sys
from datetime import date
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest

from distlab.course.assignments.document import CourseFileError
from distlab.course.assignments.loading import parse_course
from distlab.course.assignments.plan import PLANS, plan_text
from distlab.course.publish.edition import Edition
from distlab.course.publish.release import release_tree
from distlab.course.publish.release_checks import checks
from distlab.course.publish.skeleton import derived_tree
from distlab.course.selection.code import graders_of, parts_named, selected_files
from distlab.course.selection.editors import SETTINGS, with_narrow_search
from distlab.course.updates.delivery import deliver
from distlab.grade.loading.offered import NotSelected
from distlab.grade.project.layout import lab_names
from distlab.grade.project.released import SELECTION, DamagedRelease
from distlab.grade.solution import load_definition
from distlab.grader.processes.runner import parts_of
from distlab.grader.reports.exports import from_json
from tests.command_line import output_of, run_distlab
from tests.course.test_release import PROJECT, lay_out
from tests.course.test_weeks import fill_in
from tests.course.test_withheld_solutions import course_text, edition_of
from tests.sizes import size

PLAN = "mapreduce-raft"


def files_for(*names):
    chosen = parts_named(names, PROJECT)
    skeletons = derived_tree(PROJECT / "grading", labs=graders_of(PROJECT, [chosen[0][0].name]))
    return set(selected_files(PROJECT, chosen, skeletons))


def test_raft_needs_twelve_modules_and_its_client():
    modules = "election machine members persistence quorum raft raft_log raft_state reads "
    modules += "replication snapshots store kv_client"
    assert files_for("2D1", "2D2", "2D3") == {f"lab2_log/{name}.py" for name in modules.split()}


def test_a_provided_file_that_only_the_handout_names_is_released():
    assert "lab0_rpc/front.py" in files_for("0B")
    assert "lab0_rpc/clocks.py" not in files_for("0B")


def test_a_part_gets_the_node_with_which_the_grader_runs_it():
    managers = {path for path in files_for("3D") if path.endswith("_manager.py")}
    assert managers == {"lab3_scheduler/packing_manager.py"}


def test_a_part_gets_the_files_that_it_imports_from_an_earlier_lab():
    assert "lab1_mapreduce/tasks.py" in files_for("3A")
    assert "lab1_mapreduce/master.py" not in files_for("3A")


@pytest.mark.parametrize(
    ("lab", "used"),
    [("lab14_sockets", []), ("lab2_log", []), ("lab9_store", ["lab2_log", "lab6_coordination"])],
)
def test_no_grader_is_released_because_of_its_number(lab, used):
    assert graders_of(PROJECT, [lab]) == [*used, lab]


def test_an_earlier_release_and_the_course_file_decide_what_is_selected(tmp_path):
    edition = edition_of("2D1 2D2")
    assert edition.selection(tmp_path) == {"2D1", "2D2"}
    (tmp_path / "labs").mkdir()
    assert edition.selection(tmp_path) is None
    (tmp_path / "grading").mkdir()
    (tmp_path / SELECTION).write_text('["0A"]')
    assert edition.selection(tmp_path) == {"0A", "2D1", "2D2"}
    edition.course = parse_course('files = "all"\n' + course_text("2D1 2D2"))
    assert edition.selection(tmp_path) is None
    with pytest.raises(CourseFileError, match='files = "all"'):
        parse_course('files = "every"\n' + course_text("2D1"))


def test_a_selection_hides_other_labs_and_parts(tmp_path, monkeypatch):
    lab = load_definition("2")
    for name in ("lab0_rpc", "lab2_log"):
        (tmp_path / "grading" / name).mkdir(parents=True)
        (tmp_path / "grading" / name / "__init__.py").touch()
    (tmp_path / SELECTION).write_text('["2D1", "2D2"]')
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    assert lab_names() == ["lab2_log"]
    for wanted in ("", "d", "2"):
        assert [part.code for part in parts_of(lab, wanted)] == ["D1", "D2"]
    with pytest.raises(NotSelected, match=r"distlab init \. --part 2G1"):
        parts_of(lab, "g1")
    (tmp_path / "labs/lab2_log").mkdir(parents=True)
    (tmp_path / "labs/lab2_log/assignors.py").touch()
    with pytest.raises(NotSelected):
        parts_of(lab, "g1")
    shutil.copytree(PROJECT / "docs/labs", tmp_path / "docs/labs")
    assert [part.code for part in parts_of(lab, "g1")] == ["G1"]
    (tmp_path / SELECTION).write_text("{")
    with pytest.raises(DamagedRelease):
        lab_names()


def test_an_update_to_a_selection_removes_nothing_of_the_other_parts(tmp_path):
    shared = ["labs/lab2_log/raft.py", "grading/lab2_log/__init__.py"]
    others = ["labs/lab2_log/broker.py", "grading/lab0_rpc/__init__.py", "docs/labs/lab0.md"]
    obsolete = ["grading/lab2_log/old.py", "src/distlab/old.py"]
    deliver(dict.fromkeys([*shared, *others, *obsolete], b"old = 1\n"), tmp_path)
    for _ in range(2):
        deliver(dict.fromkeys(shared, b"new = 1\n") | {SELECTION: b'["2D1"]'}, tmp_path)
        assert [path for path in (*others, *obsolete) if (tmp_path / path).exists()] == others
    deliver(dict.fromkeys([*shared, *others], b"all = 1\n"), tmp_path)
    assert {(tmp_path / path).read_bytes() for path in others} == {b"all = 1\n"}


def test_settings_with_a_comment_are_released_as_they_are():
    assert with_narrow_search(mine := b"// mine\n{}")[SETTINGS] == mine
    assert json.loads(with_narrow_search(b'{"a": 1}')[SETTINGS]).keys() == {"a", "search.exclude"}


# -- real releases ----------------------------------------------------------------------------------------------------


def editions(plan):
    course = parse_course(text := plan_text(plan, date(2100, 2, 1), ZoneInfo("UTC")))
    return [Edition(PROJECT, course, each, text=text.encode()) for each in course.assignments]


def small_release(edition, folder):
    selection = edition.selection(folder)
    tree = release_tree(PROJECT, edition.through, edition=edition, selection=selection)
    lay_out(tree, folder)
    return tree


def verdicts(project, names):
    options = ["--jobs=1", "--runs=1", f"--export=json:{project / 'result.json'}"]
    done = run_distlab(project, "grade", f"--part={','.join(names)}", *options)
    assert done.returncode in (0, 1), done.stdout + done.stderr
    return {
        lab.name_of(part): (
            part.digest,
            [each.state for each in (*part.promises, *(part.steps or ()))],
        )
        for lab in from_json((project / "result.json").read_bytes()).labs
        for part in lab.parts
    }


@pytest.mark.system
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("plan", size([PLAN], PLANS))
def test_each_release_of_a_plan_is_sound_and_grades_like_a_whole_one(plan, tmp_path):
    wanted = editions(plan)[size(slice(1, 2), slice(None))]
    whole = tmp_path / "whole"
    lay_out(release_tree(PROJECT, max(each.through for each in wanted), edition=wanted[-1]), whole)
    for edition in wanted:
        current = edition.assignments[-1]
        tree = small_release(edition, small := tmp_path / current.id)
        with checks(PROJECT, small, tree, edition) as results:
            assert {claim: wrong for claim, wrong in results if wrong} == {}, current.id
        for project in (small, whole):
            fill_in(project, {name for each in edition.assignments for name in each.parts})
        names = current.parts[: size(1, None)]
        assert verdicts(small, names) == verdicts(whole, names), current.id
        shutil.rmtree(small)


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    """The last release of the plan has the files and pages of all its assignments."""
    small_release(editions(PLAN)[-1], folder := tmp_path_factory.mktemp("release"))
    return folder


@pytest.mark.system
def test_the_entry_pages_are_the_courses_own(release):
    assert sorted(path.name for path in (release / "labs").iterdir()) == [
        "lab1_mapreduce",
        "lab2_log",
        "tutorial",
    ]
    readme = (release / "README.md").read_text()
    assert readme.startswith(f"# {editions(PLAN)[-1].course.name}\n")
    assert "make submit ASSIGNMENT=hw3" in readme
    assert "make demo" not in readme
    assert "2A" not in (release / "labs/lab2_log/README.md").read_text()
    assert json.loads((release / ".vscode/settings.json").read_text())["search.exclude"]["grading"]
    for page in (release / "README.md", *release.glob("labs/*/README.md")):
        for target in re.findall(r"\]\(([^#)]+)", page.read_text()):
            assert (page.parent / target).exists(), (page, target)
    assert "Self-study route" not in (release / "docs/labs/lab1.md").read_text()
    assert "Continue with [part 1A]" in (release / "docs/tutorial.md").read_text()
    assert "make play LAB=1 PART=a" in output_of(release, "play")
    assert "Question 4 of 4" in output_of(release, "warmup", "--lab=2")
    assert "lab1_mapreduce" in output_of(release, "hint")
    for command in ("grade", "hint"):
        assert "in no assignment" in run_distlab(release, command, "--lab=2", "--part=a").stderr


@pytest.mark.system
def test_pyright_resolves_every_import(release, monkeypatch):
    pytest.importorskip("pyright")
    monkeypatch.setenv("PYRIGHT_PYTHON_IGNORE_WARNINGS", "1")  # do not look for a newer version
    command = [sys.executable, "-m", "pyright", "--outputjson", "--pythonpath", sys.executable]
    done = subprocess.run([*command, "labs"], cwd=release, capture_output=True, check=False)
    found = json.loads(done.stdout)
    assert found["summary"]["filesAnalyzed"] == len(list(release.glob("labs/**/*.py")))
    unresolved = ("reportMissingImports", "reportAttributeAccessIssue", "reportMissingModuleSource")
    assert [each for each in found["generalDiagnostics"] if each.get("rule") in unresolved] == []


@pytest.mark.system
@pytest.mark.timeout(900)
def test_init_adds_parts_without_touching_the_students_work(tmp_path: Path):
    mine = tmp_path / "mine"
    output_of(tmp_path, "init", str(mine), "--part=2d1")
    assert sorted(path.name for path in (mine / "labs").iterdir()) == ["lab2_log", "tutorial"]
    work = mine / "labs/lab2_log/election.py"
    work.write_text(edited := work.read_text() + "\nMINE = 1\n")
    assert "Added 0B, 0A." in output_of(tmp_path, "init", str(mine), "--track=first")
    output_of(mine, "update")
    assert work.read_text() == edited
    assert "distlab grade --lab 0 --part b" in (mine / "README.md").read_text()
    assert "0 of 7 steps" in output_of(mine, "grade", "--lab=0", code=1)
    for option in (
        "--plan=none",
        "--track=none",
        "--part=d1",
        "--part=2z",
        "--part=99",
    ):
        output_of(tmp_path, "init", str(tmp_path / "other"), option, code=2)
    assert not (tmp_path / "other").exists()
