"""Unit tests of part 9F2: ``parse_weights``, and a gateway without a publisher that could filter its input."""

from __future__ import annotations

from itertools import product

from distlab.core import MS, Address
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, expect, require, unit_test
from grading.lab9_store.operations.facts import SERVERS
from grading.lab9_store.operations.schedules.weights import INVALID_WEIGHTS, UNUSABLE_TEXTS
from labs.lab9_store.gateways import (
    Configure,
    Health,
    Publish,
    Requests,
    Results,
    RolloutConfig,
    Routed,
)


def _check(solution: Solution, text: str, expected: dict[str, int], rule: str) -> None:
    got = solution.module("weights").parse_weights(text, SERVERS)
    reason = f"parse_weights({text!r}, {SERVERS}) returned the wrong result: {rule}."
    require(isinstance(got, dict), reason, expected, repr(got))
    require(all(type(weight) is int for weight in got.values()), reason, expected, got)
    require(
        {name: weight for name, weight in got.items() if weight} == expected, reason, expected, got
    )


def valid_weights(solution: Solution) -> None:
    rule = "every integer from 0 to MAX_WEIGHT is valid"
    _check(solution, '{"s1": 1, "s2": 1000, "s3": 0}', {"s1": 1, "s2": 1000}, rule)
    _check(solution, '{"s9": 5, "s3": 2}', {"s3": 2}, "an unknown server must be ignored")


def invalid_weights(solution: Solution) -> None:
    for value in INVALID_WEIGHTS:
        rule = f"{value} is not a valid weight, and must affect only s2"
        _check(solution, f'{{"s1": 4, "s2": {value}, "s3": 2}}', {"s1": 4, "s3": 2}, rule)


def unusable_texts(solution: Solution) -> None:
    for text in UNUSABLE_TEXTS:
        _check(solution, text, {}, "this text has no usable weight")


def keeps_last_good_version(solution: Solution) -> None:
    config = RolloutConfig(SERVERS, (Address("gw1"),), Address("gw1"))
    gateway = Bench(solution.module("weights").Gateway, config=config)

    def check(update: Configure, version: int, server: str, rule: str) -> None:
        gateway.deliver(Results(version, 1, 1), "world")
        gateway.deliver(update, "publisher")
        gateway.deliver(Requests(1), "world")
        got = [(batch.version, dict(batch.weights)) for batch in gateway.said(Routed)[-1:]]
        reason = f"After {update}, the gateway routed with the wrong version or weights: {rule}."
        expect(got, [(version, {server: 1})], reason)
        gateway.deliver(Results(version, 0, 0), "world")
        before, after = gateway.said(Health)[-2:]
        reason = f"{update} reset the counts in Health, although the gateway must ignore it."
        require(before == after or before.version != version, reason, before, after)

    check(Configure(2, '{"s1": 1}'), 2, "s1", "it must install a usable version")
    check(Configure(2, '{"s1": 1}'), 2, "s1", "it must ignore a repeated version")
    check(Configure(1, '{"s2": 1}'), 2, "s1", "it must ignore an older version")
    for version, text in enumerate(UNUSABLE_TEXTS, start=4):
        check(Configure(version, text), 2, "s1", "the last good version must stay in force")
    check(Configure(3, '{"s3": 1}'), 3, "s3", "this version is newer than the one in force")


def spreads_only_after_the_canary(solution: Solution) -> None:
    """Try every report around the limits. A restarted publisher may know an older version than the canary."""
    canary, other = Address("gw1"), Address("gw2")
    for least, version, extra, failed in product((1, 30), (2, 3, 4), (-1, 0), (0, 1)):
        config = RolloutConfig(SERVERS, (canary, other), canary, least)
        publisher = Bench(solution.module("weights").Publisher, config=config)
        publisher.deliver(Publish(3, '{"s1": 1}'), "world")
        publisher.deliver(health := Health(version, least + extra, failed), canary)
        publisher.deliver(Health(0, least, 0), other)
        publisher.advance(200 * MS)
        sent = publisher.said(Configure, to=other)
        reason = (
            f"The publisher spread version 3 after the canary's {health}, with min_served={least}."
        )
        require(not sent or health == Health(3, least, 0), reason, "no Configure for gw2", sent)


CANARY = (unit_test("reports of the canary", spreads_only_after_the_canary, "weights"),)
VALIDATION = (
    unit_test("valid weights", valid_weights, "weights"),
    unit_test("invalid weights", invalid_weights, "weights"),
    unit_test("texts without a usable weight", unusable_texts, "weights"),
    unit_test("a gateway keeps its last good version", keeps_last_good_version, "weights"),
)
