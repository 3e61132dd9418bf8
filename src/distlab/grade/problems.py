"""The states of a promise, and the errors that end a run or a unit test without a verdict."""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum

from msgspec import Struct

NO_ANSWER = "this release has no recorded answer"
"""The start of the reason why a unit test could not be checked in a release without solutions."""

OTHER_DESIGN = "your design has another"
"""The start of the reason why a step's check does not apply to the student's design."""

STEPS_TOLD = 8
"""The maximum number of steps of a unit test that a report shows."""


class State(StrEnum):
    """State of a promise. Only those in :data:`ACCEPTED` earn points."""

    PASSED = "passed"
    FAILED = "failed"
    """A run or a unit test violated the promise."""
    CRASHED = "crashed"
    """The program raised an exception."""
    STUCK = "stuck"
    """A handler did not return, or the run did not end."""
    NOT_DETERMINISTIC = "not deterministic"
    """Two runs of one scenario differ."""
    UNKNOWN = "unknown"
    """No test violated the promise, but the tests never reached the situations needed to check it."""
    NOT_STARTED = "not started"
    SKIPPED = "skipped"
    """The promise stands for the student's own invariants, which the sandbox cannot check."""
    NOT_GRADED = "not graded yet"
    """The tests need a later part, which the student has not written and the release withholds."""


ACCEPTED = (State.PASSED, State.SKIPPED)
"""The states that do not count against a program."""

SETTLED = (*ACCEPTED, State.NOT_GRADED)
"""The states that leave the student nothing to do in this part."""

WHY_SKIPPED = (
    "your own invariants are not checked in the sandbox, or for a script; this costs no points"
)

UNKNOWN_CAUSE = "unknown cause"
"""The kind of a :class:`Problem` that is either the program's or the grader's fault."""


def why_not_graded(parts: Sequence[str]) -> str:
    return f"{State.NOT_GRADED}: the tests need your code for {', '.join(parts)}, which comes later"


class Frame(Struct, frozen=True):
    """Stack frame in the student's code."""

    file: str
    """The file's path, relative to the project's root."""
    line: int
    function: str
    code: str
    """The source line, stripped."""


class Problem(Struct, frozen=True):
    """An error that ended a run or a unit test without a verdict."""

    state: State
    text: str
    """The error in a sentence: ``KeyError: 'w1'``."""
    node: str = ""
    handling: str = ""
    """The event that the node was handling."""
    event: int = 0
    frames: tuple[Frame, ...] = ()
    """The student's stack frames, outermost first."""
    kind: str = ""
    """The exception's class name, or another label that the program's messages cannot change. Empty in old results."""
    breaks_isolation: bool = False
    """Whether the sandboxed program ended its process or sent invalid data. If so, the whole part fails."""
    advice: str = ""
    """What to look for if an ordinary program is not deterministic. A node's problem has none."""
