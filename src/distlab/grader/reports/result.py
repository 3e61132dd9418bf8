"""Results of grading: the values that a child process sends, and that are shown, exported and saved.

Two gradings of a submission with the same seed give equal results, except for ``seconds`` and ``reused``.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from enum import StrEnum

from msgspec import UNSET, Struct, UnsetType
from msgspec.structs import replace

from distlab.core.plot import Plot
from distlab.grade.problems import ACCEPTED, SETTLED, UNKNOWN_CAUSE
from distlab.grade.problems import NO_ANSWER as NO_ANSWER
from distlab.grade.problems import STEPS_TOLD as STEPS_TOLD
from distlab.grade.problems import Frame as Frame
from distlab.grade.problems import Problem as Problem
from distlab.grade.problems import State as State
from distlab.grade.project.layout import TUTORIAL, lab_argument
from distlab.grader.reports.sources import Source, read_label

FORMAT = 1
"""The version of the file format in which these structures are stored."""
STEP_CODE = "step "
"""With a step's number, this is the code of the promise that stands for the step's own unit tests."""


class Basis(StrEnum):
    """The evidence for a :class:`Cause`, strongest first."""

    FUNCTION = "function"
    """The failure disappears with the reference's version of this one function."""
    FUNCTIONS = "functions"
    """The same holds for the first function. Replacing the others works too, or they are helpers that ours bypasses."""
    FILE = "file"
    """The failure disappears with the reference's version of the file, but with that of no single function."""
    COVERAGE = "coverage"
    """Only older results have this. The functions are guesses from coverage."""
    RUN = "run"
    """No experiment implicates a function. The notes state facts about the run; a place without one is an old guess."""
    VALUE = "value"
    """Provided code raised an exception, and these lines supplied values that it used."""


class Cause(Struct, frozen=True):
    """The places in the student's files that the evidence links to a failure."""

    places: tuple[Frame, ...]
    """One to three places, best supported first. For a whole file, the place has no function."""
    basis: Basis
    event: int = 0
    """The step with the call that decides the failure, or 0. In results without ``call``, the step may be harmless."""
    notes: tuple[str, ...] = ()
    """For each place: a sentence about why it is named, or "". Older results have no notes."""
    turn: tuple[str, ...] = ()
    """Only older results have this: the first step of a unit test that differs, which may be harmless."""
    moment: str = ""
    """When the deciding call happened, as in ``12 ms on s1``, or "" in a unit test."""
    call: str = ""
    """What the student's function did in that call, as in ``for term=3, it returned 2.``"""
    contrast: str = ""
    """The same, compared with the reference's function. It reveals our solution, so feedback must not show it."""
    is_tested: bool = False
    """Whether functions that an experiment has cleared were left out. Older results may name them."""

    def noted(self) -> list[tuple[Frame, str]]:
        """Return each place with its note."""
        return list(zip(self.places, self.notes or [""] * len(self.places), strict=False))


class Break(Struct, frozen=True):
    """A failure as reports show it: a violated promise, or a :class:`Problem`."""

    reason: str
    found: str
    """The label of the test that found it (:mod:`distlab.grader.reports.sources`)."""
    expected: str = ""
    got: str = ""
    problem: Problem | None = None
    counterexample: str = ""
    """The ID of the counterexample file. It is empty for a unit test."""
    size: str = ""
    """Size of the scenario: ``3 operations and 1 fault``."""
    was: str = ""
    """The scenario's size before it was minimized, such as ``9 operations and 7 faults``."""
    decisive: tuple[Frame, ...] = ()
    """The student's stack where the failure became visible, if it can be determined."""
    standing: tuple[str, ...] = ()
    """For a liveness failure: each node's last step that was not a repetition of an earlier one."""
    module: str = ""
    """For a unit test: the file that it tests."""
    story: tuple[str, ...] = ()
    """For a unit test of a node: the node's inputs and outputs around the call that failed, oldest first."""
    asked: tuple[str, ...] = ()
    """For a unit test of a function: the arguments, the result and the resulting state of ``self``, one per line."""
    found_in: Source | None = None
    """The kind of test that found the failure. Use :attr:`source`, because this is None in replays and old results."""
    printed: tuple[str, ...] = ()
    """The last lines that the program printed in the failed test (:mod:`distlab.grader.failures.prints`)."""
    cause: Cause | None = None
    """The cause (:mod:`distlab.grader.failures.cause`). None if it is unknown, or a traceback shows it."""
    steps: tuple[str, ...] = ()
    """For a unit test: its steps before the failure, oldest first. Older results have them in ``reason``."""
    plot: Plot | None = None
    """For a statistical promise: the program's curve and the curves that it is compared with."""
    deferred: bool = False
    """Whether the explanation was left for later: the scenario is not minimized, and there is no cause or trace."""
    event_budget: int = 0
    """For a deferred failure: the events that minimizing it may take, or 0 for the default."""
    unexplained: tuple[str, ...] = ()
    """The steps of the explanation that failed in distlab's own code, each with its error."""
    may_shrink: bool = False
    """Whether minimizing has stopped early, or has not begun."""
    is_traceback: bool = False
    """Whether ``decisive`` is the traceback of a job that raised an exception before the violation."""
    earlier_step: int = 0
    """The event of the step in which ``decisive`` ran, if the failure became visible only in a later step."""

    def after_death_of_explainer(self) -> Break:
        """Return the failure with a note that the process which was explaining it has died."""
        return replace(self, unexplained=("explain this run (its process died)",))

    @property
    def faults(self) -> int:
        """Return the number of faults in the test as it was found. Each kind of random faults counts as three."""
        size = self.was or self.size
        return _count("fault", size) + 3 * size.count("% random")

    @property
    def original_size(self) -> str:
        """Return ``was``, or "" if it would not show that the run has become smaller.

        Only ``size`` includes the operations that nodes begin by themselves.
        """
        seems_smaller = 0 < _count("operation", self.was) < _count("operation", self.size)
        return "" if seems_smaller or self.was == self.size else self.was

    @property
    def apology(self) -> str:
        """Return the sentences that say why the explanation is incomplete, or "" if it is complete."""
        if not self.unexplained:
            return ""
        return (
            f"This report is incomplete, because distlab could not {' or '.join(self.unexplained)}. "
            "That is a bug in distlab, not in your code, and it does not affect your points. Please report it."
        )

    @property
    def source(self) -> Source:
        """Return the kind of test that found the failure."""
        return self.found_in or read_label(self.found)[0]


def _count(noun: str, size: str) -> int:
    """Read a number from a size. Stored results have only the text."""
    return sum(map(int, re.findall(rf"(\d+) {noun}", size)))


def last_steps(steps: Sequence[str]) -> tuple[str, list[tuple[int, str]]]:
    """Return the heading for a unit test's steps, and the steps that a report shows, each with its number."""
    omitted = f" (the last {STEPS_TOLD} of {len(steps)})" if len(steps) > STEPS_TOLD else ""
    return f"Preceding steps{omitted}", [*enumerate(steps, 1)][-STEPS_TOLD:]


class PromiseResult(Struct, frozen=True):
    """The result of grading one promise."""

    code: str
    title: str
    points: int
    state: State
    runs: int = 0
    """The number of runs and unit tests that checked the promise."""
    broken: Break | None = None
    unseen: tuple[str, ...] = ()
    """The required situations that never occurred, which explain an ``UNKNOWN`` state.

    For ``NOT_GRADED``, these are the names of the parts that must be written first.
    """
    page: str = ""
    like: str = ""
    """The description and name of a known bug that violates the promise in the same way, if there is one."""
    passes_with: tuple[str, ...] | UnsetType = UNSET
    """The student's files that ours replaced, if the promise fails with ours but passes with theirs.

    Otherwise it is unset, so that a stored result is written again as it was.
    """

    @property
    def replacement_advice(self) -> str:
        """Return what to do about a failure that occurs only with our modules, or "" for any other result."""
        if self.passes_with is UNSET:
            return ""
        return (
            f"{self.code} passes with your own {', '.join(self.passes_with)}, but each part is graded with our "
            "versions of the other parts' files. If this part relies on something that only yours do, such as "
            "setting a timer or a field, move that code into this part's files. If one of your helpers has the name "
            "of one of ours, rename it. Otherwise, our versions have exposed a bug that yours hide. "
            "See docs/labs/index.md#structure."
        )

    @property
    def earned(self) -> int:
        return self.points if self.state in ACCEPTED else 0

    @property
    def is_step(self) -> bool:
        return self.code.startswith(STEP_CODE)

    @property
    def has_unknown_cause(self) -> bool:
        """Whether the promise failed with an exception that may be the grader's fault."""
        problem = self.broken.problem if self.broken else None
        return problem is not None and problem.kind == UNKNOWN_CAUSE


class StepResult(Struct, frozen=True):
    """The result of one step. It is ``SKIPPED`` if it does not apply to the student's design."""

    number: int
    title: str
    state: State
    page: str = ""
    unwritten: tuple[Frame, ...] = ()
    """The stubs of the step's functions."""
    failure: PromiseResult | None = None
    """The promise whose check has failed, or has reached a stub."""
    costs_points: bool = False
    """Whether the check that does not pass is also one of the grading's tests."""
    unseen: tuple[str, ...] | UnsetType = UNSET
    """Why a step without a failure has not passed, as in :attr:`PromiseResult.unseen`."""
    motive: Break | UnsetType = UNSET
    """A failure of the student's current code, which the step will cure."""
    is_optional: bool | UnsetType = UNSET
    """Whether the step is one that no points need, and the student's code does not pass it."""

    @property
    def has_failed(self) -> bool:
        return self.state not in (*SETTLED, State.NOT_STARTED)


def first_open(steps: Sequence[StepResult]) -> StepResult | None:
    return next((step for step in steps if step.state not in SETTLED), None)


def without_offer(steps: Sequence[StepResult]) -> tuple[StepResult, ...]:
    """Leave out an optional step that is next. While a promise is broken, it would hide that failure."""
    current = first_open(steps)
    return tuple(step for step in steps if not (step is current and step.is_optional))


class SoFar(Struct, frozen=True):
    """The tests that already have a result, although their promises still need unwritten functions."""

    passed: tuple[str, ...] = ()
    failed: tuple[str, ...] = ()
    """The name of each unit test that fails, with the reason."""


class PartResult(Struct, frozen=True):
    """The result of grading one part."""

    code: str
    title: str
    modules: tuple[str, ...]
    """The student's files of this part, relative to the project's root."""
    promises: tuple[PromiseResult, ...]
    runs: int = 0
    seen: dict[str, int] = {}
    """The number of runs in which each fault or situation occurred."""
    digest: int = 0
    """A hash of the traces of all runs. It is the same on every machine."""
    warnings: tuple[str, ...] = ()
    """Warnings about the source code, such as lint findings and name clashes."""
    seconds: float = 0.0
    troubles: dict[str, tuple[str, ...]] = {}
    """The names of the runs that ended with each crash, by a description such as ``KeyError in on_done (...)``."""
    refused: tuple[str, ...] = ()
    """Calls that the sandbox of ``distlab class`` forbids: ``labs/lab0_rpc/echo.py:7 writes a file``."""
    fault: str = ""
    """The internal distlab error, with its traceback, that prevented grading this part. It is empty otherwise."""
    substituted: tuple[str, ...] | None = None
    """The modules of other parts for which our code ran instead of the student's; None if that is not known."""
    integration_tests: tuple[int, ...] = ()
    """The indices of the schedules to run again with the student's versions of the other parts."""
    together: PartResult | None = None
    """The result of running the part with the student's versions of the other parts. It does not affect the points."""
    reused: bool = False
    """Whether this is the stored result of an earlier grading with the same inputs."""
    steps: tuple[StepResult, ...] | UnsetType = UNSET
    """Only a student's part has these, until it has full points and every step passes."""
    so_far: SoFar | UnsetType = UNSET
    """What such a part has instead, if it declares no steps."""
    has_steps_ahead: bool | UnsetType = UNSET
    """Only for screens: the failed step is the student's current one, and the later steps are unwritten."""

    @property
    def unstarted(self) -> tuple[str, ...]:
        """The codes of the promises whose tests have reached an unwritten function."""
        return tuple(each.code for each in self.promises if each.state is State.NOT_STARTED)

    @property
    def current_step(self) -> StepResult | None:
        return first_open(self.steps or ())

    @property
    def step_failures(self) -> list[PromiseResult]:
        return [step.failure for step in self.steps or () if step.failure and step.has_failed]

    @property
    def has_begun_steps(self) -> bool:
        return any(step.state is State.PASSED or step.failure for step in self.steps or ())

    @property
    def shows_only_steps(self) -> bool:
        """Whether the program is so incomplete that its broken promises say little."""
        current = self.current_step
        if current is None or (self.promises and self.is_passed):
            return False
        is_unfinished = bool(self.unstarted or self.has_steps_ahead)
        return is_unfinished or not current.has_failed or not self.promises

    @property
    def points(self) -> int:
        return sum(promise.points for promise in self.promises)

    @property
    def earned(self) -> int:
        return sum(promise.earned for promise in self.promises)

    @property
    def is_passed(self) -> bool:
        """Whether every checked promise passed. Full points do not imply this, because some have no points."""
        return all(promise.state in ACCEPTED for promise in self.promises)

    @property
    def is_settled(self) -> bool:
        """Whether every promise has passed, or is not graded yet."""
        return all(promise.state in SETTLED for promise in self.promises)

    def easiest_first(self) -> list[PromiseResult]:
        """Return the promises by the faults that their failures need. A program may have several bugs."""
        return sorted(self.promises, key=lambda each: each.broken.faults if each.broken else 0)

    @property
    def is_not_started(self) -> bool:
        return all(promise.state is State.NOT_STARTED for promise in self.promises)


class LabResult(Struct, frozen=True):
    """Result of a lab."""

    number: int
    name: str
    title: str
    parts: tuple[PartResult, ...]

    @property
    def argument(self) -> str:
        """The value of ``LAB=`` that selects this lab: ``2``, or ``tutorial``."""
        return lab_argument(self.name)

    def name_of(self, part: PartResult) -> str:
        """The part's name in reports, such as ``2D1``. The tutorial has no number."""
        return part.code if self.name == TUTORIAL else f"{self.number}{part.code}"

    @property
    def points(self) -> int:
        return sum(part.points for part in self.parts)

    @property
    def earned(self) -> int:
        return sum(part.earned for part in self.parts)


class Report(Struct, frozen=True):
    """The result of a whole grading, as stored in ``results.json``."""

    labs: tuple[LabResult, ...]
    release: str
    """Version of distlab."""
    seed: int
    solution: str
    prior: str
    isolation: str = "plain"
    """The isolation mode: ``plain`` for an ordinary child process, or ``sealed`` for the sandbox."""
    format: int = FORMAT
    seconds: float = 0.0

    @property
    def points(self) -> int:
        return sum(lab.points for lab in self.labs)

    @property
    def earned(self) -> int:
        return sum(lab.earned for lab in self.labs)

    @property
    def fault(self) -> str:
        """Return the internal errors that prevented parts from being graded, with tracebacks, or "" if there are
        none.
        """
        faults = [
            f"part {lab.name_of(part)}: {part.fault}"
            for lab in self.labs
            for part in lab.parts
            if part.fault
        ]
        return "\n".join(faults)


def unknown_causes(report: Report | None) -> list[str]:
    """Return a note for each part that may have lost points through the grader's fault."""
    notes = []
    for lab in report.labs if report else ():
        for part in lab.parts:
            codes = [promise.code for promise in part.promises if promise.has_unknown_cause]
            if codes:
                notes.append(
                    f"{lab.name_of(part)}: no points for {', '.join(codes)}, but the cause is unknown and may be "
                    "a bug in the grader (the instructor should regrade with this part's reference solution)"
                )
    return notes


_NOT_BROKEN = (*SETTLED, State.UNKNOWN)
"""The reduced set of tests may leave a promise untested, which is not a failure."""


def failing_together(lab: LabResult) -> list[PartResult]:
    """Return the integration test results in which a promise failed."""
    results = [part.together for part in lab.parts if part.together is not None]
    return [r for r in results if any(p.state not in _NOT_BROKEN for p in r.promises)]
