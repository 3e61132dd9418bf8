"""A report shows the faulty step, what repeats, and where a wrong value came from."""

import ast
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from benchmarks.graders import stories
from distlab.cli.views.story import story_lines
from distlab.core import Message, Node
from distlab.grade.limits.cpu_limit import Silence
from distlab.grade.unit_tests import next_input
from distlab.grader.failures import story
from distlab.grader.failures.cause.syntax import syntax_of
from distlab.grader.reports.result import Break, PartResult, PromiseResult, State
from distlab.grader.sandbox.copies import in_copy
from distlab.testing import ProtocolFailure, check_protocol
from distlab.trace.story import Row, Story
from tests.grader.test_story import story_of, text_of

ROOT = Path(__file__).parents[2]


def told(lab, bug):
    (found,) = in_copy(stories.of_lab, lab, "tuning", 1, f"^{bug}$")
    return found


def test_a_step_that_no_dependency_leads_to_is_shown_and_its_absence_is_measured(monkeypatch):
    assert told("1", "counts-reports").has_any
    monkeypatch.setattr(story._Telling, "_add_variety", lambda *_: None)
    assert not told("1", "counts-reports").has_any


def test_a_stuck_run_shows_what_repeats():
    text = text_of(in_copy(story_of, "1", "fetches-once"))
    assert re.search(r"handles its Retry timer\. \[\d\d\d similar steps", text)


@pytest.fixture
def report(tmp_path, monkeypatch):
    """A function that grades the reference's files of a lab as a student's, after some replacements."""
    for name in ("grading", "solutions"):
        (tmp_path / name).symlink_to(ROOT / name)
    shutil.copytree(ROOT / "labs", tmp_path / "labs")
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))

    def report(lab, edits, *options):
        for file, (old, new) in edits.items():
            text = (ROOT / "solutions" / lab / "reference" / file).read_text()
            assert old in text
            (tmp_path / "labs" / lab / file).write_text(text.replace(old, new))
        command = [sys.executable, "-m", "distlab", "grade", "--lab", lab, *options]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode == 1, done.stdout + done.stderr
        return done.stdout

    return report


@pytest.mark.system
def test_an_exception_in_provided_code_names_the_line_that_set_the_value(report):
    edit = "server.last_applied = ", "server.last_applied = 0 * "
    schedule = "a follower installs a snapshot and loses power"
    text = report("lab2_log", {"persistence.py": edit}, "--part", "d3", "--schedule", schedule)
    assert re.search(r"(?s)Value:\s+\S+persistence.py.*It set last_applied", text)


@pytest.mark.parametrize(
    ("body", "only_prints"),
    [
        ("if DEBUG: print(f'{node.now()}', str(text))", True),
        ("node.log.debug('raft', text)", True),
        ("sys.stderr.write(text)", True),
        ("print(text); node.send(peer, text)", False),
        ("print(node.queue.pop())", False),
        ("print(text); return text", False),
        ("print(text); node.last = text", False),
        ("print(text); node[text] = 1", False),
        ("if node.try_commit(): print(text)", False),
        ("node.save_fingerprint()", False),
        ("pass", False),
    ],
)
def test_a_function_that_only_prints_is_recognized(body, only_prints):
    (function,) = ast.parse(f"def helper(node, text):\n    {body}").body
    assert syntax_of(function).only_prints == only_prints


def test_the_prints_of_earlier_inputs_are_forgotten(monkeypatch):
    with Silence() as silence, monkeypatch.context() as patch:
        patch.setattr(sys, "stdout", silence)
        silence.write("earlier\n")
        next_input()
        silence.write("reported\n")
        assert silence.last_lines(5) == ["reported"]


def test_a_minimized_run_is_not_said_to_have_grown():
    size = "5 operations and 1 fault"
    assert not Break("", "", size=size, was="2 operations and 3 faults").original_size
    assert Break("", "", size=size, was="9 operations and 3 faults").original_size


def test_each_part_explains_the_failure_with_the_fewest_faults_first():
    sizes = ["0 faults", "2 faults", "0 faults, with 20% random loss", "11 faults"]
    failed = [PromiseResult("", "", 1, State.FAILED, broken=Break("", "", size=s)) for s in sizes]
    assert PartResult("A", "", (), tuple(reversed(failed))).easiest_first() == failed


class Vote(Message):
    pass


class Ballot:
    term = 0


class Voter(Node):
    ballot: Ballot

    def on_start(self):
        self.ballot = Ballot()
        self.ballot.term = 1
        self.send(self.address, Vote())

    def on_vote(self, vote: Vote):
        self.disk.append("new", vote)
        self.disk.sync("new")
        self.disk.append("other", vote)
        self.disk.sync("/")
        self.ballot.term += 1
        self.send(self.address, Vote())


def test_a_step_shows_the_change_inside_an_object_and_sums_up_the_disk(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    with pytest.raises(ProtocolFailure, match=r"self\.ballot\.term: 1 -> 2") as failure:
        check_protocol({"a": Voter}, always=[lambda nodes: nodes["a"].ballot.term < 3])
    assert "updates its disk" in str(failure.value)


def test_a_long_caption_leaves_room_for_the_change():
    row = Row(1, 0, "s1 writes a file, " * 500, ("self.term: 2 -> 1",), is_decisive=True)
    assert any("self.term: 2 -> 1" in line.plain for line in story_lines(Story(rows=(row,)), 80))
