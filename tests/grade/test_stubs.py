"""A part is written when its own stubs are gone, and a live run suits the parts that are."""

import ast
import re
import shutil

import pytest

from distlab.cli.views.live_parts import whose_code
from distlab.grade.loading.live_coverage import LiveRuns
from distlab.grade.project.stubs import ANY_PART, parts_with_stubs
from distlab.grade.solution import lab_names, layers_of, load_definition, load_whole, unwritten
from tests.half_finished import project_with


@pytest.mark.parametrize(
    ("body", "parts"),
    [
        ('raise NotImplementedError("3E1: step down")', {"E1"}),
        ("if x:\n  raise NotImplementedError(\n'10A'\n)", {"A"}),
        ('raise NotImplementedError("Later")', {ANY_PART}),
        ('raise NotImplementedError("1C: retry")\n (', {"C"}),
        ('pass  # raise NotImplementedError("3A: start")', set()),
        ('return 1\n raise NotImplementedError("3A: start")', set()),
        ('if x:\n  raise NotImplementedError(f"unknown operation {x}")', set()),
    ],
)
@pytest.mark.parametrize(("encoding", "newline"), [("utf-8", "\n"), ("utf-8-sig", "\r\n")])
def test_only_stubs_that_can_run_count(tmp_path, body, parts, encoding, newline):
    (tmp_path / "a.py").write_text(f"def f(x):\n {body}\n", encoding, newline=newline)
    assert parts_with_stubs(tmp_path / "a.py") == parts


@pytest.mark.parametrize("name", lab_names())
def test_no_part_of_a_skeleton_is_written(name):
    lab = load_definition(name)
    assert unwritten(lab) == list(lab.parts)


@pytest.fixture
def solve(tmp_path, monkeypatch):
    def solve(*parts):
        lab = load_definition(parts[0][0])
        monkeypatch.setenv("DISTLAB_ROOT", str(project_with(tmp_path, parts)))
        return lab

    return solve


def test_prior_own_uses_a_part_whose_files_have_stubs_that_are_not_reached(solve):
    lab = solve("3A")
    assert lab.part("A") not in unwritten(lab)
    pins = layers_of(lab, lab.part("F"), "own", "own").pins
    assert "leadership" in pins
    assert pins.keys().isdisjoint(lab.part("A").modules)


def test_prior_own_replaces_a_part_whose_files_have_stubs_that_are_reached(solve):
    lab = solve("1B")
    assert layers_of(lab, lab.part("D"), "own", "own").pins.keys() >= set(lab.part("B").modules)


@pytest.mark.parametrize(
    ("parts", "has_input", "option"),
    [
        (["1B"], True, "b"),
        (["1B", "1C"], False, ""),
        (["2D1"], False, "d"),
        (["3A"], False, "a"),
        (["3A"], True, ""),
        (["3A", "3E1"], False, ""),
    ],
)
def test_the_default_run_exercises_the_students_code(solve, parts, has_input, option):
    runs = LiveRuns(solve(*parts))
    assert runs.options[runs.default(has_input=has_input)] == option


def test_a_run_names_the_parts_that_it_leaves_out(solve):
    lab = solve("3A", "3B", "3D")
    runs = LiveRuns(lab)
    loaded, replaced = load_whole(lab, "own", ignoring=runs.unreached_stubs(runs.whole))
    assert "reference" in loaded.module("node_manager").__file__
    lines = whose_code(runs, runs.whole, replaced)
    assert lines[0].startswith("your code in this run: 3B")
    assert lines[1:] == [
        "not written yet, so our solution is used: 3E1",
        "our solution also replaces your 3A, because this run needs 3E1 in the same files",
        "to run your 3A: make live LAB=3 PART=a",
        "no checked live run uses your 3D",
    ]


@pytest.mark.parametrize("name", lab_names())
def test_every_live_run_has_been_measured(name):
    runs = LiveRuns(load_definition(name))
    assert runs.coverage.runs.keys() == runs.options.keys(), "run make regenerate"


def remove_stubs(folder, part, later, leftover):
    """Rewrite the part's files without the stubs of a later part. ``leftover`` says what remains of that part."""
    shutil.copytree(folder, folder / "backup")
    unshared = set(later.modules) - set(part.modules)

    class Rewriter(ast.NodeTransformer):
        def visit_Raise(self, node):
            return ast.Pass() if "NotImplementedError" in ast.unparse(node) else node

        def visit_FunctionDef(self, node):
            is_stub = ast.unparse(node.body[-1]).startswith("raise NotImplementedError")
            return None if is_stub and leftover != "handlers" else self.generic_visit(node)

        def visit_ImportFrom(self, node):
            if leftover != "imports":
                node.names = [each for each in node.names if each.name not in unshared]
            return node if node.names else None

    for module in part.modules:
        file = folder / f"{module}.py"
        file.write_text(ast.unparse(Rewriter().visit(ast.parse(file.read_text()))))
    if leftover == "nothing":
        for module in unshared:
            (folder / f"{module}.py").unlink()


@pytest.mark.parametrize("leftover", ["nothing", "files", "imports", "handlers"])
@pytest.mark.parametrize(("first", "second"), [("3A", "3E1"), ("1B", "1C")])
def test_a_part_whose_stubs_were_removed_stays_unwritten(solve, tmp_path, first, second, leftover):
    lab = solve(first)
    part, later = lab.part(first[1:]), lab.part(second[1:])
    remove_stubs(tmp_path / "labs" / lab.name, part, later, leftover)
    assert [each for each in lab.parts if each not in unwritten(lab)] == [part]
    runs = LiveRuns(lab)
    assert runs.own_parts(runs.whole) == []
    assert runs.own_parts(runs.default(has_input=False)) == [part]


@pytest.mark.parametrize("name", ["1C", "3E1"])
def test_a_part_that_ignores_its_own_files_is_written(solve, tmp_path, name):
    lab = solve(name, {"1C": "1B", "3E1": "3A"}[name])
    part, folder = lab.part(name[1:]), tmp_path / "labs" / lab.name
    for module in part.modules[:2]:
        (folder / f"{module}.py").rename(folder / f"my_{module}.py")
        for file in folder.glob("*.py"):
            file.write_text(re.sub(rf"\b{module}\b", f"my_{module}", file.read_text()))
        (folder / f"{module}.py").write_text(f"raise NotImplementedError('{name}: write this')")
    assert part not in unwritten(lab)
