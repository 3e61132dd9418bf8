"""Reads from a function's syntax tree which names it uses, and whether it only prints."""

from __future__ import annotations

import ast
import re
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
    return Syntax("".join(map(ast.dump, parts)), frozenset(names), _only_prints(nodes))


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
            case ast.Attribute(ctx=ast.Store()):
                return False
            case ast.Call(ast.Attribute(attr=method)) if method in _MUTATORS:
                return False
            case ast.Call(called) if node not in printed:
                if ast.unparse(called).rpartition(".")[2] not in _FORMATTING:
                    return False
    return bool(prints)


def body_of(function: ast.FunctionDef) -> list[ast.stmt]:
    """Return the statements after the docstring."""
    return function.body[ast.get_docstring(function) is not None :]
