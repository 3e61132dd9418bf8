"""The unit tests of part 8A."""

from __future__ import annotations

import math
from collections.abc import Sequence
from random import Random
from typing import Any

from distlab.core import MS, SECOND
from distlab.grade.costs import entries
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from labs.lab8_tail.examined import fill

PERCENTS = (0, 1, 25, 50, 75, 90, 95, 99, 99.9, 100)
WINDOW = 1 * SECOND


def _described(samples: Sequence[int]) -> str:
    if len(samples) <= 8:
        return f"the samples {list(samples)}"
    return f"{len(samples):,} samples from {min(samples):,} to {max(samples):,}"


def _check(histogram: Any, samples: Sequence[int], steps: Sequence[str] = ()) -> None:
    """Check that the histogram holds exactly these samples."""
    what, count = _described(samples), histogram.count()
    require(count == len(samples), f"count() is wrong for {what}.", len(samples), count, "", steps)
    ordered = sorted(samples)
    for percent in PERCENTS:
        got = histogram.percentile(percent)
        if not ordered:
            reason = "An empty histogram returned a percentile."
            require(got is None, reason, None, got, "", steps)
            continue
        # If the rank is a whole number, floating-point rounding may select either neighbor.
        rank = percent * len(ordered) / 100
        is_inexact = percent not in (0, 25, 50, 75, 100)
        ranks = (rank - 1e-9, rank + 1e-9) if is_inexact else (rank,)
        exact = [ordered[max(1, math.ceil(each)) - 1] for each in ranks]
        is_close = isinstance(got, int | float) and any(abs(got - e) <= 0.020001 * e for e in exact)
        reason = f"percentile({percent}) is not within 2% of the exact value for {what}."
        require(is_close, reason, exact[0], got, "", steps)


def _filled(solution: Solution, samples: Sequence[int]) -> Any:
    histogram = solution.module("histogram").Histogram()
    for sample in samples:
        histogram.record(sample)
    return histogram


def few_samples(solution: Solution) -> None:
    for samples in ([], [1000], [1000, 2000], [4000, 1000, 3000, 2000], [500, 500, 500, 9000]):
        _check(_filled(solution, samples), samples)
    histogram = _filled(solution, [1000])
    histogram.percentile(50)
    histogram.record(9000)
    _check(histogram, [1000, 9000], ["record(1000)", "percentile(50)", "record(9000)"])


def any_samples(solution: Solution) -> None:
    random = Random(1)
    for samples in ([0], [1], [0, 1, 2, 3], [0, 0, 5000], [10**12], [1, 10**12]):
        _check(_filled(solution, samples), samples)
    for value in [*range(2, 70), *(int(10 ** random.uniform(2, 12)) for _ in range(100))]:
        got = _filled(solution, [0, value, 10**12]).percentile(50)
        is_close = isinstance(got, int | float) and abs(got - value) <= 0.020001 * value
        reason = f"percentile(50) is not within 2% of the exact value for the samples [0, {value}, 10**12]."
        require(is_close, reason, value, got)


def long_tail(solution: Solution) -> None:
    random = Random(2)
    samples = [int(5 * MS * random.paretovariate(1.2)) for _ in range(1_503)]
    _check(_filled(solution, samples), samples)


def merged(solution: Solution) -> None:
    random = Random(3)
    fast = [random.randrange(8 * MS, 12 * MS) for _ in range(190)]
    slow = [random.randrange(10 * MS, 900 * MS) for _ in range(11)]
    pairs = [([10], [5000]), ([100], [100, 100]), ([0, 7], [0]), ([], [70]), ([70], [])]
    for ours, theirs in [*pairs, (fast, slow), (slow, fast)]:
        a, b = _filled(solution, ours), _filled(solution, theirs)
        steps = [f"a records {_described(ours)}", f"b records {_described(theirs)}", "a.merge(b)"]
        a.percentile(50)
        a.merge(b)
        _check(a, [*ours, *theirs], [*steps, "the test checks a"])
        a.record(33)
        _check(b, theirs, [*steps, "a.record(33)", "the test checks b, which must not change"])


def sliding_window(solution: Solution) -> None:
    random = Random(4)
    timetables = [
        [0, 700],
        [0, 1001],
        [190, 930, 1191],
        [0, 2500, 2600],
        [0, 300, 5000, 5700, 6001],
    ]
    for gaps in ([20, 90], [5, 130, 400], [50, 50, 50, 1000, 2000, 3100]):
        steps = [random.choice(gaps) for _ in range(40)]
        timetables.append([sum(steps[: n + 1]) for n in range(len(steps))])
    for start in (0, 86_400_123):
        for times in timetables:
            moments = [(start + time) * MS for time in times]
            _check_window(solution, moments, records_first=True)
            _check_window(solution, moments, records_first=False)


def any_window(solution: Solution) -> None:
    """Take snapshots at the last moment at which a sample must count, and at the first at which it must not."""
    for window in (200 * MS, WINDOW, 60 * SECOND):
        for start in (0, window // 4 - 1, window - 1, 10**15 + 7):
            for age in (window * 3 // 4, window + 1):
                _check_window(solution, [start, start + age], window, records_first=False)


def _check_window(
    solution: Solution, times: Sequence[int], window: int = WINDOW, *, records_first: bool
) -> None:
    """Record a sample at each time, and check a snapshot before or after every second one."""
    sliding = solution.module("histogram").SlidingHistogram(window)
    recorded, steps = list[tuple[int, int]](), [f"SlidingHistogram(window={window:_})"]

    def record(now: int) -> None:
        recorded.append((now, int(1000 * 1.1 ** len(recorded))))
        steps.append(f"record({now:_}, {recorded[-1][1]})")
        sliding.record(*recorded[-1])

    for number, now in enumerate(times):
        if records_first:
            record(now)
        if number % 2 or number == len(times) - 1:
            steps.append(f"snapshot({now:_})")
            _check_snapshot(sliding.snapshot(now), recorded, now, window, steps)
        if not records_first:
            record(now)


def _check_snapshot(
    snapshot: Any, recorded: Sequence[tuple[int, int]], now: int, window: int, steps: Sequence[str]
) -> None:
    least = sum(now - time <= window * 3 // 4 for time, _ in recorded)
    most, count = sum(now - time <= window for time, _ in recorded), snapshot.count()
    expected = f"{least} samples" if least == most else f"{least} to {most} samples"
    reason = "A snapshot has more samples than were recorded within the window."
    require(count <= most, reason, expected, f"a count of {count}", "", steps)
    reason = "A snapshot lacks samples that were recorded within the last 3/4 of the window."
    require(count >= least, reason, expected, f"a count of {count}", "", steps)
    if count:
        newest, got = recorded[-1][1], snapshot.percentile(100)
        is_close = isinstance(got, int | float) and abs(got - newest) <= 0.020001 * newest
        reason = "The largest sample in a snapshot is not within 2% of the largest recent sample."
        require(is_close, reason, newest, got, "", steps)
    snapshot.record(1)  # a snapshot is a new histogram, so this must not affect later snapshots


def _memory_after(solution: Solution, samples: int, windows: int) -> int:
    """Return the entries that a histogram keeps. With ``windows``, a sliding one is filled for that many windows."""
    module = solution.module("histogram")
    histogram = module.SlidingHistogram(WINDOW) if windows else module.Histogram()
    solution.beside(fill)(histogram, samples, windows * WINDOW or None)
    return int(solution.beside(entries)(histogram))


def _compare_memory(
    solution: Solution, small: tuple[int, int], large: tuple[int, int], reason: str
) -> None:
    before, after = _memory_after(solution, *small), _memory_after(solution, *large)
    require(
        after <= 2 * before + 50, reason, f"at most twice {before:,} entries", f"{after:,} entries"
    )


def many_samples(solution: Solution) -> None:
    reason = "keeps much more in memory after 60,000 samples than after 15,000."
    _compare_memory(solution, (15_000, 0), (60_000, 0), f"A Histogram {reason}")
    _compare_memory(solution, (15_000, 1), (60_000, 1), f"A SlidingHistogram {reason}")


def many_windows(solution: Solution) -> None:
    reason = (
        "A SlidingHistogram keeps much more in memory after 40 windows than after 10. The test calls "
        "only record()."
    )
    _compare_memory(solution, (1_000, 10), (4_000, 40), reason)
