"""Reads and writes histories in Jepsen's format, as EDN or as JSON lines with the same fields.

Each event is a map, such as ``{:process 0, :type :invoke, :f :write, :value 3, :time 12345}``. Events appear one
per line or in a single list. A process has at most one pending operation. It completes with ``:ok`` if it took
effect, ``:fail`` if it definitely did not, and ``:info`` if the outcome is unknown. Checkers use only the order
of the events; the times (in nanoseconds) are optional and are used for diagrams. Events of the nemesis, Jepsen's
fault injector, are ignored.

The extra field ``:seen`` holds results for which Jepsen has no field. These are the value that a compare-and-set
or fetch-and-add found, whether an element was present, and ``false`` for a refused lock. ``:key`` names the
object. Jepsen's ``[key value]`` pairs for independent keys are also supported.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

import msgspec
from msgspec import Struct

from distlab.check.edn import (
    DEEPEST,
    BadHistory,
    Keyword,
    Unreadable,
    read_edn,
    require_readable,
    write_edn,
)
from distlab.check.history import Entry
from distlab.core.values import Fail, Info, Ok, Outcome

TYPES = ("invoke", "ok", "fail", "info")
NEMESIS = "nemesis"
TXN = "txn"
"""The operation name of a transaction in a history file."""
STEPS = ("r", "read", "w", "write", "append")
"""The names of a transaction's steps in a history file."""
_TOO_DEEP = f"nested more than {DEEPEST} deep"


class Recorded(Struct):
    """One operation of a history file, with its invocation and completion, before translation to a model's
    operation.
    """

    process: Any
    f: str
    value: Any
    began: int
    """The time of the invocation, in microseconds from the start of the history."""
    line: int
    fields: dict[str, Any]
    """The fields of the invocation, overwritten by those of the completion."""
    position: int
    """The position of the invocation among the file's events, counting from 1."""
    type: str = ""
    """``ok``, ``fail``, ``info``, or empty if it never completed."""
    answer: Any = None
    """The value of its completion."""
    ended: int | None = None
    completed_at: int = 0
    """The position of the completion among the file's events."""


def read_recorded(text: str, *, form: str = "") -> list[Recorded]:
    """Parse a history file and return its operations in order of invocation.

    ``form`` is ``edn``, ``json``, or empty to detect the format. Raise :class:`~distlab.check.edn.BadHistory`,
    with the line number, if the history is malformed.
    """
    found: list[Recorded] = []
    running: dict[Any, Recorded] = {}
    alone: list[Recorded] = []
    """The transactions that were recorded without a process or an invocation."""
    now, position = 0, 0
    text = text.removeprefix("\ufeff")
    events = _json_events(text) if (form or _form_of(text)) == "json" else _edn_events(text)
    for line, event in events:
        position += 1
        kind, process, f = event.get("type"), event.get("process"), event.get("f")
        if kind not in TYPES:
            raise BadHistory(
                line, f"an event's type is invoke, ok, fail or info, not {_shown(kind)}"
            )
        if f is None and is_transaction(event.get("value")):
            f = TXN
        if process is None and f == TXN and kind != "invoke":
            one = Recorded(
                f"#{position}", f, event.get("value"), 0, line, event, position, str(kind)
            )
            alone.append(one)
            found.append(one)
            continue
        if process is None or isinstance(process, float | bool):
            raise BadHistory(line, f"an event needs a process, not {_shown(process)}")
        if process == NEMESIS:
            continue
        if not isinstance(f, str):
            raise BadHistory(line, f"an event's f is a name, not {_shown(f)}")
        now = max(now, _time(event.get("time"), line, position))
        if kind == "invoke":
            if process in running:
                earlier = running[process]
                raise BadHistory(
                    line,
                    f"process {process} invokes {f} while its {earlier.f} of line {earlier.line} is open",
                )
            one = Recorded(process, str(f), event.get("value"), now, line, event, position)
            running[process] = one
            found.append(one)
            continue
        invoked = running.pop(process, None)
        if invoked is None:
            raise BadHistory(line, f"process {process} completes {f}, which it did not invoke")
        if invoked.f != f:
            raise BadHistory(
                line,
                f"process {process} completes {f}; it invoked {invoked.f} on line {invoked.line}",
            )
        invoked.type, invoked.answer = str(kind), event.get("value")
        invoked.ended, invoked.completed_at = now, position
        invoked.fields = {**invoked.fields, **event}
    for one in alone:  # their timing is unknown, so treat them as concurrent with all others
        one.position, one.ended, one.completed_at = 1, now, position
    return found


def is_transaction(value: Any) -> bool:
    """Return whether ``value`` is a list of transaction steps."""
    return isinstance(value, tuple) and all(
        isinstance(step, tuple) and bool(step) and step[0] in STEPS for step in value
    )


def outcome_of(recorded: Recorded, answer: Any) -> Outcome | None:
    """Return the outcome of a recorded operation, using ``answer`` as the result if it succeeded."""
    match recorded.type:
        case "ok":
            return Ok(answer)
        case "fail":
            return Fail(_reason(recorded))
        case "info":
            return Info(_reason(recorded))
    return None


def entry_of(ticket: int, recorded: Recorded, operation: Any, answer: Any) -> Entry:
    """Return the history entry for a recorded operation. Its event IDs are the events' positions in the file."""
    return Entry(
        ticket,
        str(recorded.process),
        operation,
        recorded.began,
        recorded.position,
        outcome_of(recorded, answer),
        recorded.ended,
        recorded.completed_at,
    )


def _reason(recorded: Recorded) -> str:
    error = recorded.fields.get("error")
    return "" if error is None else str(error)


def _time(time: Any, line: int, position: int) -> int:
    if time is None:
        return position
    if isinstance(time, bool) or not isinstance(time, int) or not 0 <= time < 1 << 63:
        raise BadHistory(line, f"a time is a whole number of nanoseconds, not {_shown(time)}")
    return time // 1000


def _shown(value: Any) -> str:
    text = repr(value)
    return text if len(text) <= 40 else text[:39] + "…"


# ---------------------------------------------------------------- EDN and JSON input


def _form_of(text: str) -> str:
    """Detect the format from the first characters: JSON puts field names in quotes, and EDN does not."""
    head = text.lstrip().removeprefix("[").lstrip()[:200]
    return "json" if head[:1] == "{" and head[1:].lstrip()[:1] == '"' else "edn"


def _edn_events(text: str) -> Iterator[tuple[int, dict[str, Any]]]:
    for line, form in read_edn(text, is_lenient=True):
        # A file contains either a sequence of maps or one vector of maps.
        for event in form if isinstance(form, tuple) else (form,):
            if isinstance(event, Unreadable):
                raise event.error
            if not isinstance(event, dict):
                raise BadHistory(line, f"an event is a map, not {_shown(event)}")
            require_readable(tuple(map(event.get, _needed(event))))
            yield getattr(event, "line", line), event


def _needed(event: dict[str, Any]) -> tuple[str, ...]:
    """Return the fields whose exact values a checker may need. An error, for example, is only displayed."""
    if event.get("process") == NEMESIS:
        return ()
    return ("type", "process", "f", "time", "value", "key", "seen")


def _json_events(text: str) -> Iterator[tuple[int, dict[str, Any]]]:
    decode = msgspec.json.Decoder().decode
    for line, row in _json_rows(text):
        try:
            event = decode(row)
        except RecursionError:  # the depth at which this happens depends on the version of Python
            raise BadHistory(line, _TOO_DEEP) from None
        except msgspec.DecodeError as error:
            raise BadHistory(line, f"cannot read it as JSON: {error}") from None
        if not isinstance(event, dict):
            raise BadHistory(line, f"an event is an object, not {_shown(event)}")
        yield line, {name: _frozen(value, line) for name, value in event.items()}


def _json_rows(text: str) -> Iterator[tuple[int, str | msgspec.Raw]]:
    """Yield each JSON event with its line number, from either one array or one event per line."""
    if not text.lstrip().startswith("["):
        yield from ((n, row) for n, row in enumerate(text.split("\n"), 1) if row.strip())
        return
    whole = text.encode()
    try:
        rows = msgspec.json.decode(whole, type=list[msgspec.Raw])
    except RecursionError:
        raise BadHistory(0, _TOO_DEEP) from None
    except msgspec.DecodeError as error:
        raise BadHistory(0, f"cannot read it as a JSON array: {error}") from None
    line, at = 1, 0
    for row in rows:
        begins = whole.index(bytes(row), at)
        line += whole.count(b"\n", at, begins)
        yield line, row
        at = begins


def _frozen(value: Any, line: int, depth: int = 0) -> Any:
    """Make a JSON value hashable by converting arrays to tuples and objects to sorted tuples of pairs."""
    if depth > DEEPEST:
        raise BadHistory(line, _TOO_DEEP)
    if isinstance(value, list):
        return tuple(_frozen(item, line, depth + 1) for item in value)
    if isinstance(value, dict):
        return tuple(sorted((name, _frozen(item, line, depth + 1)) for name, item in value.items()))
    return value


# ---------------------------------------------------------------- writing


def write_events(events: Iterable[dict[str, Any]], form: str) -> str:
    """Format events as one line each, in ``edn`` or ``json``."""
    if form == "json":
        encode = msgspec.json.encode
        return "".join(encode(event).decode() + "\n" for event in events)
    return "".join(write_edn(_keywords(event)) + "\n" for event in events)


def _keywords(event: dict[str, Any]) -> dict[Any, Any]:
    named = {Keyword(name): value for name, value in event.items()}
    for name in ("type", "f"):
        named[Keyword(name)] = Keyword(event[name])
    return named
