"""Lists what never varies among the inputs that a part's code receives in one grading.

    python -m tools.unvaried_inputs 2D2 [--all]

Runs that reach every branch still miss a bug that needs a repeated value, a large record or another order. This
tool records the arguments of each call into the part's modules, field by field, and reports the fields that are

- *constant*;
- *small*: a size or a number that stays below its bound in :data:`SMALL`;
- *unrepeated*: no object received the same value in two records that differ otherwise;
- *ordered*: no object received a smaller number after a larger one.

Many such fields are fixed by the handout. Widen the generator for the others.
"""

from __future__ import annotations

import dataclasses
import sys
from collections import defaultdict
from collections.abc import Mapping, Sized
from enum import Enum
from itertools import islice
from types import FrameType
from typing import Any

import click
from msgspec import Struct

from distlab.core import Node
from distlab.grade.limits.cpu_limit import processor_time
from distlab.grade.project.layout import NoSuchThing, find_lab_name, lab_of
from distlab.grade.solution import load_definition, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.processes.runner import parts_of

SMALL = {"": 100, "items": 10, "characters": 100, "bytes": 2**16}
"""By unit, the values below which a limit in the student's code would go unnoticed."""

_UNITS = {str: "characters", bytes: "bytes"} | dict.fromkeys(
    (list, tuple, set, frozenset, dict), "items"
)
_DEPTH = 6
_ITEMS = 8
"""The number of items of a collection that are recorded."""
_RECEIVERS = 64
"""The number of recent objects whose inputs are remembered. It exceeds the size of any cluster."""

_Scalar = int | float | str | bytes | Enum | None


class Field:
    """The values that one field has had."""

    def __init__(self) -> None:
        self.count = 0
        self.values: set[_Scalar] = set()
        """The first few different values."""
        self.range: tuple[float, float] | None = None
        self.can_repeat = False
        """Whether an object has received the field in two different records."""
        self.has_siblings = True
        """Whether its record has other fields. If not, an equal value means an equal record."""
        self.has_repeated = False
        self.has_fallen = False

    def note(self, value: _Scalar) -> None:
        self.count += 1
        if len(self.values) < _ITEMS:
            self.values.add(value)
        if isinstance(value, int | float) and not isinstance(value, bool):
            least, most = self.range or (value, value)
            self.range = min(least, value), max(most, value)

    def findings(self, unit: str) -> list[str]:
        if len(self.values) == 1:
            return ["constant"]
        found = []
        if self.range and self.range[1] < SMALL.get(unit, 0):
            found.append("small")
        if self.can_repeat and self.has_siblings and not self.has_repeated:
            found.append("unrepeated")
        if self.can_repeat and self.range and not unit and not self.has_fallen:
            found.append("ordered")
        return found

    def summary(self) -> str:
        if self.range and len(self.values) > 2:
            return f"{self.range[0]:,} to {self.range[1]:,}"
        return ", ".join(sorted(repr(value)[:24] for value in self.values)[:4])


class _Memory:
    """What one object has received."""

    def __init__(self) -> None:
        self.records: dict[tuple[str, _Scalar], int] = {}
        """The hash of the first record in which each field had each value."""
        self.first: dict[str, int] = {}
        """The hash of the first record that had each field."""
        self.latest: dict[str, float] = {}


class Inputs:
    """The fields of all recorded inputs, by a name such as ``Append.entries items``."""

    def __init__(self) -> None:
        self.fields: defaultdict[str, Field] = defaultdict(Field)
        self._memories: dict[int, tuple[object, _Memory]] = {}

    def note(self, receiver: object, name: str, value: object) -> None:
        """Record that a node, another object or a plain function has received this argument."""
        # The entry keeps the receiver alive, so that no other object gets its ID.
        entry = self._memories.pop(id(receiver), None) or (receiver, _Memory())
        self._memories[id(receiver)] = entry
        if len(self._memories) > _RECEIVERS:
            del self._memories[next(iter(self._memories))]
        self._walk(entry[1], name, value, None, _DEPTH)

    def _walk(
        self, memory: _Memory, name: str, value: object, record: int | None, depth: int
    ) -> None:
        if isinstance(value, Sized) and type(value) in _UNITS:
            self.fields[f"{name} {_UNITS[type(value)]}"].note(len(value))
        if isinstance(value, _Scalar):
            self._scalar(memory, name, value, record)
        elif not depth:
            return
        elif names := _field_names(type(value)):
            kind = type(value).__name__
            self.fields[f"{name} type"].note(kind)
            whole = hash(repr(value))
            for field in names:
                self._walk(memory, f"{kind}.{field}", getattr(value, field), whole, depth - 1)
                self.fields[f"{kind}.{field}"].has_siblings = len(names) > 1
        elif isinstance(value, list | tuple | set | frozenset | Mapping):
            items = value.values() if isinstance(value, Mapping) else value
            for item in islice(items, _ITEMS):
                self._walk(memory, f"{name}[]", item, record, depth - 1)

    def _scalar(self, memory: _Memory, name: str, value: _Scalar, record: int | None) -> None:
        field = self.fields[name]
        field.note(value)
        if record is not None and not field.has_repeated and value is not None:
            field.can_repeat |= memory.first.setdefault(name, record) != record
            field.has_repeated = memory.records.setdefault((name, value), record) != record
        if isinstance(value, int | float):
            field.has_fallen |= value < memory.latest.get(name, value)
            memory.latest[name] = value

    def lines(self, *, shows_all: bool = False) -> list[str]:
        lines = []
        for name, field in sorted(self.fields.items()):
            if not field.count:
                continue
            found = field.findings(unit=name.partition(" ")[2])
            # The declaration of a field usually allows only one type.
            if shows_all or (found and not name.endswith(" type")):
                lines.append(
                    f"{name:46} {', '.join(found):26} {field.count:>8,}  {field.summary()}"
                )
        return lines


def _field_names(kind: Any) -> tuple[str, ...]:
    """Return the fields of a message or another immutable record. Mutable objects are state, not input."""
    if issubclass(kind, Struct):
        return kind.__struct_fields__ if kind.__struct_config__.frozen else ()
    if dataclasses.is_dataclass(kind) and vars(kind)["__dataclass_params__"].frozen:
        return tuple(field.name for field in dataclasses.fields(kind))
    return tuple(getattr(kind, "_fields", ()))


def inputs_of(name: str) -> Inputs:
    """Grade our solution of a part such as ``2D2``, and return the inputs of its modules."""
    lab = load_definition(find_lab_name(lab_of(name)))
    part, *others = parts_of(lab, name)
    if others:
        raise NoSuchThing("part", name, [lab.name_of(each) for each in (part, *others)])
    solution = load_solution(lab, part, "reference")
    files = {str(solution.source_of(module)) for module in part.modules}
    inputs = Inputs()

    def on_call(frame: FrameType, event: str, argument: Any) -> None:
        code, caller = frame.f_code, frame.f_back
        if code.co_filename not in files or caller is None or caller.f_code.co_filename in files:
            return
        arguments = {
            name: frame.f_locals.get(name) for name in code.co_varnames[: code.co_argcount]
        }
        receiver = arguments.pop("self", code)
        if isinstance(receiver, Node) and code.co_name == "on_start":
            arguments["config"] = receiver.config
        for parameter, value in arguments.items():
            if code.co_name.startswith("on_") and isinstance(value, str):  # the sender's address
                continue
            inputs.note(receiver, f"{code.co_name}({parameter})", value)

    processor_time.share = 20  # recording slows the runs down
    sys.settrace(on_call)
    try:
        Grading(lab, part, solution, keep=False).grade()
    finally:
        sys.settrace(None)
    return inputs


@click.command()
@click.argument("part")
@click.option("--all", "shows_all", is_flag=True, help="also list the fields that vary")
def main(part: str, shows_all: bool) -> None:
    """List the fields that hardly vary among the inputs of PART, such as 2D2."""
    try:
        inputs = inputs_of(part)
    except NoSuchThing as error:
        raise click.UsageError(str(error)) from None
    click.echo("\n".join(inputs.lines(shows_all=shows_all)))


if __name__ == "__main__":
    main()
