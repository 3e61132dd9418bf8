"""A student's own invariants are checked apart from the graded runs, and never cost points."""

import json
import os
import sys
import threading
from contextlib import closing
from functools import cache

import pytest
from msgspec.structs import replace

from distlab.cli.play.session import Request, Session, Subject
from distlab.cli.student.grade import all_passed
from distlab.grade.limits.cpu_limit import processor_time
from distlab.grade.rules.own_invariants import separately, watching
from distlab.grade.runs.perform import perform
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine import invariant_runs
from distlab.grader.engine.grading import Grading
from distlab.grader.engine.replay import Outcome, replay
from distlab.grader.failures.counterexample import load
from distlab.grader.reports.exports import WRITERS
from distlab.grader.reports.result import LabResult, Report, State
from distlab.grader.sandbox.solution import load_sandboxed


def endless(nodes):
    while True:
        pass


def destructive(nodes):
    for node in nodes.values():
        node.winners.clear()


def destructive_after_a_crash(nodes):
    if len(nodes) < 3:
        destructive(nodes)


def draws(nodes):
    for node in nodes.values():
        node.random.random()


def sends(nodes):
    nodes["r1"].send("nobody", None)


def changes_the_class(nodes):
    type(nodes["r1"]).on_start = None


def blocks(nodes):
    threading.Event().wait()


def interrupts(nodes):
    raise KeyboardInterrupt


def small_part():
    lab = load_lab("13")
    part = lab.part("B")
    promises = [
        replace(promise, unit_tests=(), needs=()) for promise in part.promises if promise.judge
    ]
    return lab, replace(part, faults=frozenset(), promises=promises)


@cache
def digest_without_invariants():
    lab, part = small_part()
    part = replace(part, promises=part.promises[:-1])
    solution = load_solution(lab, part, "reference")
    return Grading(lab, part, solution, runs=0, keep=False).grade().digest


@pytest.mark.parametrize(
    ("invariant", "reason"),
    [
        (lambda nodes: not nodes["r1"].applied, "returned False"),
        (lambda nodes: nodes["r1"].missing, "itself raised AttributeError"),
        (lambda nodes: sys.exit(), "itself raised SystemExit"),
        (lambda: True, "must be a function of (nodes) or (nodes, memory)"),
        (endless, "did not return"),
        (destructive, "changes a node"),
        (destructive_after_a_crash, "changes a node"),
        (changes_the_class, "changes a node"),
        (draws, ""),
        (sends, "itself raised"),
        (interrupts, "ended the process"),
        (lambda nodes: os._exit(0), "ended the process"),
        (blocks, "did not return"),
    ],
)
def test_a_failing_or_faulty_invariant_costs_no_points(invariant, reason, monkeypatch):
    digest = digest_without_invariants()
    lab, part = small_part()
    if invariant is blocks:
        monkeypatch.setattr(invariant_runs, "BLOCKED_SECONDS", 1)
    solution = load_solution(lab, part, "reference")
    monkeypatch.setattr(solution.module("causal"), "ALWAYS", [invariant])
    monkeypatch.setattr(processor_time, "share", 0.2)
    monkeypatch.setattr(processor_time, "has_expired", False)
    result = Grading(lab, part, solution, runs=0, keep=False).grade()
    assert result.earned == result.points
    assert result.digest == digest
    assert not reason or reason in result.promises[-1].broken.reason


def test_a_violation_is_minimized_and_can_be_replayed(monkeypatch):
    lab, part = small_part()
    solution = load_solution(lab, part, "reference")
    monkeypatch.setattr(
        solution.module("causal"), "ALWAYS", [lambda nodes: not nodes["r1"].applied]
    )
    broken = Grading(lab, part, solution, runs=0).grade().promises[-1].broken
    assert broken.size.startswith("1 operation")
    assert replay(lab, part, solution, load(broken.counterexample)).outcome is Outcome.BROKEN


@pytest.mark.system
def test_the_sandbox_reports_invariants_as_neither_passed_nor_failed():
    lab, part = small_part()
    part = replace(part, schedules=part.schedules[:1])
    with closing(load_sandboxed(lab, part, "reference")) as solution:
        result = Grading(lab, part, solution, runs=0, keep=False).grade()
    assert (result.promises[-1].state, result.promises[-1].runs) == (State.SKIPPED, 0)
    report = Report((LabResult(13, lab.name, "", (result,)),), "1", 1, "own", "reference")
    assert result.is_passed
    assert all_passed(report)
    assert 'failures="0" errors="0" skipped="1"' in WRITERS["junit"](report)
    assert ",skipped," in WRITERS["csv"](report)
    for autograder in ("gradescope", "classroom50"):
        assert "DP-I2" not in str(json.loads(WRITERS[autograder](report))["tests"])


@pytest.mark.parametrize("code", "ABCD")
@pytest.mark.parametrize("name", ["reference", "alternative"])
def test_our_solutions_state_invariants(code, name):
    lab = load_lab("13")
    part = lab.part(code)
    solution = load_solution(lab, part, name)
    run = perform(watching(part), solution, part.schedules[0].scenario).run
    stated = [function.__name__ for function in solution.module(part.modules[0]).ALWAYS]
    assert [each.code for each in separately(part.promises[-1], run) if each.judge(run)] == stated


@pytest.mark.parametrize("code", "ABCD")
def test_each_part_checks_them_on_the_students_nodes_alone(code, monkeypatch):
    def has_other_nodes(nodes):
        assert len({type(node) for node in nodes.values()}) > 1

    lab = load_lab("13")
    part = lab.part(code)
    solution = load_solution(lab, part, "reference")
    monkeypatch.setattr(solution.module(part.modules[0]), "ALWAYS", [has_other_nodes])
    run = perform(watching(part), solution, part.schedules[0].scenario).run
    assert part.promises[-1].judge(run).reason.startswith("has_other_nodes fails")


def test_play_shows_a_violation_at_its_step_although_the_sync_is_pending(monkeypatch):
    def stays_empty(nodes, memory):
        assert not any(node.applied for node in nodes.values())

    lab = load_lab("13")
    solution = load_solution(lab, lab.part("B"), "reference")
    monkeypatch.setattr(solution.module("causal"), "ALWAYS", [stays_empty])
    subject, scenario = Subject(lab.name, "B"), lab.part("B").schedules[0].scenario
    request = Request(subject, scenario.to_json().decode(), move=("failure", "DP-I2"))
    row = Session(lab, subject, solution).answer(request)["promises"][-1]
    assert (row["code"], row["status"]) == ("stays_empty", "broken")


def test_an_invariant_shows_a_forgotten_promise_at_the_restart():
    lab = load_lab("13")
    part = lab.part("A")
    solution = load_solution(lab, part, "mutant:forgets-its-promise")
    found = Grading(lab, part, solution, only="DP-I1", keep=False).find_failure()
    run = perform(watching(part), solution, found.scenario).run
    (event,) = found.promise.judge(run).events
    assert run.trace.by_id()[event].kind == "start"
