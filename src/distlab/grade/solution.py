"""Loads labs and solutions. This is also the public name of what lab authors need from :mod:`.project.layout`.

Solution ``own`` is in ``labs/``; ``reference``, ``alternative`` and ``script`` are in ``solutions/``.
``mutant:NAME`` is the reference with one bug, and ``variant:NAME`` is the reference with a correct change.
The files that a lab provides in ``given/`` take precedence over all of them.

``prior`` selects the source of the other parts' modules. With ``reference`` they come from the reference
solution. With ``own`` they are the student's, except for parts that are not written yet. A release of a course
may withhold solutions (:mod:`distlab.grade.loading.withholding`).

``load_lab`` is also available here. It applies a course's points, so it is defined with the course file.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Collection

from distlab.core.overlay import overlay as overlay
from distlab.grade.lab import Lab, Mutant, Part
from distlab.grade.lab import Solution as Solution
from distlab.grade.loading.import_rule import ImportRule, enforce
from distlab.grade.loading.layers import CHANGED as CHANGED
from distlab.grade.loading.layers import PRIORS as PRIORS
from distlab.grade.loading.layers import SOLUTIONS as SOLUTIONS
from distlab.grade.loading.layers import Layers as Layers
from distlab.grade.loading.layers import layers_of as layers_of
from distlab.grade.loading.layers import solutions_of as solutions_of
from distlab.grade.loading.patching import find_mutant as find_mutant
from distlab.grade.loading.patching import patch as patch
from distlab.grade.loading.required_modules import unusable
from distlab.grade.loading.required_modules import unwritten as unwritten
from distlab.grade.loading.required_modules import written as written
from distlab.grade.loading.withholding import Withheld as Withheld
from distlab.grade.loading.withholding import withholding as withholding
from distlab.grade.project.layout import DRAFT as DRAFT
from distlab.grade.project.layout import NoSuchThing as NoSuchThing
from distlab.grade.project.layout import by_number as by_number
from distlab.grade.project.layout import draft_names as draft_names
from distlab.grade.project.layout import find_lab_name as find_lab_name
from distlab.grade.project.layout import grading_folder
from distlab.grade.project.layout import has_readable_solutions as has_readable_solutions
from distlab.grade.project.layout import is_in_project as is_in_project
from distlab.grade.project.layout import lab_names as lab_names
from distlab.grade.project.layout import lab_number as lab_number
from distlab.grade.project.layout import root as root
from distlab.grade.project.layout import solutions_folder as solutions_folder
from distlab.grade.project.layout import tutorial_and_lab_names as tutorial_and_lab_names


def load_definition(name: str) -> Lab:
    """Import a lab's definition from ``grading/<name>``, with its given files and its default points."""
    full = find_lab_name(name, or_tutorial=True)
    if str(root()) not in sys.path:
        sys.path.append(str(root()))  # last, so that a student's random.py does not hide Python's
    package = f"labs.{full}"
    if package not in sys.modules:
        overlay(package, [grading_folder(full) / "given"])
    lab = importlib.import_module(f"grading.{full}").LAB
    assert isinstance(lab, Lab)
    return lab


def load_solution(lab: Lab, part: Part, name: str = "own", prior: str = "reference") -> Solution:
    """Make the modules of solution ``name`` importable, for grading ``part``."""
    given, folders, pins = layers = layers_of(lab, part, name, prior)
    # Do not reload the provided modules, because the lab's judges refer to their classes.
    overlay(lab.package, layers.search_path, pins, keep=[file.stem for file in given.glob("*.py")])
    if name == "own":
        enforce(ImportRule(folders[0]))
    if name.startswith(CHANGED):
        patch(lab, find_mutant(lab, name, part))
    return Solution(lab, name, folders, pins.values())


def load_mutant(lab: Lab, mutant: Mutant) -> Solution:
    """Turn the loaded reference into a mutant. The reference must not have run yet, so call this once per process."""
    name = f"mutant:{mutant.name}"
    patch(lab, mutant)
    return Solution(lab, name, layers_of(lab, lab.part(mutant.part), name, "reference").folders)


def load_whole(
    lab: Lab,
    name: str,
    is_prior: bool = False,
    *,
    ignoring: Collection[str] = (),
    optional: Collection[str] = (),
) -> tuple[Solution, list[Part]]:
    """Make solution ``name`` importable for the whole lab, using the reference for the student's incomplete modules.

    Return the solution and the parts that the reference supplies. Raise ``NotImplementedError`` if every part is
    incomplete, unless ``is_prior`` indicates that this lab is loaded only as a dependency of another lab.
    ``ignoring`` has the codes of the parts whose stubs may remain in another part's files. The ``optional`` parts
    are ignored too, and their fakes replace them while they are unwritten.
    """
    ignoring = {*ignoring, *optional}
    missing = unusable(lab, ignoring) if name == "own" else []
    held = withholding(lab)
    embargo = held.of_lab()
    if name != "own" and embargo:
        raise Withheld(f"complete solution of lab {lab.number}", embargo)
    if missing and not is_prior and unwritten(lab) == list(lab.parts):
        advice = "use SOLUTION=reference to run our solution"
        if embargo:
            advice = f"SOLUTION=reference becomes available with {embargo}"
        raise NotImplementedError(f"no part is written yet; {advice}")
    given, folders, pins = layers = layers_of(lab, lab.parts[-1], name, "own")
    if name == "own":
        modules = {module for part in lab.parts for module in part.modules}
        own = written(lab, ignoring)
        pins = {module: file for module, file in pins.items() if module not in own}
        for module in sorted(modules - own):
            pins[module] = solutions_folder(lab.name) / "reference" / f"{module}.py"
        left_out = [part for part in missing if part.code in optional]
        lacking = held.modules(idle=[part.code for part in left_out])
        pins = {module: file for module, file in pins.items() if module not in lacking}
        pins |= held.fakes_of(left_out)
        missing = [part for part in missing if part.code not in held.withheld]
    overlay(lab.package, layers.search_path, pins, keep=[file.stem for file in given.glob("*.py")])
    return Solution(lab, name, folders, pins.values()), missing
