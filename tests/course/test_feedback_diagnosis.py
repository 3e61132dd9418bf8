"""Every kind of feedback says where a failure comes from, and reveals nothing more."""

import json
from html import unescape

import pytest
from msgspec.structs import replace

from distlab.cli.views.failure import FailureScreen
from distlab.course.pages.lab_tables import labs_of
from distlab.grader.reports import exports
from distlab.grader.reports.result import Basis, Break, Cause, Frame, State
from tests.cli import samples as s

FORMATS = {
    "page": labs_of,
    "gradescope": exports.to_gradescope,
    "classroom50": exports.to_classroom50,
    "junit": exports.to_junit,
}
EXPERIMENT = Break(
    "An entry was lost.",
    "run 3",
    cause=Cause(
        (Frame(s.FILE, 18, "commit_index", "def commit_index():"),),
        Basis.FUNCTION,
        call="it returned 2.",
        contrast="it returned 2 instead of 777.",
        is_tested=True,
    ),
)


def report_of(broken, state=State.FAILED, times=1):
    promises = (s.promise(f"RG-S{n}", "a promise", 1, state, broken=broken) for n in range(times))
    return replace(s.REPORT, labs=(replace(s.LAB3, parts=(s.part("A", "Log", *promises),)),))


def crash(text, code="answer = table[key]"):
    problem = replace(s.CRASH, text=text, frames=(Frame(s.FILE, 7, "on_get", code),))
    return Break(text, "run 1", problem=problem)


@pytest.mark.parametrize("name", FORMATS)
def test_a_crash_has_its_file_and_line(name):
    shown = FORMATS[name](report_of(crash("KeyError: 1"), State.CRASHED))
    assert f"{s.FILE}:7, in on_get" in shown
    assert "answer = table[key]" in shown


@pytest.mark.parametrize("name", FORMATS)
def test_feedback_names_the_cause_but_not_what_our_function_returns(name):
    shown = FORMATS[name](report_of(EXPERIMENT))
    assert f"{s.FILE}:18, in commit_index" in shown
    assert "It returned 2." in shown
    assert "777" not in shown


def test_the_json_export_omits_only_what_our_function_returns():
    exported = exports.from_json(exports.WRITERS["json"](report_of(EXPERIMENT)))
    assert exported == report_of(replace(EXPERIMENT, cause=replace(EXPERIMENT.cause, contrast="")))


def test_a_students_text_does_not_control_the_terminal():
    report = report_of(crash("\x1b[2Jgone", "\x1b[31m"), State.CRASHED)
    (lab,) = report.labs
    lines = FailureScreen(report, lab, lab.parts[0], lab.parts[0].promises[0]).render(80)
    assert all(line.plain.isprintable() for line in lines)
    assert any("gone" in line.plain for line in lines)


def test_the_traceback_of_a_job_in_an_older_result_is_no_handler():
    old = Break("It failed. Before that, a job raised KeyError", "run 1", decisive=(s.LINE,))
    assert "<b>Where:</b>" in labs_of(report_of(old))


def test_the_terminal_of_a_student_who_has_our_function_compares_the_results():
    report = report_of(EXPERIMENT)
    (lab,) = report.labs
    lines = FailureScreen(report, lab, lab.parts[0], lab.parts[0].promises[0]).render(200)
    assert any("It returned 2 instead of 777." in line.plain for line in lines)


def test_a_handler_is_called_decisive_only_if_it_is():
    broken = Break("Two holders.", "run 1", decisive=(s.LINE,))
    assert "handler of the decisive step" in labs_of(report_of(broken))
    assert "decisive" not in labs_of(report_of(replace(broken, earlier_step=16)))


def test_the_page_explains_a_shared_failure_once():
    page = labs_of(report_of(crash("SyntaxError: invalid syntax"), State.CRASHED, times=4))
    assert page.count("SyntaxError") == 1
    assert page.count("The same failure as in RG-S0.") == 3


def test_a_students_text_is_no_markup_in_the_page():
    text = "</pre><script>alert(1)</script>"
    page = labs_of(report_of(replace(crash(text, text), expected=text, got=text), State.CRASHED))
    assert "<script" not in page
    assert unescape(page).count(text) == 4


def test_a_students_text_does_not_control_the_colors_in_gradescope():
    report = report_of(crash("\x1b[8m\rhidden", "\x1b[2J"), State.CRASHED)
    (test,) = json.loads(exports.to_gradescope(report))["tests"]
    assert all(char.isprintable() or char == "\n" for char in test["output"])
    assert "hidden" in test["output"]
