"""Requests to a grading child process, and its answers: JSON lines, never pickle."""

from __future__ import annotations

from msgspec import Struct

from distlab.grade.engine.deep_search import SearchResult
from distlab.grade.engine.inputs import Inputs
from distlab.grade.engine.replay import NEIGHBOURS, Replayed
from distlab.grade.engine.stops import FailedTest, Stop
from distlab.grade.engine.student_tests import OwnResult
from distlab.grade.failures.counterexample import Counterexample
from distlab.grade.reports.result import PartResult
from distlab.grade.selfcheck.grade_slips import SlipResult
from distlab.grade.selfcheck.omissions import Omission
from distlab.grade.selfcheck.slips import Slip
from distlab.grade.selfcheck.verify_mutant import Kill
from distlab.grade.selfcheck.verify_names import Naming


class GradePart(Struct, frozen=True, tag=True):
    """Grade one part of one solution."""

    lab: str
    part: str
    solution: str = "own"
    prior: str = "reference"
    seed: int = 1
    runs: int | None = None
    """Random scenarios; None for the part's normal budget."""
    only: str | None = None
    """Code of the one promise to judge."""
    keep: bool = True
    isolation: str = "plain"
    """``sealed``: the solution runs in a process of its own."""
    schedule: str = ""
    """Only schedules with this in their name; no exams, no random runs."""
    integration_tests: tuple[int, ...] | None = None
    """Only the schedules at these positions (:mod:`distlab.grade.engine.together`)."""
    records_inputs: bool = False


class TakeDigests(Struct, frozen=True, tag=True):
    """Run the first scenarios of a part, and return their digests. The child has another PYTHONHASHSEED."""

    lab: str
    part: str
    solution: str = "own"
    prior: str = "reference"
    seed: int = 1
    isolation: str = "plain"
    records_inputs: bool = False


class VerifyMutants(Struct, frozen=True, tag=True):
    """Grade mutants for the kill matrix, several in one child: starting one takes longer than most of them."""

    lab: str
    mutants: tuple[str, ...]
    seed: int = 1
    record: bool = False
    """Minimise the failure, and save it as the mutant's witness."""
    quick: bool = False
    """Stop when the promise that the mutant should break is broken."""
    isolation: str = "plain"


class NameMutants(Struct, frozen=True, tag=True):
    """Ask for the names that mutants get as students' programs."""

    lab: str
    mutants: tuple[str, ...]
    seed: int = 1


class GradeSeeds(Struct, frozen=True, tag=True):
    """Grade one part of a correct solution with each seed from ``first`` on."""

    lab: str
    part: str
    solution: str
    first: int
    count: int


class SearchDeeply(Struct, frozen=True, tag=True):
    """Run the deep search on one part of a correct solution, for ``seconds`` of CPU time."""

    lab: str
    part: str
    solution: str
    seed: int
    seconds: float


class SearchPart(Struct, frozen=True, tag=True, kw_only=True):
    """Run the deep search on one part until its first finding. The answer has the broken promise, or no promise."""

    lab: str
    part: str
    solution: str
    prior: str
    seed: int
    isolation: str
    only: str
    """The code of the one promise to judge; empty for all."""
    shard: int
    """Children that search the same part make different random choices."""
    until: float
    """The deadline, by ``time.monotonic``."""
    scratch: str
    """A file for the current scenario, in case the program ends the process."""


class Replay(Struct, frozen=True, tag=True):
    """Run a saved counterexample on the current code."""

    lab: str
    part: str
    saved: Counterexample
    solution: str = "own"
    prior: str = "reference"
    neighbours: int = NEIGHBOURS


class FindStop(Struct, frozen=True, tag=True):
    """Find the place in a failed test where the debugger stops."""

    lab: str
    test: FailedTest
    event: int | None
    """The event's number; None for the decisive one."""


class ScoreOwn(Struct, frozen=True, tag=True):
    """Score the student's own test of a lab."""

    lab: str


class TrySlips(Struct, frozen=True, tag=True):
    """Grade a correct solution of the lab with each of these slips in it."""

    lab: str
    slips: tuple[Slip | Omission, ...]
    solution: str = "reference"


Ask = (
    GradePart
    | GradeSeeds
    | SearchDeeply
    | SearchPart
    | TakeDigests
    | VerifyMutants
    | NameMutants
    | Replay
    | FindStop
    | ScoreOwn
    | TrySlips
)


class Progressed(Struct, frozen=True, tag=True):
    """Progress, in runs."""

    done: int
    of: int


class Lost(Struct, frozen=True, tag=True):
    """The promises that have lost their points so far; the grading goes on with the others."""

    promises: tuple[str, ...]


class Graded(Struct, frozen=True, tag=True):
    """The answer to :class:`GradePart`."""

    result: PartResult
    sample: list[tuple[str, int]]
    """(name, digest) of the first scenarios, to compare with :class:`Digests`."""
    inputs: Inputs | None = None


class SeedsGraded(Struct, frozen=True, tag=True):
    """The answer to :class:`GradeSeeds`: seed -> result, if that is less than full points."""

    not_full: dict[int, PartResult]


class Judged(Struct, frozen=True, tag=True):
    """The final states and points; :class:`Graded` follows, with the failures explained."""

    result: PartResult
    sample: list[tuple[str, int]]


class Digests(Struct, frozen=True, tag=True):
    """The answer to :class:`TakeDigests`: (name, digest) of each scenario."""

    digests: list[tuple[str, int]]
    inputs: Inputs | None = None


class OurFault(Struct, frozen=True, tag=True):
    """distlab itself failed."""

    text: str
    traceback: str


class Refused(Struct, frozen=True, tag=True):
    """The request names something that does not exist."""

    text: str


class MutantsVerified(Struct, frozen=True, tag=True):
    """The answer to :class:`VerifyMutants`."""

    kills: tuple[Kill, ...]


class MutantsNamed(Struct, frozen=True, tag=True):
    """The answer to :class:`NameMutants`."""

    names: tuple[Naming, ...]


class OwnScored(Struct, frozen=True, tag=True):
    """The answer to :class:`ScoreOwn`."""

    result: OwnResult


class Tried(Struct, frozen=True, tag=True):
    """The answer to :class:`TrySlips`."""

    told: tuple[SlipResult, ...]


Answer = (
    Progressed
    | Lost
    | Judged
    | Graded
    | SeedsGraded
    | SearchResult
    | Digests
    | MutantsVerified
    | MutantsNamed
    | OwnScored
    | Replayed
    | Stop
    | OurFault
    | Refused
    | Tried
)
