"""A unit test's failure is reported as a run if possible, and otherwise with the step that went wrong."""

import re

import pytest

from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine import replayable
from distlab.grader.engine.grading import Grading
from distlab.grader.reports.sources import Source
from distlab.grader.sandbox.copies import in_copy
from tests.grader.test_telling_reports import report as report


@pytest.fixture(autouse=True)
def no_saved_runs(report):
    """Grade in the project that ``report`` prepares."""


def without_table(prefers_runs):
    lab = load_lab("0")
    part = lab.part("b")
    solution = load_solution(lab, part, "mutant:no-table")
    grading = Grading(lab, part, solution, runs=0, only="RPC-S5", prefers_runs=prefers_runs)
    (promise,) = grading.grade().promises
    return promise


def test_a_short_run_replaces_a_unit_test_and_leaves_the_points():
    test, run = in_copy(without_table, False), in_copy(without_table, True)
    assert (test.broken.source, run.broken.source) == (Source.UNIT_TEST, Source.SCHEDULE)
    assert run.broken.counterexample
    assert (run.state, run.earned) == (test.state, test.earned)


def test_without_a_short_run_the_unit_test_shows_the_call_that_failed(monkeypatch):
    monkeypatch.setattr(replayable, "SHORT_RUN", 0)
    broken = in_copy(without_table, True).broken
    assert broken.source is Source.UNIT_TEST
    assert f"   sends {broken.expected} to front" in broken.story
    assert f"   sends {broken.got} to front" in broken.story


@pytest.mark.system
def test_the_command_offers_to_play_the_run(report):
    options = "--part", "b", "--promise", "RPC-S5", "--solution", "mutant:no-table"
    assert re.search(r"play\b.*[0-9a-f]{6}", report("lab0_rpc", {}, *options))


def with_a_window_that_slides_back():
    lab = load_lab("0")
    part = lab.part("b")
    solution = load_solution(lab, part, "mutant:window-slides-back")
    return Grading(lab, part, solution, runs=0, only="RPC-S3").grade().promises[0].broken


def test_a_probe_that_only_reads_the_result_is_not_blamed():
    broken = in_copy(with_a_window_that_slides_back)
    assert broken.story
    assert "probe" not in [frame.function for frame in broken.decisive]


@pytest.mark.system
def test_the_report_has_the_call_that_decides_the_failure(report):
    edit = "        self.send(sender, session.answers[call.id.number])\n"
    edits = {"server.py": (edit, f"{edit}        session.answers.pop(call.id.number - 5, None)\n")}
    text = " ".join(report("lab0_rpc", edits, "--part", "b", "--promise", "RPC-S5").split())
    assert re.search(
        r"Cause: \S+, in on_call .* yours set \S+\.answers to \{2: .* ours sets it to \{1: ", text
    )
