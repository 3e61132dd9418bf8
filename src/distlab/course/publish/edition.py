"""Decides which solutions and known bugs a release of a course contains.

The reference is packed without the solution blocks of withheld parts. The second solution has no such markers, so
it is included only for labs with no withheld part. A module with known bugs is included only if the reference can
run their parts, and if it neither imports nor repeats withheld code.
"""

from __future__ import annotations

import ast
import math
import re
from collections.abc import Collection
from datetime import UTC, datetime, timedelta
from functools import cache
from itertools import product
from pathlib import Path

import msgspec

from distlab.course.assignments.deadlines import describe_due
from distlab.course.assignments.model import ADDED_LATER, Assignment, Course
from distlab.course.publish.release_pages import Tree, lab_number
from distlab.course.publish.secrets import Secrets
from distlab.course.publish.skeleton import Style, derive, without_markers
from distlab.course.teaching.route import handout_of
from distlab.grade.lab import Lab
from distlab.grade.loading.withholding import Withholding, latest
from distlab.grade.project.layout import is_displaced, lab_names, solutions_folder
from distlab.grade.project.markers import blocks
from distlab.grade.project.released import Embargo, Released, selected_parts
from distlab.grade.project.scripts import SCRIPT
from distlab.grade.solution import load_definition
from distlab.grader.stages.known_failures import KnownFailure, as_file

PUBLISHED = "solutions"
"""The directory with the readable solutions: ``solutions/ASSIGNMENT/LAB/module.py``."""

_NOTE = """\
!!! note "This release does not contain our solutions of {}"
    Where this page says that the grader uses our implementation of one of these parts, it uses yours, or a simple
    fake of a later part. What a fake cannot check is *not graded yet*. `SOLUTION=reference` and the known bugs become
    available with the published solutions.
"""
_PART_OF_BUG = re.compile(r'(?:\bMutants\(|\bpart=)"(\w+)"')


def closing_time(assignment: Assignment) -> datetime:
    """Return the end of the late window. If late work never loses all of its points, only the free days count."""
    late = assignment.late
    limits = [] if late.max_days is None else [late.max_days]
    if late.percent_per_day:
        limits.append(late.free_days + math.ceil(min(100 / late.percent_per_day, 36500)) - 1)
    # A late day has 24 hours, but arithmetic in the course's time zone would follow a change of the clocks.
    end = assignment.due.astimezone(UTC) + timedelta(days=min(limits, default=late.free_days))
    return end.astimezone(assignment.due.tzinfo)


def accepts_work(assignment: Assignment, now: datetime) -> bool:
    """Return whether the late window is open. Lateness ignores seconds, so the window includes its last minute."""
    return now.astimezone(UTC).replace(second=0, microsecond=0) <= closing_time(
        assignment
    ).astimezone(UTC)


class Edition:
    """A release of the assignments up to ``last``, with the solutions of the assignments in ``solutions``."""

    def __init__(
        self,
        project: Path,
        course: Course,
        last: Assignment,
        solutions: Collection[str] = (),
        *,
        text: bytes,
    ) -> None:
        self.text = text
        """The content of the course file."""
        self._project, self.course, self.style = project, course, Style(course.style)
        self.assignments = course.assignments[: course.assignments.index(last) + 1]
        self.published = [each for each in course.assignments if each.id in solutions]
        self.withheld = {
            part: Embargo(each.id, describe_due(each.due), position)
            for position, each in enumerate(course.assignments)
            for part in each.parts
            if each not in self.published
        }
        """The withheld parts, by full name."""
        for name, lab_name in ADDED_LATER.items():
            # A course that does not know this part must not lose a secret through its solution.
            if lab_name in lab_names() and not course.assignment_of(name):
                similar = load_definition(lab_name).part(name.lstrip("0123456789")).adaptable_from
                if embargo := latest(map(self.withheld.get, similar)):
                    self.withheld[name] = embargo
        published = [part for each in self.published for part in each.parts]
        labs = map(load_definition, lab_names())
        names = (lab.name_of(part) for lab in labs for part in lab.parts)
        unassigned = [name for name in names if not course.assignment_of(name)]
        while True:  # a part that is withheld for its shared code may share other code in turn
            self.secrets = Secrets(project, self.withheld, published)
            revealing = {
                name: embargo
                for name in unassigned
                if name not in self.withheld
                and (embargo := latest(map(self.withheld.get, self.secrets.revealed_by(name))))
            }
            if not revealing:
                break
            self.withheld |= revealing
        self._withheld_bugs: dict[str, Embargo] = {}

    @property
    def through(self) -> int:
        """The number of the last lab that the released assignments need."""
        return max(lab_number(f"lab{part}") for each in self.assignments for part in each.parts)

    def selection(self, out: Path) -> set[str] | None:
        """Return the parts to release into ``out``, or None for whole labs. An earlier release keeps its parts."""
        earlier = selected_parts(out)
        if self.course.files == "all" or (earlier is None and (out / "labs").is_dir()):
            return None
        return {*(earlier or ()), *(name for each in self.assignments for name in each.parts)}

    def released(self) -> Released:
        """Return the description of the release. Call :meth:`known_bugs` for each of its labs first."""
        return Released(
            tuple(each.id for each in self.assignments),
            tuple(each.id for each in self.published),
            self.withheld,
            self._withheld_bugs,
        )

    def published_overlaps(self) -> list[tuple[str, str]]:
        """Return each published part with each withheld part of an assignment whose code it shows."""
        assigned = [name for name in self.withheld if self.course.assignment_of(name)]
        secrets = Secrets(self._project, assigned, ())
        parts = (part for each in self.published for part in each.parts)
        return [(part, other) for part in parts for other in sorted(secrets.revealed_by(part))]

    def has_second_solution(self, lab_name: str) -> bool:
        """Return whether the lab's second solution may be included."""
        files = (solutions_folder(lab_name, self._project) / "alternative").glob("*.py")
        return not self._of(load_definition(lab_name)).withheld and not any(
            self.secrets.in_text(file.read_text("utf-8")) for file in files
        )

    def scripts(self, lab_name: str) -> list[Path]:
        """Return the files of the lab's script, unless it is withheld."""
        if self._of(load_definition(lab_name)).of_script():
            return []
        return sorted(solutions_folder(lab_name, self._project).glob(f"{SCRIPT}/*.py"))

    def readable_scripts(self, labs: Collection[str]) -> Tree:
        """Return the scripts that solve parts of the published assignments."""
        found: Tree = {}
        for lab, assignment in product(map(load_definition, labs), self.published):
            if any(p.accepts_script and lab.name_of(p) in assignment.parts for p in lab.parts):
                folder = f"{PUBLISHED}/{assignment.id}/{lab.name}/{SCRIPT}"
                found |= {f"{folder}/{f.name}": f.read_bytes() for f in self.scripts(lab.name)}
        return found

    def source(self, lab_name: str, file: Path) -> str:
        """Return a module of the reference, with placeholders in place of the withheld solution blocks."""
        text = file.read_text("utf-8")
        parts = {block.part for block in blocks(text)}
        solved = parts - self._of(load_definition(lab_name)).withheld.keys()
        return text if solved == parts else derive(text, file.name, self.style, solved=solved)

    def readable_solutions(self, labs: Collection[str]) -> Tree:
        """Return the reference modules of the published assignments, with comments but without markers."""
        return {
            f"{PUBLISHED}/{assignment.id}/{lab.name}/{module}.py": without_markers(
                self.source(
                    lab.name,
                    solutions_folder(lab.name, self._project) / "reference" / f"{module}.py",
                )
            ).encode()
            for assignment in self.published
            for lab in map(load_definition, labs)
            for part in lab.parts
            if lab.name_of(part) in assignment.parts and not is_displaced(lab.name, self._project)
            for module in part.modules
        }

    def handouts(self, labs: Collection[str], pages: Tree) -> Tree:
        """Return the handouts of labs with withheld parts, with a note on the order of the parts below the title."""
        found = {}
        for lab in map(load_definition, labs):
            held = self._of(lab)
            handouts = {handout_of(lab.number, part) for part in lab.parts if held.withheld}
            for page in (page for page in handouts if f"docs/{page}" in pages):
                order = [
                    f"    - Part {lab.name_of(part)} needs your code for {', '.join(needed)}"
                    " to earn all its points.\n"
                    for part in lab.parts
                    if handout_of(lab.number, part) == page
                    and (needed := [lab.name_of(each) for each in held.required(part)])
                ]
                note = _NOTE.format(
                    ", ".join(lab.name_of(lab.part(code)) for code in held.withheld)
                )
                title, _, rest = pages[f"docs/{page}"].decode().partition("\n")
                found[f"docs/{page}"] = f"{title}\n\n{note}\n{''.join(order)}{rest}".encode()
        return found

    def known_failures(self, lab_name: str, content: bytes) -> bytes:
        """Return ``known_failures.json`` without descriptions of withheld bugs. Verdicts depend on the other fields."""
        lab = load_definition(lab_name)
        hidden = {p.code for code in self._of(lab).withheld for p in lab.part(code).promises}
        return as_file(
            [
                msgspec.structs.replace(one, reason="", bug="", story="")
                if one.promise in hidden
                else one
                for one in msgspec.json.decode(content, type=list[KnownFailure])
            ]
        )

    def known_bugs(self, lab_name: str, files: Collection[Path]) -> list[Path]:
        """Return those of a lab's modules with known bugs that may be included, and record the parts that lack some."""
        lab = load_definition(lab_name)
        held = self._of(lab)
        texts = {file: file.read_text("utf-8") for file in files}
        parts = {file: set(_PART_OF_BUG.findall(text)) for file, text in texts.items()}
        imports = {file: _imported_names(text) for file, text in texts.items()}
        has_script = any(part.accepts_script for part in lab.parts)
        of_script = {file for file in files if has_script and f'"{SCRIPT}-' in texts[file]}
        cut = {
            f"{lab.package}.{file.stem}": latest(
                held.withheld.get(block.part) for block in blocks(file.read_text("utf-8"))
            )
            for file in (solutions_folder(lab_name, self._project) / "reference").glob("*.py")
        }
        own = {
            file: latest(
                [
                    *(held.of_reference(lab.part(code)) for code in parts[file]),
                    held.of_script() if file in of_script else None,
                    *map(cut.get, imports[file]),
                    *map(self.withheld.get, self.secrets.in_text(text, lab_name)),
                ]
            )
            for file, text in texts.items()
        }
        by_name = {self._module_name(file): file for file in files}
        included: set[Path] = set()
        for file in (file for file in files if parts[file]):
            used, ahead = set(), [file]
            while ahead:
                if (module := ahead.pop()) not in used:
                    used.add(module)
                    names = (*imports[module], self._module_name(module.parent))
                    ahead += [by_name[name] for name in names if name in by_name]
            if not (embargo := latest(map(own.get, used))):
                included |= used
            elif file not in of_script:  # students' own tests are scored without a script's bugs
                for name in (lab.name_of(lab.part(code)) for code in sorted(parts[file])):
                    self._withhold_bugs(name, embargo)
        for part in lab.parts:
            if embargo := held.of_reference(part):
                self._withhold_bugs(lab.name_of(part), embargo)
        return sorted(included)

    def _withhold_bugs(self, part: str, embargo: Embargo) -> None:
        self._withheld_bugs[part] = latest([self._withheld_bugs.get(part), embargo]) or embargo

    def _of(self, lab: Lab) -> Withholding:
        return Withholding(self._project, lab, self.withheld)

    def _module_name(self, path: Path) -> str:
        return ".".join(path.relative_to(self._project).with_suffix("").parts).removesuffix(
            ".__init__"
        )


@cache
def _imported_names(source: str) -> frozenset[str]:
    """Return the full name of everything that a module imports, and of the modules from which it imports."""
    names = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            names.append(node.module or "")
            names += [f"{node.module}.{alias.name}" for alias in node.names]
    return frozenset(names)
