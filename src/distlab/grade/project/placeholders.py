"""Finds the functions of a student's file that still raise ``NotImplementedError``."""

from __future__ import annotations

import ast
import re
import warnings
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
    classes = (node for node in module.body if isinstance(node, ast.ClassDef))
    scopes = {file.stem: module.body} | {f"{file.stem}.{node.name}": node.body for node in classes}
    found: dict[str, ast.Raise] = {}
    for scope, body in scopes.items():
        for node in body:
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                for statement in filter(_is_placeholder, ast.walk(node)):
                    if not part or part_in(message_of(statement)) in ("", part):
                        found.setdefault(f"{scope}.{node.name}", statement)
    return found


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
