"""Lab 7's reports point to the faulty file, even if its state differs from the reference's."""

import re
import shutil

import pytest

from distlab.grade.solution import root
from distlab.grader.failures.counterexample import trace_file
from distlab.grader.processes.runner import Request, grade
from distlab.grader.reports.diagnosis import places_of
from distlab.trace.files import read
from distlab.trace.story import story_of

pytestmark = pytest.mark.system

CORRECT = """        if object_id in self.pin_counts:
            self.local_copies[object_id].is_deleted = True
        else:
"""


def test_a_method_that_omits_a_step_implicates_its_file(tmp_path, monkeypatch):
    """Our methods cannot replace the alternative's one by one, so no experiment singles out a method."""
    shutil.copytree(root() / "labs", tmp_path / "labs")
    (tmp_path / "grading").symlink_to(root() / "grading")
    text = (root() / "solutions/lab7_tasks/alternative/objects.py").read_text()
    assert CORRECT in text
    faulty = text.replace(CORRECT, "        if object_id not in self.pin_counts:\n")
    (tmp_path / "labs/lab7_tasks/objects.py").write_text(faulty)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    (part,) = grade(Request(labs=("7",), part="B")).labs[0].parts
    (failure,) = [promise.broken for promise in part.promises if promise.broken]
    assert places_of(failure)[0].name == "labs/lab7_tasks/objects.py"


def failure_of(tmp_path, monkeypatch, lab, part, module, old, new):
    """Grade the alternative solution with one text replaced, and return its first failure and that failure's story."""
    shutil.copytree(root() / "labs", tmp_path / "labs")
    (tmp_path / "grading").symlink_to(root() / "grading")
    text = (root() / "solutions" / lab / "alternative" / module).read_text()
    assert old in text
    (tmp_path / "labs" / lab / module).write_text(text.replace(old, new))
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    (result,) = grade(Request(labs=(lab,), part=part, runs=0)).labs[0].parts
    failure = next(promise.broken for promise in result.promises if promise.broken)
    return failure, story_of(read(trace_file(failure.counterexample).read_bytes())[1])


def test_a_reply_after_a_release_is_told_with_the_students_own_state(tmp_path, monkeypatch):
    omitted = "        self.unanswered_requests.pop(request, None)\n"
    failure, story = failure_of(tmp_path, monkeypatch, "lab7_tasks", "A", "local.py", omitted, "")
    assert "after the request had been released" in failure.reason
    captions = " ".join(row.caption for row in story.rows)
    assert "receives get 1" in captions
    assert "the release of request 1" in captions
    fields = set(re.findall(r"self\.(\w+)", str(story.rows)))
    assert fields == {"unanswered_requests", "request_pins"}
    assert places_of(failure)[0].name == "labs/lab7_tasks/local.py"
