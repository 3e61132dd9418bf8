"""Finds the lines on which a mapper fails, although it only reports that a whole run has failed.

A line is bad if the mapper accepts the good lines before it, but not those and the line. Testing that for each line
would repeat the whole split each time. The trials therefore get only the first and the latest good lines, such as a
CSV header. Their findings, or a sample of very many, are checked with all earlier lines. If one fails, the search is
repeated with those.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from itertools import islice

from distlab.jobs import JobFailed

Trial = Callable[[list[bytes]], JobFailed | None]
"""Runs the mapper, and returns its failure."""
CONTEXT = 50
_EXACT_PASSES, _EXACT_LINES = 12, 100_000
"""Every finding is checked if that costs at most this many passes, or lines."""


def find_bad_lines(lines: list[bytes], trial: Trial, most: int) -> dict[int, JobFailed]:
    """Return the failures of the first ``most`` bad lines, by index. It is empty if no line is to blame."""
    for context in (CONTEXT, len(lines)):
        bad = _search(lines, trial, most, context)
        if bad and _holds(lines, trial, bad, is_complete=len(bad) < most):
            return bad
        if len(lines) <= 2 * CONTEXT:
            break
    return {}


def without(lines: Sequence[bytes], indexes: Sequence[int]) -> list[bytes]:
    left_out = set(indexes)
    return [line for index, line in enumerate(lines) if index not in left_out]


def _search(lines: list[bytes], trial: Trial, most: int, context: int) -> dict[int, JobFailed]:
    """Move through the lines in steps, which halve after a failure and double after a success."""
    bad: dict[int, JobFailed] = {}
    good: list[bytes] = []
    start = 0
    step = max(1, len(lines) // 2)
    is_narrowing = False
    while start < len(lines) and len(bad) < most:
        before = good[:context] + good[max(context, len(good) - context) :]
        chunk = lines[start : start + step]
        failure = trial(before + chunk)
        if failure is None:
            good += chunk
            start += len(chunk)
            is_narrowing &= step > 1
            step = (step + 1) // 2 if is_narrowing else 2 * step
        elif len(chunk) > 1:
            step = (len(chunk) + 1) // 2
            is_narrowing = True
        elif trial(before):
            return {}
        else:
            # The next bad line is probably about as far away as this one was.
            step = max(1, start - next(reversed(bad), -1) - 1)
            bad[start] = failure
            start += 1
            is_narrowing = False
    return bad


def _holds(
    lines: list[bytes], trial: Trial, failures: dict[int, JobFailed], is_complete: bool
) -> bool:
    bad = list(failures)
    sample = set(bad)
    if sum(bad) > max(_EXACT_PASSES * len(lines), _EXACT_LINES):
        # A line that only lacks an earlier one tends to fail with another message.
        kinds = {re.sub(r"\d+|'.*?'", "", str(failures[index])): index for index in bad}
        sample = {*islice(kinds.values(), _EXACT_PASSES), bad[-1]}
        sample.update(bad[(1 << power) - 1] for power in range(len(bad).bit_length()))
    for index in sample:
        if not trial([*without(lines[:index], bad), lines[index]]):
            return False
    return not trial(without(lines if is_complete else lines[: bad[-1]], bad))
