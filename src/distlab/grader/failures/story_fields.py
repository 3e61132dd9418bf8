"""Decides which fields of a node a story may show as the student's state.

A node's class may combine the student's class with the reference's classes of other parts. The student has never seen
the fields of those.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from types import CodeType

from distlab.class_annotations import annotations_of
from distlab.core import Node
from distlab.grade.lab import Part
from distlab.grade.solution import Solution


def students_fields(program: type[Node], part: Part, solution: Solution) -> set[str]:
    """Return the fields to show. If the node includes the reference's code, the part must declare or use them."""
    if not part.modules:  # a protocol outside the course
        return set(program.state_fields)
    package = solution.lab.package
    graded = {f"{package}.{module}" for module in part.modules}
    borrowed = {f"{package}.{module}" for module in solution.borrowed()}
    own = [cls for cls in program.__mro__ if cls.__module__ in graded]
    if own and not any(cls.__module__ in borrowed for cls in program.__mro__):
        return set(program.state_fields)
    names: set[str] = set()
    for cls in own:
        names.update(annotations_of(cls))
        for member in vars(cls).values():
            if inspect.isfunction(member):
                names.update(_names_in(member.__code__))
    return names.intersection(program.state_fields)


def _names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_in(constant)
