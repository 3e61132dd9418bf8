"""The options of a class run that affect grades, and the rules by which later runs reuse them.

Options have the names of the command's parameters, such as ``free_days``. An option that was never given has no entry,
so it follows ``course.toml`` or the default.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from distlab.course.assignments.model import ADDED_LATER
from distlab.course.classroom.course import Plan
from distlab.course.classroom.lateness import Lateness
from distlab.course.errors import UsageError
from distlab.grade.project.layout import lab_names, lab_number, lab_of

RUNNING = ("seed", "secret", "per_student", "runs", "prior", "time_limit", "memory_limit")
"""The options that decide how the programs run."""
LATE_RULES = ("penalty", "free_days", "max_days", "due")
PERSONAL = (*LATE_RULES, "late", "own_tests")
"""The options that turn points into a grade. With ``--student``, they are stored for that student only."""
TABLES = ("late", "roster", "groups")
OPTIONS = (*RUNNING, *LATE_RULES, *TABLES, "column", "encoding", "own_tests", "anonymous")

_DEPENDENTS = {"secret": ("per_student",), "roster": ("column", "groups")}


class UnclearSettings(UsageError):
    """The stored settings cannot be used as they are. The message says which option to add."""


class StoredFile(Struct, frozen=True):
    """A table or a secret that an earlier run has read."""

    path: str
    fingerprint: str


class Penalty(Struct, frozen=True):
    """A student's lateness, and the percentage that it cost."""

    late: Lateness
    percent: float
    is_from_platform: bool = False
    """Whether the lateness came only from a platform's timestamp."""
    extra: int = 0
    """The extra points to which the penalty was also applied."""


Value = bool | int | str | StoredFile


class Settings(Struct, frozen=True):
    """The options with which an assignment, or another selection of parts, was graded."""

    assignment: str
    labs: tuple[str, ...]
    part: str
    parts: tuple[str, ...]
    options: dict[str, Value] = {}
    penalties: dict[str, Penalty] = {}
    """The penalties that an earlier release calculated from a table that it did not store, by student."""

    @classmethod
    def of(cls, plan: Plan) -> Settings:
        """Return the settings of a plan's selection, without options."""
        name = plan.assignment.id if plan.assignment else ""
        return cls(name, plan.labs, plan.part, plan.counted)

    @property
    def name(self) -> str:
        return self.assignment or "-".join(filter(None, (*self.labs, self.part))) or "all-labs"

    def limited_to(self) -> tuple[str, ...]:
        """Return the selected labs, unless these are all. A lab that was added later must not change the total."""
        if self.labs or self.part or self.assignment:
            return self.labs
        numbers = set(map(lab_of, self.parts))
        graded = [name for name in lab_names() if str(lab_number(name)) in numbers]
        return () if graded == lab_names() else tuple(graded)


def added_since(stored: Sequence[Settings], plan: Plan) -> tuple[str, ...]:
    """Return the parts that a later release added to labs that the class had whole, unless the plan names them."""
    same = [one for one in stored if (one.labs, one.part) == (plan.labs, plan.part)]
    lacking = {
        part
        for one in same or stored
        for part in ADDED_LATER.keys() - one.parts
        if lab_of(part) in (one.part.split(",") if one.part else map(lab_of, one.parts))
    }
    named = plan.part.upper().split(",")
    return tuple(p for p in sorted(lacking) if {p, p.removeprefix(lab_of(p))}.isdisjoint(named))


def flag(option: str) -> str:
    """Return an option as it is typed: ``--free-days`` for ``free_days``."""
    return f"--{option.replace('_', '-')}"


def related(
    stored: Sequence[Settings], wanted: Settings, current: Mapping[str, Collection[str]] = {}
) -> list[Settings]:
    """Return the settings that a selection reuses. ``current`` has the parts of the course's assignments, by ID.

    These are its own, or else those of the smallest selection that contains it, or else all that overlap it.
    """
    if own := _of_assignment(stored, wanted, current):
        return own
    parts = set(wanted.parts)
    stored = [one for one in stored if not (one.assignment and wanted.assignment)]
    wider = sorted((s for s in stored if parts.issubset(s.parts)), key=lambda s: len(s.parts))
    return wider[:1] or [one for one in stored if parts.intersection(one.parts)]


def _of_assignment(
    stored: Sequence[Settings], wanted: Settings, current: Mapping[str, Collection[str]]
) -> list[Settings]:
    """Return an assignment's settings. They follow its parts if it is renamed, even to another assignment's ID."""
    stored = [one for one in stored if one.assignment and wanted.assignment]
    same_id = [one for one in stored if one.assignment == wanted.assignment]
    same_parts = [one for one in stored if set(one.parts) & set(wanted.parts)]
    assigned = {part for parts in current.values() for part in parts}
    return (
        [one for one in same_parts if one in same_id]
        or [one for one in same_parts if set(one.parts).isdisjoint(current.get(one.assignment, ()))]
        or [one for one in same_id if assigned.isdisjoint(one.parts)]
    )


def kept_penalties(
    penalties: Mapping[str, Penalty], given: Collection[str], forgotten: Collection[str]
) -> dict[str, Penalty]:
    """Return the penalties of an earlier release whose source the run does not replace."""
    if "late" in given or "late" in forgotten:
        return {}
    has_times = "roster" in given or "due" in given
    return {
        name: replace(one, extra=0)
        for name, one in penalties.items()
        if not one.is_from_platform or (one.late != Lateness() and not has_times)
    }


def reused(
    sources: Sequence[Settings], given: Mapping[str, Any], forgotten: Collection[str]
) -> dict[str, Value]:
    """Return the stored options that are neither given nor forgotten. Raises :class:`UnclearSettings`."""
    dropped = set(forgotten)
    if "seed" in given:
        dropped.add("secret")
    if "secret" in given:
        dropped = (dropped - {"secret"}) | {"seed"}
    dropped |= {one for name in dropped - given.keys() for one in _DEPENDENTS.get(name, ())}
    found: dict[str, Value] = {}
    for name in OPTIONS:
        values = {
            one.options[name]: one.name
            for one in sources
            if name in one.options and name not in dropped and name not in given
        }
        if len(values) > 1:
            raise UnclearSettings(
                f"{' and '.join(values.values())} were graded with different values of {flag(name)}: "
                f"grade them separately, pass {flag(name)}, or add --forget {flag(name)[2:]}"
            )
        if values:
            (found[name],) = values
    return found
