"""What ``grade``, ``hint``, ``replay`` and ``watch`` show while a student works through part 1B."""

import json
import os
import subprocess

import pytest
from msgspec.structs import replace

from distlab.check import unknown
from distlab.core.errors import ScenarioError
from distlab.grade.lab import Step
from distlab.grade.problems import State
from distlab.grade.solution import load_solution
from distlab.grade.unit_tests import require, unit_test
from distlab.grader.engine.step_checks import StepChecks
from distlab.grader.failures.cause.locator import Locator
from distlab.grader.reports.diagnosis import places_of
from tests.command_line import COMMAND, output_of
from tests.steps.student import Student

WRONG_SIZE = ("scheduling", "a.sizes[part]", "a.sizes[0]")
NO_RESENDING = ("worker", "in self.reports.items():", "in ():")


@pytest.fixture
def student(tmp_path):
    return Student(tmp_path, "1B")


def said(student, command, code=1):
    return " ".join(output_of(student.project, *command.split(), code=code).split())


def states(results):
    letters = {State.PASSED: "+", State.NOT_STARTED: ".", State.SKIPPED: "s"}
    return "".join(letters.get(one.state, "F") for one in results).rstrip(".")


def test_the_worker_may_come_first_and_its_mistakes_are_reported(student):
    student.write_steps(6, 7, 8)
    assert states(student.check()) == ".....+++"
    assert states(student.check(mistakes={"worker.Worker.on_start": "1 / 0"})) == ".....F"


@pytest.mark.parametrize(
    ("cut", "state"),
    [("", "s"), ("def cut(key, size, length): ...", "s"), ("def cut(a, b): return []", "F")],
)
def test_another_design_skips_a_step_but_a_wrong_result_fails_it(student, cut, state):
    student.write_steps(1, 2, 3)
    edits = [
        ("scheduling", "def cut(", f"{cut}\ndef own("),
        ("scheduling", "enumerate(cut(", "enumerate(own("),
    ]
    assert states(student.check(edits=edits)) == f"{state}++"
    student.written.remove("master.Master.on_ask")
    assert states(student.check(edits=edits)) == f"{state}+"


def test_a_file_that_cannot_be_imported_has_no_steps(student):
    assert student.check(mistakes={"scheduling.cut": "("}) == ()


@pytest.mark.parametrize(
    "step",
    [
        Step("a", "a"),
        Step("a", "a", checks=["none"]),
        Step("a", "a", checks=["Ask is lost"], replaced_by="a"),
    ],
)
def test_an_invalid_step_is_refused(student, step):
    with pytest.raises(ScenarioError, match="step"):
        replace(student.part, steps=[step])


@pytest.mark.system
def test_a_failed_step_gets_the_usual_report_and_the_hints(student):
    student.write_steps(1, 2, 3, 4)
    student.save(edits=[WRONG_SIZE])
    report = said(student, "grade --part 1b")
    assert "3 of 15 steps" in report
    assert "ok 3 The master assigns map tasks FAIL 4" in report
    assert "in inputs_of" in report.partition("Cause:")[2]
    assert said(student, "hint", 0).startswith("1B, step 4")
    again = said(student, "replay")
    assert "reused" in again
    detailed = said(student, "grade --part 1b --details")
    assert again.partition("BROKEN")[2] == detailed.partition("BROKEN")[2]
    student.save()
    assert said(student, "hint", 0).startswith("1B, step 5")


@pytest.mark.system
def test_a_call_of_a_later_stub_is_named(student):
    student.write_steps(1, 2, 3)
    student.save(edits=[("scheduling", "for task in tasks if", "for task in table.tasks if")])
    assert "Your function order calls inputs_of" in said(student, "grade --part 1b")
    assert "2 of 15 steps of part B" in said(student, "grade")


@pytest.mark.system
def test_steps_change_no_points_and_their_runs_can_be_replayed(student):
    student.write_steps(*range(1, 16))
    student.save(edits=[NO_RESENDING])
    assert "FAIL 13 Lost messages" in said(student, "grade --part 1b --export json:own.json")
    assert "drops MapDone" in said(student, "replay")
    said(student, "grade --part 1b --export json:plain.json --export junit:junit.xml")
    own, plain = (
        json.loads((student.project / name).read_text())["labs"][0]["parts"][0]
        for name in ("own.json", "plain.json")
    )
    assert "steps" in own.keys() - plain.keys()
    assert [p["state"] for p in own["promises"]] == [p["state"] for p in plain["promises"]]
    student.save()
    assert "step" not in said(student, "grade --part 1b", 0)


@pytest.mark.system
@pytest.mark.parametrize("selection", ["--part=1b", "--lab=1"])
def test_watch_checks_only_the_steps_of_the_edited_part(student, selection):
    def next_screen():
        lines = []
        while "Waiting for a save" not in "".join(lines[-1:]):
            lines.append(next(watch.stdout))
        return " ".join("".join(lines).split())

    environment = os.environ | {"DISTLAB_ROOT": str(student.project)}
    with subprocess.Popen(
        [*COMMAND, "watch", selection],
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        text=True,
    ) as watch:
        try:
            assert "0 of 15 steps" in next_screen()
            student.write_steps(1, 2, 3, 4)
            student.save(edits=[WRONG_SIZE])
            screen = next_screen()
        finally:
            watch.terminate()
    assert "BROKEN step 4" in screen
    assert "only these steps" in screen
    assert said(student, "hint", 0).startswith("1B, step 4")


def test_only_a_graded_test_shows_that_a_part_cannot_have_full_points(student):
    student.write_steps(*range(1, 16))
    ungraded = ("master", "ask.request < last.request", "False")
    for edit, costs_points in ((ungraded, False), (NO_RESENDING, True)):
        results = student.check(edits=[edit])
        assert "F" in states(results)
        assert any(one.costs_points for one in results) == costs_points


def test_an_inconclusive_check_does_not_hide_a_failing_one(student):
    inconclusive = unit_test("inconclusive", lambda _: unknown("no result"))
    failing = unit_test("failing", lambda _: require(False, "wrong"))
    student.part = replace(student.part, steps=[Step("a", "a", checks=[inconclusive, failing])])
    assert states(student.check()) == "F"


def test_without_our_solution_a_failed_step_names_its_last_call_and_no_cause(student, monkeypatch):
    student.write_steps(*range(1, 8))
    student.save(mistakes={"worker.Worker.on_poll": "pass"})
    monkeypatch.setenv("DISTLAB_ROOT", str(student.project))
    lab, part = student.lab, student.part
    solution = load_solution(lab, part)
    _, found = StepChecks(lab, part, solution).first_failure(part.steps[6])
    broken = Locator(part, solution, uses_reference=False).located(found.shown, *found.unit_test)
    places = [(place.label, place.frame.function) for place in places_of(broken)]
    assert places == [("Called", "on_retry")]


@pytest.mark.system
def test_a_finished_part_leaves_no_step_to_hint_at_or_to_replay(student):
    student.write_steps(1, 2, 3, 4)
    student.save(edits=[WRONG_SIZE])
    said(student, "grade --part 1b")
    student.write_steps(*range(1, 16))
    student.save()
    said(student, "grade --part 1b", 0)
    shown = json.loads((student.project / ".distlab/shown.json").read_text())
    assert not any(shown.values())
    assert "1B, step" not in said(student, "hint --lab 1", 0)
