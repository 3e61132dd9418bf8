"""Runs Hypothesis inside a grader, where the examples must depend on nothing but the seed.

A *law* is a unit test that Hypothesis checks on many inputs::

    def round_trip(solution: Solution) -> None:
        framing = solution.module("framing")

        @law(st.binary(max_size=300))
        def check(body: bytes) -> None:
            expect(framing.unseal(framing.seal(body)), body, f"unseal(seal({body!r}))")

        check()

If the law fails, Hypothesis shrinks the input and raises the failure of the smallest one.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import hypothesis
from hypothesis import HealthCheck, Phase, Verbosity
from hypothesis.internal.conjecture import providers
from hypothesis.strategies import SearchStrategy

from distlab.grade.limits.cpu_limit import next_input
from distlab.grade.runs.recorded import NotRecorded

EXAMPLES = 80
"""The default number of inputs on which a law is checked."""


def fixed_settings(
    examples: int, phases: Sequence[Phase] = (Phase.generate, Phase.shrink)
) -> hypothesis.settings:
    """Return Hypothesis settings that do not depend on the clock, on earlier runs or on the selected profile."""
    return hypothesis.settings(
        max_examples=examples,
        phases=phases,
        backend="hypothesis",
        database=None,
        deadline=None,
        derandomize=False,
        print_blob=False,
        report_multiple_bugs=False,
        suppress_health_check=list(HealthCheck),
        verbosity=Verbosity.quiet,
    )


@contextlib.contextmanager
def ignoring_source_constants() -> Iterator[None]:
    """Stop Hypothesis from using the literals of the imported source files as examples.

    Otherwise a number in a student's file would change the examples, except in the sandbox, where the grader does not
    import that file. Hypothesis has no setting for this feature.
    """
    original = providers._get_local_constants
    providers._get_local_constants = providers.Constants  # type: ignore[attr-defined]
    providers.CONSTANTS_CACHE.cache.clear()
    try:
        yield
    finally:
        providers._get_local_constants = original
        providers.CONSTANTS_CACHE.cache.clear()


def law(
    *strategies: SearchStrategy[Any],
    examples: int = EXAMPLES,
    seed: int = 0,
    phases: Sequence[Phase] = (Phase.generate, Phase.shrink),
) -> Callable[[Callable[..., None]], Callable[[], None]]:
    """Return a decorator like ``hypothesis.given`` that draws the same examples in every process, on every machine."""

    def decorate(check: Callable[..., None]) -> Callable[[], None]:
        unanswered: list[NotRecorded] = []

        @functools.wraps(check)
        def check_if_recorded(*args: Any, **kwargs: Any) -> None:
            next_input()
            # A release without solutions has no expected result for the inputs that shrinking tries.
            try:
                check(*args, **kwargs)
            except NotRecorded as error:
                unanswered.append(error)

        test = fixed_settings(examples, phases)(hypothesis.given(*strategies)(check_if_recorded))
        seeded = hypothesis.seed(seed)(test)

        def run() -> None:
            unanswered.clear()
            with ignoring_source_constants():
                seeded()
            if unanswered:  # no input failed, but some were not checked
                raise unanswered[0]

        return run

    return decorate
