"""Checks that the graders catch one mutant, and records which promises it breaks.

A mutant must pass the *smoke test*, which is its part's first scripted schedule and has no faults. Otherwise, it
would not test fault injection. It must be caught within the default number of runs. It must also have a
*witness*: the smallest known scenario in which it fails. Witnesses are stored with the lab and replayed by the
tests.

A crash or a hang counts only if the mutant declares it (:attr:`~distlab.grade.lab.Mutant.fails_with`). Any other is an
*accident*: it costs points, but says nothing about a student who makes the same mistake without crashing.
"""

from __future__ import annotations

import msgspec
from msgspec import Struct

from distlab.grade.lab import Lab, Mutant, Part
from distlab.grade.problems import Problem
from distlab.grade.project.layout import SHIPPED
from distlab.grade.runs.perform import judge, perform
from distlab.grade.solution import Solution, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.failures import counterexample
from distlab.grader.failures.counterexample import Counterexample, DamagedCounterexample
from distlab.grader.planted.witnesses import load_witness, save_witness
from distlab.grader.reports.result import PromiseResult, State
from distlab.grader.reports.sources import Source, read_label
from distlab.grader.stages.known_failures import KnownFailure

_CAUGHT = (State.FAILED, State.CRASHED, State.STUCK, State.NOT_DETERMINISTIC)


class Kill(Struct, frozen=True):
    """Result of one mutant: a row of the kill matrix."""

    mutant: str
    code: str
    part: str
    kind: str
    source: str
    story: str
    passes_smoke_test: bool
    caught_by: dict[str, str]
    """For each broken promise, the test that broke it (``directed: ...``, ``run 37``)."""
    expected: str
    """The promise that the mutant must break."""
    is_witnessed: bool | None = None
    """Whether the mutant still fails in its recorded scenario, or None if a unit test catches it."""
    is_recorded: bool = False
    """Whether a new witness was written."""
    accident: str = ""
    """The advice on an undeclared crash or hang, if nothing else has broken the expected promise."""

    @property
    def is_as_expected(self) -> bool:
        caught = self.passes_smoke_test and self.expected in self.caught_by
        return caught and self.is_witnessed is not False


def verify_mutant(
    lab: Lab,
    mutant: Mutant,
    solution: Solution,
    *,
    seed: int = 1,
    runs: int | None = None,
    keep: bool = False,
    quick: bool = False,
) -> Kill:
    """Grade one mutant like a student's submission.

    With ``keep``, a witness is recorded if the mutant has no valid one. With ``quick``, only the expected promise
    is checked, starting with the scenario that found the bug before. That shows whether the mutant is caught, but
    is not enough for the kill matrix.
    """
    part = lab.part(mutant.part)
    smoke = passes_smoke_test(part, solution)
    try:
        witness = load_witness(lab, mutant)
    except DamagedCounterexample:
        if not keep:
            raise
        witness = None
    shown = None if witness is None else is_shown_by(lab, witness, solution, mutant)
    keep = keep and not shown
    only = mutant.breaks if quick else None
    grading = Grading(lab, part, solution, seed=seed, runs=runs, keep=keep, only=only)
    result = grading.grade(first=witness.found if quick and witness is not None else "")
    caught = {p.code: p for p in result.promises if p.broken is not None and p.state in _CAUGHT}
    failure = caught[mutant.breaks].broken if mutant.breaks in caught else None
    accident = ""
    if failure is not None and failure.problem is not None:
        accident = _accident(mutant, failure.problem)
        if not _counts(lab, mutant, failure.problem):
            del caught[mutant.breaks]
    recorded = (
        keep and mutant.breaks in caught and _record_witness(lab, mutant, caught[mutant.breaks])
    )
    if recorded and (witness := load_witness(lab, mutant)) is not None:
        shown = is_shown_by(lab, witness, solution, mutant)
    return Kill(
        mutant.name,
        mutant.code,
        mutant.part,
        mutant.kind,
        mutant.source,
        mutant.story,
        smoke,
        {code: p.broken.found for code, p in caught.items() if p.broken is not None},
        mutant.breaks,
        shown,
        recorded,
        accident,
    )


def _accident(mutant: Mutant, problem: Problem) -> str:
    """Return what to do about this crash or hang, or an empty string if the mutant declares it."""
    name = problem.state.value
    if problem.state is State.CRASHED and problem.kind:
        name = problem.kind
    if name == mutant.fails_with:
        return ""
    return (
        f"it breaks {mutant.breaks} only through an error that it does not declare ({problem.text}). "
        f'If that error is the bug, declare fails_with="{name}"; otherwise correct the mutant'
    )


def _counts(lab: Lab, mutant: Mutant, problem: Problem) -> bool:
    """An instructor's lab may be older than ``fails_with``, so its accidents get only a warning."""
    return lab.name not in SHIPPED or not _accident(mutant, problem)


def passes_smoke_test(part: Part, solution: Solution) -> bool:
    """Return whether the solution keeps all promises in the part's first scripted schedule."""
    if part.cluster is None or not part.schedules:
        return True
    performance = perform(part, solution, part.schedules[0].scenario)
    if performance.problem is not None:
        return False
    judged = [p for p in part.promises if p.judge is not None]
    return not any(judge(promise, performance).is_broken for promise in judged)


# -- witnesses ------------------------------------------------------------------------------------------------------


def _record_witness(lab: Lab, mutant: Mutant, caught: PromiseResult) -> bool:
    """Save the mutant's counterexample as its witness. Return False if there is no counterexample."""
    assert caught.broken is not None
    if not caught.broken.counterexample:  # caught by a unit test
        return False
    found = msgspec.structs.replace(
        counterexample.load(caught.broken.counterexample), promise=mutant.breaks
    )
    save_witness(lab, mutant, found)
    return True


def is_shown_by(
    lab: Lab, witness: Counterexample, solution: Solution, mutant: Mutant | None = None
) -> bool:
    """Return whether this solution breaks the promise in the witness's scenario.

    A crash or a hang counts as broken, unless it is an accident of ``mutant``.
    """
    part = lab.part(witness.part)
    performance = perform(part, solution, witness.scenario)
    if performance.problem is not None:
        return mutant is None or _counts(lab, mutant, performance.problem)
    promise = {p.code: p for p in part.promises}[witness.promise]
    return judge(promise, performance).is_broken


def known_failures(lab: Lab) -> list[KnownFailure]:
    """Return the recorded failure of each mutant that has a witness, sorted by name."""
    load_solution(lab, lab.parts[0], "reference")
    told = [(mutant, load_witness(lab, mutant)) for mutant in lab.mutants_of_reference()]
    found = [
        KnownFailure(
            witness.promise,
            witness.found if read_label(witness.found)[0] is Source.SCHEDULE else "",
            witness.reason,
            mutant.name,
            mutant.story,
            _random_run(witness),
            witness.scenario.to_json().decode() if _random_run(witness) else "",
        )
        for mutant, witness in told
        if witness is not None
    ]
    return sorted(found, key=lambda failure: failure.bug)


def _random_run(witness: Counterexample) -> tuple[str, int] | None:
    """Return the part and number of the random run or stress run of seed 1 that produced the witness, if any."""
    source, number = read_label(witness.found)
    is_of_seed_1 = (
        source in (Source.RANDOM_RUN, Source.STRESS_RUN, Source.ONE_NODE_RUN) and witness.seed == 1
    )
    return (witness.part, int(number)) if is_of_seed_1 else None
