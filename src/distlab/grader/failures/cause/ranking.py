"""Ranks the student's functions by how well their coverage separates failing tests from passing ones."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from math import sqrt
from typing import NamedTuple

from distlab.grader.failures.cause.coverage import Block, Function, Hits

SHARPNESS = 16
"""The exponent that turns a block's Ochiai coefficient into a weight. With 0, only a function's size would count."""

MISSED = 0.2
"""The factor applied to a block's weight for each test that violates the same promise without executing it."""

OBSERVED = 2.0
"""The factor applied to the weight of a function that was running when the failure became visible."""

MOST_PASSING = 0.2
"""The largest share of passing tests, among those that execute a block, at which a report may blame the block."""

MOST_GUESSES = 2
"""The length up to which a list of suspects is filled with functions against which there is little evidence."""

LEAST_SHARE = 0.1
"""The share of all weight that counts as evidence against a function."""


class Sample(NamedTuple):
    """The coverage and the result of one test."""

    hits: Hits
    broken: frozenset[str]
    """The codes of the promises that the test violates. The empty string stands for a crash."""


def ochiai(failure: Sample, samples: Sequence[Sample]) -> dict[Block, float]:
    """Return the Ochiai coefficient of each block that the failing test executed. ``samples`` includes that test."""
    failing = sum(bool(sample.broken) for sample in samples)
    scores = {}
    for block in failure.hits:
        results = [bool(sample.broken) for sample in samples if block in sample.hits]
        scores[block] = sum(results) / sqrt(failing * len(results))
    return scores


def weights(
    failure: Sample, samples: Sequence[Sample], observed: Collection[Function]
) -> dict[Function, float]:
    """Return the relative likelihood that each executed function contains the bug.

    Any statement may be the faulty one, so a function's weight is the sum over its executed statements.
    """
    alike = [sample for sample in samples if sample.broken & failure.broken]
    result: dict[Function, float] = defaultdict(float)
    for block, score in ochiai(failure, samples).items():
        weight = block.statements * score**SHARPNESS
        weight *= MISSED ** sum(block not in sample.hits for sample in alike)
        result[block.function] += weight * (OBSERVED if block.function in observed else 1)
    return result


def telling_block(function: Function, failure: Sample, samples: Sequence[Sample]) -> Block | None:
    """Return the function's most suspicious block, or None if that block also runs in many passing tests.

    Such a block is only a precondition of the failure, as a retry is for any bug in the handling of retries.
    """
    scores = {b: score for b, score in ochiai(failure, samples).items() if b.function == function}
    best = max(scores, key=lambda block: (scores[block], -block.line))
    results = [bool(sample.broken) for sample in samples if best in sample.hits]
    return best if results.count(False) <= MOST_PASSING * len(results) else None


def shortlist(
    weight: Mapping[Function, float],
    telling: Collection[Function],
    suspects: Collection[Function],
    leads: Sequence[Function],
) -> list[Function]:
    """Return the functions that are worth naming, most likely first.

    ``weight`` is in descending order. Functions in ``telling`` have a :func:`telling_block`, the narrator points to
    ``suspects``, and the run's faults point to ``leads``.
    """
    ranked, least = list(weight), LEAST_SHARE * sum(weight.values())
    named = [f for f in ranked if f in suspects]
    first = [f for f in ranked[:1] if f in telling]
    others = [f for f in ranked if weight[f] >= least]
    found = dict.fromkeys([*first, *named[:1], *leads[:1], *ranked[:1], *named, *leads, *others])
    return list(found | dict.fromkeys(ranked))[: max(len(found), MOST_GUESSES)]


def suspicious_line(function: Function, failure: Sample, samples: Sequence[Sample]) -> int:
    """Return the first line of the function's :func:`telling_block`, or its ``def`` line if no block stands out."""
    scores = {score for b, score in ochiai(failure, samples).items() if b.function == function}
    block = telling_block(function, failure, samples) if len(scores) > 1 else None
    return function.line if block is None else block.line
