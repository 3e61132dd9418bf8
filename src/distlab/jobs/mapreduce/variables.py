"""Guesses whether a plain job's result could change if several tasks shared a small file. In doubt, it could."""

from __future__ import annotations
import __future__

import dis
import inspect
import re
from datetime import date, timedelta
from numbers import Number
from pathlib import PurePath
from types import ModuleType

_LARGEST_VARIABLE = 3
_CONSTANTS = (
    ModuleType,
    str,
    bytes,
    Number,
    tuple,
    frozenset,
    re.Pattern,
    PurePath,
    date,
    timedelta,
    type(None),
    type(__future__.annotations),
)


def has_variables(module: ModuleType) -> bool:
    """Return whether the file seems to remember something between lines, such as a header or the lines seen so far."""
    if (
        not inspect.isfunction(module.map)
        or module.map.__closure__
        or module.map.__globals__ is not vars(module)
    ):
        return True
    values = [
        value for name, value in vars(module).items() if name != "counters" and name[:2] != "__"
    ]
    for function in filter(inspect.isfunction, list(values)):
        if function.__globals__ is module.map.__globals__:
            values += [*(function.__defaults__ or ()), *vars(function).values()]
            if any(step.opname == "STORE_GLOBAL" for step in dis.get_instructions(function)):
                return True
    return not all(map(_is_constant, values))


def _is_constant(value: object) -> bool:
    """A table of at least a few entries is taken for one that is only read."""
    if isinstance(value, list | set | dict):
        return len(value) > _LARGEST_VARIABLE
    return callable(value) or isinstance(value, _CONSTANTS)
