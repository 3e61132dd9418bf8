"""Finds name clashes: members of a student's class that hide members of the reference's class, or are hidden.

Theory. Some classes extend a program of an earlier part, so that one object has methods and state of both. If the
student wrote one of them and the reference plays the other, neither knew the other's names, and a correct program
breaks, far from the cause. Not a clash is a member that is meant to be overridden: one of ``Node`` or of a given class,
one that the reference's class of the same name has too, and one that calls ``super()``. Reported only for parts that
miss points. Files are parsed, not imported.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from distlab.core import Node
from distlab.core.overlay import modules_in, text_of
from distlab.grade.lab import Lab, Part
from distlab.grade.lints.lint import Finding
from distlab.grade.solution import layers_of, root, solutions_folder

Name = tuple[str, str]
"""Qualified name of a class: (module, name)."""


_OF_EVERY_NODE = {*dir(Node), *Node.__annotations__}


class _Class(NamedTuple):
    bases: tuple[Name, ...]
    members: dict[str, int]
    """Method or state variable defined in the class -> its line."""
    cooperative: frozenset[str]
    """The methods that call ``super()``."""


def name_clashes(lab: Lab, part: Part, prior: str) -> list[Finding]:
    """The name clashes while ``part`` is graded, in the student's files."""
    given, (folder, *_), pins = layers_of(lab, part, "own", prior)
    given_files = {file.stem: file for file in modules_in(given)}
    written = {file.stem: file for file in sorted(folder.glob("*.py"))}
    own = {name: file for name, file in written.items() if name not in {*given_files, *pins}}
    theirs, ours = _classes(lab, own), _classes(lab, pins)
    contract = _classes(lab, given_files)
    reference = solutions_folder(lab.name) / "reference"
    ordinary = _classes(lab, {name: reference / f"{name}.py" for name in own})
    everything = {**contract, **ours, **theirs}
    later = _only_in_later_parts(lab, part)
    found = set()
    for name in everything:
        if name[0] in later:
            continue
        family = _family(everything, name)
        known = {m for each in family if each in contract for m in contract[each].members}
        for mine in family & theirs.keys():
            expected = known | (ordinary[mine].members.keys() if mine in ordinary else set())
            for other in family & ours.keys():
                for member, line in theirs[mine].members.items():
                    if (
                        member in ours[other].members
                        and member not in expected | theirs[mine].cooperative
                        and member not in _OF_EVERY_NODE
                    ):
                        found.add(_told(written[mine[0]], line, member, mine, other))
    return sorted(found)


def _only_in_later_parts(lab: Lab, part: Part) -> set[str]:
    """Modules that belong to later parts only."""
    parts = list(lab.parts)
    so_far = {module for each in parts[: parts.index(part) + 1] for module in each.modules}
    return {module for each in parts for module in each.modules} - so_far


def _told(file: Path, line: int, member: str, mine: Name, other: Name) -> Finding:
    text = (
        f"our version of {other[1]}, which is used to grade this part, also defines {member!r} on the "
        "same object: give yours another name"
    )
    shown = file.relative_to(root()) if file.is_relative_to(root()) else file
    return Finding(shown.as_posix(), line, f"{mine[1]}.{member}", text)


def _family(classes: Mapping[Name, _Class], name: Name) -> set[Name]:
    """The class and all its base classes."""
    found, ahead = set(), [name]
    while ahead:
        each = ahead.pop()
        if each in classes and each not in found:
            found.add(each)
            ahead += classes[each].bases
    return found


def _classes(lab: Lab, files: Mapping[str, Path]) -> dict[Name, _Class]:
    """The top-level classes of these modules; missing files and syntax errors are skipped."""
    found = {}
    for module, file in files.items():
        try:
            tree = ast.parse(text_of(file))
        except (KeyError, OSError, SyntaxError, ValueError):
            continue
        names = dict(_imported(lab, tree))
        for node in tree.body:
            if isinstance(node, ast.ClassDef):
                bases = tuple(
                    names.get(ast.unparse(base), (module, ast.unparse(base))) for base in node.bases
                )
                found[module, node.name] = _Class(bases, dict(_members(node)), _cooperative(node))
    return found


def _imported(lab: Lab, tree: ast.Module) -> Iterator[tuple[str, Name]]:
    """(name here, class) of the names that this module imports from other modules of the lab."""
    for node in tree.body:
        if isinstance(node, ast.ImportFrom) and node.module:
            package, _, module = node.module.rpartition(".")
            if package == lab.package or (node.level == 1 and not package):
                yield from ((each.asname or each.name, (module, each.name)) for each in node.names)


def _members(body: ast.ClassDef) -> Iterator[tuple[str, int]]:
    for node in body.body:
        match node:
            case ast.FunctionDef(name=name) | ast.AnnAssign(target=ast.Name(id=name)):
                yield name, node.lineno
            case ast.Assign(targets=[ast.Name(id=name)]):
                yield name, node.lineno


def _cooperative(body: ast.ClassDef) -> frozenset[str]:
    return frozenset(
        node.name
        for node in body.body
        if isinstance(node, ast.FunctionDef)
        and any(isinstance(each, ast.Name) and each.id == "super" for each in ast.walk(node))
    )
