"""Derives the skeletons in ``labs/`` from ``grading/labN/given`` and ``solutions/labN/reference``.

Solution code is enclosed by two comment lines, as in nbgrader and Otter::

    # BEGIN SOLUTION 0A: frame the payload with its CRC-32C
    ...
    # END SOLUTION

In a function, the block becomes ``raise NotImplementedError("0A: frame ...")``, which graders report as *not
started*. In a class or module, that would break the import, so the block becomes ``# TODO 0A: ...``. Markers are
found with :mod:`tokenize`, so a marker in a string does not count. The result must parse.

The ``bare`` style is for courses in which students design the code themselves. Its skeletons have only signatures
and contracts: the placeholder says just ``0A``, and helpers that only the solution calls are omitted. So is the
paragraph that points to ``make hint``, because such a course has no steps (:mod:`distlab.course.teaching.steps`).

:mod:`distlab.course.publish.install` writes the skeletons to ``labs/``, and keeps students' changes.
"""

from __future__ import annotations

import ast
import io
import re
from collections.abc import Collection, Iterator
from enum import StrEnum
from functools import cache
from pathlib import Path

import msgspec

from distlab.core.overlay import is_there, modules_in, text_of
from distlab.grade.project.layout import TUTORIAL, solutions_folder
from distlab.grade.project.markers import Block, MarkerError, blocks, with_stubs

_POINTER_TO_STEPS = re.compile(r"^\nIf you are stuck, ``make hint .*\n(?=\"{3})", re.MULTILINE)


class Style(StrEnum):
    """How much guidance a skeleton contains."""

    GUIDED = "guided"
    BARE = "bare"


def derive(
    source: str, name: str = "file", style: Style = Style.GUIDED, *, solved: Collection[str] = ()
) -> str:
    """Return the skeleton of a solution module. Raises :class:`MarkerError`.

    The blocks of the parts whose codes are in ``solved`` keep their solutions.
    """
    try:
        tree = ast.parse(source)
    except SyntaxError as error:
        raise MarkerError(f"{name}:{error.lineno}: not Python: {error.msg}") from None
    lines = source.splitlines(keepends=True)
    stubs = []
    for block in blocks(source, name):
        _check_inside(block, lines, name)
        if block.part in solved:
            continue
        if style is Style.BARE:
            block = msgspec.structs.replace(block, text=block.text.partition(":")[0])
        stubs.append(block)
    skeleton = with_stubs(source, tree, stubs)
    try:
        ast.parse(skeleton)
    except SyntaxError as error:
        raise MarkerError(
            f"{name}: the skeleton is not Python (its line {error.lineno}: {error.msg}); "
            "do the markers enclose whole statements?"
        ) from None
    if style is Style.BARE:
        return _without_idle_helpers(_POINTER_TO_STEPS.sub("", skeleton))
    return skeleton


def _without_idle_helpers(skeleton: str) -> str:
    """Remove the unimplemented private functions that nothing in the skeleton calls."""
    lines = skeleton.splitlines(keepends=True)
    for node in sorted(ast.walk(ast.parse(skeleton)), key=lambda node: -getattr(node, "lineno", 0)):
        if (
            isinstance(node, ast.FunctionDef)
            and re.match(r"_[a-z]", node.name)
            and isinstance(node.body[-1], ast.Raise)
            and len(re.findall(rf"\b{node.name}\b", skeleton)) == 1
        ):
            first = min([node.lineno, *(one.lineno for one in node.decorator_list)]) - 1
            while first and not lines[first - 1].strip():
                first -= 1
            del lines[first : node.end_lineno]
    return "".join(lines)


def without_markers(source: str) -> str:
    """Return a solution without its marker lines."""
    markers = {line for block in blocks(source) for line in (block.first, block.last)}
    lines = enumerate(io.StringIO(source), 1)
    return "".join(line for number, line in lines if number not in markers)


def _check_inside(block: Block, lines: list[str], name: str) -> None:
    inside = [line for line in lines[block.first : block.last - 1] if line.strip()]
    code = next((line for line in inside if not line.lstrip().startswith("#")), None)
    if code is None:
        raise MarkerError(f"{name}:{block.first}: there is no code between the markers")
    if code[: len(code) - len(code.lstrip())] != block.indent:
        raise MarkerError(
            f"{name}:{block.first}: the marker is not indented like the code after it"
        )


# -- the tree ---------------------------------------------------------------------------------------------------------


def skeleton_of(file: Path, style: Style = Style.GUIDED) -> str:
    """Return the skeleton of a reference module. A packed module has no markers, so its skeleton is read from the
    pack.
    """
    if is_there(packed := file.with_suffix(f".{style}")):
        return text_of(packed)
    return _derived(text_of(file), "/".join(file.parts[-3:]), style)


_derived = cache(derive)


def derived_tree(
    grading: Path, style: Style = Style.GUIDED, labs: Collection[str] | None = None
) -> dict[str, bytes]:
    """Return the contents of all files in ``labs/``, by relative path. Raises :class:`MarkerError`.

    If ``labs`` is given, only the labs with these names are included. This also works in a release, whose
    reference solutions are packed.
    """
    tree: dict[str, bytes] = {}
    for lab in sorted([*grading.glob("lab*_*"), *grading.glob(TUTORIAL)]):
        if labs is not None and lab.name not in labs:
            continue
        reference = solutions_folder(lab.name, grading.parent) / "reference"
        skeletons = {file.name: skeleton_of(file, style).encode() for file in modules_in(reference)}
        given = {
            file.relative_to(lab / "given").as_posix(): file.read_bytes()
            for file in _files(lab / "given")
        }
        if skeletons.keys() & given.keys():
            twice = ", ".join(sorted(skeletons.keys() & given.keys()))
            raise MarkerError(f"{lab / 'given'}: the reference has files of the same name: {twice}")
        if skeletons:
            tree |= {f"{lab.name}/{path}": text for path, text in (given | skeletons).items()}
    return tree


def _files(folder: Path) -> Iterator[Path]:
    for file in sorted(folder.rglob("*")):
        if file.is_file() and "__pycache__" not in file.parts and not file.name.startswith("."):
            yield file
