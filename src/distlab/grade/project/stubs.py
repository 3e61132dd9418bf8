"""Finds the stubs that are left in a student's file, and the parts to which they belong."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path

ANY_PART = ""
"""The part of a stub whose message names none. Such a stub counts for every part that has the file."""

_RAISE = "raise NotImplementedError("
_LABEL = r"\d*([A-Z]\d*)(?::|$|[\"'])"


def parts_with_stubs(file: Path) -> frozenset[str]:
    """Return the codes of the parts that still have a stub in the file. A missing file has one of ``ANY_PART``."""
    if not file.is_file():
        return frozenset({ANY_PART})
    source = file.read_text("utf-8-sig", errors="replace")
    return _parts_in(source) if _RAISE in source else frozenset()


@lru_cache(maxsize=256)
def _parts_in(source: str) -> frozenset[str]:
    try:
        return frozenset(_stubs(ast.parse(source)))
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return frozenset(re.findall(rf"{re.escape(_RAISE)}\s*(?:[\"']{_LABEL})?", source))


def _stubs(parent: ast.AST) -> Iterator[str]:
    """Yield the part of each stub that can run. Students often leave one behind their own ``return``."""
    for field in ("body", "orelse", "finalbody", "handlers", "cases"):
        for node in getattr(parent, field, ()):
            match node:
                case ast.Return():
                    break
                case ast.Raise(ast.Call(ast.Name("NotImplementedError"), arguments)):
                    part = _part_named_by(arguments)
                    # In a branch, this is how a finished program may reject an unknown case.
                    if part != ANY_PART or isinstance(parent, ast.FunctionDef | ast.Module):
                        yield part
                case _:
                    yield from _stubs(node)


def _part_named_by(arguments: list[ast.expr]) -> str:
    match arguments:
        case [ast.Constant(str(message))] if label := re.match(_LABEL, message):
            return label[1]
    return ANY_PART
