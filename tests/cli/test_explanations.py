"""``distlab grade`` explains the failure that it shows, and the others on request."""

import json
import re
import shutil
from pathlib import Path

import pytest

from distlab.grader.reports.exports import from_json
from tests.cli.test_commands import FORGETFUL, Toy, planted

pytestmark = pytest.mark.system

ROOT = Path(__file__).resolve().parents[2]
BUG = "--part", "b", "--solution", "mutant:no-table"


@pytest.fixture
def project(tmp_path):
    for name in ("labs", "grading", "solutions"):
        shutil.copytree(ROOT / name / "lab0_rpc", tmp_path / "project" / name / "lab0_rpc")
    return Toy(tmp_path / "project")


def grade(project, *options, bug=BUG):
    done = project.run("grade", "--lab", "0", *bug, "--export", "json:../report.json", *options)
    assert (done.returncode, done.stderr) == (1, "")
    (part,) = from_json((project.root.parent / "report.json").read_bytes()).labs[0].parts
    # The length of a duration also changes the padding of its line.
    return re.sub(r" +", " ", re.sub(r"[\d.]+ m?s$", "", done.stdout, flags=re.MULTILINE)), part


def failures(part):
    return {promise.code: promise.broken for promise in part.promises if promise.broken}


def test_only_the_shown_failure_is_explained_and_the_report_is_the_same(project):
    report, part = grade(project)
    (shown,) = re.findall(r"BROKEN (\S+)", report)
    others = failures(part)
    first = others.pop(shown)
    assert not first.deferred
    assert others
    assert all(other.deferred for other in others.values())
    traces = list(project.root.glob(".distlab/runs/*.trace.jsonl"))
    assert len(traces) == bool(first.counterexample)
    assert not (project.root / ".distlab/pictures").exists()

    full_report, full = grade(project, "--export", "junit:report.xml")
    assert not any(broken.deferred for broken in failures(full).values())
    assert first == failures(full)[shown]
    assert full_report.startswith(report)

    code = list(others)[-1]
    assert failures(grade(project, "--promise", code)[1])[code].counterexample == (
        failures(full)[code].counterexample
    )


def test_a_run_that_is_not_minimized_says_so_and_can_be_minimized_later(project):
    name = next(b.counterexample for b in failures(grade(project)[1]).values() if b.may_shrink)
    done = project.run("replay", "--id", name)
    before = done.stdout + done.stderr
    assert "smallest" not in before.lower()
    assert "Minimizing stopped early" in " ".join(before.split())
    assert "60s" in before
    after = project.run("replay", "--id", name, "--minimize", "60s").stdout
    assert "Smallest failing run" in after
    assert "stopped early" not in after
    assert (project.root / f".distlab/runs/{name}.json").exists()


def test_an_explanation_is_reused_with_its_result(project):
    del project.environment["DISTLAB_FRESH"]
    # A unit test's failure would be shown first, and has no trace.
    options = "--schedule", "the reply"
    _, part = grade(project, *options)
    (trace,) = project.root.glob(".distlab/runs/*.trace.jsonl")
    written = trace.stat().st_mtime_ns
    _, again = grade(project, *options)
    assert again.reused
    assert failures(again) == failures(part)
    assert trace.stat().st_mtime_ns == written


def test_a_deferred_failure_is_drawn_and_traced_on_request(project):
    name = [b for b in failures(grade(project)[1]).values() if b.counterexample][-1].counterexample
    drawn = project.run("show", "--id", name)
    assert (project.root / drawn.stdout.strip()).is_file()
    assert "not minimized" in drawn.stderr
    traced = project.run("trace", "--id", name, "--format", "jsonl", "--out", "-")
    assert len([json.loads(line) for line in traced.stdout.splitlines()]) > 3


def test_a_deferred_unit_test_gets_the_same_cause(project):
    source = (ROOT / "solutions/lab0_rpc/reference/framing.py").read_text()
    (project.root / "labs/lab0_rpc/framing.py").write_text(
        source.replace("register ^ 0xFFFFFFFF", "register")
    )
    own = "--part", "a", "--solution", "own"
    deferred = grade(project, bug=own)[1].current_step.failure.broken
    at_once = failures(grade(project, "--export", "junit:../report.xml", bug=own)[1])["RPC-S1"]
    assert not deferred.counterexample
    assert deferred.cause is not None
    assert deferred == at_once


NARRATOR = """
from distlab.grade.narrator import Narrator
class Faulty(Narrator):
    def why(self): return {}["reason"]
NARRATORS = {"A": Faulty}
"""
WITH_FIELD = """
import os
class Odd:
    def __repr__(self): {}
def break_formatter():
    if module := os.sys.modules.get("distlab.grader.failures.recording"):
        module.fields_as_text = None
class Keeper(Keeper):
    odd: object
    def on_start(self):
        self.odd = {}
        super().on_start()
"""


def said(toy, *words):
    done = toy.run(*words)
    assert (done.returncode, done.stderr) == (1, "")
    return " ".join(done.stdout.split())


@pytest.mark.parametrize(
    ("narrator", "field", "missing"),
    [
        (
            NARRATOR,
            "0",
            "describe the run in this lab's terms (KeyError: 'reason', at narrators.py:4)",
        ),
        ("NARRATORS = {}", "break_formatter()", "show the nodes' state (TypeError"),
    ],
    ids=["narrator", "state"],
)
def test_an_error_in_an_explanation_is_reported_as_ours(tmp_path, narrator, field, missing):
    toy = planted(tmp_path, FORGETFUL + WITH_FIELD.format("pass", field))
    (toy.root / "grading/lab9_toy/narrators.py").write_text(narrator)
    for report in (said(toy, "grade", "--lab", "9"), said(toy, "replay")):
        assert f"distlab could not {missing}" in report
        assert "a bug in distlab, not in your code" in report
        assert "Smallest failing run" in report
        assert "Crashed" not in report


@pytest.mark.parametrize(
    "options", [(), ("--export", "junit:all.xml")], ids=["deferred", "at once"]
)
def test_the_death_of_the_explaining_process_is_reported(tmp_path, options):
    toy = planted(tmp_path, FORGETFUL + WITH_FIELD.format("os._exit(1)", "Odd()"))
    report = said(toy, "grade", "--lab", "9", *options)
    assert "distlab could not explain this run (its process died)" in report


def test_a_students_faulty_repr_is_not_reported_as_our_bug(tmp_path):
    toy = planted(tmp_path, FORGETFUL + WITH_FIELD.format("raise ValueError", "Odd()"))
    report = said(toy, "grade", "--lab", "9")
    assert "Smallest failing run" in report
    assert "distlab could not" not in report
