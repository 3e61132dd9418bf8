"""Finds the functions of a student's file that still raise ``NotImplementedError``."""

from __future__ import annotations

import ast
import re
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import TypeGuard


def placeholders(source: str | bytes, file: Path, part: str = "") -> dict[str, ast.Raise]:
    """Return each unwritten function's ``raise`` statement, by the function's full name. Raises ``SyntaxError``.

    Given a part's code, this ignores the placeholders that name another part.
    """
    try:
        with warnings.catch_warnings(action="ignore"):
            module = ast.parse(source, str(file))
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        raise SyntaxError(f"{file.name} is not valid Python: {error}") from None
    found: dict[str, ast.Raise] = {}
    for name, function in functions_in(module, file.stem):
        for statement in filter(_is_placeholder, ast.walk(function)):
            if not part or part_in(message_of(statement)) in ("", part):
                found.setdefault(name, statement)
    return found


def functions_in(scope: ast.Module | ast.ClassDef, prefix: str) -> Iterator[tuple[str, ast.AST]]:
    """Yield the functions and methods with their full names."""
    for node in scope.body:
        if isinstance(node, ast.ClassDef):
            yield from functions_in(node, f"{prefix}.{node.name}")
        elif isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield f"{prefix}.{node.name}", node


def _is_placeholder(node: ast.AST) -> TypeGuard[ast.Raise]:
    return isinstance(node, ast.Raise) and ast.unparse(node).startswith("raise NotImplementedError")


def message_of(stub: ast.Raise) -> str:
    match stub.exc:
        case ast.Call(args=[ast.Constant(value=str(text))]):
            return text
    return ""


def part_in(message: str) -> str:
    """Return the code of the part that a placeholder's message names, such as ``D1`` for ``2D1: vote``, or ""."""
    found = re.match(r"\d*([A-Z]\d*)(:|$)", message)
    return found[1] if found else ""
