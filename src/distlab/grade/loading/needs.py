"""The other parts whose code runs when a part is graded, as measured by ``python -m tools.part_needs``."""

from __future__ import annotations

from pathlib import Path

import msgspec
from msgspec import Struct

from distlab.grade.lab import Lab, Part


class Needs(Struct, frozen=True, omit_defaults=True):
    """An entry of ``grading/LAB/needs.json``. Parts are named by their codes in the same lab."""

    parts: tuple[str, ...] = ()
    """The parts whose code runs."""
    faked: tuple[str, ...] = ()
    """Those of ``parts`` whose modules in ``grading/LAB/fakes/`` give the reference the same verdicts."""
    interleaved: tuple[str, ...] = ()
    """Those of ``parts`` that have a function which must be written in a module of another part."""
    helpers: tuple[str, ...] = ()
    """Only in files of earlier releases: those of ``parts`` whose helpers the reference calls from another part."""
    waits: dict[str, tuple[str, ...]] = {}
    """For a later part: what cannot be checked with its stubs or fakes.

    A promise's code stands for its judge, a name for a unit test or a situation, and a section for a step.
    """

    @property
    def required(self) -> tuple[str, ...]:
        """The parts for which there must be a real implementation."""
        return tuple(code for code in self.parts if code not in self.faked)


def needs_of(project: Path, lab: Lab, part: Part) -> Needs:
    """Return what the grading of ``part`` needs. A part that has not been measured may need every earlier part."""
    codes = [each.code for each in lab.parts]
    return measured_needs(project, lab).get(
        part.code, Needs(tuple(codes[: codes.index(part.code)]))
    )


def unreached_stubs(project: Path, lab: Lab, part: Part) -> set[str]:
    """Return the parts whose stubs in a shared module the grading of ``part`` is known not to reach."""
    needs = measured_needs(project, lab).get(part.code)
    if needs is None:
        return set()
    return {each.code for each in lab.parts} - {part.code, *needs.interleaved}


def measured_needs(project: Path, lab: Lab) -> dict[str, Needs]:
    """Return the entries of the lab's ``needs.json``, by the part's code."""
    file = project / "grading" / lab.name / "needs.json"
    return msgspec.json.decode(file.read_bytes(), type=dict[str, Needs]) if file.exists() else {}


def fake_of(project: Path, lab: Lab, module: str) -> Path:
    """Return the path of a module's fake, which exists only for a few modules."""
    return project / "grading" / lab.name / "fakes" / f"{module}.py"
