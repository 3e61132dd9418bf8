"""The solution code of the withheld parts, and the search for it in the files of a release."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Mapping
from functools import cache
from pathlib import Path

from msgspec import Struct

from distlab.course.publish.fingerprints import fingerprints, unpacked
from distlab.course.publish.shapes import Shape, ShapeIndex, are_similar, shapes
from distlab.course.publish.skeleton import derive
from distlab.grade.project.layout import lab_names, lab_number, solutions_folder
from distlab.grade.project.markers import blocks
from distlab.grade.project.scripts import SCRIPT

LONG_LINE = 41
"""The length from which a line is searched for in the graders of its lab."""

_NO_STATEMENT = ("#", '"', "def ", "async def ", "class ", "import ", "from ", "@")
"""The beginnings of comments and declarations. The framework dictates a handler's signature, so it reveals nothing."""

_LOGIC = re.compile(
    r" (?:[<>=!]=|(?:[-+*/%&|^<>]|//|<<|>>|\*\*)=?|and|or|in|is) |\b(?:not |(?:min|max|sum|sorted|any|all)\()"
)
"""Matches a comparison, an arithmetic or logical operator, or an aggregate."""

_IN_FRAMEWORK = {"4A": "src/distlab/core/disk.py"}
"""The framework's disk must read checksummed records, as the write-ahead log does, so that function is not secret."""


class _Code(Struct):
    fingerprints: set[int] = set()
    lines: set[str] = set()
    """The stripped statements of at least :data:`LONG_LINE` characters."""
    shapes: set[Shape] = set()
    second: set[Shape] = set()
    """The shapes of the other solutions' functions."""

    def add(self, other: _Code) -> None:
        self.fingerprints |= other.fingerprints
        self.lines |= other.lines
        self.shapes |= other.shapes
        self.second |= other.second


class Exposure(Struct, frozen=True, order=True):
    """A file that contains solution code of a withheld part."""

    path: str
    part: str

    def __str__(self) -> str:
        return f"{self.path} contains solution code of part {self.part}"


class Secrets:
    """The code that only the ``withheld`` parts have, in either solution. That of ``published`` parts is public."""

    def __init__(
        self, project: Path, withheld: Collection[str], published: Collection[str]
    ) -> None:
        self._index = _index_of(project)
        public = _Code()
        for name in published:
            public.add(self._index.parts[name])
        self._secret = {
            name: _Code(
                code.fingerprints - public.fingerprints,
                code.lines - public.lines,
                _unlike(code.shapes | code.second, public.shapes),
            )
            for name in withheld
            for code in [self._index.parts[name]]
        }

    def revealed_by(self, part: str) -> set[str]:
        """Return the other withheld parts with which the solution of ``part`` has code in common."""
        code = self._index.parts[part]
        return self._owners(self._index.matches(code.fingerprints, set(), code.shapes)) - {part}

    def in_text(self, text: str, lab: str = "") -> set[str]:
        """Return the withheld parts whose code is in ``text``. In a grader of ``lab``, long lines count too."""
        return self._owners(self._index.in_text(text), lab)

    def in_files(self, files: Mapping[str, bytes]) -> list[Exposure]:
        """Unpack these files, and return those that contain code of a withheld part."""
        if not self._secret:
            return []
        return sorted(
            {
                Exposure(name, part)
                for path, content in files.items()
                for name, found in self._index.in_file(path, content)
                for part in self._owners(found, _lab_of_grader(name))
            }
        )

    def _owners(self, found: _Code, lab: str = "") -> set[str]:
        return {
            name
            for name, secret in self._secret.items()
            if not found.fingerprints.isdisjoint(secret.fingerprints)
            or not found.shapes.isdisjoint(secret.shapes)
            or (
                lab
                and lab_number(lab) == lab_number(f"lab{name}")
                and _are_copied(found.lines & secret.lines)
            )
        }


def _are_copied(lines: Collection[str]) -> bool:
    """Return whether these lines, which a file shares with one part, are more than a coincidence.

    One line is enough if it decides or computes something. A lone call or assignment is an idiom.
    """
    return len(lines) > 1 or any(map(_LOGIC.search, lines))


class _Index:
    """Finds the code of all parts in texts, and searches each text only once, whichever parts are withheld."""

    def __init__(self, project: Path) -> None:
        self.parts = _code_by_part(project)
        self._all = _Code()
        for code in self.parts.values():
            self._all.add(code)
        self._similar_to = cache(ShapeIndex(self._all.shapes | self._all.second).similar_to)
        self.in_text = cache(self._in_text)
        self.in_file = cache(self._in_file)

    def matches(self, runs: set[int], lines: set[str], functions: set[Shape]) -> _Code:
        """Return the solutions' runs and lines that are among these, and their functions that resemble these."""
        similar = {one for shape in functions for one in self._similar_to(shape)}
        return _Code(runs & self._all.fingerprints, lines & self._all.lines, similar)

    def _in_text(self, text: str) -> _Code:
        return self.matches(fingerprints(text), _long_lines(text), shapes(text))

    def _in_file(self, path: str, content: bytes) -> list[tuple[str, _Code]]:
        found = ((name, self.in_text(text)) for name, text in unpacked(path, content))
        return [(name, code) for name, code in found if code != _Code()]


_index_of = cache(_Index)
"""A process reads a project's solutions only once."""


def _lab_of_grader(path: str) -> str:
    """Return the lab whose readable judge or test this file is, or "" for any other file."""
    top, lab, *rest = [*path.split("/"), ""]
    is_grader = top == "grading" and path.endswith(".py") and "!" not in path
    return lab if is_grader and lab.startswith("lab") and "given" not in rest else ""


def _code_by_part(project: Path) -> dict[str, _Code]:
    """Return the code that students must write for each part, by full name.

    Runs and lines that the part's own lab provides are left out. A whole function is secret even if it is provided.
    """
    found: dict[str, _Code] = defaultdict(_Code)
    for lab in lab_names(project=project):
        folder, provided = solutions_folder(lab, project), _Code()
        parts: dict[str, _Code] = defaultdict(_Code)
        for file in project.glob(f"grading/{lab}/given/*.py"):
            provided.add(_analyzed(file.read_text("utf-8")))
        for file in folder.glob("reference/*.py"):
            skeleton, by_part = _split(file.read_text("utf-8"))
            provided.add(skeleton)
            for part, code in by_part.items():
                parts[part].add(code)
            # The other solutions have no markers, so only a module of a single part can be attributed.
            for second in (folder / "alternative" / file.name, folder / SCRIPT / file.name):
                if len(by_part) == 1 and second.exists():
                    parts[min(by_part)].second |= shapes(second.read_text("utf-8"))
        for part, code in parts.items():
            name = f"{lab_number(lab)}{part}"
            framework = project / _IN_FRAMEWORK.get(name, "")
            needed = shapes(framework.read_text("utf-8")) if framework.is_file() else set()
            found[name] = _Code(
                code.fingerprints - provided.fingerprints,
                code.lines - provided.lines,
                _unlike(code.shapes, needed),
                _unlike(code.second, needed | provided.shapes),
            )
    return found


@cache
def _split(source: str) -> tuple[_Code, dict[str, _Code]]:
    """Return the code outside a module's solution blocks, and the code inside them by part."""
    lines, found = source.splitlines(keepends=True), defaultdict[str, _Code](_Code)
    for block in reversed(blocks(source)):
        found[block.part].add(_analyzed("".join(lines[block.first : block.last - 1])))
        del lines[block.first : block.last - 1]
    skeleton = _analyzed("".join(lines))
    for part, code in found.items():
        without = derive(source, solved=found.keys() - {part})
        code.shapes |= _unlike(shapes(source), shapes(without))
    return skeleton, found


def _unlike(functions: set[Shape], known: set[Shape]) -> set[Shape]:
    return {one for one in functions - known if not any(are_similar(one, each) for each in known)}


@cache
def _analyzed(text: str) -> _Code:
    return _Code(fingerprints(text), _long_lines(text), shapes(text))


def _long_lines(text: str) -> set[str]:
    lines = (line.strip() for line in text.splitlines())
    return {line for line in lines if len(line) >= LONG_LINE and not line.startswith(_NO_STATEMENT)}
