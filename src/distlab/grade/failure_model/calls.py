"""The calls that a failure model allows at any moment, and the arguments that must be new in each of them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import count
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from distlab.grade.scenario import Call


class Calls(Struct, frozen=True):
    """Operations that may be added to a scenario or removed from it, at any node that handles them."""

    operations: str
    """The names of their classes, separated by spaces."""
    fresh: str = ""
    """The arguments whose values no two of these calls may share, separated by spaces.

    ``spec.name`` is a field of the argument ``spec``. In a list, each item must be new.
    """
    may_repeat: bool = False
    """Whether calls may share those values after all. New values then only make a run easier to read."""

    def includes(self, call: Call) -> bool:
        return call.operation in self.operations.split()

    def repeated(self, calls: Sequence[Call]) -> str | None:
        """Return a sentence about a value that two of the calls share, or None if there is none."""
        seen: set[str] = set()
        for call in () if self.may_repeat else filter(self.includes, calls):
            for path, value in self._names(call):
                if repr(value) in seen:
                    return f"Each {call.operation} needs a new {path}, but {value!r} is used twice."
                seen.add(repr(value))
        return None

    def renamed(self, call: Call, others: Sequence[Call]) -> Call:
        """Return the call with values that none of the others uses."""
        used = [value for other in others for _, value in self._names(other)]
        numbers = count(max((value for value in used if isinstance(value, int)), default=0) + 1)
        words = (word for n in count(1) if (word := f"new{n}") not in used)

        def fresh(value: Any, path: list[str]) -> Any:
            if isinstance(value, (list, tuple)):
                return [fresh(item, path) for item in value]
            if not path:
                return next(numbers if isinstance(value, int) else words)
            if path[0] not in value:
                return value
            return {**value, path[0]: fresh(value[path[0]], path[1:])}

        arguments = call.arguments
        for path in self.fresh.split():
            arguments = fresh(arguments, path.split("."))
        return replace(call, arguments=arguments)

    def _names(self, call: Call) -> Iterator[tuple[str, Any]]:
        for path in self.fresh.split():
            yield from ((path, value) for value in _values(call.arguments, path.split(".")))


def _values(value: Any, path: list[str]) -> Iterator[Any]:
    if isinstance(value, (list, tuple)):
        for item in value:
            yield from _values(item, path)
    elif not path:
        yield value
    elif isinstance(value, dict) and path[0] in value:
        yield from _values(value[path[0]], path[1:])
