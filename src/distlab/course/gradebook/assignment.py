"""Finds the assignment of ``course.toml`` that a class is graded for, and its deadline and late policy."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import datetime
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from distlab.course.assignments import model
from distlab.course.assignments.loading import load_course
from distlab.course.assignments.model import Assignment
from distlab.course.assignments.selection import part_names
from distlab.course.classroom.course import Plan
from distlab.course.classroom.regrading.settings import LATE_RULES
from distlab.course.classroom.timestamps.model import in_zone_of, iso_time
from distlab.course.errors import UsageError
from distlab.course.gradebook.late_policy import LatePolicy
from distlab.course.gradebook.settings import RunSettings
from distlab.grader.processes.runner import Request


def default_assignment(assignment: str, lab: str, part: str) -> str:
    """Return the value for ``--assignment``. If nothing is selected, a course must have exactly one assignment."""
    course = load_course()
    if course is None or assignment or lab or part:
        return assignment
    ids = [each.id for each in course.assignments]
    if len(ids) > 1:
        raise UsageError(
            f"which assignment? Add ASSIGNMENT={ids[0]}; course.toml has {', '.join(ids)}"
        )
    return "".join(ids)


def assignment_of(request: Request) -> Assignment | None:
    """Return the assignment that contains all requested parts, or None if there is none."""
    course = load_course()
    if course is None:
        return None
    first, *others = map(course.assignment_of, part_names(request.labs, request.part))
    return first if all(other is first for other in others) else None


def late_policy(settings: RunSettings, plan: Plan, names: Collection[str]) -> LatePolicy | None:
    """Return the late policy of a run, or None if it has none. ``names`` are those of the students."""
    get = settings.values.get
    deadline, rules = late_rules(
        plan.assignment,
        get("late"),
        get("due", ""),
        get("penalty"),
        get("free_days"),
        get("max_days"),
    )
    if rules is None and not settings.penalties:
        return None
    rules = rules or model.LatePolicy()
    return LatePolicy(
        settings.table("late", names), rules.percent_per_day, rules.free_days,
        max_days=rules.max_days, due=deadline, parts=plan.counted,
        earlier=settings.penalties, keeps_percent=settings.values.keys().isdisjoint(LATE_RULES),
    )  # fmt: skip


def late_rules(
    assignment: Assignment | None,
    table: Path | None,
    due: str,
    penalty: int | None,
    free_days: int | None,
    max_days: int | None,
) -> tuple[datetime | None, model.LatePolicy | None]:
    """Return the deadline and the late policy. The options override the assignment's values."""
    options = {"due": due, "penalty": penalty, "free_days": free_days, "max_days": max_days}
    deadline, rules = rules_of(assignment, options)
    has_penalty, has_lateness = penalty is not None or max_days is not None, bool(table or deadline)
    if assignment is None and (has_penalty != has_lateness or (free_days and not has_lateness)):
        raise UsageError(
            "late penalties need both a table and a percentage: --late late.csv --penalty 10. "
            "To use the platform's timestamps, pass --due instead of the table, or an --assignment of course.toml"
        )
    return (deadline, rules) if has_lateness else (None, None)


def rules_of(
    assignment: Assignment | None, options: Mapping[str, Any]
) -> tuple[datetime | None, model.LatePolicy]:
    """Return the deadline and the late policy as :func:`late_rules` does, without checking that they are complete."""
    fields = {"percent_per_day": "penalty", "free_days": "free_days", "max_days": "max_days"}
    given = {field: options[k] for field, k in fields.items() if options.get(k) is not None}
    rules = replace(assignment.late if assignment else model.LatePolicy(), **given)
    return _deadline(options.get("due", ""), assignment), rules


def _deadline(text: str, assignment: Assignment | None) -> datetime | None:
    if not text:
        return assignment.due if assignment else None
    due = iso_time(text)
    if due is None:
        raise UsageError(
            f"{text!r} is not a date with a time. For example: --due 2027-02-05T23:59-06:00"
        )
    if assignment is not None:
        return in_zone_of(due, assignment.due)
    if due.tzinfo is None:
        raise UsageError(
            f"the due time needs its offset from UTC, for example: --due {due.isoformat()}-06:00"
        )
    return due
