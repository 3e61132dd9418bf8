"""Each lab's README lists its parts and files, and the grader names the first function only in an untouched part."""

import re
import shutil

import pytest
from msgspec.structs import replace

from distlab.cli.program import run
from distlab.course.publish.first_task import first_task, is_begun
from distlab.course.publish.lab_readme import with_readmes
from distlab.course.publish.skeleton import Style, derived_tree
from distlab.grade.project.layout import lab_names, lab_number, root
from distlab.grade.project.markers import blocks
from distlab.grader.processes.runner import Request, grade

pytestmark = pytest.mark.system

ROOT = root()


@pytest.mark.parametrize("lab", lab_names())
def test_a_readme_names_every_file_and_lists_each_stub_under_its_part(lab):
    folder = ROOT / "labs" / lab
    readme = (folder / "README.md").read_text()
    assert [file.name for file in folder.glob("*.py") if f"`{file.name}`" not in readme] == []
    edited = dict(re.findall(r"- \*\*(\w+): .*\n  - Edit (.*)", readme))
    for file in ROOT.glob(f"solutions/{lab}/reference/*.py"):
        for block in blocks(file.read_text()):
            assert f"`{file.name}`" in edited[f"{lab_number(lab)}{block.part}"]


@pytest.mark.parametrize("name", ["README.md", "readme.md"])
def test_a_provided_readme_is_kept(name):
    tree = {f"lab0_rpc/{name}": b"Our guide\n"}
    assert with_readmes(ROOT, tree) == tree


def test_a_lab_that_cannot_be_loaded_does_not_block_the_others():
    tree = with_readmes(ROOT, {"lab0_rpc/echo.py": b"", "lab99_new/node.py": b""})
    assert b"PART=a" in tree["lab0_rpc/README.md"]
    assert b"unfinished" in tree["lab99_new/README.md"]


@pytest.fixture
def labs(tmp_path, monkeypatch):
    for name in ("grading", "solutions"):
        (tmp_path / name).symlink_to(ROOT / name)
    shutil.copytree(ROOT / "labs/lab0_rpc", tmp_path / "labs/lab0_rpc")
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    return tmp_path / "labs"


@pytest.fixture(scope="module")
def part():
    return grade(Request(labs=("lab0_rpc",), part="A", defers=True)).labs[0].parts[0]


def test_the_report_and_the_hint_name_the_first_function(labs, capsys):
    run(["grade", "--lab", "0", "--part", "a"])
    assert "remainders" in capsys.readouterr().out
    run(["hint", "--lab", "0", "--part", "a"])
    assert "0A: remainders in" in capsys.readouterr().out


def test_bare_skeletons_have_the_same_readme_and_first_function(labs, part):
    tree = with_readmes(ROOT, derived_tree(ROOT / "grading", Style.BARE, ["lab0_rpc"]))
    assert tree["lab0_rpc/README.md"] == (labs / "lab0_rpc/README.md").read_bytes()
    for path, content in tree.items():
        (labs / path).write_bytes(content)
    task = first_task(part)
    assert (task.frames[0].function, task.text) == ("remainders", "0A")


@pytest.mark.parametrize("file", ["framing.py", "echo.py"])
def test_a_part_is_begun_once_any_stub_is_replaced(labs, part, file):
    assert not is_begun(part)
    edited = labs / "lab0_rpc" / file
    edited.write_text(edited.read_text().replace("raise NotImplementedError(", "print(", 1))
    assert is_begun(part)
    assert (first_task(part).frames[0].function == "remainders") == (file == "echo.py")


def test_a_part_with_a_syntax_error_has_no_next_task(labs, part):
    (labs / "lab0_rpc/echo.py").write_text("(")
    assert first_task(part) is None


def test_the_advice_to_write_another_part_has_priority(part):
    assert first_task(part)
    assert first_task(replace(part, warnings=("Write part 0B too: ...",))) is None
