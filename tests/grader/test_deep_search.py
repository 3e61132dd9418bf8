"""The deep search finds bugs that need several faults, and accuses no correct solution."""

import time

import pytest
from msgspec.structs import replace

from distlab.check import broken
from distlab.core.errors import StudentError
from distlab.grade.runs.perform import judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.deep_search import DeepSearch
from distlab.grader.engine.grading import Grading
from distlab.grader.failures import counterexample


def search(lab, part, solution, chains):
    deep = DeepSearch(lab, part, solution, seed=1)
    for _ in range(chains):
        deep.extend_once()
    return deep.run(seconds=0)


@pytest.fixture
def saved(tmp_path, monkeypatch):
    monkeypatch.setattr(counterexample, "folder", lambda: tmp_path)


def test_a_bug_that_needs_three_restarts_is_found_and_minimized(monkeypatch, saved):
    lab = load_lab("lab0")
    whole = lab.part("B")
    part = replace(whole, schedules=whole.schedules[:1], generate=None, runs=0)
    solution = load_solution(lab, part, "reference")
    server = solution.module("server").Server
    on_start = server.on_start

    def fails_in_the_fourth_incarnation(self):
        if getattr(self._context, "incarnation", 0) == 3:  # a unit test has no incarnations
            raise StudentError("third restart")
        on_start(self)

    monkeypatch.setattr(server, "on_start", fails_in_the_fourth_incarnation)
    graded = Grading(lab, part, solution, keep=False).grade()
    assert not any(promise.broken and promise.broken.problem for promise in graded.promises)
    ((code, found),) = search(lab, part, solution, 200).findings
    assert code == ""
    assert "third restart" in found.reason
    smallest = counterexample.load(found.counterexample).scenario
    assert len(smallest.plan.faults) >= 3
    assert found.size != found.was
    assert "third restart" in perform(part, solution, smallest).problem.text


def test_the_reference_has_no_finding_and_the_seed_decides_the_runs():
    lab = load_lab("lab0")
    part = lab.part("B")
    solution = load_solution(lab, part, "reference")
    first, second = (search(lab, part, solution, 40) for _ in range(2))
    assert first.findings == ()
    assert first.runs > 100
    assert (first.runs, first.contexts) == (second.runs, second.contexts)


@pytest.mark.parametrize("name", ["reference", "alternative"])
def test_a_search_of_our_solution_reports_a_failure_that_the_reference_shares(
    name, saved, tmp_path
):
    lab = load_lab("lab0")
    unfair = replace(lab.part("B").promises[0], judge=lambda run: broken("unfair"))
    part = replace(lab.part("B"), promises=[unfair])
    deep = DeepSearch(lab, part, load_solution(lab, part, name), seed=1)
    until = time.monotonic() + 60
    result = deep.find_first(until, "reference", tmp_path / "scratch", lambda found: None)
    assert [promise.broken.reason for promise in result.promises] == ["unfair"]


FALSE_ALARMS = {
    "logical clocks restart after a disk error": (
        "lab0",
        "D",
        """{"calls": [
          {"at": 0, "client": "c0", "operation": "Add", "arguments": {"account": "a", "amount": 1}},
          {"at": 14000, "client": "c0", "operation": "Add", "arguments": {"account": "a", "amount": 10}},
          {"at": 47000, "client": "c0", "operation": "Add", "arguments": {"account": "a", "amount": 100}}],
        "plan": {"heal_at": 512000, "faults": [
          {"when": {"type": "Nth", "source": "front", "to": "s0", "n": 1}, "do": {"type": "Delay", "by": 400000}},
          {"when": {"type": "Nth", "source": "front", "to": "s0", "n": 1}, "do": {"type": "Duplicate"}},
          {"when": {"type": "At", "time": 10000}, "do": {"type": "FillDisk", "node": "s0", "duration": 20000}}]},
        "shape": {"clients": 1, "servers": 1}}""",
    ),
    "a duplicate of Work arrives after the commit and a restart": (
        "lab4",
        "B",
        """{"calls": [{"at": 0, "client": "ap1", "operation": "Transact",
          "arguments": {"steps": [{"account": "rm2/b", "amount": -7}, {"account": "rm1/a", "amount": 7}]}}],
        "plan": {"heal_at": 2000000, "faults": [
          {"when": {"type": "Doing", "node": "rm2", "verb": "send", "what": "Ack"},
           "do": {"type": "Crash", "node": "rm2", "restart_after": 5000, "unsynced": "nothing"}},
          {"when": {"type": "Nth", "source": "tm1", "to": "rm2", "n": 1, "message": "Work"},
           "do": {"type": "Duplicate", "after": 21000}}]},
        "shape": {"rms": 2}}""",
    ),
    "a restart loses the answers to two payments with one ID": (
        "lab4",
        "E3",
        """{"calls": [
          {"at": 3000, "client": "initiator", "operation": "Pay",
           "arguments": {"id": 1, "buyer": "ann", "shares": [{"bank": "bank-1", "account": "shop", "amount": 5}]}},
          {"at": 4000, "client": "initiator", "operation": "Pay",
           "arguments": {"id": 1, "buyer": "ann", "shares": [{"bank": "bank-3", "account": "shop", "amount": 7}]}}],
        "plan": {"heal_at": 105000, "faults": [
          {"when": {"type": "Doing", "node": "initiator", "verb": "sync", "what": "db", "n": 2},
           "do": {"type": "FailSync", "node": "initiator"}}]}}""",
    ),
    "a task holds its input until the first credit": (
        "lab5",
        "B1",
        """{"plan": {"heal_at": 960000, "faults": [
          {"when": {"type": "Nth", "source": "sink-0", "to": "window-0", "n": 1, "message": "Credit"},
           "do": {"type": "Delay", "by": 400000}}]},
        "shape": {"bound": 0, "idle_after": 100, "until": 0, "kind": "sliding", "size": 7, "slide": 5, "offset": 0,
          "lateness": 0, "relay": false, "windows": 1,
          "feeds": [[[]], [[], [[114, "c", 2, 21]]], [[], [[102, "a", -12, 36]]]]}}""",
    ),
    "a restarted follower receives a batch that it recovered from its disk": (
        "lab2",
        "B",
        """{"calls": [{"at": 0, "client": "client", "operation": "Append",
          "arguments": {"values": ["v1"], "acks": -1, "timeout": 150000}}],
        "plan": {"heal_at": 2844000, "faults": [
          {"when": {"type": "At", "time": 2000000},
           "do": {"type": "Crash", "node": "b2", "restart_after": 30000, "unsynced": "nothing"}},
          {"when": {"type": "Nth", "source": "b2", "to": "b1", "n": 1, "message": "Fetch"},
           "do": {"type": "Duplicate", "after": 2743000}}]}}""",
    ),
    "a throughput bound does not apply to a delayed message": (
        "lab5",
        "A1",
        """{"plan": {"heal_at": 1127000, "faults": [
          {"when": {"type": "Nth", "source": "src0-0", "to": "sink-0", "n": 1, "message": "EndOfInput"},
           "do": {"type": "Delay", "by": 400000}}]},
        "shape": {"sources": [1], "stages": [1], "how": ["forward"], "records": 1, "size": 1, "keys": 5,
          "buffers": 8, "swift": true, "pace": {}}}""",
    ),
}


@pytest.mark.parametrize("solution", ["reference", "alternative"])
@pytest.mark.parametrize("case", FALSE_ALARMS)
def test_correct_solutions_keep_every_promise_in_rare_runs(case, solution):
    name, code, text = FALSE_ALARMS[case]
    lab = load_lab(name)
    part = lab.part(code)
    performance = perform(part, load_solution(lab, part, solution), Scenario.from_json(text))
    assert performance.problem is None
    verdicts = [judge(promise, performance) for promise in part.promises if promise.judge]
    assert [verdict.reason for verdict in verdicts if verdict.is_broken] == []
