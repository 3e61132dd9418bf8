"""Reads from a function's syntax tree which names it uses, and whether it only prints."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from typing import NamedTuple

_MUTATORS = frozenset(
    {"add", "append", "appendleft", "extend", "insert", "setdefault", "update"}
    | {"clear", "discard", "pop", "popitem", "popleft", "remove"}
)
_PRINTING = re.compile(
    r"(\w+[._])?[dp]?print|sys\.std\w+\.\w+|(?i:.*log\w*)\.(debug|info|warning|error)"
)
_FORMATTING = frozenset({"str", "repr", "len", "sorted", "format", "join", "now", "monotonic"})


class Syntax(NamedTuple):
    """A summary that is equal for two functions with the same parameters and statements."""

    canonical: str
    names: frozenset[str]
    """The variables, functions and attributes that the function mentions."""
    only_prints: bool


def syntax_of(function: ast.FunctionDef) -> Syntax:
    """Summarize a function, ignoring its comments and its docstring."""
    parts = (function.args, *body_of(function))
    nodes = [node for part in parts for node in ast.walk(part)]
    names = {node.id for node in nodes if isinstance(node, ast.Name)}
    names |= {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    changed = frozenset(field for node in nodes for field in _changed_by(node))
    only_prints = not changed and _only_prints(nodes)
    return Syntax("".join(map(ast.dump, parts)), frozenset(names), only_prints)


def _only_prints(nodes: list[ast.AST]) -> bool:
    """Return whether the function prints or logs, has no result, and calls nothing else that may do work."""
    calls = [node for node in nodes if isinstance(node, ast.Call)]
    prints = [call for call in calls if _PRINTING.fullmatch(ast.unparse(call.func))]
    printed = {node for call in prints for node in ast.walk(call)}
    for node in nodes:
        match node:
            case ast.Return(ast.expr()) | ast.Yield() | ast.YieldFrom() | ast.Raise():
                return False
            case ast.Subscript(ctx=ast.Store() | ast.Del()) | ast.AugAssign():
                return False
            case ast.Call(called) if node not in printed:
                if ast.unparse(called).rpartition(".")[2] not in _FORMATTING:
                    return False
    return bool(prints)


def body_of(function: ast.FunctionDef) -> list[ast.stmt]:
    """Return the statements after the docstring."""
    return function.body[ast.get_docstring(function) is not None :]


def _changed_by(node: ast.AST) -> Iterator[str]:
    match node:
        case ast.Attribute(ctx=ast.Store()) | ast.Subscript(ctx=ast.Store() | ast.Del()):
            yield from _attributes_in(node)
        case ast.Call(ast.Attribute(container, method)) if method in _MUTATORS:
            yield from _attributes_in(container)


def _attributes_in(target: ast.expr) -> Iterator[str]:
    """Yield ``c`` and ``b`` for ``a.b[key].c``."""
    while isinstance(target, ast.Attribute | ast.Subscript):
        if isinstance(target, ast.Attribute):
            yield target.attr
        target = target.value
