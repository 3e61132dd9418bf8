"""Solutions that are scripts, in a release."""

import json
import zlib

import pytest

from distlab.grade.lab import Edits
from distlab.grade.solution import load_definition, load_solution
from tests.course.test_leak_check import packs_of
from tests.course.test_withheld_solutions import SOLUTIONS, edition_of

LAB = "lab13_design"
PACK = f"grading/{LAB}/script.pack"


def unpacked(pack):
    return json.loads(zlib.decompress(pack)) if pack else {}


@pytest.mark.parametrize(
    ("published", "open_part", "is_included"),
    [("13A", "0A", True), ("13A", "2D2", False), ("13A", "13C", False), ("2D1", "13A", False)],
)
def test_the_script_and_its_bugs_wait_for_13a_and_for_raft(published, open_part, is_included):
    edition = edition_of(published, open_part, solutions=("hw1",))
    packs = packs_of(LAB, edition)
    bugs = unpacked(packs.get(f"grading/{LAB}/replication/mutants.pack"))
    found = PACK in packs, "threads.py" in bugs, bool(edition.readable_scripts([LAB]))
    assert found == (is_included,) * 3
    assert ("paxos.py" in bugs) == (published == "13A")
    assert ("13A" in edition._withheld_bugs) == (published != "13A")


def test_the_leak_check_recognizes_the_script():
    script = (SOLUTIONS / LAB / "script/kv.py").read_text()
    assert "13A" in edition_of("13A").secrets.in_text(script)


@pytest.mark.parametrize("pack", [PACK, "grading/lab14_sockets/reference.pack"])
def test_every_known_bug_applies_to_the_packed_script(pack):
    lab = load_definition(pack.split("/")[1])
    load_solution(lab, lab.parts[0], "reference")
    texts = unpacked(packs_of(lab.name, None)[pack])
    bugs = [bug for bug in lab.mutants() if isinstance(bug.by, Edits)]
    assert bugs
    for bug in bugs:
        compile(bug.by.applied_to(texts[f"{bug.replaces}.py"]), bug.name, "exec")
