"""Rejects a member of a node class that takes a name which the runtime needs for itself.

Other names of ``Node`` may be reused: a helper named ``store`` works in a program that never uses the object store.
The grader points those out if a part loses points (:mod:`distlab.grader.lints.name_clashes`).
"""

from __future__ import annotations

import inspect
from types import FunctionType

from distlab.core.errors import HandlerMistake

ASSIGNED = ("config", "handlers", "own_handlers", "state_fields", "_context")
"""The attributes that the runtime assigns."""


def check_reserved(cls: type, *names: str) -> None:
    """Raise ``HandlerMistake`` if the runtime cannot use one of these members, which may come from a mixin."""
    for name in names:
        owner = next((base for base in cls.__mro__ if name in vars(base)), None)
        if owner is not None and not _is_usable(name, vars(owner)[name]):
            raise HandlerMistake(
                f"{owner.__name__}.{name}: every node has '{name}' already; give yours another name"
            )


def _is_usable(name: str, member: object) -> bool:
    if isinstance(member, property):
        return name in ("config", "_context") and member.fset is not None
    if name in ASSIGNED:
        return not isinstance(member, FunctionType | staticmethod | classmethod)
    function = getattr(member, "__func__", member)
    if not isinstance(function, FunctionType):
        return callable(member) or hasattr(member, "__get__")
    if name == "attach":  # an override must call Node.attach, or do its work
        layers = (function, inspect.unwrap(function))
        return any({"attach", "_context"} & {*one.__code__.co_names} for one in layers)
    code = function.__code__
    required = code.co_argcount + code.co_kwonlyargcount
    required -= len(function.__defaults__ or ()) + len(function.__kwdefaults__ or ())
    return required <= (0 if isinstance(member, staticmethod) else 1)
