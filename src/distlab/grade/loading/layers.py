"""Chooses the files that make up a solution when a part is graded."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import NamedTuple

from distlab.core.overlay import is_packed, is_there
from distlab.grade.lab import Lab, Part
from distlab.grade.loading.required_modules import written_for
from distlab.grade.loading.withholding import Withheld, withholding
from distlab.grade.project.layout import (
    NoSuchThing,
    grading_folder,
    prior_name,
    root,
    solutions_folder,
)
from distlab.grade.project.scripts import SCRIPT, is_our_script

SOLUTIONS = ("own", "reference", "alternative")

CHANGED = ("mutant:", "variant:")
"""The name prefixes of solutions that are the reference with one change."""

PRIORS = ("reference", "own")


class Layers(NamedTuple):
    """The files of a solution."""

    given: Path
    folders: list[Path]
    """The directories of the graded code."""
    pins: dict[str, Path]
    """The file of each module that comes from ``prior``, by module name."""

    @property
    def search_path(self) -> list[Path]:
        """The directories from which the lab's modules are imported."""
        return [self.given, *(folder for folder in self.folders if folder.name != SCRIPT)]


def solutions_of(lab: Lab) -> tuple[str, ...]:
    """Return the names of the lab's solutions, other than mutants and variants."""
    return (*SOLUTIONS, SCRIPT) if any(part.accepts_script for part in lab.parts) else SOLUTIONS


def layers_of(lab: Lab, part: Part, name: str, prior: str) -> Layers:
    """Return the files of solution ``name`` that are used to grade ``part``, or raise :class:`NoSuchThing`."""
    grading, solutions = grading_folder(lab.name), solutions_folder(lab.name)
    reference = solutions / "reference"
    if name != "own" and not (reference.is_dir() or is_packed(reference)):
        raise NoSuchThing("solution", name, ["own"])
    if name == "own":
        return Layers(grading / "given", [root() / "labs" / lab.name], _pins(lab, part, prior))
    if name == "alternative":
        if lab.is_capstone:
            raise NoSuchThing(f"lab {lab.number} solution", name, ["own", "reference"])
        folders = [solutions / "alternative", reference]
    elif name in solutions_of(lab):
        folders = [reference]
    elif name.startswith(CHANGED):
        kind = name.partition(":")[0] + "s"
        folders = [reference, *_paths_named(grading, kind)]
    else:
        raise NoSuchThing("solution", name, [*solutions_of(lab), "mutant:NAME", "variant:NAME"])
    held = withholding(lab)
    if name == "alternative" and (embargo := held.of_lab()):
        raise Withheld(f"second solution of lab {lab.number}", embargo)
    if is_our_script(name) and SCRIPT in solutions_of(lab):
        if embargo := held.of_script():
            raise Withheld(f"script for lab {lab.number}", embargo)
        folders.insert(0, solutions / SCRIPT)
    if embargo := held.of_reference(part):
        raise Withheld(f"reference solution of part {lab.name_of(part)}", embargo)
    return Layers(grading / "given", folders, held.fakes(part, is_own=False))


def lacks_alternative(lab: Lab) -> bool:
    """Return whether the lab has no second solution. One that a release only withholds does not count as lacking."""
    folder = solutions_folder(lab.name) / "alternative"
    return lab.is_capstone or not (
        folder.is_dir() or is_packed(folder) or withholding(lab).of_lab()
    )


@cache
def _paths_named(grading: Path, kind: str) -> tuple[Path, ...]:
    """Return all modules and directories below ``grading`` that have this name."""
    return *grading.rglob(f"{kind}.py"), *grading.rglob(kind)


def _pins(lab: Lab, part: Part, prior: str) -> dict[str, Path]:
    """Return the file of each module that comes from ``prior``. These modules belong only to other parts."""
    if prior_name(prior) not in PRIORS:
        raise NoSuchThing("prior", prior, PRIORS)
    held = withholding(lab)
    others = {m for other in lab.parts for m in other.importable} - set(part.modules)
    if prior == "own":
        others -= written_for(lab, part)
    return _our_files(lab, others - held.modules(part), prior) | held.fakes(part, is_own=True)


def _our_files(lab: Lab, others: set[str], prior: str) -> dict[str, Path]:
    solutions = solutions_folder(lab.name)
    files = {module: solutions / "reference" / f"{module}.py" for module in sorted(others)}
    if prior == "own":
        return {module: file for module, file in files.items() if is_there(file)}
    # A lab that was written for distlab 0.1 may have simpler versions of these modules in ``oracle/``.
    simpler = {module: grading_folder(lab.name) / "oracle" / f"{module}.py" for module in files}
    return files | {module: file for module, file in simpler.items() if is_there(file)}
