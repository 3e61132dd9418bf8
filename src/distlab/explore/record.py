"""Records, which hold the complete local state of one node: its fields, timers, files and client operations.

Records are interned in a table, so a global state needs only one small index per node. Two records with equal
contents share an index and must therefore behave identically, which :mod:`distlab.explore.purity` checks.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator
from typing import Any

from msgspec import Struct

from distlab.core.errors import UndeclaredState
from distlab.core.files import Files
from distlab.core.node import Node
from distlab.core.state import copied, freeze
from distlab.core.values import Timer
from distlab.explore.chance import Unknown
from distlab.explore.errors import CannotExplore
from distlab.explore.handling import Entry

Timers = dict[Timer, tuple[float, float]]
"""Maps each timer to the minimum and maximum microseconds until it fires, in the order in which they were set."""


_NOTHING = Files().essence()


class Record:
    """An immutable snapshot of a node between two handlers."""

    __slots__ = (
        "calls_made",
        "files",
        "history",
        "key",
        "memo",
        "number",
        "problem",
        "seen",
        "state",
        "timers",
    )

    def __init__(
        self,
        state: dict[str, Any] | None,
        timers: Timers,
        files: Files | None,
        history: tuple[Entry, ...],
        calls_made: int,
        problem: str = "",
        *,
        ordered: bool,
    ) -> None:
        self.state = state
        """The node's state fields by name, or None while the node is down."""
        self.timers = timers
        essence = None if files is None else files.essence()
        if essence == _NOTHING:
            files = essence = None
        self.files = files
        """The node's files, or None if the disk is empty and no crash could restore a deleted file."""
        self.history = history
        self.calls_made = calls_made
        """Number of the scope's operations that this client has begun."""
        self.problem = problem
        """The text of the exception that a handler raised, if any. Such a node stays down."""
        self.number = -1
        """Index in its node's table of records."""
        self.memo: dict[Any, Any] = {}
        """A cache of the outcomes of each event in this state."""
        self.seen: Any = None
        """The :class:`~distlab.explore.world.Seen` view that predicates receive. It is created on first use."""
        timers_key: Hashable
        if ordered:
            timers_key = tuple(timers.items())
        else:
            timers_key = frozenset(timers)
        self.key: Hashable = (
            None if state is None else frozen(state),
            timers_key,
            essence,
            tuple((t, freeze(o), None if r is None else freeze(r)) for t, o, r in history),
            calls_made,
            problem,
        )


def frozen(state: dict[str, Any]) -> tuple[Any, ...]:
    """Return the state fields as a hashable tuple of (name, value) pairs."""
    return tuple((name, freeze(value, f"self.{name}")) for name, value in state.items())


def kept(node: Node) -> dict[str, Any]:
    """Return a deep copy of the node's state. Raise :class:`CannotExplore` for a field that is not a plain value."""
    program = type(node).__name__
    twin = {}
    try:
        for name, value in node._distlab_state().items():
            if found := _unknown_in(value, f"self.{name}"):
                path, number = found
                raise CannotExplore(
                    f"{program}: {path} holds {number.what}. The explorer does not know such a number: a program may "
                    "use it only as a timer duration"
                )
            before = freeze(value, f"self.{name}")
            twin[name] = copied(value)
            if before != freeze(twin[name], f"self.{name}"):
                raise CannotExplore(
                    f"{program}.{name} does not come back the same when it is copied: {value!r} became "
                    f"{twin[name]!r}. Keep plain values in a node: numbers, strings, lists, dicts, sets, Structs"
                )
    except UndeclaredState as error:
        raise CannotExplore(
            f"{program}: {error}. The explorer must be able to copy and compare all state"
        ) from None
    return twin


def _unknown_in(value: Any, path: str) -> tuple[str, Unknown] | None:
    """Return the first :class:`Unknown` nested in ``value`` with its path, or None if there is none."""
    if isinstance(value, Unknown):
        return path, value
    parts: Iterable[tuple[Any, Any]] = ()
    if isinstance(value, dict):
        parts = value.items()
    elif isinstance(value, (list, tuple, deque)):
        parts = enumerate(value)
    elif isinstance(value, Struct):
        fields = ((name, getattr(value, name)) for name in value.__struct_fields__)
        return next(
            (hit for name, part in fields if (hit := _unknown_in(part, f"{path}.{name}"))), None
        )
    return next(
        (hit for key, part in parts if (hit := _unknown_in(part, f"{path}[{key!r}]"))), None
    )


def restored(program: type[Node], state: dict[str, Any]) -> Node:
    """Return a new node with a copy of ``state``."""
    node = program()
    for name, value in state.items():
        setattr(node, name, copied(value))
    return node


# -- the same state in another order ----------------------------------------------------------------------------------


class _OrderedSet(set[Any]):
    """A set that iterates in a fixed order, and compares equal to an ordinary set."""

    reverse = False

    def __iter__(self) -> Iterator[Any]:
        return iter(sorted(super().__iter__(), key=repr, reverse=self.reverse))

    def pop(self) -> Any:
        first = next(iter(self))
        self.discard(first)
        return first


class _ReversedSet(_OrderedSet):
    reverse = True


class _OrderedFrozenSet(frozenset[Any]):
    reverse = False

    def __iter__(self) -> Iterator[Any]:
        return iter(sorted(super().__iter__(), key=repr, reverse=self.reverse))


class _ReversedFrozenSet(_OrderedFrozenSet):
    reverse = True


def sets_forwards(value: Any) -> Any:
    """Return a copy of ``value`` whose sets iterate in sorted order."""
    return _walked(value, _OrderedSet, _OrderedFrozenSet, lambda items: items)


def sets_backwards(value: Any) -> Any:
    """Return a copy of ``value`` whose sets iterate in reverse sorted order."""
    return _walked(value, _ReversedSet, _ReversedFrozenSet, lambda items: items)


def dicts_backwards(value: Any) -> Any:
    """Return a copy of ``value`` whose dicts have the reverse insertion order."""
    return _walked(value, None, None, lambda items: items[::-1])


def _walked(
    value: Any,
    as_set: type[set[Any]] | None,
    as_frozen: type[frozenset[Any]] | None,
    order: Callable[[list[Any]], list[Any]],
) -> Any:
    """Recursively copy lists, dicts and sets, reordering the sets and dicts. Other values are not copied."""
    if type(value) is set and as_set is not None:
        return as_set(value)
    if type(value) is frozenset and as_frozen is not None:
        return as_frozen(value)
    if isinstance(value, dict):
        twin = value.copy()
        twin.clear()
        items = [(key, _walked(item, as_set, as_frozen, order)) for key, item in value.items()]
        twin.update(order(items))
        return twin
    if type(value) in (list, tuple):
        return type(value)(_walked(item, as_set, as_frozen, order) for item in value)
    return value


def has_order(value: Any, kind: type) -> bool:
    """Return whether ``value`` contains a collection of type ``kind`` with at least two elements."""
    if isinstance(value, kind) and len(value) > 1:  # type: ignore[arg-type]
        return True
    if isinstance(value, dict):
        return any(has_order(item, kind) for item in value.values())
    if isinstance(value, (list, tuple)):
        return any(has_order(item, kind) for item in value)
    return False
