"""The contents of ``course.toml``, after it has been checked (:mod:`distlab.course.assignments.loading`)."""

from __future__ import annotations

from datetime import datetime

from msgspec import Struct

from distlab.grade.project.layout import NoSuchThing, is_displaced, lab_of

ADDED_LATER = {"13C": "lab13_design", "13D": "lab13_design", "14E": "lab14_sockets"}
"""Parts that were added to a released lab. Its number does not select them, so existing courses keep their totals."""


class LatePolicy(Struct, frozen=True):
    """The penalty for late work. A partial day counts as a full day."""

    percent_per_day: float = 0
    free_days: int = 0
    """The number of late days that have no penalty."""
    max_days: int | None = None
    """Work that is later than this number of days earns nothing. None means that there is no limit."""


class Assignment(Struct, frozen=True):
    """A set of parts with one deadline."""

    id: str
    title: str
    parts: tuple[str, ...]
    """Full names such as ``2D1``. For a lab that a release does not contain yet, the names in the file: ``2D``."""
    due: datetime
    """The deadline, which always has a time zone."""
    late: LatePolicy = LatePolicy()
    points: dict[str, dict[str, int]] = {}
    """The points of every promise, by part name and promise code. Parts of absent labs have no entry."""

    @property
    def total(self) -> int | None:
        """The assignment's points, or None if the project does not contain all of its labs."""
        if len(self.points) < len(self.parts):
            return None
        return sum(sum(promises.values()) for promises in self.points.values())


class Course(Struct, frozen=True):
    """A course. Its assignments are in the order of their deadlines."""

    name: str
    timezone: str
    """An IANA name such as ``America/Chicago``. It is empty if every due time has its own offset."""
    style: str
    """The style of the skeletons: ``guided`` or ``bare``."""
    assignments: tuple[Assignment, ...]
    files: str = "assigned"
    """What a new release contains: the ``assigned`` parts, or ``all`` labs up to the last one that is assigned."""

    def assignment(self, id: str) -> Assignment:  # noqa: A002
        """Return the assignment with this ID, ignoring case. Raises :class:`NoSuchThing`."""
        for assignment in self.assignments:
            if assignment.id.lower() == id.lower():
                return assignment
        raise NoSuchThing("assignment", id, [each.id for each in self.assignments])

    def assignment_of(self, part_name: str) -> Assignment | None:
        """Return the assignment that contains a part such as ``2D1``, or None if the part does not count."""
        names = names_that_select(part_name.upper())
        return next((each for each in self.assignments if names.intersection(each.parts)), None)


def names_that_select(part_name: str) -> set[str]:
    """Return the names that include this part: ``2D1``, ``2D`` and ``2`` for part 2D1."""
    if part_name in ADDED_LATER and not is_displaced(ADDED_LATER[part_name]):
        return {part_name}
    return {part_name, part_name.rstrip("0123456789"), lab_of(part_name)}
