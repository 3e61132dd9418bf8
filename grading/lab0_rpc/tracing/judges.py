"""Judges of part 0C: logs and messages say which request each step belongs to, and log levels are obeyed.

The trace knows the cause of every event: a delivery has its send, an effect its handler. Logs and spans are compared
with that. Solutions are free to name spans as they like, and to put any earlier span of the same request on a message.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from typing import Any

from distlab.check import Verdict, broken, kept
from distlab.core import Level
from distlab.grade.exams import MOMENT
from distlab.grade.lab import Run, Situation
from distlab.trace import Event, Kind
from grading.lab0_rpc.calls.facts import inner, name_of, role
from labs.lab0_rpc.protocol import Answer, Call, LevelSet, SetLevel, Traced

SPAN_TEXTS = {"op": "begins", "net": "received", "timer": "fired"}
"""Subsystem -> text of the line that logs a new span."""
TRACED = ("client", "front", "server")
"""Roles of the nodes that have the layer."""


def _tuned(run: Run) -> bool:
    """A level was changed, so lines may be missing."""
    return any(run.trace.delivered(SetLevel))


def _fields(event: Event) -> dict[str, Any]:
    fields: dict[str, Any] = event.what.fields
    return fields


def _lines_by_handler(run: Run) -> dict[int, list[Event]]:
    """Id of an event -> log lines that its handler wrote."""
    found: dict[int, list[Event]] = defaultdict(list)
    for event in run.trace.of(Kind.LOG):
        found[event.cause].append(event)
    return found


def _for_nobody(run: Run) -> set[int]:
    """Ids of handled events that belong to no request: a start, an operator's message, the timers that follow."""
    found = {event.id for event in (*run.trace.of(Kind.START), *run.trace.delivered(SetLevel))}
    for event in run.trace.of(Kind.TIMER):
        if event.cause in found:
            found.add(event.id)
    return found


def _span_lines(lines: list[Event], subsystem: str) -> list[Event]:
    return [
        e for e in lines if e.what.subsystem == subsystem and e.what.text == SPAN_TEXTS[subsystem]
    ]


# -- OP-S1 ------------------------------------------------------------------------------------------------------------


def logs_tell_the_story(run: Run) -> Verdict:
    """The spans of a request form one tree: each handler that ran has logged one, under a span logged before."""
    if _tuned(run):
        return kept()
    lines = _lines_by_handler(run)
    seen: dict[tuple[str, str], Event] = {}
    """(request, span) -> the line that logged it."""
    names: dict[str, Event] = {}
    """Span -> the line that logged it, whatever its request."""
    roots: set[str] = set()
    """Requests that an operation began."""
    first_sent: dict[int, Event] = {}
    """Id of an event -> the first message that its handler sent."""
    for event in run.trace.sent(Traced):
        first_sent.setdefault(event.cause, event)
    for_nobody = _for_nobody(run)
    for event in run.trace.of(Kind.CALL, Kind.DELIVER, Kind.TIMER):
        if role(run, event.node) not in TRACED:
            continue
        subsystem, parent_on_wire = "timer", None
        if event.kind == Kind.CALL:
            subsystem = "op"
        elif event.kind == Kind.DELIVER:
            subsystem = "net"
            if isinstance(event.what, Traced):
                parent_on_wire = event.what.span
            elif isinstance(event.what, Call | Answer):
                return broken(
                    f"{name_of(event.what)} came to {event.node} without a span",
                    event.id,
                    expected="Traced",
                )
            else:
                continue
        found = _span_lines(lines[event.id], subsystem)
        if not found and event.id in for_nobody:
            continue
        what = f"{event.node} handled {_described(event)}"
        if len(found) != 1:
            return broken(
                f"{what} and logged {len(found)} spans",
                event.id,
                expected="one line",
                got=len(found),
            )
        line = found[0]
        if (sent := first_sent.get(event.id)) is not None and sent.id < line.id:
            return broken(
                f"{what}, and logged the span only when it had done its work",
                event.id,
                sent.id,
                line.id,
                expected="the line first: it says what the following was done for",
                got="a message sent before it",
            )
        try:
            request, span, parent = (_fields(line)[name] for name in ("request", "span", "parent"))
        except KeyError as missing:
            return broken(f"{what} and logged no {missing}", event.id, line.id)
        if span in names:
            return broken(
                f"{what} under a span that was used before: {span!r}",
                names[span].id,
                line.id,
                expected="a new span",
                got=span,
            )
        if event.kind == Kind.CALL:
            if parent or request in roots:
                return broken(
                    f"{what}, a new request, as if it were part of another one",
                    line.id,
                    expected="a request of its own, parent ''",
                    got=_fields(line),
                )
            roots.add(request)
        elif (request, parent) not in seen:
            return broken(
                f"{what} under a parent that request {request!r} does not have",
                line.id,
                expected="a span of the same request, logged before",
                got=_fields(line),
            )
        if parent_on_wire is not None and (request, parent) != (
            parent_on_wire.request,
            parent_on_wire.span,
        ):
            return broken(
                f"{what}, and did not log the span that sent it as the parent",
                line.id,
                expected=parent_on_wire,
                got=_fields(line),
            )
        if event.kind == Kind.TIMER and seen[request, parent].node != event.node:
            return broken(
                f"{what} under a parent that is a span of another node", line.id, got=_fields(line)
            )
        seen[request, span] = names[span] = line
    return kept()


def _described(event: Event) -> str:
    what = event.what
    if event.kind == Kind.CALL:
        return repr(what[1])
    if event.kind == Kind.TIMER:
        return f"the timer {getattr(what, 'timer', what)!r}"
    return name_of(inner(what)) if hasattr(inner(what), "id") else repr(what)


# -- RPC-S6 -----------------------------------------------------------------------------------------------------------


def ids_stay_with_their_work(run: Run) -> Verdict:
    """All messages about one call carry one request, over hops, queues, timers and retries; no other call has it."""
    request_of: dict[Any, tuple[str, Event]] = {}
    call_of: dict[str, tuple[Any, Event]] = {}
    spans: set[tuple[str, str, str]] = {
        (e.node, _fields(e).get("request", ""), _fields(e).get("span", ""))
        for e in run.trace.of(Kind.LOG)
        if "parent" in _fields(e)
    }
    is_logged = not _tuned(run)
    for event in run.trace.sent(Traced, Call, Answer):
        if isinstance(inner(event.what), LevelSet):
            continue  # see the next promise
        if not isinstance(event.what, Traced):
            return broken(
                f"{event.node} sent {name_of(event.what)} for nobody's request",
                event.id,
                expected="Traced",
            )
        span, about = event.what.span, inner(event.what).id
        known, first = request_of.setdefault(about, (span.request, event))
        if known != span.request:
            return broken(
                f"{event.node} sent {name_of(inner(event.what))} under another request than before",
                first.id,
                event.id,
                expected=known,
                got=span.request,
            )
        other, first = call_of.setdefault(span.request, (about, event))
        if other != about:
            return broken(
                f"{event.node} sent {name_of(inner(event.what))} under the request of another call",
                first.id,
                event.id,
                expected="a request of its own",
                got=f"{span.request!r}, which is that of call {other.number} of {other.client}",
            )
        if is_logged and (event.node, span.request, span.span) not in spans:
            return broken(
                f"{event.node} sent {name_of(inner(event.what))} under a span that it never began",
                event.id,
                expected="a span from its own log",
                got=span,
            )
    return kept()


# -- OP-S2 ------------------------------------------------------------------------------------------------------------


def levels_are_obeyed(run: Run) -> Verdict:
    """From a SetLevel on, that node logs lines of that level and above in that subsystem, and no others."""
    lines = _lines_by_handler(run)
    timers_set = Counter(event.cause for event in run.trace.of(Kind.TIMER))
    """Id of an event -> number of timers that its handler set and that fired. (Others were cancelled, or moved.)"""
    sent_by = defaultdict(list)
    for event in run.trace.sent(Traced, LevelSet):
        sent_by[event.cause].append(event)
    cut_short, for_nobody = _cut_short(run), _for_nobody(run)
    levels: dict[tuple[str, str], int] = defaultdict(lambda: Level.INFO)
    changed: dict[tuple[str, str], int] = {}
    for event in run.trace.of(Kind.START, Kind.CALL, Kind.DELIVER, Kind.TIMER):
        node = event.node
        if role(run, node) not in TRACED:
            continue
        if event.kind == Kind.START:
            for subsystem in SPAN_TEXTS:
                levels[node, subsystem] = Level.INFO
                changed.pop((node, subsystem), None)
            continue
        if isinstance(event.what, SetLevel):
            levels[node, event.what.subsystem] = event.what.level
            changed[node, event.what.subsystem] = event.id
            if event.id not in cut_short and _is_unanswered(run, event):
                return broken(
                    f"{node} was told to change a level, and did not say that it had",
                    event.id,
                    expected="LevelSet with the same fields, for nobody's request",
                    got=[e.what for e in sent_by[event.id]],
                )
        wrote = lines[event.id]
        for line in wrote:
            subsystem, level = line.what.subsystem, line.what.level
            if subsystem in SPAN_TEXTS and level < levels[node, subsystem]:
                return broken(
                    f"{node} wrote a line of level {_name(level)} in {subsystem!r}, whose level is "
                    f"{_name(levels[node, subsystem])}",
                    *_since(changed, node, subsystem),
                    line.id,
                    expected="no such line",
                    got=str(line.what),
                )
        sends = None if event.id in cut_short else sent_by[event.id]
        if (verdict := _without_request(node, wrote, sends)).is_broken:
            return verdict
        if event.id in for_nobody:
            continue
        for subsystem, level, text, times in _due(event, sent_by[event.id], timers_set[event.id]):
            if level < levels[node, subsystem]:
                continue
            found = [
                e.what.level for e in wrote if (e.what.subsystem, e.what.text) == (subsystem, text)
            ]
            if found.count(level) < times:
                others = sorted({_name(each) for each in found if each != level})
                return broken(
                    f"{node} handled {_described(event)} and wrote too few lines {text!r} of level "
                    f"{_name(level)} in {subsystem!r}, whose level is {_name(levels[node, subsystem])}",
                    *_since(changed, node, subsystem),
                    event.id,
                    expected=f"{times}",
                    got=f"{found.count(level)}"
                    + (f", and some of level {', '.join(others)}" if others else ""),
                )
    return kept()


def _is_unanswered(run: Run, told: Event) -> bool:
    """No plain LevelSet follows this SetLevel. The level changes at once; the word of it may come later."""
    word = (told.node, told.peer, LevelSet(told.what.subsystem, told.what.level))
    return told.time + MOMENT < run.time and not any(
        e.cause >= told.id and (e.node, e.peer, e.what) == word for e in run.trace.sent(LevelSet)
    )


def _cut_short(run: Run) -> set[int]:
    """Ids of handled events whose messages may have died with their node: messages wait for the disk, logs do not.

    Messages leave in order. So these are the last events that the node handled before it died, from the last one on of
    which a message did leave; and each SetLevel of that life, whose answer may have waited for a timer.
    """
    died = {(e.node, e.incarnation) for e in run.trace.of(Kind.CRASH, Kind.STOP)}
    left: dict[tuple[str, int], int] = {}
    for event in run.trace.of(Kind.SEND):
        who = event.node, event.incarnation
        left[who] = max(event.cause, left.get(who, 0))
    return {
        event.id
        for event in run.trace.of(Kind.CALL, Kind.DELIVER, Kind.TIMER)
        if (who := (event.node, event.incarnation)) in died
        and (event.id >= left.get(who, 0) or isinstance(event.what, SetLevel))
    }


def _without_request(node: str, wrote: list[Event], sends: list[Event] | None) -> Verdict:
    """Lines "sent" and "set" name a request and a span; "sent" those of a message that was sent.

    ``sends`` is None where it is unknown what was sent.
    """
    spans = [
        (e.what.span.request, e.what.span.span) for e in sends or () if isinstance(e.what, Traced)
    ]
    for line in wrote:
        about = (line.what.subsystem, line.what.text)
        said = tuple(_fields(line).get(name) for name in ("request", "span"))
        is_known = None not in said and (sends is None or said in spans)
        if (about == ("net", "sent") and not is_known) or (
            about == ("timer", "set") and None in said
        ):
            return broken(
                f"{node} wrote a line {line.what.text!r} that does not say for whom",
                line.id,
                expected="the request and the span under way",
                got=_fields(line) or "neither",
            )
    return kept()


def _due(event: Event, sends: list[Event], timers: int) -> list[tuple[str, int, str, int]]:
    """(subsystem, level, text, least number) of the lines that a handler must write if their level is on."""
    due = [
        ("net", int(Level.DEBUG), "sent", sum(isinstance(e.what, Traced) for e in sends)),
        ("timer", int(Level.DEBUG), "set", timers),
    ]
    if event.kind == Kind.CALL:
        due.append(("op", int(Level.INFO), "begins", 1))
    elif event.kind == Kind.TIMER:
        due.append(("timer", int(Level.INFO), "fired", 1))
    elif isinstance(event.what, Traced):
        due.append(("net", int(Level.INFO), "received", 1))
    return due


def _name(level: int) -> str:
    return Level(level).name if level in Level.__members__.values() else str(level)


def _since(changed: dict[tuple[str, str], int], node: str, subsystem: str) -> list[int]:
    return [changed[node, subsystem]] if (node, subsystem) in changed else []


# -- situations -------------------------------------------------------------------------------------------------------


def _retried(run: Run) -> bool:
    """A client sent one call twice, from a timer."""
    timers = {e.id for e in run.trace.of(Kind.TIMER) if role(run, e.node) == "client"}
    return any(e.cause in timers for e in run.trace.sent(Traced))


def _gathered(run: Run) -> bool:
    """The front held calls of two requests when a timer fired, whenever the layer lets them leave."""
    held: set[str] = set()
    for event in run.trace.of(Kind.START, Kind.DELIVER, Kind.TIMER):
        if event.node != "front":
            continue
        if event.kind == Kind.TIMER and len(held) > 1:
            return True
        if event.kind != Kind.DELIVER:
            held.clear()
        elif isinstance(event.what, Traced) and isinstance(event.what.message, Call):
            held.add(event.what.span.request)
    return False


def _whole_story(run: Run) -> bool:
    return not _tuned(run) and any(entry.is_ok for entry in run.history)


def _after_a_change(run: Run, lower: bool) -> bool:
    """After a level was lowered, or raised, that node handled an event for which the subsystem has a line."""
    for change in run.trace.delivered(SetLevel):
        if (change.what.level < Level.INFO) == lower and change.what.level != Level.INFO:
            later = (
                e
                for e in run.trace.of(Kind.DELIVER, Kind.TIMER)
                if e.node == change.node and e.id > change.id
            )
            kind = Kind.DELIVER if change.what.subsystem == "net" else Kind.TIMER
            others = {e.kind for e in later if not isinstance(e.what, SetLevel)}
            if len(others) == 2 and kind in others:
                return True
    return False


WHOLE_STORY = Situation("a request went all the way, with every level at INFO", _whole_story)
RETRIED = Situation("a timer tried a request again", _retried)
RETRIED_AT_INFO = Situation(RETRIED.name, lambda run: not _tuned(run) and _retried(run))
GATHERED = Situation("the front passed on two requests at once", _gathered)
LOWERED = Situation(
    "a level was lowered in the midst of things", lambda run: _after_a_change(run, True)
)
RAISED = Situation(
    "a level was raised in the midst of things", lambda run: _after_a_change(run, False)
)
