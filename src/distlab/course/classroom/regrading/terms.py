"""The facts besides results that a student's record stores: lateness, penalty and identity, each with its source."""

from __future__ import annotations

from msgspec import Struct

from distlab.course.assignments.model import LatePolicy
from distlab.course.classroom.lateness import Lateness


class LateRow(Struct, frozen=True):
    """The days that a table of late days gives a student. None stands for an empty cell or a missing row."""

    table: str
    fingerprint: str = ""
    days: float | None = None
    extension: float | None = None
    due: str = ""
    """The deadline when the table was passed, from which its days count."""
    is_own: bool = False
    """Whether the table was passed for this student only."""

    @property
    def is_empty(self) -> bool:
        return self.days is None and self.extension is None


class Terms(Struct, frozen=True):
    """How a student's points for some parts become a grade. The parts identify it, because an ID can be renamed."""

    parts: tuple[str, ...]
    late: Lateness = Lateness()
    percent: float = 0
    source: str = ""
    """Where the lateness came from."""
    submitted: str = ""
    due: str = ""
    rules: LatePolicy = LatePolicy()
    row: LateRow | None = None
    own_tests: bool = False
    options: dict[str, bool | int | str] = {}
    """The options that were passed for this student only. They override those of the class."""


class Identity(Struct, frozen=True):
    """The download in which one of a student's IDs first appeared, and the parts that were graded under it."""

    source: str
    parts: tuple[str, ...]
