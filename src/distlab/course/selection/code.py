"""Finds the files in ``labs/``, and the graders, that a selection of parts needs."""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from distlab.course.teaching.route import handout_of, in_route_order
from distlab.grade.lab import Lab, Part
from distlab.grade.project.layout import (
    SHIPPED,
    TUTORIAL,
    by_number,
    lab_names,
    lab_number,
    lab_of,
    released_lab_names,
    solutions_folder,
)
from distlab.grade.runs.earlier_labs import earlier_labs
from distlab.grade.solution import load_definition

Skeletons = Mapping[str, bytes]
"""The files of ``labs/``, by a path such as ``lab2_log/raft.py``."""

_FILE_NAME = re.compile(r"\b\w+\.py\b")
_LAB_NAME = re.compile(r"""(?:\b(?:labs|grading)\.|["'])(lab\d+_[a-z_]+)""")


def parts_named(names: Collection[str], project: Path) -> list[tuple[Lab, Part]]:
    """Return the parts with these full names, such as ``2D1``, in the order in which to do them."""
    numbers = set(map(lab_of, names))
    labs = (name for name in lab_names(project=project) if str(lab_number(name)) in numbers)
    return [
        (lab, part)
        for lab in map(load_definition, labs)
        for part in in_route_order(lab.parts, lab.name_of)
        if lab.name_of(part) in names
    ]


def selected_files(
    project: Path, chosen: Sequence[tuple[Lab, Part]], skeletons: Skeletons
) -> dict[str, bytes]:
    """Return those of the skeletons that the chosen parts need, and the tutorial's."""
    kept = {path for path in skeletons if path.startswith(f"{TUTORIAL}/")}
    for lab, part in chosen:
        kept |= _files_of(project, lab, part, skeletons)
    return {path: content for path, content in skeletons.items() if path in kept}


def _files_of(project: Path, lab: Lab, part: Part, skeletons: Skeletons) -> set[str]:
    """Return the part's files, those to read, and whatever all these import, even from another lab.

    Data files, and the file for the student's own tests, always count.
    """
    ahead = [f"{lab.name}/{module}.py" for module in (*part.modules, "own_test")]
    ahead += [path for path in skeletons if path.startswith(f"{lab.name}/") and path[-3:] != ".py"]
    ahead += files_to_read(project, lab, [part], skeletons)
    return _with_imports([*ahead, *_files_that_run(project, lab, part, skeletons)], skeletons)


def _files_that_run(project: Path, lab: Lab, part: Part, skeletons: Skeletons) -> Iterator[str]:
    """Yield the complete files that use the part, and that the grader loads from ``labs/`` instead of ``given/``."""
    own = {f"{lab.name}/{module}.py" for module in part.modules}
    of_parts = {f"{module}.py" for other in lab.parts for module in other.modules}
    given = project / "grading" / lab.name / "given"
    for path in skeletons:
        folder, _, name = path.partition("/")
        is_loaded = folder == lab.name and name not in of_parts and not (given / name).exists()
        if is_loaded and own & _with_imports([path], skeletons):
            yield path


def _with_imports(paths: Iterable[str], skeletons: Skeletons) -> set[str]:
    ahead = list(paths)
    found: set[str] = set()
    while ahead:
        if (path := ahead.pop()) in skeletons and path not in found:
            found.add(path)
            ahead += _imported(path, skeletons)
    return found


def files_to_read(project: Path, lab: Lab, parts: Iterable[Part], skeletons: Skeletons) -> set[str]:
    """Return the files of no part that these parts' files import or name, or that their handouts name."""
    found: set[str] = set()
    for part in parts:
        page = project / "docs" / handout_of(lab.number, part)
        texts = [page.read_text("utf-8")] if page.is_file() else []
        for path in (f"{lab.name}/{module}.py" for module in part.modules):
            texts.append(skeletons.get(path, b"").decode())
            found.update(_imported(path, skeletons))
        found.update(f"{lab.name}/{name}" for text in texts for name in _FILE_NAME.findall(text))
    found.difference_update(f"{lab.name}/{m}.py" for part in lab.parts for m in part.modules)
    return {path for path in found if path in skeletons and path.startswith(f"{lab.name}/")}


def _imported(path: str, skeletons: Skeletons) -> Iterator[str]:
    """Yield the files that a module imports. A whole program imports its neighbors without the package's name."""
    lab = path.partition("/")[0]
    is_module = path.endswith(".py") and path in skeletons
    for node in ast.walk(ast.parse(skeletons[path] if is_module else b"")):
        names = []
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            source = node.module or ""
            names = [source, *(f"{source}.{alias.name}".lstrip(".") for alias in node.names)]
        for name in filter(None, names):
            inside = name.removeprefix("labs.") if name.startswith("labs.") else f"{lab}.{name}"
            stem = inside.replace(".", "/")
            yield from (each for each in skeletons if each == f"{stem}.py")
            if "/" in stem:  # a package
                yield from (each for each in skeletons if each.startswith(f"{stem}/"))


def graders_of(project: Path, labs: Collection[str]) -> list[str]:
    """Return these labs, and the earlier ones whose graders or solutions they use."""
    available = released_lab_names(project)
    found: set[str] = set()
    ahead = list(labs)
    while ahead:
        if (name := ahead.pop()) not in found:
            found.add(name)
            earlier = {each for each in available if lab_number(each) < lab_number(name)}
            # An instructor's own lab may name another by its number alone.
            ahead += earlier & _used_by(project, name) if name in SHIPPED else earlier
    return by_number(found)


def _used_by(project: Path, name: str) -> set[str]:
    folders = (project / "grading" / name, solutions_folder(name, project))
    sources = (file.read_text("utf-8") for folder in folders for file in folder.rglob("*.py"))
    named = {other for source in sources for other in _LAB_NAME.findall(source)}
    return named | {lab.name for lab in earlier_labs(load_definition(name))}
