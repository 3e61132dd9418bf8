"""The narrators of lab 0, which explain failures with decoded frames, request IDs, spans and logical clocks."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import Any

from distlab.core import Fail, Info, Level, Ok
from distlab.grade.narrator import Narrator, by_name, counted, listed, summarized
from distlab.trace import Event, Kind
from grading.lab0_rpc.calls.facts import inner, role
from labs.lab0_rpc import protocol as p

FIELDS = {"checksum": slice(0, 4), "length": slice(4, 8), "ID": slice(8, p.HEADER_BYTES)}
SHOWN_BYTES = 40
"""For a body with more bytes than this, only the beginning and the size are shown."""
SHOWN_ATTEMPTS = 3


class Rpc(Narrator):
    """The base narrator of lab 0, with the phrases that all parts share."""

    def phrase(self, event: Event) -> str:
        match event.kind, event.what:
            case Kind.SEND, message:
                return f"sends {self.name(message)} to {event.peer}"
            case Kind.DELIVER, message:
                return f"receives {self.name(message)} from {event.peer}"
            case Kind.DROP, (message, _):
                return super().phrase(event).replace(summarized(message), self.name(message), 1)
            case Kind.CALL, (_, operation):
                return f"begins {_operation(operation)}"
            case Kind.RETURN, (ticket, outcome):
                call = next(e for e in self.run.trace.of(Kind.CALL) if e.what[0] == ticket)
                return f"finishes {_operation(call.what[1])} with {_outcome(outcome)}"
        return super().phrase(event)


def _operation(operation: Any) -> str:
    match operation:
        case p.Ask(text):
            return f"Ask({_body(p.to_body(text))})"
        case p.Add(account, amount):
            return f"Add({account!r}, {amount:+})"
        case p.Tune(node, subsystem, level):
            return f"Tune({node}, {subsystem!r}, {_level(level)})"
    return summarized(operation)


def _outcome(outcome: Any) -> str:
    match outcome:
        case Ok(value):
            return "Ok" if value is None else f"Ok({value!r})"
        case Fail():
            return "Fail (a claim of no effect)"
        case Info():
            return "Info (outcome unknown)"
    return summarized(outcome)


def _level(level: int) -> str:
    return next((each.name for each in Level if each == level), str(level))


class Frames(Rpc):
    """Explains failures of part 0A in terms of frames."""

    def name(self, message: Any) -> str:
        if not isinstance(message, p.Query | p.Response):
            return super().name(message)
        kind, frame = type(message).__name__, message.frame
        if len(frame) < p.HEADER_BYTES:
            return f"a {kind} of only {counted(len(frame), 'byte')} (incomplete header)"
        body, length = frame[p.HEADER_BYTES :], _field(frame, "length")
        wrong_length = f", length field {length}" if length != len(body) else ""
        return f"{kind}(ID {_field(frame, 'ID')}, {_body(body)}{wrong_length})"

    def phrase(self, event: Event) -> str:
        is_frame = isinstance(event.what, p.Query | p.Response)
        if event.node == "switch" and event.kind == Kind.TIMER:
            return "duplicates a packet"
        if event.node == "switch" and event.kind == Kind.SEND and is_frame:
            if damage := self._damage(event):
                return f"forwards it to {event.peer} with damage: {damage}"
            return f"forwards it to {event.peer}"
        if event.kind == Kind.DELIVER and is_frame and self._damage(event):
            return f"receives the damaged frame {self.name(event.what).removeprefix('a ')}"
        return super().phrase(event)

    def _damage(self, event: Event) -> str:
        """Describe how the event's frame differs from the one that the client or the echo server sent."""
        sends = [e for e in self.run.trace.story(event.id) if e.kind == Kind.SEND]
        original = [send for send in sends if send.node != "switch"][-1].what.frame
        frame = event.what.frame
        found = []
        if len(frame) != len(original):
            found.append(f"{len(original)} bytes become {len(frame)}")
        for name, span in FIELDS.items():
            if len(frame) >= span.stop and frame[span] != original[span]:
                change = f"{_field(original, name)} becomes {_field(frame, name)}"
                found.append("the checksum changes" if name == "checksum" else f"{name} {change}")
        shared = range(p.HEADER_BYTES, min(len(frame), len(original)))
        if changed := [at for at in shared if frame[at] != original[at]]:
            is_short = len(original) <= p.HEADER_BYTES + SHOWN_BYTES
            start = p.HEADER_BYTES if is_short else changed[0]
            span = slice(start, start + SHOWN_BYTES)
            where = "" if is_short else f"from body byte {start - p.HEADER_BYTES}, "
            found.append(f"{where}{_body(original[span])} becomes {_body(frame[span])}")
        return listed(found)

    def proof(self) -> Iterator[Event]:
        """Yield the path of each frame, omitting the hops in which the switch forwards it unchanged."""
        for last in self.evidence:
            for event in self.run.trace.story(last.id):
                if (
                    event.node != "switch"
                    or event.kind == Kind.TIMER
                    or (event.kind == Kind.SEND and self._damage(event))
                ):
                    yield event
            if last.kind == Kind.CALL:
                yield from (e for e in self.run.trace.sent(p.Query) if e.cause == last.id)

    def why(self) -> str:
        last = self.evidence[-1] if self.evidence else None
        cause = self.events.get(last.cause) if last else None
        if cause is None or cause.kind != Kind.DELIVER:
            return ""
        if self.promise == "OP-S3" and (damage := self._damage(cause)):
            return f"{cause.node} accepted a frame that was damaged in transit: {damage}."
        if self.promise == "RPC-S2" and isinstance(cause.what, p.Response):
            asked = [e.what.frame for e in self.run.trace.sent(p.Query) if e.node == "asker"]
            number = _field(cause.what.frame, "ID")
            if sum(_field(frame, "ID") == number for frame in asked) > 1:
                return f"asker used the correlation ID {number} for more than one query."
        return ""

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        if node != "asker":
            return {}
        pending = [
            _body(p.to_body(entry.operation.text))
            for entry in self.run.history
            if entry.call <= self.at and not (entry.ret and entry.ret <= self.at)
        ]
        return {"pending": f"[{', '.join(pending)}]"}


def _field(frame: bytes, name: str) -> int:
    return int.from_bytes(frame[FIELDS[name]], "little")


def _body(body: bytes) -> str:
    text = ascii(p.to_text(body[:SHOWN_BYTES]))
    return text if len(body) <= SHOWN_BYTES else f"{text}... ({len(body)} bytes)"


def _request(request: p.RequestId) -> str:
    restart = f" of incarnation {request.incarnation}" if request.incarnation > 1 else ""
    return f"{request.client}#{request.number}{restart}"


class Calls(Rpc):
    """Explains failures of part 0B. A request is written as its client and its number, as in c1#2."""

    def name(self, message: Any) -> str:
        match message:
            case p.Call(request, _, account, amount):
                return f"request {_request(request)} ({amount:+} to {account!r})"
            case p.Answer(request, balance, refused):
                return (
                    f"the reply to {_request(request)} ({'refused, ' * refused}balance {balance})"
                )
            case p.Stamped(stamp, wrapped):
                return f"{self.name(wrapped)} with {self._stamp(stamp)}"
            case p.SetLevel(subsystem, level) | p.LevelSet(subsystem, level):
                return f"{type(message).__name__}({subsystem!r}, {_level(level)})"
        return super().name(message)

    def _stamp(self, stamp: p.Stamp) -> str:
        if self.promise == "RPC-S8":
            return f"vector {_vector(stamp)}"
        return f"Lamport time {stamp.lamport}"

    def phrase(self, event: Event) -> str:
        if event.kind == Kind.TIMER:
            match event.what.timer if isinstance(event.what, p.Carried) else event.what:
                case p.Retry(number):
                    return f"times out waiting for the reply to request {number}"
                case p.Deadline(number):
                    return f"reaches the deadline of request {number}"
            if role(self.run, event.node) == "front":
                return "flushes its batch"
        return super().phrase(event)

    def _sends(self, kind: type, by: str) -> list[Event]:
        """Return the events in which nodes with the role ``by`` sent a message of type ``kind``."""
        sends = self.run.trace.of(Kind.SEND)
        return [
            e for e in sends if isinstance(inner(e.what), kind) and role(self.run, e.node) == by
        ]

    def _attempts(self, call: Event) -> list[Event]:
        """Return the events in which the client sent the operation that began with ``call``."""
        sends = self._sends(p.Call, "client")
        first = next((send for send in sends if send.cause == call.id), None)
        return [e for e in sends if first and e.id >= first.id and _same(e, first)]

    @cached_property
    def _operations(self) -> list[list[Event]]:
        """The attempts of each operation that appears in the failure's evidence."""
        named = {event.id for event in self.evidence}
        causes = [self.events[e.cause] for e in self.evidence if e.kind == Kind.RETURN and e.cause]
        ids = {getattr(inner(event.what), "id", None) for event in (*self.evidence, *causes)}
        found = []
        for entry in self.run.history.of_type(p.Add):
            attempts = self._attempts(self.events[entry.call])
            if attempts and ({entry.call, entry.ret} & named or inner(attempts[0].what).id in ids):
                found.append(attempts)
        if self.promise in ("RPC-S3", "RPC-S5") and not any(map(self._has_two_results, found)):
            # Where amounts are equal, the judge cannot tell which operation was applied twice.
            everything = (self._attempts(call) for call in self.run.trace.of(Kind.CALL))
            return [*found[-1:], *[each for each in everything if self._has_two_results(each)][:1]]
        return found[-2:]

    def _has_two_results(self, attempts: list[Event]) -> bool:
        return (
            bool(attempts) and len({inner(e.what).balance for e in self._replies(attempts[0])}) > 1
        )

    def _replies(self, attempt: Event) -> list[Event]:
        request = inner(attempt.what).id
        return [e for e in self._sends(p.Answer, "server") if inner(e.what).id == request]

    def _same_id(self, attempt: Event) -> list[Event]:
        """Return the first attempts of the earlier operations that used the same request ID."""
        return [
            send
            for send in self._sends(p.Call, "client")
            if send.id < attempt.id and inner(send.what).id == inner(attempt.what).id
            if self.events[send.cause].kind == Kind.CALL
        ]

    def proof(self) -> Iterator[Event]:
        if self.promise == "RPC-C2":  # The replies do not matter for the timing of retries.
            return
        for attempts in self._operations:
            yield from self._same_id(attempts[0])[-1:]
            yield from attempts[:SHOWN_ATTEMPTS]
            replies: dict[tuple[int, int], Event] = {}
            for reply in self._replies(attempts[0]):
                replies.setdefault((reply.incarnation, inner(reply.what).balance), reply)
            yield from [*replies.values()][:SHOWN_ATTEMPTS]

    def why(self) -> str:
        for first, *_ in self._operations if self.promise.startswith("RPC-S") else ():
            call = inner(first.what)
            request = _request(call.id)
            if self._same_id(first):
                return f"{first.node} used the request ID {request} for two different operations."
            replies = [inner(reply.what) for reply in self._replies(first)]
            balances = dict.fromkeys(str(reply.balance) for reply in replies)
            if len(balances) > 1:
                return (
                    f"Request {request} got replies with different balances: {listed([*balances])}."
                )
        return ""

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        if isinstance(probe, p.Accounts):
            balances = {"balances": repr(dict(sorted(probe.balances.items())))}
            return balances | (
                {"state size": str(probe.entries)} if self.promise == "RPC-C1" else {}
            )
        return {}


def _same(one: Event, other: Event) -> bool:
    """Return whether two sends of a Call are attempts of the same operation."""
    first, second = (
        (e.node, e.incarnation, inner(e.what).id, inner(e.what).account, inner(e.what).amount)
        for e in (one, other)
    )
    return first == second


class Tracing(Calls):
    """Explains failures of part 0C in terms of spans and log lines."""

    def name(self, message: Any) -> str:
        if isinstance(message, p.Traced):
            return f"{super().name(message.message)} in span {message.span.span!r} of {message.span.request!r}"
        return super().name(message) + " without a span" * isinstance(message, p.Call | p.Answer)

    def phrase(self, event: Event) -> str:
        if event.kind != Kind.LOG:
            return super().phrase(event)
        line = event.what
        fields = ", ".join(f"{name} {value!r}" for name, value in line.fields.items())
        details = f" ({fields})" if fields else ""
        return f"logs {line.text!r} to {line.subsystem!r} at {_level(line.level)}{details}"

    def proof(self) -> Iterator[Event]:
        """Yield the latest log level changes, or the spans that were logged in the steps leading to the failure."""
        if not self.evidence:
            return
        last = self.evidence[-1]
        if self.promise == "OP-S2":
            changes = self.run.trace.delivered(p.SetLevel)
            yield from [e for e in changes if e.id < last.id][-2:]
        elif self.promise in ("OP-S1", "RPC-S6"):
            chain = self.run.trace.story(last.id)[-6:]
            steps = {event.id for event in chain}
            yield from chain
            logs = self.run.trace.of(Kind.LOG)
            yield from (e for e in logs if e.cause in steps and "parent" in e.what.fields)
        else:
            yield from super().proof()

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        if self.promise != "OP-S2" or node not in {event.node for event in self.evidence}:
            return {}
        levels: dict[str, str] = {}
        for event in self.run.trace.of(Kind.START, Kind.DELIVER):
            if event.node != node or event.id > self.at:
                continue
            if event.kind == Kind.START:
                levels = dict.fromkeys(("op", "net", "timer"), "INFO")
            elif isinstance(event.what, p.SetLevel):
                levels[event.what.subsystem] = _level(event.what.level)
        return {f"requested {subsystem!r} level": level for subsystem, level in levels.items()}


class Clocks(Calls):
    """Explains failures of part 0D in terms of logical timestamps."""

    def proof(self) -> Iterator[Event]:
        """Yield the chain of messages that makes the first send happen before the second."""
        if self.promise not in ("RPC-S7", "RPC-S8"):
            yield from super().proof()
        elif len(self.evidence) == 2:
            first, second = self.evidence
            paths = {first.node: [first]}
            carried = {first.id: [first]}
            for event in self.run.trace.of(Kind.SEND, Kind.DELIVER):
                if not first.id < event.id < second.id:
                    continue
                if event.kind == Kind.SEND and event.node in paths:
                    carried[event.id] = [*paths[event.node], event]
                elif event.kind == Kind.DELIVER and event.cause in carried:
                    paths.setdefault(event.node, [*carried[event.cause], event])
            yield from paths.get(second.node, self.evidence)
            if first.node == second.node:  # A received message also changes the clock.
                received = self.run.trace.delivered(p.Stamped)
                yield from [
                    e for e in received if e.node == first.node and first.id < e.id < second.id
                ][-3:]

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        sends = [e for e in self.run.trace.sent(p.Stamped) if e.node == node and e.id <= self.at]
        if not sends or self.promise not in ("RPC-S7", "RPC-S8"):
            return {}
        return {"last sent": self._stamp(sends[-1].what.stamp)}


def _vector(stamp: p.Stamp) -> str:
    return by_name(stamp.vector)


NARRATORS = {"A": Frames, "B": Calls, "C": Tracing, "D": Clocks}
