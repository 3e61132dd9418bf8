"""The similarity check flags copies of a solution or of another student's work, but not independent work."""

import ast
import re

import pytest

from distlab.course.classroom.similarity import with_copies_named
from distlab.course.classroom.submissions import Submission
from distlab.course.publish.obscure import obscured
from distlab.course.publish.skeleton import derive
from distlab.grade.solution import lab_names, root

PATH = "lab0_rpc/client.py"
OURS = (root() / "solutions/lab0_rpc/reference/client.py").read_text()
OTHER = (root() / "grading/lab2_log/given/kv_client.py").read_text()
THIRD = (root() / "grading/lab2_log/given/group_log.py").read_text()


def remarks(group="", **sources):
    found = [Submission(name, {PATH: text.encode()}, group=group) for name, text in sources.items()]
    named = with_copies_named(found, {"0B": {PATH}})
    return {one.name: one.remarks[0].partition(":")[0] for one in named if one.remarks}


def disguised(source):
    """Disguise a program by changing its names, comments, layout, method order and line endings."""
    tree = ast.parse(re.sub(r"self\.(\w+)", r"me.my_\1", obscured(source)))
    for node in tree.body:
        if isinstance(node, ast.ClassDef):
            node.body.reverse()
    return "\ufeff" + ast.unparse(tree).replace("\n", "\r\n")


def test_a_disguised_copy_of_the_solution_is_flagged():
    named = remarks(ada=obscured(OURS), bob=disguised(OURS), eve=OTHER)
    assert named == dict.fromkeys(("ada", "bob"), "much like one of distlab's own solutions")


def test_two_students_with_one_program_are_named_unless_they_are_a_group():
    sources = {"ada": OTHER, "bob": disguised(OTHER), "eve": THIRD}
    assert remarks(**sources) == {
        "ada": "much like the work of bob",
        "bob": "much like the work of ada",
    }
    assert not remarks(group="one", **sources)


@pytest.mark.parametrize(
    "text", [derive(OURS), "", "\0", "x = (\n", "  a\n b\n", "'''"], ids=range(6)
)
def test_skeletons_and_unparsable_files_are_not_flagged(text):
    assert not remarks(ada=text, bob=text)


def solution_of(lab, layer="reference"):
    return {file.name: file.read_text() for file in root().glob(f"solutions/{lab}/{layer}/*.py")}


def copied_modules(lab, sources):
    """Return our modules that the notes on a submission for ``lab`` name."""
    files = {f"{lab}/{name}": text.encode() for name, text in sources.items()}
    module = min(solution_of(lab))
    (one,) = with_copies_named([Submission("ada", files)], {"part": {f"{lab}/{module}"}})
    return set(re.findall(r"(\S+\.py) \d+%", " ".join(one.remarks)))


@pytest.mark.parametrize(
    ("source", "name"),
    [
        ("lab2_log/replication.py", "helper.py"),
        ("lab2_log/election.py", "kv.py"),
        ("lab10_leaderless/paxos.py", "kv.py"),
        ("lab13_design/kv.py", "helper.py"),
    ],
)
def test_a_copy_from_another_lab_or_in_another_file_is_flagged(source, name):
    lab, module = source.split("/")
    assert copied_modules("lab13_design", {name: disguised(solution_of(lab)[module])}) == {source}


@pytest.mark.parametrize("layer", ["reference", "alternative"])
def test_no_solution_counts_as_a_copy_from_another_lab(layer):
    for lab in lab_names():
        found = copied_modules(lab, solution_of(lab, layer))
        assert [module for module in found if not module.startswith(lab)] == [], lab


def test_the_skeletons_and_provided_files_of_another_lab_are_not_a_copy():
    sources = {file.name: file.read_text() for file in root().glob("labs/lab2_log/*.py")}
    assert copied_modules("lab13_design", sources) == set()
