"""Finds the blocks between ``BEGIN SOLUTION`` and ``END SOLUTION`` in a solution, and replaces them with stubs."""

from __future__ import annotations

import ast
import io
import re
import tokenize
from collections.abc import Sequence
from functools import lru_cache
from pathlib import Path

from msgspec import Struct

from distlab.core.errors import DistlabError
from distlab.grade.project.stubs import parts_with_stubs

LINE_LENGTH = 100
"""The formatter's line length; keep it equal to ``line-length`` in pyproject.toml."""

_Definition = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef

_BEGIN = re.compile(r"# BEGIN SOLUTION\b[ :]*(.*)$")

_END = re.compile(r"# END SOLUTION\b")

_ALMOST = re.compile(r"#\s*(BEGIN|END)[ _-]*SOLUTION", re.IGNORECASE)


class MarkerError(DistlabError):
    """Invalid solution markers. The text names the file and line."""


class Block(Struct, frozen=True):
    """One marked solution."""

    first: int
    """Number of the line with ``BEGIN``, from 1."""
    last: int
    """Number of the line with ``END``."""
    indent: str
    text: str
    """The student's task, from the ``BEGIN`` line."""

    @property
    def part(self) -> str:
        """The code of the part that the text begins with, without the lab's number: ``D1`` for ``2D1: ...``."""
        return self.text.partition(":")[0].strip().lstrip("0123456789").upper()


def blocks(source: str, name: str = "file") -> list[Block]:
    """Return the marked solutions, in order. Raises :class:`MarkerError` for nested, unclosed or misspelled markers."""
    found: list[Block] = []
    begun: tuple[int, str, str] | None = None
    for token in _comments(source):
        (line, column), where = token.start, f"{name}:{token.start[0]}"
        begin, end = _BEGIN.match(token.string), _END.match(token.string)
        if not begin and not end:
            if _ALMOST.match(token.string):
                raise MarkerError(
                    f"{where}: {token.string!r} is almost a marker; write '# BEGIN SOLUTION <text>'"
                )
            continue
        if token.line[:column].strip():
            raise MarkerError(f"{where}: a marker must be on a line of its own")
        if begin:
            if begun is not None:
                raise MarkerError(
                    f"{where}: BEGIN SOLUTION inside the one that began at line {begun[0]}"
                )
            text = begin[1].strip()
            if not text:
                raise MarkerError(f"{where}: say after BEGIN SOLUTION what the student is to do")
            begun = line, token.line[:column], text
        else:
            if begun is None:
                raise MarkerError(f"{where}: END SOLUTION without a BEGIN")
            first, indent, text = begun
            if token.line[:column] != indent:
                raise MarkerError(
                    f"{where}: END SOLUTION is not indented like its BEGIN in line {first}"
                )
            found.append(Block(first, line, indent, text))
            begun = None
    if begun is not None:
        raise MarkerError(f"{name}:{begun[0]}: BEGIN SOLUTION is never closed")
    return found


@lru_cache(maxsize=1024)
def _comments(source: str) -> tuple[tokenize.TokenInfo, ...]:
    """Return a module's comments. The result is cached, because a release reads each solution several times."""
    tokens = tokenize.generate_tokens(io.StringIO(source).readline)
    return tuple(token for token in tokens if token.type == tokenize.COMMENT)


def with_stubs(source: str, tree: ast.Module, stubs: Sequence[Block]) -> str:
    """Return the source, whose syntax tree is ``tree``, with a stub in place of each block. They must be in order."""
    lines = source.splitlines(keepends=True)
    definitions = [node for node in ast.walk(tree) if isinstance(node, _Definition)]
    for block in reversed(stubs):
        in_function = _is_in_function(definitions, block)
        lines[block.first - 1 : block.last] = [_placeholder(block, in_function)]
    return "".join(lines)


def _is_in_function(definitions: list[_Definition], block: Block) -> bool:
    """Return whether the innermost definition around the block is a function. ``definitions`` lists outer ones
    first.
    """
    innermost: ast.AST | None = None
    for node in definitions:
        if (
            node.lineno < block.first
            and (node.end_lineno or 0) > block.first  # the block may end with comments
            and node.col_offset < len(block.indent)
        ):
            innermost = node
    return isinstance(innermost, (ast.FunctionDef, ast.AsyncFunctionDef))


def _placeholder(block: Block, in_function: bool) -> str:
    if not in_function:
        return f"{block.indent}# TODO {block.text}\n"
    quoted = '"' + block.text.replace("\\", "\\\\").replace('"', '\\"') + '"'
    if '"' in block.text and "'" not in block.text:
        quoted = "'" + block.text.replace("\\", "\\\\") + "'"
    line = f"{block.indent}raise NotImplementedError({quoted})\n"
    if len(line) <= LINE_LENGTH + 1:
        return line
    return (
        f"{block.indent}raise NotImplementedError(\n{block.indent}    {quoted}\n{block.indent})\n"
    )


def is_unwritten(file: Path) -> bool:
    """Return whether the file is missing or still contains an unimplemented function."""
    return bool(parts_with_stubs(file))
