"""Decides what happens if a member of a node class has one of ``Node``'s names.

Only a member with which no program can run is rejected. A helper named ``store`` works in a program that never uses the
object store, and the grader points it out if a part loses points (:mod:`distlab.grader.lints.name_clashes`).
"""

from __future__ import annotations

import inspect
from types import FunctionType

from distlab.core.errors import HandlerMistake

ASSIGNED = ("config", "_context")
"""The attributes that the runtime assigns to each node."""


def check_reserved(cls: type, *names: str) -> None:
    """Raise ``HandlerMistake`` if the runtime cannot use one of these members, which may come from a mixin."""
    for name in names:
        owner = next((base for base in cls.__mro__ if name in vars(base)), None)
        if owner is not None and not _is_usable(name, vars(owner)[name]):
            raise HandlerMistake(
                f"{owner.__name__}.{name}: every node has '{name}' already; give yours another name"
            )


def extends_state(member: object) -> bool:
    """Return whether a member named ``state`` overrides ``Node.state`` on purpose, which it shows by calling it."""
    if not isinstance(member, FunctionType) or not _is_usable("state", member):
        return False
    names = member.__code__.co_names
    return "state" in names and ("super" in names or "Node" in names)


def _is_usable(name: str, member: object) -> bool:
    if isinstance(member, property):
        return name in ASSIGNED and member.fset is not None
    if name in ASSIGNED:
        return True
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
