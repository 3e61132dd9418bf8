"""Rules see one node's steps in order, remember across restarts, and report the first forbidden step."""

import pytest
from msgspec.structs import replace

from distlab.check import broken
from distlab.core import MS, Address, Message, Node, Ok, Operation, Ticket
from distlab.core.cluster import Cluster, Member
from distlab.grade.failure_model import FailureModel, crashes
from distlab.grade.lab import OneNode, Part, Promise, Stage
from distlab.grade.rules import Breach, Rules, note, rule, with_rules
from distlab.grade.runs.allowed import why_not
from distlab.grade.runs.perform import as_run, set_up
from distlab.grade.scenario import ONE_NODE, Scenario
from distlab.grade.schedules import call, crash, from_steps
from distlab.trace import EVERYTHING


class Vote(Message, frozen=True):
    term: int
    candidate: str


class Ask(Operation, frozen=True):
    term: int
    candidate: str


class Voter(Node):
    """Forgets its votes in a crash."""

    votes: dict[int, str]

    def on_start(self) -> None:
        self.votes = {}

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        choice = self.votes.setdefault(ask.term, ask.candidate)
        self.send(Address("counter"), Vote(ask.term, choice))
        if ask.term:
            self.finish(ticket, Ok(choice))


class Counter(Node):
    def on_vote(self, vote: Vote) -> None:
        pass


class Voting(Rules):
    nodes = "v*"
    restarts = answered = 0

    def subject(self, message):
        return message.term

    @note(restarts=True)
    def restarted(self, _):
        self.restarts += 1

    @note(returns=Ask)
    def answer(self, ask):
        self.answered += self.outcome.value != ""

    @rule("V-S1", "Vote for `one` candidate per term.", sends=Vote)
    def one_vote(self, vote):
        for first in self.sent(Vote)[:1]:
            if first.what != vote:
                return Breach(f"changed its vote after {self.restarts} restart", first)
        return None

    @rule("V-L1", "Answer each call.", at_end=True)
    def all_answered(self, _):
        if self.answered < len(self.calls):
            return Breach("left a call unanswered", *self.calls.values())
        return None


def cluster(solution, scenario):
    members = {"v1": Member(Voter), "v2": Member(Voter), "counter": Member(Counter)}
    return Stage(cluster=Cluster(members), operations=(Ask,))


PART = with_rules(
    Part(
        code="A",
        title="",
        modules=(),
        cluster=cluster,
        promises=(Promise("V-S1", "", 1), Promise("V-L1", "", 1)),
    ),
    Voting,
)


def verdicts(*steps, part=PART, **shape):
    scenario = from_steps(*steps, **shape)
    stage = part.cluster(None, scenario)
    simulation = set_up(stage, scenario, EVERYTHING)
    simulation.run(200 * MS)
    run = as_run(simulation, stage, scenario, {})
    return run, *(promise.judge(run) for promise in part.promises)


def ask(at, node, term, candidate):
    return call(at, node, "Ask", term=term, candidate=candidate)


def test_other_nodes_and_other_subjects_do_not_conflict():
    steps = ask(1, "v1", 1, "a"), ask(2, "v2", 1, "b"), ask(3, "v1", 2, "b"), ask(4, "v1", 1, "b")
    _, safety, liveness = verdicts(*steps)
    assert safety.is_kept
    assert liveness.is_kept


def test_a_failure_quotes_the_rule_and_shows_both_steps():
    steps = ask(1, "v1", 1, "a"), crash(10, "v1"), ask(50, "v1", 1, "b"), ask(60, "v1", 1, "b")
    run, safety, liveness = verdicts(*steps)
    assert safety.reason == (
        'v1 changed its vote after 1 restart. The handout says: "Vote for one candidate per term."'
    )
    assert safety.events == tuple(event.id for event in run.trace.sent(Vote)[:2])
    assert liveness.is_kept


def test_a_rule_for_the_end_reports_an_absence():
    _, safety, liveness = verdicts(ask(1, "v2", 0, "a"))
    assert safety.is_kept
    assert liveness.is_absence


def test_the_judges_of_the_whole_cluster_do_not_see_a_run_of_one_node():
    promises = (Promise("V-S1", "", 1, judge=lambda run: broken("of the cluster")),)
    one_node = OneNode(node="v1", cluster=cluster, generate=lambda random: Scenario(), runs=1)
    whole = replace(PART, promises=promises, failure_model=FailureModel(crashes()))
    part = with_rules(whole, Voting, one_node=one_node)
    assert verdicts(part=part)[1].is_broken
    run, verdict = verdicts(crash(1, "counter"), part=part, **{ONE_NODE: 1})
    assert verdict.is_kept
    assert "only v1 can fail" in why_not(part, run.scenario, run.cluster)


def test_rules_must_belong_to_the_part():
    with pytest.raises(ValueError, match="no rule belongs"):
        with_rules(replace(PART, promises=(Promise("V-S9", "", 1),)), Voting)
