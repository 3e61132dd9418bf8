"""Decides which code runs in place of the solutions that a release withholds (:mod:`.released`).

A module of another part normally comes from the reference. If that part is withheld, the student's own module is
used. While the student has not written a later part, its fake is used if it has one, and whatever a fake cannot
check is *not graded yet* (:mod:`.needs`).
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import cached_property
from itertools import takewhile
from pathlib import Path

from distlab.core.errors import DistlabError
from distlab.grade.lab import Lab, Part
from distlab.grade.loading.needs import fake_of, needs_of
from distlab.grade.loading.required_modules import unwritten
from distlab.grade.project.layout import (
    NoSuchThing,
    is_displaced,
    root,
)
from distlab.grade.project.released import Embargo, read_released, selected_parts, withheld_parts
from distlab.grade.project.stubs import parts_with_stubs


def latest(embargoes: Iterable[Embargo | None]) -> Embargo | None:
    """Return the embargo that ends last, or None if there is none."""
    return max(filter(None, embargoes), key=lambda embargo: embargo.position, default=None)


class Withholding:
    """The withheld parts of one lab. ``withheld`` maps their codes to their embargoes, and is usually empty."""

    def __init__(self, project: Path, lab: Lab, withheld: dict[str, Embargo] | None = None) -> None:
        self._project, self._lab = project, lab
        by_name = withheld_parts(project) if withheld is None else withheld
        if by_name and is_displaced(lab.name, project):
            by_name = {}
        self._by_name = by_name
        self.withheld = {
            p.code: by_name[lab.name_of(p)] for p in lab.parts if lab.name_of(p) in by_name
        }

    def of_lab(self) -> Embargo | None:
        """Return the embargo on whatever needs all parts, such as the second solution."""
        return latest(self.withheld.values())

    def of_reference(self, part: Part) -> Embargo | None:
        """Return the embargo on running the reference in the tests of ``part``."""
        if not self.withheld:
            return None
        needs = needs_of(self._project, self._lab, part)
        return latest(map(self.withheld.get, (part.code, *needs.required, *needs.helpers)))

    def of_script(self) -> Embargo | None:
        """Return the embargo on our script, which solves its own part and gives away the similar ones."""
        names: list[str] = []
        for part in self._lab.parts:
            if part.accepts_script:
                names += [self._lab.name_of(part), *part.adaptable_from]
        return latest(map(self._by_name.get, names))

    def of_bugs(self, part: Part) -> Embargo | None:
        """Return the embargo on the complete set of the part's known bugs."""
        released = read_released(self._project)
        if released is None or is_displaced(self._lab.name, self._project):
            return None
        return released.withheld_bugs.get(self._lab.name_of(part))

    def first_with_reference(self) -> Part:
        """Return a part for which the reference can be loaded, or the first part if there is none."""
        parts = self._lab.parts
        return next((part for part in parts if self.of_reference(part) is None), parts[0])

    def modules(self, part: Part | None = None, idle: Iterable[str] = ()) -> set[str]:
        """Return the modules for which the release's reference cannot be used to grade ``part``, or the whole lab.

        A module that several parts share is packed without the withheld blocks. It can be used if they do not run,
        as is known of the ``idle`` parts. It is also used, with its stubs, if a selection has no such file.
        """
        if not self.withheld:
            return set()
        running = self.withheld if part is None else needs_of(self._project, self._lab, part).parts
        active = set(running).difference(idle)
        owners: dict[str, set[str]] = {}
        for each in self._lab.parts:
            for module in each.modules:
                owners.setdefault(module, set()).add(each.code)
        folder = self._project / "labs" / self._lab.name
        has_all_files = selected_parts(self._project) is None
        return {
            module
            for module, codes in owners.items()
            if codes <= self.withheld.keys()
            or not (codes & self.withheld.keys()).isdisjoint(active)
            if has_all_files or (folder / f"{module}.py").exists()
        }

    def fakes(self, part: Part, *, is_own: bool) -> dict[str, Path]:
        """Return the fakes that replace other parts' modules when ``part`` is graded, by module name.

        The ``faked`` parts were measured together, so all their fakes are used as long as one of them is withheld.
        With ``is_own``, a part that the student has written does not count, and a required part has its fake too.
        """
        if not self.withheld:
            return {}
        faked = [self._lab.part(code) for code in needs_of(self._project, self._lab, part).faked]
        if all(p.code not in self.withheld or (is_own and self.is_written(p)) for p in faked):
            faked = []
        return self.fakes_of([*(self.awaited(part) if is_own else ()), *faked])

    def awaited(self, part: Part) -> list[Part]:
        """Return the later parts that the grading of ``part`` runs, which are withheld and not written yet."""
        codes = needs_of(self._project, self._lab, part).parts if self.withheld else ()
        later = takewhile(lambda each: each.code != part.code, reversed(self._lab.parts))
        needed = [each for each in later if each.code in codes and each.code in self.withheld]
        return [each for each in reversed(needed) if not self.is_written(each)]

    def waiting(self, part: Part) -> dict[str, tuple[str, ...]]:
        """Return the :meth:`awaited` parts' names for each check that must not run without them."""
        found: dict[str, tuple[str, ...]] = {}
        for later in self.awaited(part):
            for name in needs_of(self._project, self._lab, part).waits.get(later.code, ()):
                found[name] = (*found.get(name, ()), self._lab.name_of(later))
        return found

    def fakes_of(self, parts: Iterable[Part]) -> dict[str, Path]:
        files = (fake_of(self._project, self._lab, m) for each in parts for m in each.modules)
        return {file.stem: file for file in files if file.exists()}

    def required(self, part: Part) -> list[Part]:
        """Return the withheld parts that the grading of ``part`` needs, and for which there is no fake."""
        codes = needs_of(self._project, self._lab, part).required if self.withheld else ()
        return [self._lab.part(code) for code in codes if code in self.withheld]

    def to_write_first(self, part: Part) -> list[Part]:
        """Return the :meth:`required` parts that the student has not written."""
        return [other for other in self.required(part) if not self.is_written(other)]

    def is_written(self, part: Part) -> bool:
        """Return whether the modules that the student's design uses have none of this part's stubs.

        A stub of the student's own, which names no part, does not count.
        """
        files = [self._project / "labs" / self._lab.name / f"{m}.py" for m in part.modules]
        has_no_stub = all(f.is_file() and part.code not in parts_with_stubs(f) for f in files)
        return has_no_stub or part.code not in self._unwritten

    @cached_property
    def _unwritten(self) -> set[str]:
        return {part.code for part in unwritten(self._lab)}


class Withheld(NoSuchThing):
    """This release lacks ``what``, because it would reveal a solution that is not published yet."""

    def __init__(self, what: str, embargo: Embargo) -> None:
        self.name = f"there is no {what} in this release; it becomes available with {embargo}"
        self.known = []
        DistlabError.__init__(self, self.name)


def withholding(lab: Lab) -> Withholding:
    """Return what the project withholds of this lab's solutions."""
    return Withholding(root(), lab)
