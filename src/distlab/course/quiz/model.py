"""The questions of a sheet, and the runs that they are taken from."""

from __future__ import annotations

from enum import IntEnum

from msgspec import Struct

from distlab.course.quiz.changes import Change
from distlab.course.quiz.exhibits import Exhibit
from distlab.course.quiz.observer import Step
from distlab.grade.scenario import Scenario

FEWEST_LINES = 12

HARD = 3
"""The difficulty from which an answer is unlikely to be guessed."""


class Divergence(IntEnum):
    """What differs between our two solutions in a step. A higher value makes a better question."""

    NONE = 0
    UNKNOWN = 1
    STATE = 2
    EFFECTS = 3


class Question(Struct, frozen=True):
    """A question with its key. The scenario and the digest identify the run of the unchanged program."""

    exhibit: Exhibit
    scenario: Scenario
    digest: int
    change: Change | None = None
    promise: str = ""
    """The code and title of a promise that the changed program breaks."""
    violation: str = ""
    story: list[str] = []
    divergence: Divergence = Divergence.UNKNOWN


class Questions(Struct, frozen=True):
    steps: list[Question] = []
    changes: list[Question] = []
    problem: str = ""
    """Why questions are missing."""


class PassingRun(Struct):
    scenario: Scenario
    digest: int
    events: int
    steps: list[Step]
    lines: set[tuple[str, int]]
