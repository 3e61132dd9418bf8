"""Omissions: statements left out of a correct program, one at a time.

A statement is *idle* if the program still gets full points without it. Either a promise is missing, or the statement
has no effect that a promise can observe.
"""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Iterator
from typing import ClassVar

from msgspec import Struct, structs

from distlab.grade.lab import Lab
from distlab.grader.planted.slips import Written, sources_of

_WITHOUT_EFFECT = (
    ast.FunctionDef,
    ast.ClassDef,
    ast.Pass,
    ast.Assert,
    ast.Import,
    ast.ImportFrom,
    ast.Global,
    ast.Nonlocal,
)


class Omission(Struct, frozen=True, tag=True):
    """A statement of a function that is left out."""

    function: Written
    first: int
    """The statement's first line number. ``last`` is its last line, or for an ``elif`` the last line of that branch."""
    last: int
    text: str
    """The source of the statement's first line, in normalized form."""
    is_loud: bool = False
    nth: int = 1
    """The statement's position among the function's statements with the same text, from 1."""

    category: ClassVar[str] = "statement"

    @property
    def key(self) -> tuple[str, str, str]:
        """The module, function and statement, which identify the statement without a line number."""
        statement = self.text if self.nth == 1 else f"{self.text} #{self.nth}"
        return self.function.module, self.function.name, statement

    @property
    def kind(self) -> str:
        return f"without {self.text!r}"

    @property
    def place(self) -> str:
        return f"{self.function.lab}/{self.function.module}.py:{self.first}"

    def put_into(self, source: str) -> str:
        """Leave the statement out of the module's source. All other lines keep their numbers."""
        lines = source.splitlines(keepends=True)
        line = lines[self.first - 1]
        indent = line[: len(line) - len(line.lstrip())]
        nothing = "elif False: pass" if self.text.startswith("elif ") else "pass"
        blank = ["\n"] * (self.last - self.first)
        lines[self.first - 1 : self.last] = [f"{indent}{nothing}\n", *blank]
        return "".join(lines)


def omissions_of(lab: Lab, solution: str = "reference") -> list[Omission]:
    """Return an omission for each statement in the functions that students write."""
    found: list[Omission] = []
    for source, functions in sources_of(lab, solution):
        nodes = [n for n in ast.walk(ast.parse(source)) if isinstance(n, ast.stmt) and _counts(n)]
        nodes = [node for node in nodes if _has_its_own_lines(node, source)]
        for function in functions:
            inside = [n for n in nodes if function.first <= n.lineno <= function.last]
            seen: Counter[str] = Counter()
            for node in sorted(inside, key=lambda n: n.lineno):
                omission = _omitted(function, node, source)
                seen[omission.text] += 1
                found.append(structs.replace(omission, nth=seen[omission.text]))
    return found


def outermost(omissions: list[Omission]) -> Iterator[Omission]:
    """Yield the omissions that are not nested in another one."""
    for one in omissions:
        around = (
            other
            for other in omissions
            if other is not one
            and other.function == one.function
            and other.first <= one.first
            and one.last <= other.last
        )
        if not any(around):
            yield one


def _counts(node: ast.stmt) -> bool:
    """Return whether the statement affects a run. Declarations, assertions, docstrings, stubs and logging do not."""
    match node:
        case ast.Raise(ast.Call(ast.Name("NotImplementedError"))):
            return False
        case ast.AnnAssign():
            return node.value is not None
        case ast.Expr(ast.Constant()) | ast.Expr(
            ast.Call(ast.Attribute(ast.Attribute(attr="log")))
        ):
            return False
    return not isinstance(node, _WITHOUT_EFFECT)


def _has_its_own_lines(node: ast.stmt, source: str) -> bool:
    """Return False for a statement such as the ``return`` of ``if done: return``, which is omitted with its ``if``."""
    return not source.splitlines()[node.lineno - 1].encode()[: node.col_offset].strip()


def _omitted(function: Written, node: ast.stmt, source: str) -> Omission:
    text = ast.unparse(node).splitlines()[0]
    last = node.end_lineno or node.lineno
    line = source.splitlines()[node.lineno - 1].lstrip()
    rest = source.splitlines()[last - 1].encode()[node.end_col_offset :].decode()
    if rest.lstrip().startswith(";"):  # the whole line is omitted
        text += rest.partition(" #")[0].rstrip()
    if isinstance(node, ast.If) and line.startswith("elif "):
        text, last = f"el{text}", node.body[-1].end_lineno or last
    return Omission(function, node.lineno, last, text)
