"""The Hypothesis stage of a grading: Hypothesis draws scenarios and steers them towards rare situations.

Each run gets a score, which is passed to ``hypothesis.target``. A fault effect scores more the fewer of the earlier
runs had it, and each situation that a promise needs adds a fixed amount. After ten examples, Hypothesis uses the rest
of the budget to vary the example with the highest score.

A failure is not reported to Hypothesis, because the other promises must still be judged. The grader minimizes it later,
like a failure from any other stage.
"""

from __future__ import annotations

import contextlib
import math
from collections.abc import Callable, Mapping

from distlab.grade.lab import Lab, Part, Run
from distlab.grade.runs.perform import Performance
from distlab.grade.scenario import Scenario
from distlab.grader.reports.sources import Source, label
from distlab.grader.stages.stage import SearchStage, Subject, Test, Trial
from distlab.sim import stream

EXAMPLES = 16
"""The default number of scenarios that Hypothesis generates for a part."""

SHARE = 3
"""Hypothesis examples replace at most 1/``SHARE`` of the part's random runs."""

SITUATION_SCORE = 100
FAULT_EFFECT_SCORE = 1_000
"""The score of an effect that no earlier run had. If n runs had it, it scores 1/(n + 1) of this."""


class _Stop(BaseException):
    """Ends the stage. Hypothesis would treat an ``Exception`` as a failing example, and run it again."""


class GuidedRuns(SearchStage):
    """Lets Hypothesis draw :func:`budget` scenarios."""

    def __init__(self, subject: Subject) -> None:
        self._subject = subject

    def run_seeded(self, test: Test, seed: int, effects: Mapping[str, int]) -> None:
        lab, part = self._subject.lab, self._subject.part
        scores: list[int] = []

        def observe(performance: Performance) -> None:
            assert performance.run is not None
            scores[-1] = rarity(part, performance.run, effects)

        def scored(scenario: Scenario) -> int:
            scores.append(0)
            name = label(Source.HYPOTHESIS, len(scores))
            test(Trial(Source.HYPOTHESIS, name, scenario, observe=observe))
            return scores[-1]

        explore(lab, part, seed, budget(part, self._subject.runs), scored)


def budget(part: Part, runs: int) -> int:
    """Return the number of Hypothesis examples for a grading with this many random runs."""
    if part.generate is None or part.cluster is None or not part.runs:
        return 0
    return math.ceil(EXAMPLES * runs / part.runs)


def rarity(part: Part, run: Run, seen: Mapping[str, int]) -> int:
    """Return the score of a run. ``seen`` counts, for each fault effect, the earlier runs that had it."""
    effects = (effect for effect, times in run.tally.items() if times)
    score = sum(FAULT_EFFECT_SCORE // (1 + seen.get(effect, 0)) for effect in effects)
    for situation in {s.name: s for promise in part.promises for s in promise.needs}.values():
        with contextlib.suppress(Exception):  # the predicate may assume that its promise holds
            score += SITUATION_SCORE * bool(situation.seen(run))
    return score


def explore(
    lab: Lab, part: Part, seed: int, examples: int, test: Callable[[Scenario], int | None]
) -> None:
    """Call ``test`` with at most ``examples`` different scenarios. It returns a score, or None to end the stage."""
    if not examples:
        return
    # Most commands do not need Hypothesis, which is slow to import.
    from hypothesis import Phase, target

    from distlab.grade.laws import law
    from distlab.grader.stages.strategy import generated

    assert part.generate is not None
    scores: dict[bytes, int] = {}
    errors: list[Exception] = []

    @law(
        generated(part.generate),
        examples=examples,
        seed=stream(seed, "hypothesis", lab.name, part.code).getrandbits(64),
        phases=(Phase.generate, Phase.target),
    )
    def check(scenario: Scenario) -> None:
        key = scenario.to_json()
        if key not in scores:
            try:
                score = test(scenario)
            except Exception as error:
                errors.append(error)
                raise _Stop from None
            if score is None:
                raise _Stop
            scores[key] = score
        target(scores[key])

    with contextlib.suppress(_Stop):
        check()
    if errors:
        raise errors[0]
