"""The base class of operators, their context, and a few common operators. This file is provided.

An operator is a dataclass whose fields hold its arguments and its state. It emits records through a *context*,
which the task passes to each of these methods:

* ``open`` is called once, before any other method.
* ``on_records`` is called for each batch. By default, it calls ``on_record`` for each record.
* ``on_watermark`` is called when event time advances (part 5B).
* ``on_timer`` is called when one of the operator's timers fires (part 5B; see ``eventtime.py``).
* ``on_end`` is called when all inputs have ended.
* ``snapshot`` returns the operator's state as plain values, such as numbers, lists and dicts (parts 5C and 5D).
* ``restore`` is called after ``open`` in a restarted task, with the result of an earlier ``snapshot``.
* ``on_complete`` is called when a checkpoint has completed (parts 5D and 5E).
* ``poll`` is called only on sources. It emits the available records and returns the time until the next poll.

When a task restarts, the operator loses any state that ``snapshot`` did not save. An operator whose fields have
changed is therefore refused at a restart, unless it defines ``snapshot``.
"""

from __future__ import annotations

import importlib
from collections.abc import Iterable
from dataclasses import dataclass, field, is_dataclass
from typing import Any, ClassVar, Protocol

from distlab.core import Address, DistlabError, Message, Node
from labs.lab5_streaming.stream import Ended, Key, Read, Records, Written, records_of

UNSAVED = "$unsaved"
"""The key under which the default snapshot lists the fields that a restart would lose."""


class CannotRestore(Exception):
    """Raised instead of continuing a job without a part of its state."""


class Context(Protocol):
    """The interface through which an operator uses its task."""

    @property
    def subtask(self) -> int: ...
    @property
    def parallelism(self) -> int: ...
    @property
    def sender(self) -> Address:
        """The task that sent the current batch."""
        ...

    def emit(self, records: Records, tag: str = "") -> None:
        """Send records on every outgoing edge whose tag is ``tag``. A nonempty tag names a side output."""
        ...

    def tell(self, message: Message) -> None:
        """Send a message to the console, the node that represents the outside world."""
        ...

    def now(self) -> int:
        """Return the wall-clock time (processing time), in microseconds."""
        ...


@dataclass
class Operator:
    """The base class of all operators. By default, it forwards every record unchanged."""

    pace: int = 0
    """The simulated time that the operator needs for one batch, in microseconds."""
    poison: str = field(default="", kw_only=True)
    """The side output for records on which ``on_record`` raises. If it is empty, such a record stops the job."""

    ends_event_time: ClassVar[bool] = False
    """Whether this source has a last watermark: one of its own, or that of ``context.watch``."""

    def open(self, context: Context) -> None: ...

    def on_records(self, context: Context, records: Records, edge: int) -> None:
        for key, time, value in zip(records.keys, records.times, records.values, strict=True):
            try:
                self.on_record(context, key, time, value)
            except Exception as error:
                if not self.divert_poison_record(context, key, time, value, error):
                    raise

    def divert_poison_record(
        self, context: Context, key: Key, time: int, value: Any, error: Exception
    ) -> bool:
        """Send a record that caused ``error`` to the side output ``poison``, and return whether that was done.

        Anything that the function emitted or stored before the error remains in effect. If the operator has no
        such side output, the method adds a note that identifies the record to ``error``.
        """
        if isinstance(
            error, DistlabError | NotImplementedError
        ):  # a bug in the program, not a bad record
            return False
        if not self.poison:
            error.add_note(f"(at the record key={key!r}, time={time}, value={value!r})")
            return False
        context.emit(records_of([(key, time, [value, repr(error)])]), self.poison)
        return True

    def on_record(self, context: Context, key: Key, time: int, value: Any) -> None:
        context.emit(records_of([(key, time, value)]))

    def on_watermark(self, context: Context, time: int) -> None: ...

    def on_timer(self, context: Any, due: Any) -> None: ...

    def on_end(self, context: Context) -> None: ...

    def snapshot(self, context: Any) -> Any:
        at_start = vars(self).get(UNSAVED)
        if at_start is None:
            return None
        changed = [name for name, text in _as_text(self).items() if text != at_start.get(name)]
        return {UNSAVED: changed} if changed else None

    def restore(self, context: Any, kept: Any) -> None:
        name = type(self).__name__
        if isinstance(kept, dict) and UNSAVED in kept:
            raise CannotRestore(
                f"{name} cannot continue from a checkpoint or savepoint, because no snapshot has its fields "
                f"{', '.join(kept[UNSAVED])}. Define snapshot and restore; if the fields may be lost, return None."
            )

    def has_default_snapshot(self) -> bool:
        return type(self).snapshot is Operator.snapshot and type(self).restore is Operator.restore

    def watch_for_unsaved_fields(self) -> None:
        """Remember the fields as they are after ``open``, if nothing saves them."""
        if self.has_default_snapshot():
            vars(self)[UNSAVED] = _as_text(self)

    def on_complete(self, context: Any, checkpoint: int) -> None: ...

    def poll(self, context: Context) -> int | None:
        """Emit the next records. Return the microseconds until the next call, or None at the end of the input."""
        raise NotImplementedError


def _as_text(operator: Operator) -> dict[str, str]:
    fields = vars(operator).items()
    return {name: repr(_contents(value, set())) for name, value in fields if name != UNSAVED}


def _contents(value: Any, seen: set[int]) -> Any:
    """Return the value with the fields of those objects whose ``repr`` shows only their address."""
    if isinstance(value, (int, float, str, bytes)):
        return value
    if id(value) in seen or isinstance(
        value, Node
    ):  # an operator may keep its context, and so its task
        return None
    seen.add(id(value))
    if isinstance(value, dict):
        return [(key, _contents(item, seen)) for key, item in value.items()]
    if isinstance(value, (list, tuple)):
        return [_contents(item, seen) for item in value]
    if hasattr(value, "__dict__") and (
        is_dataclass(value) or repr(value) == object.__repr__(value)
    ):
        return _contents(vars(value), seen)
    return value


@dataclass
class Rows(Operator):
    """A source that emits fixed rows in batches of ``size``. ``shares[i]`` holds the rows of subtask i."""

    shares: Iterable[Any] = ()
    size: int = 1
    at: int = 0
    """The offset of the next row to emit."""

    def poll(self, context: Context) -> int | None:
        rows = list(self.shares)[context.subtask]
        batch = records_of([tuple(row) for row in rows[self.at : self.at + self.size]])
        if not batch:
            return None
        self.at += self.size
        context.tell(Read(batch))
        context.emit(batch)
        return self.pace

    def snapshot(self, context: Any) -> Any:
        # After a savepoint, the next incarnation of the job has its own rows.
        return None if getattr(context.task, "has_saved", False) else self.at

    def restore(self, context: Any, kept: Any) -> None:
        self.at = kept or self.at


@dataclass
class Stamp(Operator):
    """Appends its subtask index to each value, which is a tuple, so that the value records the path that it took."""

    def on_records(self, context: Context, records: Records, edge: int) -> None:
        mark = context.subtask
        values = tuple([(*value, mark) for value in records.values])
        context.emit(Records(records.keys, records.times, values))


@dataclass
class Parse(Operator):
    """Parses each value as an integer. An invalid value raises an error, which is handled as ``poison`` specifies."""

    def on_record(self, context: Context, key: Key, time: int, value: Any) -> None:
        context.emit(records_of([(key, time, int(value))]))


@dataclass
class Hoard(Operator):
    """Buffers all input batches and emits them when the input ends, as a sorting operator would."""

    kept: list[Records] = field(default_factory=list)

    def on_records(self, context: Context, records: Records, edge: int) -> None:
        values = tuple([(*value, context.subtask) for value in records.values])
        self.kept.append(Records(records.keys, records.times, values))

    def on_end(self, context: Context) -> None:
        for records in self.kept:
            context.emit(records)

    def snapshot(self, context: Any) -> Any:
        return [[records.keys, records.times, records.values] for records in self.kept]

    def restore(self, context: Any, kept: Any) -> None:
        self.kept = [Records(*map(tuple, columns)) for columns in kept or ()]


@dataclass
class Sink(Operator):
    """A sink that reports every batch to the console."""

    def on_records(self, context: Context, records: Records, edge: int) -> None:
        context.tell(Written(records, edge, context.sender))

    def on_end(self, context: Context) -> None:
        context.tell(Ended())


def build(operator: str, arguments: dict[str, Any]) -> Operator:
    """Create the operator named ``module:Class`` with ``arguments``. Raises ``LookupError`` if the class is missing.

    A module name without dots refers to a module of this lab.
    """
    module_name, _, name = operator.partition(":")
    path = module_name if "." in module_name else f"labs.lab5_streaming.{module_name}"
    module = importlib.import_module(path)
    made = getattr(module, name, None)
    if made is None:
        raise LookupError(f"there is no operator {name} in {module_name}.py")
    built = made(**arguments)
    assert isinstance(built, Operator)
    return built
