"""Checks that a handler is a pure function of its node's state and the event, and locates any difference.

The explorer runs a handler once for each state and event and reuses the outcome, so handlers must be
deterministic. To check this, it reruns each handler from an equal state: unchanged, with sets iterated in two
opposite orders, and with dicts in reverse insertion order. In the last case, the order of the sent messages is
ignored. All handlers run once more at the end of a search, because hidden state such as a global variable may
show only after other handlers have run.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NoReturn

from distlab.core.node import Node
from distlab.explore.chance import Choices
from distlab.explore.errors import CannotExplore
from distlab.explore.handling import Handling, decoded
from distlab.explore.program import Event, Program
from distlab.explore.record import (
    Record,
    dicts_backwards,
    frozen,
    has_order,
    kept,
    sets_backwards,
    sets_forwards,
)

Ran = tuple[Handling, Node]
"""The result of running a handler: its effects, and the node afterward."""

_ORDERS: tuple[tuple[str, tuple[type, ...], Callable[[Any], Any]], ...] = (
    ("set", (set, frozenset), sets_forwards),
    ("set", (set, frozenset), sets_backwards),
    ("dict", (dict,), dicts_backwards),
)
_ADVICE = {
    "set": "A set has no order, and another PYTHONHASHSEED gives another one: iterate over sorted(...)",
    "dict": "Two equal dicts may have been filled in different order: keep a list where order counts",
}


def check(node: Program, record: Record, event: Event, done: Ran, draws: Sequence[int]) -> None:
    """Rerun a handler from equal states, and raise :class:`CannotExplore` if it behaves differently."""
    again = node.run(record, event, Choices(draws))
    if _essence(*done) != _essence(*again):
        name, words = f"{node.program.__name__}.{node.handler_of(event)}", node.words(event)
        raise CannotExplore(
            f"{name} is not a function of its node's state: from the same state, {words} had a different result "
            f"the second time: {_told(node, record, event, draws, None, done, again)}. It keeps something outside the "
            "declared state: a module's or a class's variable, a default argument, a closure"
        )
    state = record.state if event is not None else None
    for kind, classes, turned in _ORDERS if state else ():
        fields = [f for f, v in (state or {}).items() if any(has_order(v, cls) for cls in classes)]
        if not fields:
            continue
        other = node.run(record, event, Choices(draws), turned)
        in_order = kind == "set"
        if _essence(*done, in_order=in_order) != _essence(*other, in_order=in_order):
            what = _told(node, record, event, draws, turned, done, other)
            raise CannotExplore(
                f"{node.program.__name__}.{node.handler_of(event)} depends on the order of a {kind} "
                f"({', '.join(f'self.{field}' for field in fields)}): {what}. {_ADVICE[kind]}"
            )


def verify(node: Program, remembered: Iterable[tuple[Record, Event]]) -> None:
    """Rerun every handler at the end of a search, and raise :class:`CannotExplore` if an outcome has changed."""
    for record, event in remembered:
        for outcome in record.memo[event]:
            if outcome.cut is not None or outcome.record.problem:
                continue
            again, after = node.run(record, event, Choices(outcome.draws))
            same = tuple(again.sent) == outcome.sent and again.problem is None
            if same and outcome.record.state is not None:
                same = not again.stopped and frozen(after._distlab_state()) == frozen(
                    outcome.record.state
                )
            if not same:
                _refuse_at_the_end(node, event)


def _refuse_at_the_end(node: Program, event: Event) -> NoReturn:
    raise CannotExplore(
        f"{node.program.__name__}.{node.handler_of(event)} is not a function of its node's state: "
        f"{node.words(event)} had a different result when it was handled again at the end of the search. It keeps "
        "something outside the declared state"
    )


def _told(
    node: Program,
    record: Record,
    event: Event,
    draws: Sequence[int],
    turned: Callable[[Any], Any] | None,
    *ran: Ran,
) -> str:
    """Describe how two runs of a handler differ. Both are repeated to find the responsible lines."""
    first = node.run(record, event, Choices(draws), None, locate=True)
    second = node.run(record, event, Choices(draws), turned, locate=True)
    return _difference(*first, *second) or _difference(*ran[0], *ran[1])


def _essence(handling: Handling, node: Node, in_order: bool = True) -> tuple[Any, ...]:
    """Return the effects and the new state of one run as a comparable value."""
    sent = tuple(handling.sent) if in_order else frozenset(handling.sent)
    if handling.problem is not None:
        return (sent, type(handling.problem), str(handling.problem))
    return (
        sent,
        None if handling.stopped else frozen(kept(node)),
        frozenset(handling.timers),
        tuple(handling.history),
        handling.files.essence() if in_order else None,
    )


def _difference(first: Handling, one: Node, second: Handling, other: Node) -> str:
    """Describe the first difference between two runs of a handler."""
    if first.problem is None and second.problem is None:
        before, after = one._distlab_state(), other._distlab_state()
        for name in before:
            if frozen({name: before[name]}) != frozen({name: after.get(name)}):
                return f"self.{name} became {before[name]!r} once and {after.get(name)!r} the other time"
    for place, (a, b) in enumerate(zip(first.sent, second.sent, strict=False)):
        if a != b:
            line = first.lines[place] if place < len(first.lines) else "?"
            said = [f"{decoded(cls, blob)!r} to {to}" for to, cls, blob in (a, b)]
            return f"it sent {said[0]} once and {said[1]} the other time ({line})"
    if len(first.sent) != len(second.sent):
        return f"it sent {len(first.sent)} messages once and {len(second.sent)} the other time"
    if first.problem is not None or second.problem is not None:
        return f"it raised {first.problem or second.problem!r} once and not the other time"
    if frozenset(first.timers) != frozenset(second.timers):
        return (
            f"it left the timers {list(first.timers)} once and {list(second.timers)} the other time"
        )
    return ""
