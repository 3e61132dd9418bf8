"""Judges of spans, OP-S1 and RPC-S6: logs and messages say which request each step belongs to.

The trace knows the cause of every event: a delivery has its send, an effect its handler. Logs and spans are compared
with that. Solutions are free to name spans as they like, and to put any earlier span of the same request on a message.
"""

from __future__ import annotations

from typing import Any

from distlab.check import Verdict, broken, kept
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from grading.lab0_rpc.calls.facts import inner, name_of, role
from grading.lab0_rpc.tracing.facts import (
    SPAN_TEXTS,
    TRACED,
    described,
    done_for_nobody,
    fields_of,
    is_tuned,
    lines_by_handler,
)
from labs.lab0_rpc.protocol import Answer, Call, LevelSet, Traced

# -- OP-S1 ------------------------------------------------------------------------------------------------------------


def logs_tell_the_story(run: Run) -> Verdict:
    """The spans of a request form one tree: each handler that ran has logged one, under a span logged before."""
    if is_tuned(run):
        return kept()
    lines = lines_by_handler(run)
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
    for_nobody = done_for_nobody(run)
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
                    f"{event.node} received {name_of(event.what)} without a span, because the sender did "
                    "not wrap it in Traced.",
                    event.id,
                    expected="Traced",
                )
            else:
                continue
        found = _span_lines(lines[event.id], subsystem)
        if not found and event.id in for_nobody:
            continue
        what = f"{event.node} handled {described(event)}"
        if len(found) != 1:
            return broken(
                f"{what} and logged {len(found)} spans, but each handler must log exactly one.",
                event.id,
                expected="one line",
                got=len(found),
            )
        line = found[0]
        if (sent := first_sent.get(event.id)) is not None and sent.id < line.id:
            return broken(
                f"While handling {described(event)}, {event.node} sent a message before it logged the "
                "handler's span. It must log the span first.",
                event.id,
                sent.id,
                line.id,
                expected="the span's log line before any message",
                got="a message before the log line",
            )
        try:
            request, span, parent = (
                fields_of(line)[name] for name in ("request", "span", "parent")
            )
        except KeyError as missing:
            return broken(
                f"{what}, but the log line of its span has no {missing} field.", event.id, line.id
            )
        if span in names:
            return broken(
                f"{event.node} reused the span ID {span!r} when it handled {described(event)}. Every span "
                "must have a new ID.",
                names[span].id,
                line.id,
                expected="a new span ID",
                got=span,
            )
        if event.kind == Kind.CALL:
            if parent or request in roots:
                return broken(
                    f"{what}, which starts a new request, but logged a parent span or reused a request ID.",
                    line.id,
                    expected="a new request ID, with parent ''",
                    got=fields_of(line),
                )
            roots.add(request)
        elif (request, parent) not in seen:
            return broken(
                f"{event.node} logged a span with an unknown parent when it handled {described(event)}. "
                f"Request {request!r} has no earlier span with the ID {parent!r}.",
                line.id,
                expected="a parent that was logged earlier for the same request",
                got=fields_of(line),
            )
        if parent_on_wire is not None and (request, parent) != (
            parent_on_wire.request,
            parent_on_wire.span,
        ):
            return broken(
                f"{what}, but did not log the sender's span as the parent.",
                line.id,
                expected=parent_on_wire,
                got=fields_of(line),
            )
        if event.kind == Kind.TIMER and seen[request, parent].node != event.node:
            return broken(
                f"{what} and logged a span of another node as the parent, instead of the span that set "
                "the timer.",
                line.id,
                got=fields_of(line),
            )
        seen[request, span] = names[span] = line
    return kept()


def _span_lines(lines: list[Event], subsystem: str) -> list[Event]:
    return [
        e for e in lines if e.what.subsystem == subsystem and e.what.text == SPAN_TEXTS[subsystem]
    ]


# -- RPC-S6 -----------------------------------------------------------------------------------------------------------


def ids_stay_with_their_work(run: Run) -> Verdict:
    """All messages about one call carry one request, over hops, queues, timers and retries; no other call has it."""
    request_of: dict[Any, tuple[str, Event]] = {}
    call_of: dict[str, tuple[Any, Event]] = {}
    spans: set[tuple[str, str, str]] = {
        (e.node, fields_of(e).get("request", ""), fields_of(e).get("span", ""))
        for e in run.trace.of(Kind.LOG)
        if "parent" in fields_of(e)
    }
    is_logged = not is_tuned(run)
    for event in run.trace.sent(Traced, Call, Answer):
        if isinstance(inner(event.what), LevelSet):
            continue  # see the next promise
        if not isinstance(event.what, Traced):
            return broken(
                f"{event.node} sent {name_of(event.what, event.node)} without a request ID, because the "
                "message was not wrapped in Traced.",
                event.id,
                expected="Traced",
            )
        span, about = event.what.span, inner(event.what).id
        known, first = request_of.setdefault(about, (span.request, event))
        if known != span.request:
            return broken(
                f"{event.node} sent {name_of(inner(event.what), event.node)} with the request ID "
                f"{span.request!r}, but earlier messages about the same call had the request ID {known!r}.",
                first.id,
                event.id,
                expected=known,
                got=span.request,
            )
        other, first = call_of.setdefault(span.request, (about, event))
        if other != about:
            return broken(
                f"{event.node} sent {name_of(inner(event.what), event.node)} with the request ID "
                f"{span.request!r}, which already belongs to a different call.",
                first.id,
                event.id,
                expected="a separate request ID for each call",
                got=f"{span.request!r}, the request ID of call {other.number} of {other.client}",
            )
        if is_logged and (event.node, span.request, span.span) not in spans:
            return broken(
                f"{event.node} sent {name_of(inner(event.what), event.node)} with a span that does not "
                "appear in its own log.",
                event.id,
                expected="a span that this node has logged",
                got=span,
            )
    return kept()
