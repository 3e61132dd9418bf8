"""Chooses the edition of a release, and refuses one that publishes solutions early or that students cannot grade."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

from distlab.course.assignments.deadlines import describe_due
from distlab.course.assignments.model import Course
from distlab.course.errors import UsageError
from distlab.course.publish.adaptable import warnings_for_release
from distlab.course.publish.dependencies import check_dependencies
from distlab.course.publish.edition import Edition, accepts_work, closing_time
from distlab.grade.project.layout import root
from distlab.grade.project.released import read_released


def chosen_edition(
    course: Course,
    assignment: str,
    solutions: str,
    early: bool,
    out: Path,
    warn: Callable[[str], None],
    through: int = 0,
) -> Edition:
    """Return the edition that the options select. It keeps the solutions that the release in ``out`` has published.

    ``through`` is the number of the last lab, if the release has more labs than its assignments need.
    """
    last, ids = course.assignment(assignment), [each.id for each in course.assignments]
    released = ids[: ids.index(last.id) + 1]
    earlier = read_released(out)
    kept = [each for each in earlier.solutions if each in ids] if earlier else []
    for each in set(earlier.solutions if earlier else ()) - set(kept):
        warn(f"  {each} had published solutions, but is no longer in course.toml")
    wanted = ids[: ids.index(course.assignment(solutions).id) + 1] if solutions else []
    if ahead := [each for each in (*kept, *wanted) if each not in released]:
        raise UsageError(
            f"the solutions of {ahead[-1]} {'are already in OUT' if ahead[-1] in kept else 'were requested'}, "
            f"but the release would end with {last.id}: use ASSIGNMENT={ahead[-1]} or a later one"
        )
    for pending in map(course.assignment, reversed(wanted)):
        if not early and pending.id not in kept and accepts_work(pending, datetime.now(UTC)):
            raise UsageError(
                f"{pending.id} accepts work until {describe_due(closing_time(pending))}, so its solutions cannot be "
                "published yet. To publish them anyway, add EARLY=1 (--early)"
            )
    errors = []
    for found in check_dependencies(course, published={*kept, *wanted}):
        owner = course.assignment_of(found.needed)
        if found.is_error and found.assignment in released and not (owner and owner.id in released):
            errors.append(found.text)
        elif found.is_error or found.assignment == last.id:
            warn(f"  {'warning' if found.is_error else 'note':<9} {found.text}")
    if errors:
        raise UsageError("\n  ".join(["students could not grade this release:", *errors]))
    text = (root() / "course.toml").read_bytes()
    edition = Edition(root(), course, last, {*kept, *wanted}, text=text)
    for part, other in edition.published_overlaps():
        warn(
            f"  warning   The published solution of {part} has code that also solves some of {other}, which is "
            f"withheld. To keep that code private, publish the solutions of {part} together with those of {other}."
        )
    selection = None if through else edition.selection(out)
    last_lab = max(through, edition.through)
    for warning in warnings_for_release(course, edition.withheld, last_lab, selection):
        warn(f"  warning   {warning}")
    return edition
