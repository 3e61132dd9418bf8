"""Rewrites a program's code to use the :class:`~distlab.hosted.repeatable.hooks.Hooks` of its process.

The built-in names cannot simply be replaced: ``{a, b}`` does not look up ``set``, and shared libraries need the real
``id``. A hook gets the name's value, so a program's own variable called ``id`` keeps its meaning.
The name ``set`` changes only where it creates a set, because libraries that are given a type expect Python's own.
"""

from __future__ import annotations

import ast

HOOKS = "__distlab_hooks__"
"""The name of the hooks among a module's globals."""

_FUNCTIONS = ("id", "hash", "setattr")
_CLASSES = ("set", "frozenset")
_SET_OPERATORS = {ast.BitOr: "or_", ast.BitAnd: "and_", ast.Sub: "sub", ast.BitXor: "xor"}


def with_hooks(tree: ast.Module) -> ast.Module:
    _Rewriter(tree).visit(tree)
    return tree


class _Rewriter(ast.NodeTransformer):
    def __init__(self, tree: ast.Module) -> None:
        self._unchanged: set[ast.AST | None] = set()
        self._called: set[ast.expr] = set()
        self._views: set[str] = set()
        """The variables that are assigned a dictionary's keys or items."""
        for node in ast.walk(tree):
            self._unchanged.update(_needing_builtins(node))
            self._called.update(_called_in(node))
            match node:
                case ast.Assign([ast.Name(name)], value) if self._is_view(value):
                    self._views.add(name)

    def visit(self, node: ast.AST) -> ast.AST:
        if node in self._unchanged:
            return node
        self.generic_visit(node)
        match node:
            case ast.Name(name, ast.Load()):
                if name in _FUNCTIONS or (name in _CLASSES and node in self._called):
                    return _hook("builtin", node, node)
            case ast.Attribute(ast.Name(owner), name, ast.Load()) if owner in _CLASSES:
                return _hook("method", node, node.value, ast.Constant(name))
            case ast.Call(ast.Name("type"), [_]):
                return _hook("shown_class", node, node)
            case ast.Set(members):
                return _hook("new_set", node, ast.List(members, ast.Load()))
            case ast.SetComp(member, loops):
                return _hook("new_set", node, ast.ListComp(member, loops))
            case ast.BinOp(left, sign, right) if type(sign) in _SET_OPERATORS:
                if self._is_view(left) or self._is_view(right):
                    operation = ast.Constant(_SET_OPERATORS[type(sign)])
                    return _hook("combine_views", node, operation, left, right)
            case ast.Attribute(ast.Name("self")):
                pass  # most assignments are of this form, and none is to a module or class
            case ast.Attribute(target, name, ast.Store() | ast.Del()):
                node.value = _hook("assigning", target, target, ast.Constant(name))
        return node

    def _is_view(self, node: ast.expr) -> bool:
        match node:
            case ast.Call(ast.Attribute(attr="keys" | "items")):
                return True
        return isinstance(node, ast.Name) and node.id in self._views


def _called_in(node: ast.AST) -> list[ast.expr]:
    """Return the expressions that this node calls, extends or passes on as a factory, without type arguments."""
    found: list[ast.expr] = []
    match node:
        case ast.Call(ast.Name("defaultdict" | "map") | ast.Attribute(attr="defaultdict")):
            found = node.args[:1]
        case ast.Call(value) | ast.keyword("default_factory" | "factory", value):
            found = [value]
        case ast.ClassDef():
            found = node.bases
    return [each.value if isinstance(each, ast.Subscript) else each for each in found]


def _needing_builtins(node: ast.AST) -> list[ast.AST | None]:
    """Return the code in this node that must see Python's own classes and addresses."""
    match node:
        case ast.FunctionDef(name="__deepcopy__"):  # its memo is indexed by the real id
            return [node]
        case ast.FunctionDef() | ast.AsyncFunctionDef():
            return [node.returns]
        case ast.arg() | ast.AnnAssign():
            return [node.annotation]
        case ast.ClassDef() if node.bases:
            # msgspec copies such a default for each instance only if it has exactly Python's class.
            defaults = [each.value for each in node.body if isinstance(each, ast.AnnAssign)]
            return [each for each in defaults if each and ast.unparse(each) == "set()"]
        case ast.match_case():
            return [node.pattern]
    return []


def _hook(name: str, place: ast.AST, *arguments: ast.expr) -> ast.Call:
    method = ast.Attribute(ast.Name(HOOKS, ast.Load()), name, ast.Load())
    # Python attributes a method call to the method's last line, which must not be the end of a long set.
    ast.copy_location(method, place)
    method.end_lineno, method.end_col_offset = method.lineno, method.col_offset
    return ast.copy_location(ast.Call(method, list(arguments), []), place)
