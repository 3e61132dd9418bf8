"""Reads what a server says about its state."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from enum import Enum
from functools import lru_cache
from importlib.util import decode_source
from pathlib import Path
from symtable import symtable
from typing import Any, NamedTuple

from distlab.core.errors import BadValue, headline
from distlab.grade.solution import Solution

METHOD = "describe_raft"
ROLES = ("follower", "candidate", "leader")

_EXAMPLE = '{"term": 2, "role": "leader", "vote": "s1", "log": [1, 1, 2], "commit": 2}'


class State(NamedTuple):
    term: int
    role: str
    vote: str | None
    log: tuple[int, ...] = ()
    """The term of each entry."""
    commit: int = 0
    """The number of committed entries."""

    def has(self, index: int, term: int) -> bool:
        """The first entry has index 1."""
        return self.log[index - 1 : index] == (term,)


def is_described(solution: Solution) -> bool:
    if solution.is_script("kv"):
        source = solution.source_of("kv").read_bytes()
        return re.search(rb"\bdef +%b\b" % METHOD.encode(), source) is not None
    return hasattr(solution.module("kv").Server, METHOD)


def state_of(node: Any) -> State | None:
    """Return None for a script that has not yet created what its description needs."""
    is_node = METHOD in dir(type(node))
    describe = getattr(node, METHOD, None)
    try:
        described = describe() if describe else None
    except Exception as error:
        if not is_node and _is_early(error, describe):
            return None
        raise BadValue(f"{METHOD} raised {headline(error)}") from None
    return _checked(described) if describe else None


def _is_early(error: Exception, describe: Any) -> bool:
    """Return whether a global variable has no value yet. A misspelled or local name never gets one."""
    if isinstance(error, NameError):
        return error.name in _globals_of(Path(describe.__code__.co_filename).read_bytes())
    return isinstance(error, AttributeError) and error.obj is None


@lru_cache(maxsize=1)
def _globals_of(source: bytes) -> set[str]:
    symbols = symtable(decode_source(source), "kv.py", "exec").get_symbols()
    return {one.get_name() for one in symbols if one.is_assigned() or one.is_declared_global()}


def _checked(described: object) -> State:
    if not isinstance(described, Mapping) or not (
        {"term", "role", "vote"} <= described.keys() <= set(State._fields)
    ):
        raise BadValue(f"{METHOD} must return a dict such as {_EXAMPLE}, not {described!r}")
    term, role, vote, log, commit = State(**described)
    name = str(role.name if isinstance(role, Enum) else role).lower()
    if name not in ROLES:
        raise BadValue(f"the role in {METHOD} must be one of {', '.join(ROLES)}, not {role!r}")
    terms = tuple(log) if isinstance(log, Iterable) else (None,)
    if not set(map(type, (term, commit, *terms))) <= {int}:
        raise BadValue(
            f"in {METHOD}, term and commit must be integers, and log must list each entry's term"
        )
    return State(term, name, vote or None, terms, max(0, commit))
