"""Warns about solutions in a release that students can adapt to a withheld part (:attr:`.Part.adaptable_from`).

The leak check cannot find these, because they solve the same problem with other code.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from distlab.course.assignments.model import ADDED_LATER, Course
from distlab.course.selection.code import graders_of
from distlab.grade.project.layout import lab_names, lab_number, root
from distlab.grade.solution import load_definition


def warnings_for_release(
    course: Course,
    withheld: Collection[str],
    through: int,
    selection: Collection[str] | None = None,
) -> Iterator[str]:
    """Yield the warnings for a release of the labs up to number ``through``, or only of the selected parts."""
    labs = _released_labs(through, selection)
    for name, owner, sources in _assigned(course):
        present = [one for one in sources if one not in withheld and _lab_of(one) in labs]
        if name in withheld and present:
            yield _warning("This release contains", present, name, owner)


def warnings_for_course(course: Course) -> Iterator[str]:
    """Yield the warnings for all releases of a course that publishes each solution after its deadline."""
    ids = [each.id for each in course.assignments]
    for name, owner, sources in _assigned(course):
        position = ids.index(owner)
        withheld = {part for each in course.assignments[position:] for part in each.parts}
        released = [part for each in course.assignments[: position + 1] for part in each.parts]
        labs = _released_labs(
            max(map(_lab_of, released)), None if course.files == "all" else released
        )
        if present := [one for one in sources if one not in withheld and _lab_of(one) in labs]:
            yield _warning(f"The release of {owner} can contain", present, name, owner)


def _released_labs(through: int, selection: Collection[str] | None) -> Collection[int]:
    if selection is None:
        return range(through + 1)
    numbers = set(map(_lab_of, selection))
    selected = [name for name in lab_names() if lab_number(name) in numbers]
    return set(map(lab_number, graders_of(root(), selected)))


def _assigned(course: Course) -> Iterator[tuple[str, str, Collection[str]]]:
    """Yield each assigned part, its assignment's ID, and the parts from which it can be adapted."""
    for lab in map(load_definition, lab_names()):
        for part in lab.parts:
            if owner := course.assignment_of(name := lab.name_of(part)):
                sources = [
                    one
                    for one in part.adaptable_from
                    if one not in ADDED_LATER or course.assignment_of(one)
                ]
                yield name, owner.id, sources


def _lab_of(part: str) -> int:
    return lab_number(f"lab{part}")


def _warning(subject: str, sources: Collection[str], name: str, owner: str) -> str:
    return (
        f"{subject} our solutions of {', '.join(sources)}, which students can adapt to solve {name} of {owner}. "
        f"Only an assigned part is withheld, until you publish its solution. `make class` flags close copies."
    )
