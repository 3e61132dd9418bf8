"""Each rule for single Raft servers catches a bug in ordinary attacks, without a scripted test."""

from random import Random

import pytest

from distlab.core import MS
from distlab.faults import At, Crash, Plan
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import call
from distlab.grade.solution import find_mutant, load_lab, load_solution
from distlab.grader.stages.adversary import Adversary
from distlab.grader.stages.one_node import OneNodeRuns
from distlab.grader.stages.stage import Subject


@pytest.mark.parametrize(
    ("rule", "name"),
    [
        ("newer term", "learns-nothing-from-refusals"),
        ("pre-vote", "helps-rivals"),
        ("voter's log", "later-term-wins"),
        ("majority of votes", "keeps-old-votes"),
        ("membership", "sends-the-newest-members"),
        ("acknowledged entries", "saves-what-is-longer"),
        ("match", "checks-the-index"),
        ("commit", "half-of-four-logs"),
        ("no-op", "no-no-op"),
        ("reply", "one-follower-confirms"),
        ("reply", "reads-too-early"),
    ],
)
def test_a_rule_catches_its_bug(rule, name):
    lab = load_lab("2")
    load_solution(lab, lab.part("D1"), "reference")
    part = lab.part(find_mutant(lab, f"mutant:{name}", None).part)
    adversary = Adversary(part, load_solution(lab, part, f"mutant:{name}"))
    from grading.lab2_log.quorum.judges.rules import violations

    runs = (adversary.attack(1, number).run for number in range(1, 200))
    assert any(rule in violations(run) for run in runs if run is not None)


@pytest.mark.parametrize("last", ["s1", "s2", "s3"])
def test_the_only_member_may_commit_and_read_without_messages(last):
    lab = load_lab("2")
    part, solution = lab.part("D5"), load_solution(lab, lab.part("D5"), "reference")
    gone = [server for server in ("s1", "s2", "s3") if server != last]
    calls = [call(500 + 900 * n, "c1", "RemoveServer", server=s) for n, s in enumerate(gone)]
    calls += [call(3000, "c1", "Put", key="r1", value="v"), call(3500, "c1", "Get", key="r1")]
    plan = Plan.of((At(2300 * MS), Crash(last, MS)), heal_at=2400 * MS)
    run = perform(part, solution, Scenario(tuple(calls), plan)).run
    assert all(entry.is_ok for entry in run.history)
    assert [promise.code for promise in part.promises if promise.judge(run).is_broken] == []


def one_node_runs(code, solution, count):
    lab = load_lab("2")
    part = lab.part(code)
    stage = OneNodeRuns(Subject(lab, part, load_solution(lab, part, solution), part.runs))
    return part, (stage.trial(1, number).run for number in range(1, count + 1))


@pytest.mark.parametrize(
    ("code", "name", "quotation"),
    [
        ("D1", "vote-keeps-the-timer", "resets the timer"),
        ("D1", "candidate-denies-pre-votes", "must grant it"),
        ("D1", "never-checks", "must therefore step down"),
        ("D1", "votes-for-an-older-term", "from an older term"),
        ("D2", "answers-for-its-end", "prev_index + len(entries)"),
    ],
)
def test_one_node_runs_reach_each_rule(code, name, quotation):
    part, runs = one_node_runs(code, f"mutant:{name}", 150)
    assert any(quotation in promise.judge(run).reason for run in runs for promise in part.promises)


def test_the_models_of_peers_keep_the_invariants_of_raft():
    _, runs = one_node_runs("D2", "reference", 40)
    from grading.lab2_log.quorum.facts import facts
    from grading.lab2_log.quorum.judges.rules.knowledge import own_term

    for run in runs:
        assert not facts(run).wrong
        for model in run.cluster.with_role("puppet"):
            terms = [own_term(e.what) for e in run.trace.of("send") if e.node == model]
            assert terms == sorted(terms)


def test_pairs_of_logs_obey_log_matching_and_include_short_conflicting_logs():
    lab = load_lab("2")
    load_solution(lab, lab.part("D2"), "reference")
    from grading.lab2_log.quorum.unit_tests.log_repair import pairs_of_logs

    pairs = set(pairs_of_logs())
    assert {((1, 3, 3), (1, 2)), ((2,), (1, 1, 1)), ((), ())} <= pairs
    assert pairs.isdisjoint({((1, 3), (2, 3)), ((1, 2), (1, 1, 2))})


def random_runs(code, solution, count, wanted):
    lab = load_lab("2")
    part = lab.part(code)
    load_solution(lab, part, "reference")
    program = load_solution(lab, part, solution)
    scenarios = filter(wanted, (part.generate(Random(seed)) for seed in range(count)))
    return (perform(part, program, scenario).run for scenario in scenarios)


def test_a_follower_must_catch_up_while_clients_keep_writing():
    runs = random_runs("D2", "mutant:writes-postpone-heartbeats", 100, lambda s: "until" in s.shape)
    from grading.lab2_log.quorum.judges.liveness import keeps_up

    assert any(keeps_up(run).is_broken for run in runs)


def test_wrong_data_are_reported_at_the_restart():
    runs = random_runs("D3", "mutant:restores-no-data", 100, lambda s: s.shape["snapshot_after"])
    from grading.lab2_log.quorum.judges.safety import restored_state

    assert any(restored_state(run).is_broken for run in runs)
