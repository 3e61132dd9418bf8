"""Every stub of the first two routes has steps, and a bare course has none."""

import tomllib

import pytest

from distlab.cli.views.explained import explained
from distlab.course.publish.merge import merged
from distlab.course.publish.release import release_tree
from distlab.course.publish.skeleton import Style, derive
from distlab.course.teaching.steps import Stub, stubs_of, unwritten_functions
from distlab.grade.project.layout import lab_names, lab_number, root, solutions_folder
from distlab.grade.project.markers import blocks
from distlab.grade.solution import load_definition
from distlab.grader.reports.result import PartResult

STUBS = [stub for lab in lab_names() for stub in stubs_of(lab)]


def test_every_part_of_the_first_afternoon_and_the_core_path_has_steps():
    route = tomllib.loads((root() / "src/distlab/course/teaching/route.toml").read_text())
    stages = [stage for track in route["track"][:2] for stage in track["stages"]]
    parts = {part for stage in stages for part in stage["parts"]}
    assert parts <= {f"{lab_number(stub.lab)}{stub.part}" for stub in STUBS}


@pytest.mark.parametrize(("lab", "part"), sorted({(stub.lab, stub.part) for stub in STUBS}))
def test_the_steps_of_a_part_name_exactly_its_stubs(lab, part, tmp_path):
    names = set()
    for file in solutions_folder(lab).glob("reference/*.py"):
        source = file.read_text()
        parts = {block.part for block in blocks(source)}
        if part in parts:
            (tmp_path / file.name).write_text(derive(source, solved=parts - {part}))
            names |= unwritten_functions(tmp_path / file.name)
    assert names == {stub.name for stub in stubs_of(lab) if stub.part == part}


def test_only_a_guided_skeleton_points_to_its_steps():
    # A free design begins with an almost empty file, whose functions its steps do not follow.
    guided = (one for one in STUBS if not load_definition(one.lab).part(one.part).has_free_design)
    for lab, module in {(stub.lab, stub.module) for stub in guided}:
        source = (solutions_folder(lab) / "reference" / f"{module}.py").read_text()
        assert "make hint" in derive(source), module
        assert "make hint" not in derive(source, style=Style.BARE), module


def test_a_bare_release_has_no_steps():
    step = STUBS[0].steps[0].encode()
    assert step in (root() / "grading/lab0_rpc/steps.toml").read_bytes()
    tree = release_tree(root(), 0, Style.BARE)
    assert [path for path, content in tree.items() if step in content] == []


def test_the_workbench_opens_steps_one_at_a_time():
    stub = Stub("lab0_rpc", "A", "framing.seal", ("Check `a < b`.", "Return."))
    html = explained(PartResult("A", "", (), ()), stubs=[stub])
    assert "<code>a &lt; b</code>.</p><details><summary>Hint 2 of 2</summary>" in html


def test_rewording_a_todo_does_not_conflict_with_the_code_that_replaced_it():
    old = b"class Valve:\n    inputs: int\n    # TODO 5B1: declare a list\n"
    mine = b"class Valve:\n    inputs: int\n    marks: list\n"
    assert merged("valve.py", old, mine, old.replace(b"a list", b"the state")) == mine


def test_a_placeholder_in_single_quotes_can_be_reworded():
    old = b"def f():\n    raise NotImplementedError('0B: report \"unknown\"')\n"
    mine = b"def f():\n    return 1\n"
    assert merged("client.py", old, mine, old.replace(b"report", b"return")) == mine
