"""Adds the points at which a thread can stall to a program's code.

A point lies before each statement, between the items of a ``with``, and before the store of an assignment to data that
threads may share. Unless a fault is waiting, a point only reads one attribute. Each round of a ``while`` loop also
counts as work if the process has several threads, because the loop may be waiting for one of them.
"""

from __future__ import annotations

import ast
from pathlib import PurePath
from typing import Any

from distlab.hosted.repeatable.rewriting import HOOKS

ROUND, EMPTY_ROUND = 0.05, 5.0
"""The microseconds that a round of a loop takes. An empty loop only waits, so fewer rounds will do."""
INSERTED_NAMES = frozenset((HOOKS, "at_stall_point", "at_loop_round", "process_threads", "number"))

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_WITHOUT_POINT = (
    *_FUNCTIONS,
    *(ast.ClassDef, ast.Import, ast.ImportFrom, ast.Global, ast.Nonlocal),
    *(ast.Pass, ast.Break, ast.Continue, ast.Try, ast.TryStar),
)
_LOAD = ast.Load()


def add_points(tree: ast.Module, file: str) -> None:
    _Scope(tree, PurePath(file).name).visit(tree)


class _Scope:
    """Rewrites the statements of one module, class or function."""

    def __init__(self, owner: ast.AST, file: str) -> None:
        self._owner = owner
        self._file = file
        self._shared: set[str] = set()
        """The names that were declared global or nonlocal so far, here or in an inner function."""

    def visit(self, node: ast.AST) -> None:
        for field in ("body", "orelse", "finalbody"):
            if block := getattr(node, field, None):
                block[:] = [new for statement in block for new in self._rewritten(statement)]
        for clause in (*getattr(node, "handlers", ()), *getattr(node, "cases", ())):
            self.visit(clause)

    def _rewritten(self, statement: ast.stmt) -> list[ast.stmt]:
        if isinstance(statement, (*_FUNCTIONS, ast.ClassDef)):
            inner = _Scope(statement, self._file)
            inner.visit(statement)
            self._shared |= inner._shared
        elif isinstance(statement, ast.Global | ast.Nonlocal):
            self._shared.update(statement.names)
        else:
            self.visit(statement)
        if isinstance(statement, _WITHOUT_POINT) or isinstance(self._owner, ast.ClassDef):
            return [statement]
        match statement:
            case ast.Expr(ast.Constant()):  # a docstring must stay first
                return [statement]
            case ast.While():
                is_empty = all(isinstance(each, ast.Pass | ast.Continue) for each in statement.body)
                match statement.body:
                    case [ast.Expr(), ast.If(orelse=[]) as poll]:  # the first is its stall point
                        poll.orelse.append(_round_of(statement, EMPTY_ROUND))
                statement.body.insert(0, _round_of(statement, EMPTY_ROUND if is_empty else ROUND))
            case ast.With():  # as in `with first_lock, second_lock`
                for number, item in enumerate(statement.items[1:], 2):
                    point = self._point(statement, suffix=f", item {number}")
                    item.context_expr = _followed_by(item.context_expr, point, statement)
            case ast.Assign() | ast.AugAssign() | ast.AnnAssign():
                self._add_store_point(statement)
        return [ast.Expr(self._point(statement), **_at(statement)), statement]

    def _add_store_point(self, statement: ast.Assign | ast.AugAssign | ast.AnnAssign) -> None:
        targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
        value = statement.value
        reads = isinstance(statement, ast.AugAssign) or not isinstance(value, ast.Constant)
        if value is not None and reads and any(map(self._is_shared, targets)):
            statement.value = _followed_by(value, self._point(statement, at_store=True), statement)

    def _is_shared(self, target: ast.expr) -> bool:
        match target:
            case ast.Name(name):
                return name in self._shared or isinstance(self._owner, ast.Module)
            case ast.Tuple(targets) | ast.List(targets):
                return any(map(self._is_shared, targets))
        return not isinstance(target, ast.Starred)

    def _point(self, statement: ast.stmt, *, at_store: bool = False, suffix: str = "") -> ast.expr:
        at = _at(statement)
        line = ast.Constant(f"{self._file}:{statement.lineno}{suffix}", **at)
        call = ast.Call(_hook("at_stall_point", at), [line, ast.Constant(at_store, **at)], [], **at)
        return ast.BoolOp(ast.And(), [_hook("at_stall_point", at), call], **at)


def _followed_by(value: ast.expr, point: ast.expr, statement: ast.stmt) -> ast.expr:
    at = _at(statement)
    return ast.Subscript(ast.Tuple([value, point], _LOAD, **at), ast.Constant(0, **at), _LOAD, **at)


def _round_of(loop: ast.While, microseconds: float) -> ast.stmt:
    at = _at(loop)
    # The last thread is the main one, whose number is 0, only if there is no other.
    last = ast.Subscript(_hook("process_threads", at), ast.Constant(-1, **at), _LOAD, **at)
    cost = ast.Constant(microseconds, **at)
    call = ast.Call(_hook("at_loop_round", at), [cost], [], **at)
    has_several = ast.Attribute(last, "number", _LOAD, **at)
    return ast.Expr(ast.BoolOp(ast.And(), [has_several, call], **at), **at)


def _hook(name: str, at: dict[str, Any]) -> ast.expr:
    return ast.Attribute(ast.Name(HOOKS, _LOAD, **at), name, _LOAD, **at)


def _at(statement: ast.stmt) -> dict[str, Any]:
    line, column = statement.lineno, statement.col_offset
    return {"lineno": line, "end_lineno": line, "col_offset": column, "end_col_offset": column}
