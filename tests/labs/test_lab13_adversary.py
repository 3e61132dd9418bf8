"""Lab 13 judges, explains and measures programs without knowing their design."""

import json

import pytest
from msgspec.structs import replace

from distlab.check import History, linear
from distlab.check.linear import operations
from distlab.core import Node
from distlab.grade.solution import find_mutant, load_lab, load_solution
from distlab.grader.engine.deep_search import DeepSearch
from distlab.grader.engine.grading import Grading
from distlab.grader.failures.recording import record
from distlab.grader.failures.story import with_story
from distlab.grader.planted.witnesses import load_witness
from distlab.grader.reports.result import State
from distlab.grader.stages.adversary import Adversary
from distlab.grader.stages.adversary.recipes import KINDS


@pytest.fixture
def lab():
    return load_lab("lab13_design")


@pytest.fixture
def part(lab):
    return lab.part("A")


def test_a_leader_that_can_only_send_must_step_down(lab, part, monkeypatch):
    def reasons(solution):
        adversary = Adversary(part, solution)
        runs = (adversary.attack(1, n, KINDS["one-way outage"][0]).run for n in range(1, 9))
        return [v.reason for run in runs if (v := part.promises[2].judge(run)).is_broken]

    for name in ("alternative", "variant:raft", "variant:leaderless", "reference"):
        solution = load_solution(lab, part, name)
        assert reasons(solution) == []
    monkeypatch.setattr(solution.module("kv").Server, "on_quorum_timer", lambda self, timer: None)
    assert "although a majority of the servers could communicate" in reasons(solution)[0]
    search = DeepSearch(lab, part, solution, 1)
    for _ in range(400):
        search.extend_once()
        if search._ungraded:
            break
    assert [code for code, _ in search._ungraded] == ["DP-L2"]


def test_a_server_that_uses_the_shared_store_earns_nothing(lab, part, monkeypatch):
    from labs.lab13_design.protocol import Reply, Request

    class Server(Node):
        def on_request(self, request: Request, sender):
            names = self.store.keys(f"{request.key}/")
            values = [self.store.get(name).decode() for name in names]
            if request.value not in (None, *values):
                self.store.put_if_absent(f"{request.key}/{len(names):04}", request.value.encode())
                values.append(request.value)
            self.send(sender, Reply(request.id, tuple(values)))

    solution = load_solution(lab, part, "reference")
    monkeypatch.setattr(solution.module("kv"), "Server", Server)
    result = Grading(lab, part, solution, keep=False).grade()
    graded = [promise for promise in result.promises if promise.points]
    assert {promise.state for promise in graded} == {State.FAILED}
    assert all("self.store" in promise.broken.reason for promise in graded)


def test_the_story_of_shared_ballots_shows_both_proposals_and_their_votes(lab, part):
    solution = load_solution(lab, part, "mutant:shares-ballots")
    witness = load_witness(lab, find_mutant(lab, "mutant:shares-ballots", part))
    recording = record(part, solution, witness.scenario)
    captions = [
        row.caption
        for row in with_story(lab, part, solution, recording, part.promises[0]).story.rows
    ]
    proposers = {caption.split()[0] for caption in captions if "sends Accept(" in caption}
    assert len(proposers) == 2
    for proposer in proposers:
        assert sum(c.startswith(f"{proposer} receives Accepted") for c in captions) >= 2


def test_the_stored_costs_are_those_of_our_programs(lab):
    from grading.lab13_design.experiments import costs

    assert costs.measure_ours() == json.loads(costs.STORED.read_text()), (
        f"run python -m {costs.__package__}"
    )


def is_linearizable_by_search(history):
    """An append is an update and a read within the same interval, and the read must include the update."""
    entries = []
    for entry in history:
        value = getattr(entry.operation, "value", None)
        if value is not None:
            if entry.is_ok and value not in entry.value:
                return False
            entries.append(replace(entry, operation=operations.Append(value)))
        entries.append(replace(entry, ticket=entry.ticket + 1000, operation=operations.Read()))
    return linear.linearizable(History(entries), linear.LIST).is_kept


@pytest.mark.parametrize("name", ["reads-locally", "shares-ballots", "forgets-accepted-values"])
def test_the_direct_checks_agree_with_the_linearizability_checker(lab, part, name):
    adversary = Adversary(part, load_solution(lab, part, f"mutant:{name}"))
    runs = [adversary.attack(1, number).run for number in range(1, 33)]
    verdicts = [part.promises[0].judge(run).is_kept for run in runs]
    assert verdicts == [is_linearizable_by_search(run.history) for run in runs]
    assert set(verdicts) == {True, False}


def test_a_part_that_is_reduced_to_one_schedule_is_not_attacked(lab, part):
    reduced = replace(part, schedules=part.schedules[:1], faults=frozenset(), runs=0)
    assert Grading(lab, reduced, load_solution(lab, part, "reference")).grade().runs == 1
