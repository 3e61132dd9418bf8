"""Ranks the student's functions by how well their coverage separates failing tests from passing ones.

The rank only orders the experiments. It is too unreliable to appear in a report.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Sequence
from math import sqrt
from typing import NamedTuple

from distlab.grader.failures.cause.coverage import Block, Function, Hits

SHARPNESS = 16
"""The exponent that turns a block's Ochiai coefficient into a weight. With 0, only a function's size would count."""

MISSED = 0.2
"""The factor applied to a block's weight for each test that violates the same promise without executing it."""

OBSERVED = 2.0
"""The factor applied to the weight of a function that was running when the failure became visible."""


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
