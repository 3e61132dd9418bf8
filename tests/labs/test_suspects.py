"""Reports name faulty functions in programs that are written differently from the reference."""

import shutil

import pytest

from distlab.grade.solution import root
from distlab.grader.processes.runner import Request, grade

pytestmark = pytest.mark.system


@pytest.fixture
def cause_with(tmp_path, monkeypatch):
    """A function that grades the alternative solution with some texts replaced, and returns the first cause."""

    def cause_with(lab, part, module, edits, isolation="plain", base="alternative", field="cause"):
        shutil.copytree(root() / "labs", tmp_path / "labs")
        for name in ("grading", "solutions"):
            (tmp_path / name).symlink_to(root() / name)
        text = (root() / "solutions" / lab / base / module).read_text()
        for old, new in edits.items():
            assert old in text
            text = text.replace(old, new)
        (tmp_path / "labs" / lab / module).write_text(text)
        monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
        request = Request(labs=(lab,), part=part, runs=0, isolation=isolation)
        (result,) = grade(request).labs[0].parts
        return next(getattr(promise.broken, field) for promise in result.promises if promise.broken)

    return cause_with


@pytest.mark.parametrize("isolation", ["plain", "sealed"])
def test_the_handler_of_a_late_acknowledgement_is_the_first_suspect(cause_with, isolation):
    edits = {"theirs.merged(self.entries.get(theirs.key, theirs)) == theirs": "ticket is None"}
    cause = cause_with("lab10_leaderless", "D", "versions.py", edits, isolation)
    place, note = next(each for each in cause.noted() if each[0].function)
    assert place.function == "on_holding"
    assert "reply to an old Offer" in note


def test_a_correct_helper_is_not_named_with_the_caller_that_omits_its_sync(cause_with):
    edits = {"sync(*written, TABLES)": "sync(*written * (merge is minor_merge), TABLES)"}
    cause = cause_with("lab9_store", "B", "merges.py", edits)
    assert [place.function for place in cause.places] == ["run_merge"]


def test_the_handler_is_the_function_to_which_a_method_passes_the_event(cause_with):
    edits = {"server.voted_for in (None, sender)": "True"}
    found = cause_with("lab2_log", "D1", "election.py", edits, "sealed", "reference", "decisive")
    assert (found[0].file, found[0].function) == ("labs/lab2_log/election.py", "on_request_vote")
