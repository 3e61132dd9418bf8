"""Each rule for single Raft servers catches a bug in ordinary attacks, without a scripted test."""

import pytest

from distlab.core import MS
from distlab.faults import At, Crash, Plan
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import call
from distlab.grade.solution import find_mutant, load_lab, load_solution
from distlab.grader.stages.adversary import Adversary


@pytest.mark.repetitive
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
