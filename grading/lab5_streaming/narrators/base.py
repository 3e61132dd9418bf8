"""The base class of the narrators of lab 5."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from typing import Any

from distlab.core import Ok
from distlab.grade.narrator import Narrator, summarized
from distlab.trace import Event, Kind


class ProtocolNarrator(Narrator):
    """Builds captions from :meth:`name` and :meth:`operation`, and searches the trace."""

    def operation(self, operation: Any) -> str:
        """What a client does when it begins this operation."""
        return f"calls {summarized(operation)}"

    def result(self, operation: Any, value: Any) -> str:
        """The value that the operation returned."""
        return summarized(value)

    def phrase(self, event: Event) -> str:
        match event.kind:
            case Kind.SEND:
                return f"sends {self.name(event.what)} to {event.peer}"
            case Kind.DELIVER:
                return f"receives {self.name(event.what)} from {event.peer}"
            case Kind.DROP:
                return f"never receives {self.name(event.what[0])} from {event.peer}"
            case Kind.CALL:
                return self.operation(event.what[1])
            case Kind.RETURN:
                ticket, outcome = event.what
                operation = next(
                    call.what[1] for call in self.run.trace.of(Kind.CALL) if call.what[0] == ticket
                )
                if not isinstance(outcome, Ok):
                    shown = f"{type(outcome).__name__}({outcome.reason!r})"
                else:
                    shown = "Ok" if outcome.value is None else self.result(operation, outcome.value)
                return f"finishes {type(operation).__name__} with {shown}"
            case Kind.TIMER:
                return ""
        return super().phrase(event)

    @property
    def until(self) -> int:
        """The ID of the last event that can have caused the failure."""
        if self.verdict.is_absence or not self.evidence:
            return self.run.trace.events[-1].id
        return self.evidence[-1].id

    def find(
        self,
        kind: str,
        *types: type,
        until: int | None = None,
        node: str = "",
        peer: str = "",
        **fields: Any,
    ) -> list[Event]:
        """The events up to ``until`` of this kind whose ``what`` has one of these types, and these field values."""
        last = self.until if until is None else until
        return [
            event
            for event in self.run.trace.of(kind)
            if event.id <= last
            and (not types or isinstance(event.what, types))
            and node in ("", event.node)
            and peer in ("", event.peer)
            and all(getattr(event.what, name) == value for name, value in fields.items())
        ]


def first_of_each(events: Iterable[Event], key: Callable[[Event], Hashable]) -> list[Event]:
    """The first event for each key, in order. This leaves out retransmissions."""
    found: dict[Hashable, Event] = {}
    for event in events:
        found.setdefault(key(event), event)
    return list(found.values())


def labeled(message: Any, *details: object) -> str:
    """The name of the message's class, followed by those details that are not empty."""
    shown = ", ".join(str(detail) for detail in details if detail)
    return type(message).__name__ + (f" ({shown})" if shown else "")


def shortened(items: list[str], most: int = 4) -> str:
    """The items in brackets; of a long list, the first two and the last."""
    return f"[{', '.join(items if len(items) <= most else [*items[:2], '...', items[-1]])}]"
