"""Finds the names that a Python module defines and uses, without running it.

An update compares these before and after a merge. A name that is reported as used by mistake costs an import or a
manual merge, whereas a missed one breaks the student's program. Doubtful cases therefore count as uses.
"""

from __future__ import annotations

import ast
import builtins
import symtable
import warnings
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache

Import = ast.Import | ast.ImportFrom
_Definition = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef


class Names:
    """The names of one module. Raises ``SyntaxError``."""

    def __init__(self, source: str) -> None:
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                self.tree = ast.parse(source)
                table = symtable.symtable(source, "module", "exec")
        except (ValueError, RecursionError, MemoryError) as error:
            raise SyntaxError(str(error)) from None
        self.defined = dict(_bindings(self.tree))
        """The last statement that binds each global name."""
        self.used = set(_global_reads(table))
        """The global names that are read, and the dotted names, such as ``os.path.join`` and ``os.path``."""
        self.imports: list[Import] = []
        self.bases = defaultdict[str, set[str]](set)
        self.members = set[tuple[str, str]]()
        """Each method, field and attribute as ``(class, name)``."""
        self.used_members = set[tuple[str, str]]()
        """Each attribute that is read, as ``(class, name)``. The class is empty unless the object is ``self``."""
        for node in ast.walk(self.tree):
            self._add(node)
        plain = {name for name in self.used if "." not in name}
        self.unbound = plain - self.defined.keys() - vars(builtins).keys()
        """The names that only ``import *`` can provide."""

    def _add(self, node: ast.AST) -> None:
        match node:
            case ast.Import() | ast.ImportFrom():
                self.imports.append(node)
            case ast.ClassDef():
                self._add_class(node)
            case ast.Attribute(ctx=ast.Load()):
                self.used.add(_dotted(node))
                self.used_members.add(("", node.attr))
            case ast.AugAssign(target=ast.Name(name)):
                self.used.add(name)
            case ast.Call():  # a constructor's keywords are fields
                callee = _dotted(node.func).rpartition(".")[2]
                self.used_members.update((callee, each.arg) for each in node.keywords if each.arg)
        # The symbol table omits postponed annotations, but msgspec evaluates those of a message's fields.
        if annotation := getattr(node, "annotation", None) or getattr(node, "returns", None):
            self.used.update(_annotation_reads(annotation))

    def _add_class(self, node: ast.ClassDef) -> None:
        self.bases[node.name].update(_dotted(base).rpartition(".")[2] for base in node.bases)
        self.members.update((node.name, name) for name, _ in _bindings(node))
        # ``self.count += 1`` needs the attribute, but does not define it.
        augmented = set[ast.AST]()
        for inner in ast.walk(node):
            match inner:
                case ast.AugAssign():
                    augmented.add(inner.target)
                case ast.Attribute(ast.Name("self"), name, ast.Store()) if inner not in augmented:
                    self.members.add((node.name, name))
                case ast.Attribute(ast.Name("self"), name):
                    self.used_members.add((node.name, name))

    def import_of(self, name: str) -> str | None:
        """Return a statement that imports only this global name, or None if the name is not imported."""
        statement = self.defined[name]
        if not isinstance(statement, Import):
            return None
        aliases = [alias for alias in statement.names if name in _bound_by(statement, alias)]
        if isinstance(statement, ast.Import):
            return ast.unparse(ast.Import(aliases))
        return ast.unparse(ast.ImportFrom(statement.module, aliases, statement.level))


names_in = lru_cache(maxsize=256)(Names)
"""Cached, because an update examines each version of a lab's files several times."""


def _bindings(parent: ast.AST, statement: ast.AST | None = None) -> Iterator[tuple[str, ast.AST]]:
    """Yield each name that the body of a module or class binds, with its statement."""
    for node in ast.iter_child_nodes(parent):
        if isinstance(node, _Definition):
            yield node.name, node
        elif isinstance(node, Import):
            for alias in node.names:
                yield from ((name, node) for name in _bound_by(node, alias))
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            yield node.id, statement or node
        elif not isinstance(node, ast.comprehension | ast.AugAssign):
            yield from _bindings(node, node if isinstance(node, ast.stmt) else statement)


def _bound_by(statement: Import, alias: ast.alias) -> set[str]:
    """``import a.b`` binds ``a`` and ``a.b``. ``from a import *`` counts as binding the name ``a.*``."""
    if isinstance(statement, ast.ImportFrom) and alias.name == "*":
        return {f"{statement.module}.*"}
    name = alias.asname or alias.name
    return {name, name.partition(".")[0]}


def _global_reads(table: symtable.SymbolTable) -> Iterator[str]:
    # In a class, ``LIMIT = LIMIT`` reads the global although the name is local.
    is_function = isinstance(table, symtable.Function)
    for symbol in table.get_symbols():
        if symbol.is_referenced() and (symbol.is_global() or not is_function):
            yield symbol.get_name()
    for child in table.get_children():
        yield from _global_reads(child)


def _annotation_reads(annotation: ast.AST) -> Iterator[str]:
    for node in ast.walk(annotation):
        if isinstance(node, ast.Name):
            yield node.id
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            with suppress(SyntaxError, ValueError):
                yield from _annotation_reads(ast.parse(node.value, mode="eval"))


def _dotted(node: ast.AST) -> str:
    """Return an expression such as ``a.b[0].c`` as ``a.b.c``. An operand that is not a name is left empty."""
    match node:
        case ast.Name():
            return node.id
        case ast.Attribute():
            return f"{_dotted(node.value)}.{node.attr}"
        case ast.Subscript():
            return _dotted(node.value)
    return ""
