"""The unit tests of part 8F, including the statistical test against the model."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from copy import deepcopy
from random import Random
from typing import Any

from msgspec.structs import replace

from distlab.check import Plot, Verdict, kept, never
from distlab.core import MS
from distlab.grade.runs.recorded import recorded
from distlab.grade.runs.trusted import trusted
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab8_tail.caching import model
from grading.lab8_tail.caching.judges import Inputs, invalid_sizes, wrong_round
from labs.lab8_tail.caches import Observation

BACKENDS = ("ads", "prices", "reviews", "users")


def _counts(solution: Solution, observations: list[Observation]) -> dict[str, int]:
    argument = deepcopy(observations)
    counts = solution.module("robinhood").blocking_counts(argument)
    require(argument == observations, "blocking_counts() modified its argument.")
    require(isinstance(counts, dict), "blocking_counts() did not return a dict.", "a dict", counts)
    return {backend: count for backend, count in counts.items() if count}


def planted_blockers(solution: Solution) -> None:
    """Plant the blocker of each request: one backend below the percentiles, two between them and one above."""
    random = Random(1)
    for below, between, above in (
        (197, 2, 1),
        (985, 10, 5),
        (98, 1, 1),
        (328, 3, 2),
        (0, 0, 0),
        (9, 0, 1),
    ):
        tail = [random.choice(BACKENDS[:2]) for _ in range(between)]
        observations = []
        for rank, blocker in enumerate(["users"] * below + tail + ["reviews"] * above):
            latency = 1_000 + 10 * rank
            others = random.sample([b for b in BACKENDS if b != blocker], random.randint(0, 3))
            queries = [(blocker, latency), *((b, random.randrange(latency)) for b in others)]
            observations.append(dict(random.sample(queries, len(queries))))
        random.shuffle(observations)
        reason = (
            f"The counts are wrong for {len(observations)} requests. 'users' replied last in the "
            f"{below} fastest, 'reviews' in the {above} slowest, and other backends in the {between} "
            "between them."
        )
        got, expected = _counts(solution, observations), dict(Counter(tail))
        require(got == expected, reason, expected, got)


def tied_latencies(solution: Solution) -> None:
    got = _counts(solution, [{"ads": 50, "prices": 50, "users": 10} for _ in range(400)])
    reason = (
        "The counts are wrong for 400 requests with the same latency, in each of which 'ads' and "
        "'prices' reply last together."
    )
    is_right = sum(got.values()) == 4 and "users" not in got
    require(is_right, reason, "counts for 'ads' or 'prices' that sum to 4", got)


def _check_round(solution: Solution, inputs: Inputs, *, checks_sum: bool = True) -> None:
    arguments = deepcopy(inputs)
    result = solution.module("robinhood").reallocate(*arguments)
    call = ", ".join(f"{name}={value}" for name, value in inputs._asdict().items())
    require(arguments == inputs, "reallocate() modified one of its arguments.")
    why = invalid_sizes(inputs.allocations, result, inputs.floor) if checks_sum else None
    why = why or wrong_round(inputs, result)
    require(why is None, f"After one round, {why}.", got=result, steps=[f"reallocate({call})"])


def _check_rounds(
    solution: Solution, used_percents: Sequence[int], seed: int, *, checks_sum: bool = True
) -> None:
    random = Random(seed)
    for _ in range(60):
        backends, floor = BACKENDS[: random.randint(1, 4)], random.choice([0, 50_000])
        sizes = {b: floor + random.choice([0, 77, random.randrange(10**7)]) for b in backends}
        used = {b: size * random.choice(used_percents) // 100 for b, size in sizes.items()}
        counts = {b: random.choice([0, 1, 2, 7]) for b in backends if random.random() < 0.8}
        if all(size > 1_000 or size == used[b] for b, size in sizes.items()):
            _check_round(solution, Inputs(sizes, used, counts, floor), checks_sum=checks_sum)


def proportional_rounds(solution: Solution) -> None:
    sizes = {"ads": 100_000, "prices": 200_000, "users": 700_000}
    for counts in ({"ads": 1}, {"ads": 3, "prices": 1}, dict.fromkeys(sizes, 1), {}, {"ads": 0}):
        _check_round(solution, Inputs(sizes, dict(sizes), counts, 0))
    for floor in (100_000, 99_500):
        _check_round(solution, Inputs(sizes, dict(sizes), {"users": 2, "prices": 1}, floor))
    _check_rounds(solution, [100], 2)


def underused_backends(solution: Solution) -> None:
    sizes = {"ads": 100_000, "prices": 200_000, "users": 700_000}
    for used in (50_000, 0, 74_000, 78_000, 130_000, 150_000):
        for counts in ({"ads": 3, "prices": 1}, {"ads": 3}):
            _check_round(
                solution, Inputs(sizes, sizes | {"ads": used}, counts, 0), checks_sum=False
            )
    for size in (130_000, 130_001):  # exactly 30% above its use, and just more
        used_by = sizes | {"ads": 100_000}
        inputs = Inputs(sizes | {"ads": size}, used_by, {"ads": 3, "prices": 1}, 0)
        _check_round(solution, inputs, checks_sum=False)
    _check_rounds(solution, [100, 90, 78, 74, 50, 0], 3, checks_sum=False)


def policy_of(robinhood: Any) -> model.Policy:
    """Return the policy that consists of this module's two functions."""

    def policy(
        observations: list[Observation], sizes: model.Sizes, used: model.Sizes
    ) -> model.Sizes:
        counts = robinhood.blocking_counts(observations)
        result = robinhood.reallocate(dict(sizes), used, counts, model.FLOOR)
        why = invalid_sizes(sizes, result, model.FLOOR)
        require(why is None, f"The model cannot continue, because {why}.", got=result)
        return result

    return policy


def p99_curve(policy: model.Policy, seed: int = 0) -> tuple[float, ...]:
    """Return the 99th percentile of each round, in milliseconds."""
    return tuple(round(result.p99 / MS, 1) for result in model.simulate(policy, seed))


def score_of(curve: tuple[float, ...]) -> float:
    """Return the percentage of the rounds that meet the goal."""
    return 100 * sum(p99 <= model.GOAL / MS for p99 in curve) / len(curve)


@recorded("lab8_tail", "robinhood")
def _reference_curve() -> tuple[float, ...]:
    return p99_curve(policy_of(trusted("lab8_tail", "robinhood")))


def follows_shifting_load(solution: Solution) -> Verdict:
    curves = {
        "your controller": p99_curve(policy_of(solution.module("robinhood"))),
        "static allocation": p99_curve(model.static),
        "our controller": _reference_curve(),
    }
    own, baseline, reference = map(score_of, curves.values())
    if own >= (threshold := (baseline + reference) / 2):
        return kept()
    reason = (
        f"The 99th percentile met its goal of {model.GOAL // MS} ms in too few rounds. A static allocation "
        f"meets it in {baseline:.0f}% of the rounds, and our controller in {reference:.0f}%."
    )
    verdict = never(reason, expected=f"at least {threshold:.0f}%", got=f"{own:.0f}%")
    return replace(verdict, plot=Plot("99th percentile (ms)", "rounds", 1, curves, model.GOAL / MS))
