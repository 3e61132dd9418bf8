"""Hashes the files from which a lab's generated files are derived, for :mod:`tools.regenerate`.

A part's hash follows the imports of its grader and its solutions, so that a new part does not outdate its neighbors.
Each hash also covers the generated data, so that a deleted witness is recorded again. The framework's code is left
out, because most changes to it need no new files, and the tests notice those that do.
"""

import ast
import hashlib
import sys
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path

from distlab import __version__
from distlab.grade.lab import Lab, Part
from distlab.grade.loading.needs import needs_of
from distlab.grade.project.layout import grading_folder, root, solutions_folder
from distlab.grader.planted.witnesses import witnesses_file
from tools.cache import ungraded_paths


def hash_of_lab(lab: Lab) -> str:
    """Return a hash of the lab's graders, solutions and skeletons, and of the code that they import from other labs."""
    files = _files(grading_folder(lab.name), solutions_folder(lab.name), root() / "labs" / lab.name)
    return _hash(without_systems(with_imports(without_systems(files))), __version__)


def hash_of_live_runs(lab: Lab) -> str:
    """Return a hash of the lab's live runs, their recorded coverage and the reference solution."""
    runs = grading_folder(lab.name).rglob("live*")
    return _hash(_files(*runs, solutions_folder(lab.name) / "reference"), repr(lab.live))


def hash_of_part(lab: Lab, part: Part) -> str:
    """Return a hash of the code that the part's grading runs, of its witnesses and of its entry in ``needs.json``."""
    folder = grading_folder(lab.name)
    files = {f for f in _files(_component(lab, part), folder / "fakes") if f.suffix == ".py"}
    needs = needs_of(root(), lab, part)
    # Clusters load solutions by name, so no import leads to these modules.
    for other in lab.parts:
        if other is part or other.code in needs.parts:
            for module in other.modules:
                files |= _files_of_module(f"{lab.package}.{module}")
    witnesses = _lines_with(witnesses_file(lab), f'"part":"{part.code}"')
    recorded_needs = _lines_with(folder / "needs.json", f'"{part.code}":')
    return _hash(with_imports(files), *witnesses, *recorded_needs)


def without_systems(files: set[Path]) -> set[Path]:
    """Leave out the modules that only a lab's running system uses."""
    ungraded = ungraded_paths()
    return {file for file in files if not file.relative_to(root()).as_posix().startswith(ungraded)}


def _component(lab: Lab, part: Part) -> Path:
    """Return the directory that defines the part, or else that of the whole lab."""
    folder = grading_folder(lab.name)
    for component in sorted(folder.iterdir()):
        package = sys.modules.get(f"grading.{lab.name}.{component.name}")
        if package is None:
            continue
        parts = [*getattr(package, "PARTS", ()), *vars(package).values()]
        if any(isinstance(each, Part) and each.code == part.code for each in parts):
            return component
    return folder


def _files(*places: Path) -> set[Path]:
    """Return these files and the files in these directories, without caches and hidden files."""
    found = set(places)
    for place in places:
        found.update(place.rglob("[!.]*"))
    return {file for file in found if file.is_file() and "__pycache__" not in file.parts}


def _files_of_module(name: str) -> set[Path]:
    """Return the sources of a module of ``grading`` or ``labs``. A student's module has one in each solution."""
    match name.split("."):
        case ["grading", lab, *below] if below:
            path = grading_folder(lab).joinpath(*below)
            return _files(path.with_suffix(".py"), path / "__init__.py")
        case ["labs", lab, module]:
            given = grading_folder(lab) / "given" / f"{module}.py"
            return _files(given, *solutions_folder(lab).glob(f"*/{module}.py"))
    return set()


def with_imports(files: set[Path]) -> set[Path]:
    found = set(files)
    unread = [file for file in files if file.suffix == ".py"]
    while unread:
        imported = _imported_by(unread.pop()) - found
        found |= imported
        unread += imported
    return found


@cache
def _imported_by(file: Path) -> set[Path]:
    return set[Path]().union(*map(_files_of_module, imported_names(file)))


def imported_names(file: Path) -> Iterator[str]:
    for node in ast.walk(ast.parse(file.read_bytes(), file)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module:
            yield node.module
            yield from (f"{node.module}.{alias.name}" for alias in node.names)


def _lines_with(file: Path, text: str) -> list[str]:
    if not file.exists():
        return []
    # The last entry of a JSON object gains a comma when another is added.
    return [line.rstrip(",") for line in file.read_text().splitlines() if text in line]


def _hash(files: Iterable[Path], *texts: str) -> str:
    digest = hashlib.sha256(repr(texts).encode())
    for file in sorted(files):
        digest.update(file.relative_to(root()).as_posix().encode())
        digest.update(hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()[:16]
