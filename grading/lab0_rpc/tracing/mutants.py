"""Mutants of part 0C, which lose or mix up request IDs, or apply log level changes incorrectly."""

from __future__ import annotations

from distlab.core import Address, Level, Message, Node, Ticket, Timer
from distlab.grade.mutants import Mutants
from labs.lab0_rpc.protocol import Carried, LevelSet, SetLevel, Span, Traced
from labs.lab0_rpc.tracing import Tracing

mutant = Mutants("C")


@mutant(
    "RPC-S6",
    code="m1",
    source="B. Sigelman et al., 'Dapper', 2010, section 2.2; OpenTelemetry, context propagation",
)
class TimerLosesId(Tracing):
    """Timer handlers run without a request ID, so retries are missing from the trace."""

    def on_carried(self, carried: Carried) -> None:
        self.span_of_timer[carried.timer] = None
        super().on_carried(carried)


@mutant("RPC-S6")
class TimerIsANewRequest(Tracing):
    """Each timer starts a new request instead of continuing the request that set it."""

    def on_carried(self, carried: Carried) -> None:
        self.context = self.new_span(f"{self.address}/timer/{self.spans_created}")
        self.log_span("timer", "fired", parent="")
        self.dispatch(carried.timer)


@mutant("RPC-S6", source="thread-local contexts in thread pools")
class StickyContext(Tracing):
    """The layer does not restore the context when a timer fires, so the timer's work is attributed to the most
    recent request.
    """

    def on_carried(self, carried: Carried) -> None:
        if self.context is not None:
            parent, self.context = self.context, self.new_span(self.context.request)
            self.log_span("timer", "fired", parent=parent.span)
        self.dispatch(carried.timer)


@mutant("RPC-S6")
class FirstSetterWins(Tracing):
    """The layer attributes all timers of a class to the first request that set one."""

    def set_timer(self, timer: Timer, after: int) -> None:
        context = self.context
        self.context = self.first.setdefault(type(timer).__name__, context)
        super().set_timer(timer, after)
        self.context = context

    first: dict[str, Span | None]

    def on_start(self) -> None:
        self.first = {}
        super().on_start()


@mutant("RPC-S6")
class AnswersUntraced(Tracing):
    """The layer traces calls but not replies."""

    def on_traced(self, traced: Traced, sender: Address) -> None:
        super().on_traced(traced, sender)
        self.context = None

    def send(self, to: Address, message: Message) -> None:
        if type(message).__name__ == "Answer":
            Node.send(self, to, message)
        else:
            super().send(to, message)


@mutant("OP-S1")
class NewRequestPerHop(Tracing):
    """Each node assigns its own request ID, so the logs of different nodes cannot be correlated."""

    def on_traced(self, traced: Traced, sender: Address) -> None:
        self.context = self.new_span(f"{self.address}:{self.spans_created}")
        self.log_span("net", "received", parent=traced.span.span)
        self.dispatch(traced.message, sender)


@mutant("OP-S1")
class SpanNamesRepeat(Tracing):
    """Span IDs do not include the node's address, so different nodes use the same IDs."""

    def new_span(self, request: str) -> Span:
        self.spans_created += 1
        return Span(request, f"span-{self.spans_created}")


@mutant("OP-S1")
class SpansOfEveryLife(Tracing):
    """Span numbering starts at 1 after every restart, so a node reuses its span IDs."""

    def new_span(self, request: str) -> Span:
        self.spans_created += 1
        return Span(request, f"{self.address}/{self.spans_created}")


@mutant("OP-S1", source="access logs, which are written when the answer has been sent")
class LogsAfterwards(Tracing):
    """The layer logs a span after the handler has run, so the span appears after the work that it caused."""

    def on_traced(self, traced: Traced, sender: Address) -> None:
        self.context = self.new_span(traced.span.request)
        self.dispatch(traced.message, sender)
        self.log_span("net", "received", parent=traced.span.span)


@mutant("OP-S2")
class TimersUnspoken(Tracing):
    """The layer never logs that a timer was set, even at level DEBUG."""

    def set_timer(self, timer: Timer, after: int) -> None:
        self.span_of_timer[timer] = self.context
        Node.set_timer(self, Carried(timer), after)


@mutant("OP-S2")
class LinesForNobody(Tracing):
    """The layer's DEBUG lines do not include the request ID."""

    def send(self, to: Address, message: Message) -> None:
        if self.context is None:
            Node.send(self, to, message)
        else:
            self.log.debug("net", "sent")
            Node.send(self, to, Traced(self.context, message))  # type: ignore[arg-type]


@mutant("RPC-L3", kind="cost")
class KeepsWhoSet(Tracing):
    """The layer keeps a timer's saved context after the timer is canceled, which leaks memory on every request."""

    def cancel_timer(self, timer: Timer) -> None:
        Node.cancel_timer(self, Carried(timer))


@mutant("OP-S1", source="X-Request-Id alone")
class SpanIsTheRequest(Tracing):
    """The layer uses the request ID as the span ID, so the logs do not show which step caused which."""

    def new_span(self, request: str) -> Span:
        return Span(request, request)


@mutant("OP-S1")
class OwnParent(Tracing):
    """The layer logs each span as its own parent."""

    def log_span(self, subsystem: str, text: str, parent: str) -> None:
        super().log_span(subsystem, text, self.context.span if self.context and parent else parent)


@mutant("OP-S1")
class RootAsParent(Tracing):
    """The layer logs the request's root as the parent of every span, so the logs do not show which retry reached
    the server.
    """

    def log_span(self, subsystem: str, text: str, parent: str) -> None:
        if parent and self.context is not None:
            parent = self.context.request
        super().log_span(subsystem, text, parent)


@mutant("OP-S1", source="Zipkin's shared spans, which OpenTelemetry gave up")
class ReceiverKeepsSpan(Tracing):
    """The receiver continues in the sender's span instead of starting a new one."""

    def on_traced(self, traced: Traced, sender: Address) -> None:
        self.context = traced.span
        self.log_span("net", "received", parent=traced.span.span)
        self.dispatch(traced.message, sender)


@mutant("RPC-S6")
class EveryRequestIsOne(Tracing):
    """A client uses the same request ID for all its operations."""

    def begin_request(self, ticket: Ticket) -> None:
        super().begin_request(Ticket(1))


@mutant("OP-S2", code="m2", source="T. Hoff, 'Log everything all the time', High Scalability")
class GlobalLevel(Tracing):
    """SetLevel changes the log level of every subsystem instead of only one."""

    def on_set_level(self, message: SetLevel, sender: Address) -> None:
        for subsystem in ("op", "net", "timer"):
            self.log.set_level(subsystem, Level(message.level))
        self.context = None
        self.send(sender, LevelSet(message.subsystem, message.level))


@mutant("OP-S2", kind="liveness")
class LevelAfterRestart(Tracing):
    """A new log level takes effect only after the node restarts."""

    levels: dict[str, int]

    def on_set_level(self, message: SetLevel, sender: Address) -> None:
        self.levels[message.subsystem] = message.level
        self.context = None
        self.send(sender, LevelSet(message.subsystem, message.level))

    def on_start(self) -> None:
        self.levels = {}
        super().on_start()


@mutant("OP-S2", kind="cost")
class LevelOnlyGoesDown(Tracing):
    """SetLevel can make a subsystem log more, but never less."""

    def on_set_level(self, message: SetLevel, sender: Address) -> None:
        if message.level <= self.log.level(message.subsystem):
            super().on_set_level(message, sender)
        else:
            self.context = None
            self.send(sender, LevelSet(message.subsystem, message.level))


class Later(Timer, frozen=True):
    subsystem: str
    level: int


@mutant("OP-S2", kind="liveness")
class LevelTakesItsTime(Tracing):
    """The node acknowledges SetLevel immediately, but changes the level only later."""

    def on_set_level(self, message: SetLevel, sender: Address) -> None:
        self.context = None
        super().set_timer(Later(message.subsystem, message.level), 100_000)
        self.send(sender, LevelSet(message.subsystem, message.level))

    def on_later(self, later: Later) -> None:
        self.log.set_level(later.subsystem, Level(later.level))


@mutant("RPC-L3")
class OneTimerPerKind(Tracing):
    """The layer identifies timers by their class, so one request's retry timer replaces another's."""

    latest: dict[str, Timer]

    def on_start(self) -> None:
        self.latest = {}
        super().on_start()

    def set_timer(self, timer: Timer, after: int) -> None:
        kind = type(timer).__name__
        if kind in self.latest:
            super().cancel_timer(self.latest[kind])
        self.latest[kind] = timer
        super().set_timer(timer, after)


@mutant("RPC-L3")
class DropsRepeatedRequests(Tracing):
    """The layer drops messages with a request ID that it has seen before, so retries never arrive."""

    seen: set[str]

    def on_start(self) -> None:
        self.seen = set()
        super().on_start()

    def dispatch(self, value: object, *extra: object) -> None:
        if self.context is not None and type(value).__name__ == "Call":
            if self.context.request in self.seen:
                return
            self.seen.add(self.context.request)
        super().dispatch(value, *extra)


@mutant("RPC-S6", kind="cost")
class SendsPlainToo(Tracing):
    """The layer sends each message twice, once with a span and once without."""

    def send(self, to: Address, message: Message) -> None:
        super().send(to, message)
        if self.context is not None:
            Node.send(self, to, message)


@mutant("OP-S2", kind="liveness")
class NoWordOfIt(Tracing):
    """The node changes the log level, but never replies with LevelSet."""

    def on_set_level(self, message: SetLevel, sender: Address) -> None:
        self.log.set_level(message.subsystem, Level(message.level))


@mutant("OP-S2")
class WordOnBehalfOfTheLast(Tracing):
    """The node sends LevelSet in the context of the most recent request, although it belongs to no request."""

    def on_set_level(self, message: SetLevel, sender: Address) -> None:
        self.log.set_level(message.subsystem, Level(message.level))
        self.send(sender, LevelSet(message.subsystem, message.level))


@mutant("OP-S2", kind="cost")
class CannotBeSilenced(Tracing):
    """The layer logs every span at level ERROR, so raising the log level does not silence it."""

    def log_span(self, subsystem: str, text: str, parent: str) -> None:
        if (span := self.context) is not None:
            self.log.error(subsystem, text, request=span.request, span=span.span, parent=parent)


@mutant("OP-S2", kind="cost")
class DebugIsSilent(Tracing):
    """The layer logs nothing extra at level DEBUG."""

    def send(self, to: Address, message: Message) -> None:
        level = self.log.level("net")
        self.log.set_level("net", max(level, Level.INFO))
        super().send(to, message)
        self.log.set_level("net", level)


@mutant("OP-S1", fails_with="KeyError")
class CancelledTimerFires(Tracing):
    """cancel_timer cancels the program's timer instead of the layer's wrapper, so the timer still fires and crashes
    the client.
    """

    def cancel_timer(self, timer: Timer) -> None:
        if type(timer).__name__ == "Retry":
            Node.cancel_timer(self, timer)
        else:
            super().cancel_timer(timer)


@mutant("OP-S1")
class SpanNumbersWrapRound(Tracing):
    """The span counter wraps around after one byte, so a busy node reuses its span IDs."""

    def new_span(self, request: str) -> Span:
        self.spans_created %= 256
        return super().new_span(request)


@mutant("RPC-L3", kind="cost")
class FiredTimersStay(Tracing):
    """The layer keeps state for every timer that has fired, which leaks memory when requests time out."""

    fired: dict[Timer, Span | None]

    def on_start(self) -> None:
        self.fired = {}
        super().on_start()

    def on_carried(self, carried: Carried) -> None:
        self.fired[carried.timer] = self.span_of_timer[carried.timer]
        super().on_carried(carried)


@mutant("RPC-S6")
class MovedTimerKeepsItsSpan(Tracing):
    """A timer that is set again before it fires keeps the context of the request that set it first."""

    def set_timer(self, timer: Timer, after: int) -> None:
        first = self.span_of_timer.get(timer, self.context)
        super().set_timer(timer, after)
        self.span_of_timer[timer] = first


@mutant("RPC-S6")
class IdleTimersInherit(Tracing):
    """A timer that was set outside any request runs in the context left by the previous handler."""

    def on_carried(self, carried: Carried) -> None:
        self.span_of_timer[carried.timer] = self.span_of_timer[carried.timer] or self.context
        super().on_carried(carried)


@mutant("RPC-S6")
class IdleTimersAreLost(Tracing):
    """The layer never calls the handler of a timer that was set outside any request."""

    def on_carried(self, carried: Carried) -> None:
        if self.span_of_timer[carried.timer] is not None:
            super().on_carried(carried)
