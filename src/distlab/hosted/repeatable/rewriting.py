"""Rewrites a program's code to use the :class:`~distlab.hosted.repeatable.hooks.Hooks` of its process.

The built-in names cannot simply be replaced: ``{a, b}`` does not look up ``set``, and shared libraries need the real
``id``. A hook gets the name's value, so a program's own variable called ``id`` keeps its meaning.
"""

from __future__ import annotations

import ast

HOOKS = "__distlab_hooks__"
"""The name of the hooks among a module's globals."""

_BUILTINS = ("set", "frozenset", "id", "hash")
_SET_OPERATORS = {ast.BitOr: "or_", ast.BitAnd: "and_", ast.Sub: "sub", ast.BitXor: "xor"}


def with_hooks(tree: ast.Module) -> ast.Module:
    _Rewriter(tree).visit(tree)
    return tree


class _Rewriter(ast.NodeTransformer):
    def __init__(self, tree: ast.Module) -> None:
        self._imported: set[str] = set()
        self._unchanged: set[ast.AST | None] = set()
        for node in ast.walk(tree):
            self._unchanged.update(_needing_builtins(node))
            if isinstance(node, ast.alias):
                self._imported.add(node.asname or node.name.partition(".")[0])

    def visit(self, node: ast.AST) -> ast.AST:
        if node in self._unchanged:
            return node
        self.generic_visit(node)
        match node:
            case ast.Name(name, ast.Load()) if name in _BUILTINS:
                return _hook("builtin", node, node)
            case ast.Set(members):
                return _hook("new_set", node, ast.List(members, ast.Load()))
            case ast.SetComp(member, loops):
                return _hook("new_set", node, ast.ListComp(member, loops))
            case ast.BinOp(left, sign, right) if type(sign) in _SET_OPERATORS:
                if _is_view(left) or _is_view(right):
                    operation = ast.Constant(_SET_OPERATORS[type(sign)])
                    return _hook("combine_views", node, operation, left, right)
            case ast.Attribute(owner, name, ast.Store() | ast.Del()) if self._is_imported(owner):
                node.value = _hook("assigning", owner, owner, ast.Constant(name))
        return node

    def _is_imported(self, node: ast.expr) -> bool:
        while isinstance(node, ast.Attribute):
            node = node.value
        return isinstance(node, ast.Name) and node.id in self._imported


def _needing_builtins(node: ast.AST) -> list[ast.AST | None]:
    """Return the code in this node that must see Python's own classes and addresses."""
    match node:
        case ast.FunctionDef(name="__deepcopy__"):  # its memo is indexed by the real id
            return [node]
        case ast.FunctionDef() | ast.AsyncFunctionDef():
            return [node.returns]
        case ast.arg() | ast.AnnAssign():
            return [node.annotation]
        case ast.Call(ast.Name("isinstance" | "issubclass"), [_, classes]):
            return [classes]
        case ast.match_case():
            return [node.pattern]
    return []


def _is_view(node: ast.expr) -> bool:
    match node:
        case ast.Call(ast.Attribute(attr="keys" | "items")):
            return True
    return False


def _hook(name: str, place: ast.AST, *arguments: ast.expr) -> ast.Call:
    method = ast.Attribute(ast.Name(HOOKS, ast.Load()), name, ast.Load())
    # Python attributes a method call to the method's last line, which must not be the end of a long set.
    ast.copy_location(method, place)
    method.end_lineno, method.end_col_offset = method.lineno, method.col_offset
    return ast.copy_location(ast.Call(method, list(arguments), []), place)
