"""Process functions, their state API, and the format of saved state (part 5C). This file is provided.

A process function handles one record or timer at a time, and its keyed state refers to the current key::

    class Total(Function):
        def on_element(self, here: Here, value: Any) -> None:
            total = here.value("total")
            total.set(total.get(0) + value)
            here.emit(total.get())

The runtime calls these methods:

* ``on_element`` is called for each record. ``here.side`` is the index of the record's input.
* ``on_broadcast`` is called instead for each record of the broadcast input (``broadcast_side``).
* ``on_due`` is called when a timer fires. ``here.time`` and ``here.key`` are the timer's time and key.
* ``on_restored`` is called after the function's state has been restored.

The argument ``here`` gives access to state and timers:

* ``value``, ``list`` and ``map`` return keyed state, which belongs to ``here.key``.
* ``set_timer`` sets an event-time timer. There is at most one for each key, time and purpose (``what``).
* ``set_alarm`` sets a processing-time timer.
* ``split`` and ``union`` return lists that belong to the subtask and not to a key.
* ``shared`` returns broadcast state, which only ``on_broadcast`` may write.

Your ``StateStore`` (``state.py``) holds all of this state. A function's own fields do not survive a restart.
"""

from __future__ import annotations

import importlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any, ClassVar

import msgspec
from msgspec import Struct

from labs.lab5_streaming.eventtime import Due
from labs.lab5_streaming.operators import CannotRestore, Operator
from labs.lab5_streaming.stream import Key, Records, records_of
from labs.lab5_streaming.typed_values import from_plain, to_plain

CLOCK = "clock "
"""The prefix of a timer's namespace that marks it as a processing-time timer."""


def by_clock(due: Due) -> bool:
    """Return whether ``due`` is a processing-time timer, which belongs in ``alarms`` and not in ``timers``."""
    return due.namespace.startswith(CLOCK)


# -- Saved state --------------------------------------------------------------------------------------


class Group(Struct, frozen=True):
    """The keyed state and the timers of one key group."""

    cells: dict[str, dict[Key, Any]] = {}
    """The keyed state, by state name and then by key."""
    timers: tuple[Due, ...] = ()
    """The pending timers, in both event time and processing time."""


class Saved(Struct, frozen=True):
    """A snapshot of one subtask's state."""

    groups: dict[int, Group] = {}
    """The key groups, by group number. Empty groups may be omitted."""
    split: dict[str, list[Any]] = {}
    """The split lists, by name. After a restore, each item belongs to exactly one subtask."""
    union: dict[str, list[Any]] = {}
    """The union lists, by name. After a restore, every subtask has the items of all subtasks."""
    shared: dict[str, dict[Key, Any]] = {}
    """The broadcast state, by name. It is the same in all subtasks."""


def plain(saved: Saved) -> Any:
    """Return a copy of ``saved`` that consists of built-in types, so that it can be serialized."""
    return msgspec.to_builtins(saved, builtin_types=(bytes,))


def _with_values(saved: Saved, convert: Callable[[Any], Any]) -> Saved:
    """Return a copy in which ``convert`` has replaced each value that a function has stored."""

    def of_maps(maps: dict[str, dict[Key, Any]]) -> dict[str, dict[Key, Any]]:
        return {
            name: dict(zip(of, map(convert, of.values()), strict=True)) for name, of in maps.items()
        }

    def of_lists(lists: dict[str, list[Any]]) -> dict[str, list[Any]]:
        return {name: list(map(convert, items)) for name, items in lists.items()}

    groups = {n: Group(of_maps(group.cells), group.timers) for n, group in saved.groups.items()}
    return Saved(groups, of_lists(saved.split), of_lists(saved.union), of_maps(saved.shared))


def redistributed(kept: Sequence[Any], parallelism: int) -> list[Any]:
    """Redistribute an operator's snapshots among ``parallelism`` subtasks, converting from and to built-in types.

    The snapshots of a stateless operator are None.
    """
    if all(one is None for one in kept):
        return [None] * parallelism
    if not all(
        isinstance(one, dict) and one and {*one} <= {*Saved.__struct_fields__} for one in kept
    ):
        if len(kept) != parallelism:
            raise CannotRestore(
                f"only a Function's state and windows can be redistributed, so this operator needs the "
                f"{len(kept)} subtasks of its savepoint"
            )
        return list(kept)
    state = importlib.import_module("labs.lab5_streaming.state")
    saved = [msgspec.convert(one, Saved) for one in kept]
    return [plain(share) for share in state.redistribute(saved, parallelism)]


# -- The state API of a process function --------------------------------------------------------------


@dataclass
class Cell:
    """A handle for the keyed state ``name`` of one key. The store represents empty state as None."""

    store: Any
    name: str
    key: Key

    def clear(self) -> None:
        self.store.write(self.name, self.key, None)


@dataclass
class ValueState(Cell):
    """Keyed state that holds a single value."""

    def get(self, default: Any = None) -> Any:
        value = self.store.read(self.name, self.key)
        return default if value is None else value

    def set(self, value: Any) -> None:
        self.store.write(self.name, self.key, value)


@dataclass
class ListState(Cell):
    """Keyed state that holds a list of values."""

    def get(self) -> list[Any]:
        return list(self.store.read(self.name, self.key) or ())

    def add(self, item: Any) -> None:
        items = self.store.read(self.name, self.key) or []
        items.append(item)
        self.store.write(self.name, self.key, items)


@dataclass
class MapState(Cell):
    """Keyed state that holds a map, whose keys are strings or integers."""

    def get(self, name: Key, default: Any = None) -> Any:
        return (self.store.read(self.name, self.key) or {}).get(name, default)

    def items(self) -> list[tuple[Key, Any]]:
        return list((self.store.read(self.name, self.key) or {}).items())

    def put(self, name: Key, value: Any) -> None:
        entries = self.store.read(self.name, self.key) or {}
        entries[name] = value
        self.store.write(self.name, self.key, entries)

    def remove(self, name: Key) -> None:
        entries = self.store.read(self.name, self.key) or {}
        entries.pop(name, None)
        self.store.write(self.name, self.key, entries or None)


@dataclass
class Here:
    """The context of the current record or timer. It gives a function access to state, timers and output."""

    context: Any
    store: Any
    key: Key = ""
    time: int = 0
    side: int = 0
    is_broadcast: bool = False

    @property
    def subtask(self) -> int:
        return int(self.context.subtask)

    @property
    def watermark(self) -> int:
        return int(self.context.watermark)

    def now(self) -> int:
        return int(self.context.now())

    def emit(self, value: Any, tag: str = "") -> None:
        """Emit ``value`` with the current key and timestamp."""
        self.context.emit(records_of([(self.key, self.time, value)]), tag)

    def value(self, name: str) -> ValueState:
        return ValueState(self.store, name, self.key)

    def list(self, name: str) -> ListState:
        return ListState(self.store, name, self.key)

    def map(self, name: str) -> MapState:
        return MapState(self.store, name, self.key)

    def set_timer(self, time: int, what: str = "") -> None:
        self.store.set_timer(Due(time, self.key, what))

    def delete_timer(self, time: int, what: str = "") -> None:
        self.store.delete_timer(Due(time, self.key, what))

    def set_alarm(self, at: int, what: str = "") -> None:
        self.store.set_timer(Due(at, self.key, CLOCK + what))

    def delete_alarm(self, at: int, what: str = "") -> None:
        self.store.delete_timer(Due(at, self.key, CLOCK + what))

    def split(self, name: str) -> Any:
        """Return this subtask's split list ``name``. A restore divides the items of all subtasks evenly."""
        return self.store.items(name, False)

    def union(self, name: str) -> Any:
        """Return this subtask's union list ``name``. A restore gives every subtask the items of all subtasks."""
        return self.store.items(name, True)

    def shared(self, name: str) -> Any:
        """Return the broadcast state ``name``. Only ``on_broadcast`` can modify it."""
        return self.store.shared(name, self.is_broadcast)


@dataclass
class Function(Operator):
    """The base class of process functions: operators that keep their state in a ``StateStore``."""

    broadcast_side: ClassVar[int] = -1
    """The index of the broadcast input, or -1 if there is none."""
    store: Any = None

    def on_element(self, here: Here, value: Any) -> None:
        raise NotImplementedError

    def on_broadcast(self, here: Here, value: Any) -> None: ...

    def on_due(self, here: Here, what: str) -> None: ...

    def on_restored(self, here: Here) -> None: ...

    # -- The Operator interface -----------------------------------------------------------------------

    def open(self, context: Any) -> None:
        state = importlib.import_module("labs.lab5_streaming.state")
        self.store = state.StateStore(context.timers, context.alarms)

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        side = self.side_of(context, edge)
        here = Here(context, self.store, side=side, is_broadcast=side == self.broadcast_side)
        for key, time, value in zip(records.keys, records.times, records.values, strict=True):
            at = replace(here, key=key, time=time)
            try:
                if here.is_broadcast:
                    self.on_broadcast(at, value)
                else:
                    self.on_element(at, value)
            except Exception as error:
                if not self.divert_poison_record(context, key, time, value, error):
                    raise

    def side_of(self, context: Any, edge: int) -> int:
        """Return the index of ``edge`` among the function's inputs, which are in the order of the job's edges."""
        return [end.edge for end in context.task.config.inputs].index(edge)

    def on_timer(self, context: Any, due: Due) -> None:
        self.store.fired(due)
        here = Here(context, self.store, due.key, due.time)
        self.on_due(here, due.namespace.removeprefix(CLOCK))

    def snapshot(self, context: Any) -> Any:
        return plain(_with_values(self.store.snapshot(), to_plain))

    def restore(self, context: Any, kept: Any) -> None:
        self.store.restore(_with_values(msgspec.convert(kept, Saved), from_plain))
        self.on_restored(Here(context, self.store))
