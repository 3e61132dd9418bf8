"""Decides which parts a student can grade in a project that has only a selection of them."""

from __future__ import annotations

from collections.abc import Sequence

from distlab.core.errors import DistlabError
from distlab.grade.lab import Lab, Part
from distlab.grade.project.layout import TUTORIAL, NoSuchThing, lab_of, root
from distlab.grade.project.released import read_released, selected_parts


class NotSelected(NoSuchThing):
    """The project lacks the files of this part."""

    def __init__(self, name: str) -> None:
        released = read_released(root())
        advice = f"add them with `distlab init . --part {name}`"
        if released is not None:
            advice = "it is in no assignment so far, and `make course` lists those"
            embargo = released.withheld.get(name)
            if embargo and embargo.assignment not in released.assignments:
                advice = f"it waits for the release of assignment {embargo.assignment} (due {embargo.due})"
        self.name = f"the files of part {name} are not all here: {advice}"
        self.known = []
        DistlabError.__init__(self, self.name)


def offered_parts(lab: Lab, among: Sequence[Part] | None = None) -> Sequence[Part]:
    """Return the parts of the lab, or of ``among``, that are in the project's selection.

    If none is, return those whose files and handout are there, or raise ``NotSelected``.
    """
    parts, selection = lab.parts if among is None else among, selected_parts(root())
    if selection is None or lab.name == TUTORIAL:
        return parts
    found = [part for part in parts if lab.name_of(part) in selection]
    found = found or [part for part in parts if _is_present(lab, part)]
    if not found:
        raise NotSelected(lab.name_of(parts[0]))
    return found


def example_arguments() -> tuple[str, str]:
    """Return a lab and a part that the project has, for messages: ``LAB=0`` and ``PART=b``."""
    name = next(iter(selected_parts(root()) or ()), "0B")
    return f"LAB={lab_of(name)}", f"PART={name.removeprefix(lab_of(name)).lower()}"


def _is_present(lab: Lab, part: Part) -> bool:
    paths = [f"labs/{lab.name}/{module}.py" for module in part.modules]
    return all((root() / path).exists() for path in (*paths, f"docs/{part.page.partition('#')[0]}"))
