"""Default English phrases for events, used in failure reports unless a lab provides its own.

A phrase has no subject, so several can share one: "s1 *receives Ping from s2* and *sends Pong to s2*".
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from msgspec import Struct

from distlab.trace.contents import unpacked
from distlab.trace.event import Event, Kind
from distlab.trace.labels import known_fault, plain, written

LONG_FIELD = 48
"""A field whose value is longer than this is summarized. The page of the run shows it in full."""
RECORD = 4
"""A tuple with at most this many items of mixed types is one record, so all of them are shown."""


def summarized(value: Any, keep: Collection[str] | None = None) -> str:
    """Format a message, timer or operation with its class name and its non-default fields.

    A long collection is only counted, unless ``keep`` is given. Then it shows the items that contain most of
    these strings, or else its last item.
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


def _field(value: Any, keep: Collection[str] | None) -> str:
    value = unpacked(value)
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
        case tuple() if len(value) <= RECORD and len({*map(type, value)}) > 1:
            return f"({', '.join(_field(item, keep) for item in value)})"
        case tuple() | list() | dict() | set() | frozenset():
            return f"<{counted(len(value), 'item')}>" if keep is None else _excerpt(value, keep)
    return text


def _excerpt(value: Collection[Any], keep: Collection[str]) -> str:
    is_map = isinstance(value, dict)
    items = [*value.items()] if isinstance(value, dict) else [*value]
    if isinstance(value, set | frozenset):
        items.sort(key=written)
    matches = [sum(repr(each) in text for each in keep) for text in map(written, items)]
    best = sorted(range(len(items)), key=lambda place: -matches[place])[:2]
    places = sorted(place for place in best if matches[place] or len(items) <= 2)
    shown = [
        ": ".join(_field(each, keep) for each in (items[place] if is_map else [items[place]]))
        for place in places or [-1]
    ]
    if len(shown) == len(items):
        return ("{{{}}}" if is_map else "[{}]").format(", ".join(shown))
    return f"<{counted(len(items), 'item')}, {'with' if places else 'ending with'} {listed(shown)}>"


def counted(count: int, what: str) -> str:
    """Format a count with its noun, such as ``1 promise``, ``2 batches`` or ``1,000 runs``."""
    ending = "es" if what.endswith(("s", "x", "ch", "sh")) else "s"
    return f"{count:,} {what}{ending * (count != 1)}"


def listed(words: list[str]) -> str:
    """Join words as ``a``, ``a and b`` or ``a, b and c``."""
    return " and ".join(filter(None, (", ".join(words[:-1]), *words[-1:])))


def a_few(words: list[str], most: int = 3) -> str:
    """Join the first words and count the others, as in ``a, b, c and 17 more``."""
    others = [f"{len(words) - most:,} more"] if words[most:] else []
    return listed([*words[:most], *others])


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
            outcome = summarized(event.outcome)
            return f"finishes its operation with {'Ok(None)' if outcome == 'Ok' else outcome}"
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
        case "change":  # this and the following verbs occur only in a program's run
            return f"writes {path!r}"
        case "mkdir":
            return f"creates the directory {path!r}"
        case "move":
            return f"renames a directory to {path!r}"
    return f"writes {counted(size, 'byte')} to {path!r}"


def fault_sentence(action: Any, message: str = "a message") -> str:
    """Describe a fault in a sentence. For a message fault, ``message`` names the affected message."""
    return known_fault(plain(action), message) or summarized(action)
