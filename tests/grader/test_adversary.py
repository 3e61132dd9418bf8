"""The adversary measures a program, and records attacks that replay exactly and can be minimized."""

import pytest

from distlab.core import MS
from distlab.faults import Redeliver
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.failures.minimise import minimise
from distlab.grader.stages.adversary import Adversary
from distlab.grader.stages.adversary.recipes import KINDS, recipe_of, turn_of
from tests.sizes import size

NODES = [("13", "A"), ("13", "A", "variant:leaderless"), ("2", "D4"), ("2", "D5"), ("10", "F")]
SCRIPT = ("13", "A", "script")


def loaded(number, code, name="reference"):
    lab = load_lab(number)
    return lab.part(code), load_solution(lab, lab.part(code), name)


def first_failure(part, solution, kind, attacks):
    adversary = Adversary(part, solution)
    trials = (adversary.attack(1, n, KINDS[kind][0]) for n in range(1, attacks + 1))
    return next((trial for trial in trials if not trial.passes(part.promises)), None)


def programs_and_kinds():
    """A crowd consists of stalls and split writes, which a node does not have."""
    for kind in KINDS:
        for program in [SCRIPT] if kind == "crowd" else [*NODES, SCRIPT]:
            yield pytest.param(program, kind, id=f"{kind}-{''.join(program)}")


@pytest.mark.parametrize(("program", "kind"), list(programs_and_kinds()))
def test_an_attack_replays_exactly(program, kind):
    part, solution = loaded(*program)
    adversary = Adversary(part, solution)
    for number in range(1, size(4, 7)):
        trial = adversary.attack(7, number, recipe_of({kind: 1}, number))
        assert trial.scenario.plan.faults
        assert trial.passes(part.promises)
        events = trial.run.trace.events
        replay = perform(part, solution, Scenario.from_json(trial.scenario.to_json())).run
        assert replay.trace.events[: len(events)] == events


def test_each_kind_gets_its_share_of_every_round_of_attacks():
    recipes = [recipe_of({"reigns": 3, "race": 2}, number) for number in range(1, 16)]
    assert [recipe in KINDS["reigns"] for recipe in recipes] == [True, False, True, False, True] * 3
    assert tuple(recipe for recipe in recipes if recipe in KINDS["race"]) == KINDS["race"]


def test_the_keys_of_earlier_releases_share_the_turns_of_the_sleeper():
    mix = {"oversleep": 1, "sleeping leader": 2, "sleeping follower": 1, "sleeping candidate": 1}
    assert [turn_of(mix, number) for number in range(1, 8)] == [("sleeper", n) for n in range(7)]


def test_the_profile_of_a_script_has_the_gaps_of_each_role():
    profile = Adversary(*loaded(*SCRIPT)).profile
    gaps = {role: set(found) for role, found in profile.gaps_by_role.items()}
    assert gaps["leader"] - gaps["follower"]
    assert gaps["candidate"] - gaps["leader"] - gaps["voter"]
    assert profile.idle_gaps
    assert gaps["follower"].isdisjoint(profile.idle_gaps)


def test_the_profile_has_the_timeout_and_the_roles_of_messages(monkeypatch):
    part, solution = loaded("13", "A")
    profile = Adversary(part, solution).profile
    assert profile.of_leader == {"Accept", "Heartbeat"}
    assert profile.common >= {"Accepted", *profile.of_leader}
    assert "Prepare" not in profile.common
    assert (profile.replies, profile.stores_values) == ({"Reply"}, True)
    monkeypatch.setattr(solution.module("kv"), "ELECTION_TIMEOUT", (600 * MS, 1200 * MS))
    assert Adversary(part, solution).profile.timeout > 3 * profile.timeout


def test_a_crash_under_attack_is_recorded_as_a_scenario(monkeypatch):
    part, solution = loaded("13", "A")
    server = solution.module("kv").Server
    monkeypatch.setattr(server, "on_rejected", lambda self, rejected: self.send("s9", rejected))
    trial = first_failure(part, solution, "reigns", 20)
    assert trial.run is None
    assert "no node 's9'" in perform(part, solution, trial.scenario).problem.text


@pytest.mark.parametrize(
    ("kind", "program"),
    [
        ("reigns", ("13", "A", "mutant:takes-the-lowest-ballot")),
        ("reigns", ("2", "D2", "mutant:counts-old-terms")),
        ("lockstep", ("10", "F", "mutant:saves-only-when-it-accepts")),
        ("takeover", ("13", "A", "mutant:reads-locally")),
        ("shuffle", ("2", "D1", "mutant:votes-in-memory")),
        ("sleeper", ("13", "A", "mutant:script-acknowledges-before-the-sync")),
        ("returning sleeper", ("13", "A", "mutant:script-counts-replies-of-an-earlier-term")),
        ("brief loss", ("13", "A", "mutant:never-resends-proposals")),
        ("outage", ("2", "D4", "mutant:reads-wait-for-all")),
        ("one-way outage", ("2", "D1", "mutant:never-checks")),
    ],
)
def test_each_kind_of_attack_finds_a_bug_without_a_schedule(kind, program):
    part, solution = loaded(*program)
    replay = perform(part, solution, first_failure(part, solution, kind, 40).scenario).run
    assert any(promise.judge(replay).is_broken for promise in part.promises)


def test_only_waiting_finds_a_forgotten_vote_behind_a_refusal_after_each_restart(monkeypatch):
    part, solution = loaded("13", "C")
    module = solution.module("bounded")
    campaign_class = module.Campaign

    class Server(module.Server):
        refuses_until: int

        def on_start(self):
            super().on_start()
            self.vote = self.vote if self.vote == self.address else ""
            self.refuses_until = self.monotonic() + 100 * MS

        def on_campaign(self, campaign: campaign_class, sender):
            if self.monotonic() >= self.refuses_until:
                super().on_campaign(campaign, sender)

    monkeypatch.setattr(module, "Server", Server)
    monkeypatch.setattr(module, "ALWAYS", [])
    assert first_failure(part, solution, "lockstep", 10) is None
    assert first_failure(part, solution, "patient lockstep", 60).run is not None


def test_a_failure_of_reigns_shrinks_to_a_few_faults():
    part, solution = loaded("13", "A", "mutant:counts-duplicate-votes")
    scenario = first_failure(part, solution, "reigns", 40).scenario
    small = minimise(
        scenario, lambda s: part.promises[0].judge(perform(part, solution, s).run).is_broken
    )
    assert sum(isinstance(fault.do, Redeliver) for fault in scenario.plan.faults) > 20
    assert len(small.plan.faults) <= 15
