"""Verifies a merge of Python code. A merge works on lines, so it can move code from one function into another."""

from __future__ import annotations

import ast
from collections import Counter, defaultdict

from distlab.course.publish.names import names_in

_Function = ast.FunctionDef | ast.AsyncFunctionDef


class _Outline:
    """A module's functions and the other statements of its classes, by qualified name. Raises ``SyntaxError``."""

    def __init__(self, source: str) -> None:
        self.functions = defaultdict[str, list[str]](list)
        """Each definition as a whole. A name has several if it is defined again, as for a property's setter."""
        self.behaviors = defaultdict[str, list[str]](list)
        """The parameter names and the body of each definition, without its docstring and annotations."""
        self.fields = Counter[tuple[str, str]]()
        self.globals: dict[str, str] = {}
        """The last definition of each global name."""
        try:
            names = names_in(source)
            self._add(names.tree, "")
            for name, statement in names.defined.items():
                if isinstance(statement, _Function | ast.ClassDef):
                    # Their contents are compared separately, so only count the definitions.
                    same = [each for each in names.tree.body if getattr(each, "name", "") == name]
                    self.globals[name] = f"definition {len(same)}"
                else:
                    self.globals[name] = names.import_of(name) or ast.dump(statement)
        except RecursionError as error:
            raise SyntaxError(str(error)) from None

    def _add(self, parent: ast.AST, scope: str) -> None:
        for node in ast.iter_child_nodes(parent):
            if isinstance(node, _Function):
                body = node.body[ast.get_docstring(node) is not None :]
                names = [each.arg for each in ast.walk(node.args) if isinstance(each, ast.arg)]
                self.functions[scope + node.name].append(ast.dump(node))
                self.behaviors[scope + node.name].append(repr([names, *map(ast.dump, body)]))
            elif isinstance(node, ast.ClassDef):
                self._add(node, f"{scope}{node.name}.")
            elif isinstance(node, ast.Assign | ast.AnnAssign) and scope:
                self.fields[scope.removesuffix("."), ast.dump(node)] += 1
            elif not isinstance(node, ast.expr):  # such as an ``if`` that contains definitions
                self._add(node, scope)


def damage(original: str, edited: str, new: str, merged: str) -> str | None:
    """Return how ``merged`` harms the changes from ``original`` to ``edited``, or None if it keeps them all.

    A function that the user changed or added must keep its name, class, parameters and body. Every other function must
    be the one in ``new``. A field that the user added must stay in its class, and a global name must keep its meaning.
    """
    try:
        base, mine, theirs = _Outline(original), _Outline(edited), _Outline(new)
    except SyntaxError:
        return "the file has a syntax error"
    try:
        result = _Outline(merged)
    except SyntaxError:
        return "the result would have a syntax error"
    names = {*base.functions, *mine.functions, *theirs.functions, *result.functions}
    changed = {name for name in names if mine.functions[name] != base.functions[name]}
    for name in sorted(changed):
        if result.behaviors[name] != mine.behaviors[name]:
            return f"it would change or move your function {name}"
    for name in sorted(names - changed):
        if result.functions[name] != theirs.functions[name]:
            return f"it would put your code into the function {name}"
    for scope, _ in mine.fields - base.fields - result.fields:
        return f"it would change or move a field of your class {scope}"
    for name in sorted(mine.globals.keys() - base.globals.keys()):
        if result.globals.get(name) != mine.globals[name]:
            return f"it would replace your definition of {name}"
    return None
