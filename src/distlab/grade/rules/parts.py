"""Adds rules, and runs of one node among models of its peers, to a part."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from msgspec.structs import replace

from distlab.check import Verdict, kept
from distlab.grade.lab import RECORD_MESSAGES, Judge, OneNode, Part, Promise, Run, Situation, Stage
from distlab.grade.rules.watching import Rules, first_breach, steps_of
from distlab.grade.scenario import ONE_NODE, Scenario
from distlab.grade.solution import Solution


def with_rules(part: Part, *rules: type[Rules], one_node: OneNode | None = None) -> Part:
    """Return the part with each rule added to the judge of its promise, and with the stage for ``one_node``."""
    codes = {step.promise for each in rules for step in steps_of(each)}
    if not rules or codes.isdisjoint(promise.code for promise in part.promises):
        raise ValueError(f"no rule belongs to a promise of part {part.code}")
    whole = part.cluster
    assert whole is not None

    def cluster(solution: Solution, scenario: Scenario) -> Stage:
        is_alone = one_node is not None and ONE_NODE in scenario.shape
        return (one_node.cluster if one_node and is_alone else whole)(solution, scenario)

    return replace(
        part,
        cluster=cluster,
        promises=tuple(_ruled(promise, rules, one_node) for promise in part.promises),
        record=part.record | RECORD_MESSAGES,
        rules=rules,
        one_node=one_node,
    )


def _ruled(promise: Promise, rules: Sequence[type[Rules]], one_node: OneNode | None) -> Promise:
    own = [each for each in rules if any(step.promise == promise.code for step in steps_of(each))]
    alone: Judge | None = None
    if one_node is not None:
        alone = one_node.judges.get(
            promise.code, promise.judge if one_node.has_real_records else None
        )
    if promise.judge is None and alone is None and not own:
        return promise

    def judge(run: Run) -> Verdict:
        for each in own:
            code, verdict = first_breach(each, run) if each.apply_to(run) else ("", kept())
            if code == promise.code:
                return verdict
        other = alone if ONE_NODE in run.scenario.shape else promise.judge
        return kept() if other is None else other(run)

    return replace(promise, judge=judge, needs=tuple(map(_in_whole_cluster, promise.needs)))


def _in_whole_cluster(situation: Situation) -> Situation:
    return replace(
        situation, seen=lambda run: ONE_NODE not in run.scenario.shape and situation.seen(run)
    )


def luck(scenario_seed: int, *occasion: object) -> Random:
    """Return the random choices of a model peer on one occasion. They stay the same when a run is minimized."""
    return Random(repr((scenario_seed, *occasion)))
