"""Obfuscates a solution by removing its comments and docstrings and renaming its local variables.

Functions, parameters and attributes keep their names, because students' modules use them. The text is edited in
place, so every statement keeps its line number and cost measurements count the same lines. The result runs on the
same Python versions as the source. This is not encryption, but :mod:`distlab.course.classroom.similarity` flags
students who hand in the result.
"""

from __future__ import annotations

import ast
import io
import tokenize
from collections.abc import Iterator
from functools import cache

_Edit = tuple[int, int, int | None, str]
"""An edit: the line number (from 1), the start byte, the end byte (None for the end of the line) and the new text."""


@cache
def obscured(source: str, *, keeps_docstrings: bool = False, is_script: bool = False) -> str:
    """Return an equivalent program that is hard to read.

    Mutants keep their docstrings, which describe their bugs. A script keeps its variables, which its mutants quote.
    """
    tree = ast.parse(source)
    edits = [*_comments(source), *(() if keeps_docstrings else _docstrings(tree))]
    for function in () if is_script else _outermost_functions(tree):
        edits += _variables(function)
    lines = source.encode().split(b"\n")
    for number, first, end, text in sorted(edits, key=lambda edit: edit[:2], reverse=True):
        line = lines[number - 1]
        lines[number - 1] = line[:first] + text.encode() + (b"" if end is None else line[end:])
    return b"\n".join(lines).decode()


def _comments(source: str) -> Iterator[_Edit]:
    for token in tokenize.generate_tokens(io.StringIO(source).readline):
        if token.type == tokenize.COMMENT:
            yield token.start[0], len(token.line[: token.start[1]].rstrip().encode()), None, ""


def _docstrings(tree: ast.Module) -> Iterator[_Edit]:
    for node in ast.walk(tree):
        match node:
            case ast.Expr(value=ast.Constant(value=str()), end_lineno=int(last)):
                yield node.lineno, node.col_offset, None, '""'
                yield from ((line, 0, None, "") for line in range(node.lineno + 1, last + 1))


def _outermost_functions(node: ast.AST) -> Iterator[ast.FunctionDef]:
    for child in ast.iter_child_nodes(node):
        yield from (child,) if isinstance(child, ast.FunctionDef) else _outermost_functions(child)


def _variables(function: ast.FunctionDef) -> Iterator[_Edit]:
    """Yield edits that rename local variables, except those that also occur where the syntax tree has no exact
    position.
    """
    nodes = [node for statement in function.body for node in ast.walk(statement)]
    fixed = {name for node in ast.walk(function) for name in _fixed(node)}
    own = sorted({name for statement in function.body for name in _assigned(statement)} - fixed)
    new = {
        name: f"I{n:06b}".replace("0", "l")
        for n, name in enumerate(own, start=function.lineno % 32)
    }
    for node in nodes:
        if isinstance(node, ast.Name) and node.id in new:
            yield node.lineno, node.col_offset, node.end_col_offset, new[node.id]


def _assigned(node: ast.AST) -> Iterator[str]:
    """Yield the names that are assigned in this scope, excluding nested scopes."""
    if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
        yield node.id
    elif not isinstance(node, (ast.FunctionDef, ast.ClassDef, ast.Lambda, ast.comprehension)):
        for child in ast.iter_child_nodes(node):
            yield from _assigned(child)


def _fixed(node: ast.AST) -> Iterator[str]:
    if isinstance(node, (ast.JoinedStr, ast.ClassDef)):
        yield from (inner.id for inner in ast.walk(node) if isinstance(inner, ast.Name))
    if isinstance(node, (ast.Global, ast.Nonlocal)):
        yield from node.names
    if isinstance(node, ast.arg):
        yield node.arg
    for field in ("name", "asname", "rest"):  # definitions, imports, patterns, exceptions
        if isinstance(name := getattr(node, field, None), str):
            yield name
