"""A draft lab is graded only by name and is never published, and labs are ordered by number."""

import io
import shutil
import subprocess
import sys
import zipfile

import pytest

from distlab.cli.program import run
from distlab.cli.targets import chosen
from distlab.course.publish.release import FILES, release_tree
from distlab.grade.solution import NoSuchThing, find_lab_name, lab_names, root
from tests.grade.toygrader import TOY, reference
from tools import build_backend
from tools.site_pages import Pages

PROJECT = root()


def add_lab(project, number, *, is_draft=False):
    """Add a solved copy of the toy lab, which has one part, without its second solution."""
    name = f"lab{number}_toy"
    for top in ("grading", "labs"):
        ignored = shutil.ignore_patterns("alternative", "__pycache__", "own_test.py")
        shutil.copytree(TOY / top / "lab9_toy", project / top / name, ignore=ignored)
    (project / "labs" / name / "keeper.py").write_text(reference())
    for file in project.glob(f"*/{name}/**/*.py"):
        text = file.read_text().replace("lab9_toy", name)
        file.write_text(text.replace("number=9", f"number={number}"))
    (project / "docs/labs").mkdir(parents=True, exist_ok=True)
    (project / f"docs/labs/lab{number}.md").write_text(f"# Lab {number}\n")
    if is_draft:
        (project / "grading" / name / "DRAFT").touch()


@pytest.fixture
def project(tmp_path, monkeypatch):
    """A project with labs 2 and 10, and the draft lab 1."""
    for number in (1, 2, 10):
        add_lab(tmp_path, number, is_draft=number == 1)
    rows = "".join(f"- [Lab {number}](lab{number}.md)\n" for number in (1, 2, 10))
    (tmp_path / "docs/labs/index.md").write_text(rows)
    for name in (*FILES, "mkdocs.yml"):
        shutil.copy(PROJECT / name, tmp_path)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    return tmp_path


def output(*arguments):
    done = subprocess.run([sys.executable, *arguments], capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_labs_are_ordered_by_number(project):
    assert lab_names() == ["lab2_toy", "lab10_toy"]
    assert lab_names(with_drafts=True) == ["lab1_toy", "lab2_toy", "lab10_toy"]
    request = chosen("", "10a,2a", "", 1, "own", "reference")
    assert (request.labs, request.part) == (("lab2_toy", "lab10_toy"), "2a,10a")


def test_lab_1_is_not_a_prefix_of_lab_10(project):
    assert chosen("1", "", "", 1, "own", "reference").labs == ("lab1_toy",)
    assert chosen("10a", "", "", 1, "own", "reference").labs == ("lab10_toy",)
    shutil.rmtree(project / "grading/lab1_toy")
    with pytest.raises(NoSuchThing):
        find_lab_name("1")


@pytest.mark.system
def test_a_draft_is_graded_only_by_name(project):
    everything = output("-m", "distlab", "grade", "--runs", "2")
    assert "lab1 " not in everything
    assert everything.index("lab2 ") < everything.index("lab10 ")
    assert "10/10" in output("-m", "distlab", "grade", "--lab", "1", "--runs", "2")


@pytest.mark.system
def test_pytest_collects_a_draft_only_by_name(project):
    (project / "pyproject.toml").unlink()
    collected = output("-m", "pytest", "--collect-only", "-q", "labs")
    assert ("lab1_toy" in collected, "lab10_toy" in collected) == (False, True)
    assert "lab1_toy" in output("-m", "pytest", "--collect-only", "-q", "labs/lab1_toy")


def test_a_release_has_no_draft(project):
    tree = release_tree(project, 10)
    assert {"labs/lab10_toy/keeper.py", "docs/labs/lab10.md"} <= tree.keys()
    assert [path for path in tree if "lab1_" in path or "lab1." in path] == []
    assert tree["docs/labs/index.md"] == b"- [Lab 2](lab2.md)\n- [Lab 10](lab10.md)\n"


def test_a_release_through_a_missing_lab_names_all_labs(project, capsys):
    assert run(["release", "--through", "9", "--out", "out"]) == 2
    assert "there is no lab 9; there are lab2_toy, lab10_toy" in capsys.readouterr().err


def test_the_wheel_has_no_draft(project):
    names = zipfile.ZipFile(io.BytesIO(build_backend._course_archive())).namelist()
    assert {"grading/lab10_toy/__init__.py", "docs/labs/lab10.md"} <= {*names}
    assert [name for name in names if "lab1_" in name or "lab1." in name] == []


@pytest.mark.parametrize("is_preview", [False, True])
def test_only_a_preview_of_the_site_has_a_draft(project, monkeypatch, is_preview):
    monkeypatch.setenv("DISTLAB_DRAFTS", str(int(is_preview)))
    Pages(project / "docs", project / "pages").refresh()
    assert (project / "pages/labs/lab10.md").exists()
    assert (project / "pages/labs/lab1.md").exists() == is_preview
    assert ("Lab 1]" in (project / "pages/labs/index.md").read_text()) == is_preview


@pytest.mark.system
def test_the_checklist_names_what_a_draft_lacks(project):
    code = f"import sys; sys.path.append({str(PROJECT)!r}); from tests.labs.checklist import lacks; print(lacks('1'))"
    missing = output("-c", code)
    for item in ("a second solution", "a live run", "a narrator of part A", "warm-up", "README.md"):
        assert item in missing
    assert "docs/labs/lab1.md" not in missing
