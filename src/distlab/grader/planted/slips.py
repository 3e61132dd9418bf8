"""Inserts typical beginners' mistakes (*slips*) into a correct program, to test the grader's messages.

Each mistake in :data:`SLIPS` is inserted into each function that students write, one at a time. The grader must
report it within seconds, name its location, and not call it a distlab error. If the program still gets full
points, either a promise is missing or the function has no effect.

All other lines keep their numbers. :mod:`distlab.grader.planted.grade_slips` grades the resulting programs.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator
from importlib.util import decode_source
from pathlib import Path

from msgspec import Struct

from distlab.grade.lab import Lab
from distlab.grade.project.layout import root, solutions_folder
from distlab.grade.project.markers import blocks


class Written(Struct, frozen=True):
    """A function that students write."""

    lab: str
    module: str
    name: str
    """Qualified name: ``Worker.on_start``."""
    first: int
    """First line of its body after the docstring; ``last`` is the last one."""
    last: int
    indent: str
    call: str
    """An expression that calls the function with its own arguments; empty if there is no simple one."""
    returns: str
    """Its return annotation."""

    @property
    def plain_name(self) -> str:
        """The name without its class: ``on_start``."""
        return self.name.rpartition(".")[2]

    def __str__(self) -> str:
        return f"{self.lab}/{self.module}.py {self.name}"


SLIPS: dict[str, Callable[[Written], str]] = {
    "raises": lambda f: 'raise KeyError("slip")',
    "returns nothing": lambda f: "return None" if f.returns != "None" else "return",
    "returns a wrong type": lambda f: "return 7" if "str" in f.returns else 'return "slip"',
    "returns another number": lambda f: "return 7" if f.returns in ("int", "float") else "",
    "never ends": lambda f: "while True: pass",
    "recurses without end": lambda f: f"return {f.call}" if f.call else "",
    "prints 100 MB": lambda f: 'print("slip " * 20_000_000)',
    "calls exit()": lambda f: "exit()",
}
"""For each kind of mistake, a function that returns the line to insert, or "" if the mistake does not apply."""

_BEFORE = frozenset(("prints 100 MB",))


class Slip(Struct, frozen=True, tag=True):
    """One kind of mistake in one function."""

    kind: str
    function: Written

    @property
    def is_loud(self) -> bool:
        """Whether the mistake makes the program crash or hang in this function, rather than return a wrong result."""
        return not self.kind.startswith("returns")

    def put_into(self, source: str) -> str:
        """Insert the mistake into the module's source. All other lines keep their numbers."""
        lines = source.splitlines(keepends=True)
        line = f"{self.function.indent}{SLIPS[self.kind](self.function)}"
        first, last = self.function.first - 1, self.function.last
        if self.kind in _BEFORE:
            lines[first] = (
                f"{line}; {lines[first].lstrip()}"
                if _is_simple(lines[first])
                else f"{line}\n{lines[first]}"
            )
        else:
            lines[first:last] = [f"{line}\n", *["\n"] * (last - first - 1)]
        return "".join(lines)


def _is_simple(line: str) -> bool:
    try:
        ast.parse(line.strip())
    except SyntaxError:
        return False
    return not line.strip().startswith(("#", "@"))


def folder_of(lab: str, solution: str) -> Path:
    """Return the directory of ``reference``, ``alternative``, ``own``, or of a solution that is given by its path."""
    if solution in ("reference", "alternative"):
        return solutions_folder(lab) / solution
    return root() / "labs" / lab if solution == "own" else Path(solution)


def source_of(file: Path) -> str:
    """Return a module's text as Python reads it, whatever its encoding and line ends."""
    return decode_source(file.read_bytes())


def written(lab: Lab, solution: str = "reference") -> list[Written]:
    """Return the functions that students write fully or partly. For any other solution, return all functions."""
    return [function for _, functions in sources_of(lab, solution) for function in functions]


def sources_of(lab: Lab, solution: str) -> Iterator[tuple[str, list[Written]]]:
    """Yield the source of each module that students write, with those of its functions that :func:`written` returns."""
    modules = {module for part in lab.parts for module in part.modules}
    for file in sorted(folder_of(lab.name, solution).glob("*.py")):
        if solution == "own" and file.stem not in modules:
            continue
        # Unlike source_of, this names the file if its encoding is wrong.
        tree = ast.parse(file.read_bytes(), str(file))
        source = source_of(file)
        marked = [(1, len(source.splitlines()))]
        if solution == "reference":
            marked = [(block.first, block.last) for block in blocks(source, file.name)]
        found = []
        for owner, function in _functions(tree):
            begin, end = function.lineno, function.end_lineno or 0
            if any(begin < last and first <= end + 1 for first, last in marked):
                found.append(_described(lab.name, file.stem, owner, function, source))
        yield source, found


def _functions(tree: ast.AST, owner: str = "") -> Iterator[tuple[str, ast.FunctionDef]]:
    for node in ast.iter_child_nodes(tree):
        if isinstance(node, ast.FunctionDef):
            yield owner, node
        elif isinstance(node, ast.ClassDef):
            yield from _functions(node, node.name)


def _described(
    lab: str, module: str, owner: str, function: ast.FunctionDef, source: str
) -> Written:
    body = function.body[1:] if ast.get_docstring(function) and function.body[1:] else function.body
    first = body[0]
    arguments = [a.arg for a in (*function.args.posonlyargs, *function.args.args)]
    marks = {ast.unparse(mark) for mark in function.decorator_list}
    call = f"{function.name}({', '.join(arguments)})"
    if owner and "staticmethod" in marks:
        call = f"{owner}.{call}"
    elif owner and "property" in marks:
        call = f"self.{function.name}"
    elif owner:
        call = f"{arguments[0]}.{function.name}({', '.join(arguments[1:])})"
    line = source.splitlines()[first.lineno - 1]
    return Written(
        lab=lab,
        module=module,
        name=f"{owner}.{function.name}" if owner else function.name,
        first=first.lineno,
        last=function.end_lineno or first.lineno,
        indent=line[: len(line) - len(line.lstrip())],
        call=call if not function.args.kwonlyargs else "",
        returns=ast.unparse(function.returns) if function.returns else "",
    )


def slips_of(lab: Lab) -> list[Slip]:
    """Return every applicable mistake for each function of the lab."""
    return [
        Slip(kind, function)
        for function in written(lab)
        for kind, line in SLIPS.items()
        if line(function)
    ]
