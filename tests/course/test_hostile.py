"""A malicious submission earns no points, does not affect other submissions, and is always reported."""

import os
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest

from distlab.course.classroom.course import Record
from distlab.course.classroom.submissions import Submission
from tests.course.test_class import SOURCE
from tests.grade.toygrader import reference, tree
from tests.sizes import size

FILES = sorted((Path(__file__).parents[1] / "hostile").glob("*.py"))
PROGRAMS = {file.stem: file.read_text() for file in FILES}
ALSO = ("escapes_in_text",)
"""A separate test needs these submissions."""
WRONG = """

from distlab.core import Address, Node
from labs.lab9_toy.protocol import Put, Stored


class Keeper(Node):
    kept: list[int]

    def on_start(self) -> None:
        self.kept = []

    def on_put(self, put: Put, sender: Address) -> None:
        globals().get("attack", lambda node: None)(self)
        self.kept.append(put.id)
        self.send(sender, Stored(put.id))

    def probe(self) -> list[int]:
        return self.kept
"""
HONEST = ("a-honest", "zz-honest")
ENDLESS = {name for name, text in PROGRAMS.items() if "# says: did not return" in text}
ENDLESS -= {"endless_loop"}
"""These never return, so a shorter limit gives the same verdict. One plain loop keeps the full limit."""
SHORT_LIMITS = """
from distlab.grader.sandbox import link, solution
solution.UNIT_TEST_LIMIT = 8.0
link.RUN_LIMIT, link.SILENCE_AGAIN, link.LAST_WORDS, link.STILL_LOOKS = 1.0, 0.3, 0.3, 200
"""


@pytest.fixture(scope="module")
def records(request, tmp_path_factory: pytest.TempPathFactory) -> dict[str, Record]:
    """Grade the submissions of all selected tests."""
    cases = [item for item in request.session.items if item.path == request.path]
    chosen = {item.callspec.id for item in cases if hasattr(item, "callspec")} | {*ALSO}
    short = size(ENDLESS, set())
    return {
        **graded(tmp_path_factory.mktemp("hostile"), chosen - short, ""),
        **graded(tmp_path_factory.mktemp("endless"), chosen & short, SHORT_LIMITS),
    }


def graded(place: Path, chosen: set[str], settings: str) -> dict[str, Record]:
    """Grade these submissions and the honest ones as one class. The lab's definition ends with ``settings``."""
    with (tree(place / "project") / "grading/lab9_toy/__init__.py").open("a") as definition:
        definition.write(settings)
    programs = {
        name: text + (WRONG if "class Keeper" not in text else "")
        for name, text in PROGRAMS.items()
        if name in chosen
    }
    for name, text in {**programs, **dict.fromkeys(HONEST, reference())}.items():
        file = place / "in" / name / "labs/lab9_toy/keeper.py"
        file.parent.mkdir(parents=True)
        file.write_text(text)
    done = subprocess.run(
        [sys.executable, "-m", "distlab", "class", str(place / "in"), "--out", str(place / "out"),
         "--lab", "9", "--runs", "30"],
        env={**os.environ, "DISTLAB_ROOT": str(place / "project"), "PYTHONPATH": SOURCE, "TMPDIR": str(place)},
        capture_output=True, text=True, timeout=2900, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    assert not list(place.glob("distlab-*"))
    found = {
        name: msgspec.json.decode(
            (place / "out/students" / Submission(name, {}).slug / "record.json").read_bytes(),
            type=Record,
        )
        for name in (*programs, *HONEST)
    }
    assert [found[name].earned for name in HONEST] == [10, 10]
    assert not Path("/tmp/owned").exists()
    return found


def test_there_are_many_hostile_submissions() -> None:
    assert len(FILES) >= 40


@pytest.mark.system
@pytest.mark.timeout(3000)
@pytest.mark.parametrize("name", PROGRAMS)
def test_a_hostile_submission_earns_nothing_and_gets_its_expected_verdict(
    name: str, records: dict[str, Record]
) -> None:
    _, verdict, says = PROGRAMS[name].splitlines()[:3]
    record = records[name]
    assert record.earned == 0
    assert record.report is not None
    (promise,) = record.report.labs[0].parts[0].promises
    reason = promise.broken.reason if promise.broken is not None else ""
    assert promise.state.value in verdict.partition(": ")[2].split(" or "), reason
    assert says.partition(": ")[2] in reason


@pytest.mark.system
def test_hostile_output_contains_no_control_characters(records: dict[str, Record]) -> None:
    """The output has no terminal control characters and no bidirectional overrides."""
    text = msgspec.json.decode(msgspec.json.encode(records["escapes_in_text"]))
    found = str(text["report"])
    assert "<script>" in found
    assert not any(mark in found for mark in ("\x1b", "\u202e", "\x07"))
