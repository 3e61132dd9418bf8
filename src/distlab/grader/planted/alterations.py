"""Alterations: small changes to the conditions of a correct program, one at a time.

Real bugs seldom omit a whole statement. More often, a condition lacks one of its terms, a comparison is off by one or
ignores a field, or a value is not limited by ``min`` or ``max``.
"""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterator

from msgspec import Struct

from distlab.grade.lab import Lab
from distlab.grader.planted.slips import Written, sources_of

_OFF_BY_ONE: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Lt: ast.LtE,
    ast.LtE: ast.Lt,
    ast.Gt: ast.GtE,
    ast.GtE: ast.Gt,
}
_OPPOSITE = {"min": "max", "max": "min"}

_Change = tuple[str, ast.expr, ast.expr]
"""The category of a change, the expression, and its replacement."""


class Alteration(Struct, frozen=True, tag=True):
    """An expression of a function that is replaced by a similar one."""

    function: Written
    category: str
    """``condition``, ``comparison``, ``field`` or ``limit``."""
    first: int
    """The expression's first line number. ``last`` is its last one."""
    last: int
    columns: tuple[int, int]
    """The offsets in bytes at which it begins in its first line, and ends in its last one."""
    old: str
    new: str
    is_loud: bool = False

    @property
    def text(self) -> str:
        return f"{self.old}  ->  {self.new}"

    @property
    def kind(self) -> str:
        return f"with {self.new!r} for {self.old!r}"

    @property
    def place(self) -> str:
        return f"{self.function.lab}/{self.function.module}.py:{self.first}"

    def put_into(self, source: str) -> str:
        """Replace the expression in the module's source. All other lines keep their numbers."""
        lines = source.encode().splitlines(keepends=True)
        before = lines[self.first - 1][: self.columns[0]]
        after = lines[self.last - 1][self.columns[1] :]
        new = f"({self.new}" + "\n" * (self.last - self.first) + ")"
        lines[self.first - 1 : self.last] = [before, new.encode(), after]
        return b"".join(lines).decode()


def alterations_of(lab: Lab, solution: str = "reference") -> list[Alteration]:
    """Return every alteration of the functions that students write."""
    found: list[Alteration] = []
    for source, functions in sources_of(lab, solution):
        changes = [change for node in _nodes(ast.parse(source)) for change in _changes(node)]
        for function in functions:
            for category, old, new in changes:
                if function.first <= old.lineno <= function.last:
                    found.append(_described(function, category, old, new))
    return found


def _described(function: Written, category: str, old: ast.expr, new: ast.expr) -> Alteration:
    assert old.end_lineno is not None
    assert old.end_col_offset is not None
    columns = old.col_offset, old.end_col_offset
    texts = ast.unparse(old), ast.unparse(new)
    return Alteration(function, category, old.lineno, old.end_lineno, columns, *texts)


def _nodes(tree: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes in the order of the source. Assertions and f-strings decide nothing, so they are skipped."""
    yield tree
    for child in ast.iter_child_nodes(tree):
        if not isinstance(child, ast.Assert | ast.JoinedStr):
            yield from _nodes(child)


def _changes(node: ast.AST) -> Iterator[_Change]:
    match node:
        case ast.If(test) | ast.match_case(guard=ast.expr() as test):
            # A condition that never holds is an omission.
            yield "condition", test, ast.Constant(True)
        case ast.comprehension():
            for test in node.ifs:
                yield "condition", test, ast.Constant(True)
        case ast.IfExp(_, body, otherwise):
            yield "condition", node, body
            yield "condition", node, otherwise
        case ast.BoolOp(operator, terms):
            for rest in _without_each(terms):
                yield "condition", node, ast.BoolOp(operator, rest) if rest[1:] else rest[0]
        case ast.Compare():
            yield from _comparisons(node)
        case ast.Call(ast.Name("min" | "max" as name), [_], keywords):
            yield "limit", node, ast.Call(ast.Name(_OPPOSITE[name]), node.args, keywords)
        case ast.Call(ast.Name("min" | "max"), values, keywords):
            for rest in _without_each(values):
                is_call = rest[1:] or isinstance(rest[0], ast.Starred)
                yield "limit", node, ast.Call(node.func, rest, keywords) if is_call else rest[0]


def _comparisons(node: ast.Compare) -> Iterator[_Change]:
    for index, operator in enumerate(node.ops):
        if type(operator) in _OFF_BY_ONE:
            changed = copy.deepcopy(node)
            changed.ops[index] = _OFF_BY_ONE[type(operator)]()
            yield "comparison", node, changed
    match node:
        case ast.Compare(_, [ast.In() | ast.NotIn()]):
            pass
        case ast.Compare(ast.Tuple(left), operators, [ast.Tuple(right)]) if len(left) == len(right):
            for some, others in zip(_without_each(left), _without_each(right), strict=True):
                yield "field", node, ast.Compare(ast.Tuple(some), operators, [ast.Tuple(others)])


def _without_each(values: list[ast.expr]) -> Iterator[list[ast.expr]]:
    for index in range(len(values)):
        yield values[:index] + values[index + 1 :]
