"""Loads a solution of lab 7 by name."""

from __future__ import annotations

import sys
from functools import reduce
from operator import or_
from typing import Any

from distlab.core import SessionMessage
from distlab.grade.project.layout import NoSuchThing, is_in_project
from distlab.grade.solution import SOLUTIONS, load_definition, load_whole
from distlab.ray.exceptions import RaySystemError


class Program:
    """The lab's modules. Their types are unknown here, because distlab does not import labs statically."""

    def __init__(self, name: str) -> None:
        if not is_in_project():
            raise RaySystemError(
                "distlab.ray cannot find lab 7; run the program in your course directory, "
                "or set DISTLAB_ROOT to that directory"
            )
        try:
            if name not in SOLUTIONS:
                raise NoSuchThing("solution", name, SOLUTIONS)
            solution, missing = load_whole(load_definition("lab7_tasks"), name)
        except NoSuchThing as error:
            raise RaySystemError(f"cannot run lab 7: {error}") from None
        except NotImplementedError as error:
            advice = str(error).replace("SOLUTION=", "DISTLAB_SOLUTION=")
            raise RaySystemError(f"cannot run lab 7: {advice}") from None
        if missing:
            codes = ", ".join(part.code for part in missing)
            sys.stderr.write(f"lab 7: not written yet, so our solution is used: {codes}\n")
        self.protocol: Any = solution.module("protocol")
        self.tasks: Any = solution.module("tasks")
        self.allocator: Any = solution.module("allocator")
        self.assembly: Any = solution.module("assembly")
        kinds = [
            kind
            for kind in vars(self.protocol).values()
            if isinstance(kind, type) and SessionMessage in kind.__bases__
        ]
        self.messages: Any = reduce(or_, kinds)
        """The union of the protocol's message types."""
