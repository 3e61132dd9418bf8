"""Default English phrases for events, used in failure reports unless a lab provides its own.

A phrase has no subject, so several can share one: "s1 *receives Ping from s2* and *sends Pong to s2*".
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from msgspec import Struct

from distlab.trace.event import Event, Kind
from distlab.trace.labels import known_fault, plain, written

LONG_FIELD = 48
"""A field whose value is longer than this is summarized. The page of the run shows it in full."""


def summarized(value: Any, keep: Collection[str] = ()) -> str:
    """Format a message, timer or operation with its class name and its non-default fields.

    Of a long collection, only the first items that contain one of the strings ``keep`` are shown.
    """
    if not isinstance(value, Struct):
        return _field(value, keep)
    names = value.__struct_fields__
    defaults = dict(zip(reversed(names), reversed(value.__struct_defaults__), strict=False))
    fields = [
        f"{name}={_field(getattr(value, name), keep)}"
        for name in names
        if name not in defaults or getattr(value, name) != defaults[name]
    ]
    return type(value).__name__ + (f"({', '.join(fields)})" if fields else "")


def _field(value: Any, keep: Collection[str]) -> str:
    text = summarized(value, keep) if isinstance(value, Struct) else written(value)
    if len(text) <= LONG_FIELD:
        return text
    match value:
        case bytes() | bytearray():
            return f"<{len(value)} bytes>"
        case str():
            return f"<{len(value)} characters>"
        case tuple() if names := getattr(value, "_fields", None):
            fields = (
                f"{name}={_field(item, keep)}" for name, item in zip(names, value, strict=True)
            )
            return f"{type(value).__name__}({', '.join(fields)})"
        case tuple() | list() if len(value) == 1:
            return f"[{_field(value[0], keep)}]"
        case tuple() | list() | dict() | set() | frozenset():
            items = value.items() if isinstance(value, dict) else value
            if isinstance(value, set | frozenset):
                items = sorted(value, key=written)
            kept = [item for item in items if any(repr(each) in written(item) for each in keep)]
            shown = [_field(item, keep) for item in kept[:2]]
            if len(shown) == len(value):
                return f"[{', '.join(shown)}]"
            return f"<{counted(len(value), 'item')}{', with ' * bool(shown)}{listed(shown)}>"
    return text


def counted(count: int, what: str) -> str:
    """Format a count with its noun, such as ``1 promise``, ``2 batches`` or ``1,000 runs``."""
    ending = "es" if what.endswith(("s", "x", "ch", "sh")) else "s"
    return f"{count:,} {what}{ending * (count != 1)}"


def listed(words: list[str]) -> str:
    """Join words as ``a``, ``a and b`` or ``a, b and c``."""
    return " and ".join(filter(None, (", ".join(words[:-1]), *words[-1:])))


def phrase(event: Event) -> str:
    """Return a verb phrase that describes what the event's node does."""
    what = event.what
    match event.kind:
        case Kind.SEND:
            return f"sends {summarized(what)} to {event.peer}"
        case Kind.DELIVER:
            return f"receives {summarized(what)} from {event.peer}"
        case Kind.DROP:
            why = _LOST.get(what[1], what[1])
            return f"never receives {summarized(what[0])} from {event.peer}: {why}"
        case Kind.TIMER:
            return f"handles the timer {summarized(what)}"
        case Kind.CALL:
            return f"begins the operation {summarized(what[1])}"
        case Kind.RETURN:
            return f"finishes its operation with {summarized(what[1])}"
        case Kind.JOB:
            return f"starts the job {summarized(what)}"
        case Kind.JOB_END:
            return f"learns that the job {summarized(what[0])} ended with {summarized(what[1])}"
        case Kind.START:
            return "restarts" if event.incarnation else "starts"
        case Kind.CRASH:
            return "crashes"
        case Kind.STOP:
            return f"stops itself: {what}"
        case Kind.WRITE:
            return _disk_phrase(*what)
        case Kind.SYNC | Kind.SYNCED | Kind.SYNC_FAILED:
            return _SYNC[event.kind].format(listed([repr(path) for path in what]))
        case Kind.STORE:
            result = "" if what[2] else ", which the store refuses"
            return f"calls {what[0]}({what[1]!r}) on the shared store{result}"
        case Kind.CONNECT:
            return f"is connected to {event.peer}"
        case Kind.DISCONNECT:
            return f"loses its connection to {event.peer}"
        case Kind.LOG:
            return f"logs {plain(what)['text']!r}"
    return f"reports its state: {summarized(what)}"


_LOST = {
    "drop": "the network drops it",
    "loss": "the network loses it",
    "partition": "the link is cut",
    "down": "the receiver is down",
    "garbled": "the network corrupts it",
}
_SYNC = {
    Kind.SYNC: "starts to sync {}",
    Kind.SYNCED: "finishes syncing {}",
    Kind.SYNC_FAILED: "fails to sync {}",
}


def _disk_phrase(verb: str, path: str, size: int) -> str:
    match verb:
        case "delete":
            return f"deletes {path!r}"
        case "append":
            return f"appends {counted(size, 'byte')} to {path!r}"
        case "truncate":
            return f"truncates {path!r}"
        case "replace":
            return f"renames a file to {path!r}"
    return f"writes {counted(size, 'byte')} to {path!r}"


def fault_sentence(action: Any, message: str = "a message") -> str:
    """Describe a fault in a sentence. For a message fault, ``message`` names the affected message."""
    return known_fault(plain(action), message) or summarized(action)
