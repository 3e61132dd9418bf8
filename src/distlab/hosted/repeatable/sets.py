"""The sets of a program, whose order depends only on the run's seed.

Python orders a set by hashes. That of a string depends on ``PYTHONHASHSEED``, and that of most other objects on their
address. No replacement of ``__hash__`` can reach them all, so these subclasses keep an order of their own.

It is not the order of insertion, because a program that relied on that would pass here and fail in a real process.
Numbers keep Python's order, which is the same everywhere.
"""

from __future__ import annotations

import operator
from collections.abc import Callable, ItemsView, Iterable, Iterator, KeysView
from itertools import chain
from reprlib import recursive_repr
from typing import Any

from distlab.hosted.current import running


def _is_numeric(value: Any) -> bool:
    function: object = type(value).__hash__
    if function is tuple.__hash__:
        return all(map(_is_numeric, value))
    return function is int.__hash__ or function is float.__hash__


class _Order:
    """A shuffled list with constant-time changes. In one process, the same changes give the same order."""

    __slots__ = ("_numbers", "_others", "_positions", "_salt")

    def __init__(self) -> None:
        process = running()
        self._salt = process.machine.process_id if process else 0
        self._numbers: set[Any] = set()
        self._others: list[Any] = []
        self._positions: dict[Any, int] = {}

    def add(self, member: object) -> None:
        if _is_numeric(member):
            self._numbers.add(member)
            return
        last = len(self._others)
        position = (hash((self._salt, last)) >> 16) % (last + 1)
        self._others.append(member)
        self._put(self._others[position], last)
        self._put(member, position)

    def remove(self, member: object) -> None:
        position = self._positions.pop(member, None)
        if position is None:
            self._numbers.discard(member)
            return
        last = self._others.pop()
        if position < len(self._others):
            self._put(last, position)

    def pop(self) -> object:
        if self._numbers or not self._others:
            return self._numbers.pop()
        member = self._others[-1]
        self.remove(member)
        return member

    def copy(self) -> _Order:
        other = _Order()
        other._numbers = self._numbers.copy()
        other._others = self._others.copy()
        other._positions = self._positions.copy()
        return other

    def __iter__(self) -> Iterator[Any]:
        return chain(self._numbers, reversed(self._others))

    def _put(self, member: object, position: int) -> None:
        self._others[position] = member
        self._positions[member] = position


def _listed(source: Iterable[Any]) -> list[Any]:
    """Return the members in a repeatable order, even if they are strings in a set that a library has made."""
    members = list(source)
    if type(source) in (set, frozenset) and set(map(type, members)) in ({str}, {bytes}):
        members.sort()
    return members


def _ordered(result: Any, *sources: Iterable[Any]) -> Any:
    """Turn Python's set into ours. Its members come from ``sources``, which determine their order."""
    kept = dict(zip(result, result, strict=True))  # of two equal members, Python has chosen one
    members = []
    for source in sources:
        members += [kept.pop(each) for each in _listed(source) if each in kept]
    members += kept
    return FrozenSet(members) if isinstance(result, frozenset) else Set(members)


def combine_views(name: str, left: Any, right: Any) -> Any:
    """Apply a function of ``operator`` that may return a set, as in ``table.keys() - seen``."""
    result = getattr(operator, name)(left, right)
    if type(result) is not set:
        return result
    try:
        return _ordered(result, left, right)
    except TypeError:  # an item that is not in the result may be unhashable
        return Set(result)


def method(owner: object, name: str) -> Any:
    """Look up an attribute such as ``set.add``. Python's method would not keep the order of our sets."""
    found = getattr(owner, name)
    if (owner is not set and owner is not frozenset) or not callable(found):
        return found
    ours = Set if owner is set else FrozenSet

    def call(first: object, *others: object) -> Any:
        is_ours = issubclass(first if isinstance(first, type) else type(first), ours)
        return (getattr(ours, name) if is_ours else found)(first, *others)

    return call


def shown_class(cls: object) -> object:
    """Correct the result of ``type(value)``, so that ``type(value) is set`` holds."""
    if cls is Set:
        return set
    return frozenset if cls is FrozenSet else cls


def _builtin(value: object) -> Any:
    return frozenset if isinstance(value, frozenset) else set


def _reusable(sources: Iterable[Iterable[Any]]) -> list[Any]:
    return [each if isinstance(each, set | frozenset) else list(each) for each in sources]


def _operator(method: Callable[..., Any], *, is_reflected: bool = False) -> Any:
    def apply(self: Any, other: Any) -> Any:
        if isinstance(other, KeysView | ItemsView):
            other = Set(other)
        if not isinstance(other, set | frozenset):
            return NotImplemented
        result = method(other, self) if is_reflected else method(self, other)
        return self if result is None else result

    return apply


class _Reading:
    """The methods of both classes. In a reflected operator, ``self`` is Python's own set."""

    __slots__ = ()

    def __iter__(self: Any) -> Iterator[Any]:
        # Python's iterator raises the usual error if the set changes its size.
        pairs = zip(_builtin(self).__iter__(self), self._distlab_order, strict=False)
        return map(operator.itemgetter(1), pairs)

    @recursive_repr("set(...)")
    def __repr__(self: Any) -> str:
        text = "{" + ", ".join(map(repr, self)) + "}" if self else ""
        return text if text and type(self) is Set else f"{type(self).__name__}({text})"

    def __reduce__(self: Any) -> tuple[Any, ...]:
        return type(self), (list(self),), getattr(self, "__dict__", None)

    def copy(self: Any) -> Any:
        return FrozenSet(self) if isinstance(self, frozenset) else Set(self)

    def union(self: Any, *others: Iterable[Any]) -> Any:
        sources = _reusable(others)
        return _ordered(_builtin(self).union(self, *sources), self, *sources)

    def intersection(self: Any, *others: Iterable[Any]) -> Any:
        sources = [self, *_reusable(others)]
        smallest = min(sources, key=len)
        return _ordered(_builtin(self).intersection(*sources), smallest)

    def difference(self: Any, *others: Iterable[Any]) -> Any:
        return _ordered(_builtin(self).difference(self, *others), self)

    def symmetric_difference(self: Any, other: Iterable[Any]) -> Any:
        sources = _reusable([self, other])
        return _ordered(_builtin(self).symmetric_difference(*sources), *sources)

    __or__ = _operator(union)
    __and__ = _operator(intersection)
    __sub__ = _operator(difference)
    __xor__ = _operator(symmetric_difference)
    __ror__ = _operator(union, is_reflected=True)
    __rand__ = _operator(intersection, is_reflected=True)
    __rsub__ = _operator(difference, is_reflected=True)
    __rxor__ = _operator(symmetric_difference, is_reflected=True)


class Set(_Reading, set[Any]):
    """Like those of ``set``, its methods never call one that a subclass has overridden."""

    __slots__ = ("_distlab_order",)
    _distlab_order: _Order

    def __new__(cls, *arguments: object, **options: object) -> Set:
        self = set.__new__(cls)
        self._distlab_order = _Order()
        return self

    def __init__(self, members: Iterable[Any] = (), /) -> None:
        if isinstance(members, Set | FrozenSet):
            set.__init__(self, members)
            self._distlab_order = members._distlab_order.copy()
        else:
            Set.update(self, members)

    def add(self, member: Any) -> None:
        size = set.__len__(self)
        set.add(self, member)
        if set.__len__(self) > size:
            self._distlab_order.add(member)

    def remove(self, member: Any) -> None:
        set.remove(self, member)
        self._distlab_order.remove(frozenset(member) if isinstance(member, set) else member)

    def discard(self, member: Any) -> None:
        if set.__contains__(self, member):
            Set.remove(self, member)

    def pop(self) -> Any:
        member = self._distlab_order.pop()
        set.remove(self, member)
        return member

    def clear(self) -> None:
        set.clear(self)
        self._distlab_order = _Order()

    def update(self, *others: Iterable[Any]) -> None:
        for other in others:
            for member in _listed(other):
                Set.add(self, member)

    def difference_update(self, *others: Iterable[Any]) -> None:
        for other in others:
            for member in _listed(other):
                Set.discard(self, member)

    def intersection_update(self, *others: Iterable[Any]) -> None:
        kept = set.intersection(self, *others)
        Set.difference_update(self, [each for each in self._distlab_order if each not in kept])

    def symmetric_difference_update(self, other: Iterable[Any]) -> None:
        for member in Set(other):
            if set.__contains__(self, member):
                Set.remove(self, member)
            else:
                Set.add(self, member)

    __ior__ = _operator(update)
    __iand__ = _operator(intersection_update)
    __isub__ = _operator(difference_update)
    __ixor__ = _operator(symmetric_difference_update)


class FrozenSet(_Reading, frozenset[Any]):
    __slots__ = ("_distlab_order",)
    _distlab_order: _Order

    def __new__(cls, members: Iterable[Any] = (), /, **options: object) -> FrozenSet:
        ordered = Set(members)
        self = frozenset.__new__(cls, ordered)
        self._distlab_order = ordered._distlab_order
        return self


# Python's error messages show these names.
Set.__name__ = "set"
FrozenSet.__name__ = "frozenset"
