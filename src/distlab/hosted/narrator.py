"""Tells the run of programs in their own terms: the contents of messages, and the lines at which they wait."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any

from distlab.core import MS
from distlab.grade.narrator import DesignNarrator, ProtocolNarrator, bracketed, listed
from distlab.hosted.decoding.pieces import Joiner
from distlab.hosted.messages import (
    Accept,
    Frames,
    FsyncReturn,
    FsyncStart,
    Invoke,
    ProgramState,
    SocketTick,
    Timeout,
    Window,
    payload,
)
from distlab.sim.packets import Close, Dial, Expiry, Hangup, Packet, Reset, Segment
from distlab.trace import Event, Kind, Trace

LONG_CAPTION = 50
WAITS_AT = "waits at"


def waiting_places(waits: list[str]) -> str:
    counts = Counter(waits).items()
    return bracketed(
        place if tasks == 1 else f"{place} ({tasks} waiting)" for place, tasks in counts
    )


def is_plumbing(event: Event) -> bool:
    """Return whether a program cannot see this event, as with a handshake."""
    if event.kind == Kind.DELIVER and isinstance(event.what, Hangup | Expiry):
        return False  # this is how a program learns of a crash
    what = event.lost_message if event.kind == Kind.DROP else event.what
    return isinstance(what, SocketTick) or (isinstance(what, Packet) and what.is_plumbing)


def whole_messages(trace: Trace) -> dict[Segment, tuple[bytes, bool]]:
    """Return the message of which each segment is a piece, and whether it is the last one."""
    joiners = defaultdict[int, Joiner](Joiner)
    pieces = defaultdict[int, list[Segment]](list)
    found = {}
    for event in trace.sent(Frames):
        segment = event.what
        if data := payload(segment):
            pieces[segment.end].append(segment)
            if whole := joiners[segment.end].add(data):
                found.update({each: (whole, each is segment) for each in pieces.pop(segment.end)})
    return found


def for_diagrams(trace: Trace, needed: Collection[int]) -> Trace:
    """Return the trace with decoded packets. A handshake stays only if it is ``needed``, or has a visible effect."""
    causes = set(needed)
    events = []
    for event in reversed(trace.events):
        if event.id in causes or not is_plumbing(event):
            # One packet explains an effect well enough, without the rest of its handshake.
            if event.kind != Kind.SEND or not is_plumbing(event):
                causes.add(event.cause)
            if event.kind == Kind.DROP:
                what = (_labeled(event.lost_message), event.loss_reason)
            else:
                what = _labeled(event.what)
            events.append(event._replace(what=what))
    return Trace(reversed(events))


def _labeled(what: Any) -> Any:
    """Diagrams label an arrow with the type of its message."""
    return {"type": what.caption(), "port": what.port} if isinstance(what, Packet) else what


class ProgramNarrator(DesignNarrator):
    """It treats nodes that are no programs as its base class does."""

    sending_line: Callable[[Event], str] | None = None
    """Finds the line that sent a packet, if the run has been traced."""

    def name(self, message: Any) -> str:
        return message.caption() if isinstance(message, Packet) else super().name(message)

    def operation(self, operation: Any) -> str:
        if isinstance(operation, Invoke):
            return f"calls {operation.function}({', '.join(map(repr, operation.arguments))})"
        return super().operation(operation)

    def is_plumbing(self, event: Event) -> bool:
        return is_plumbing(event)

    def phrase(self, event: Event) -> str:
        match event.kind, event.what:
            case Kind.DELIVER, Expiry(peer=peer):
                return f"gives up a connection with {peer}, which does not answer"
            case Kind.DELIVER, Reset():
                return f"loses a connection with {event.peer}"
            case Kind.DELIVER, Dial():
                return f"gets a connection from {event.peer}"
            case Kind.DELIVER, Close() | Window() as packet:
                return f"receives {packet.caption()} from {event.peer}"
            case Kind.DELIVER, Accept():
                return f"connects to {event.peer}"
            case Kind.SEND | Kind.DELIVER | Kind.TIMER, _ if self.is_plumbing(event):
                return ""
            case Kind.SEND, Packet() as packet:
                copies = self._of_step(event, Kind.SEND)
                peers = dict.fromkeys(
                    e.peer for e in copies if self.name(e.what) == self.name(packet)
                )
                earlier = [e for e in copies if e.id < event.id and not is_plumbing(e)]
                text = self.name(packet)
                if earlier and len(peers) == 1 and not self.is_example:
                    text = _compared(text, self.name(earlier[-1].what))
                line = self.sending_line(event) if self.sending_line else ""
                return f"sends {text} to {listed([*peers])}" + f" ({line})" * bool(line)
            case Kind.DELIVER, Packet():
                return ProtocolNarrator.phrase(self, event)
            case Kind.DROP, (Segment() as segment, "loss" | "drop"):
                return f"never receives {self.name(segment)}, because its connection with {event.peer} breaks"
            case Kind.WRITE, ("append", path, _):  # an fsync would be a later step
                return f"writes {path!r}"
            case Kind.TIMER, Timeout():
                return "reaches the end of a sleep or timeout"
            case Kind.TIMER, FsyncStart():
                return "waits in its fsync"
            case Kind.TIMER, FsyncReturn():
                return "returns from its fsync"
            case Kind.RETURN, _:
                call = next(
                    each for each in self.run.trace.of(Kind.CALL) if each.ticket == event.ticket
                )
                if isinstance(call.operation, Invoke):
                    return (
                        super().phrase(event).replace("Invoke", f"{call.operation.function}()", 1)
                    )
        return super().phrase(event)

    def why(self) -> str:
        """Name a port that never accepted a connection, or a half-open connection. A program sees neither."""
        trace = self.run.trace
        accepted = {event.what.port for event in trace.sent(Accept)}
        for refusal in trace.delivered(Close):
            if not refusal.what.number and refusal.what.port not in accepted:
                return f"{refusal.node} tried to connect to port {refusal.what.port}, where nothing was listening."
        if self.verdict.is_absence or not self.verdict.events:
            for node, crash in self._half_open().items():
                return (
                    f"{node} still has a connection from before {crash.node}'s power failure "
                    f"at {crash.time // MS} ms, and has not been notified."
                )
        return ""

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        if not isinstance(probe, ProgramState):
            return {}
        return {WAITS_AT: "(exited)" if probe.has_exited else waiting_places(probe.waits)}

    def waiting(self) -> Iterator[str]:
        for node, probe in self.run.probes.items():
            if isinstance(probe, ProgramState) and probe.waits:
                yield f"{node} waits at {listed([*dict.fromkeys(probe.waits)])}."

    def _half_open(self) -> dict[str, Event]:
        """Return the latest crash of a peer that each program has not noticed. The run has ended."""
        ends: dict[int, tuple[str, str]] = {}
        unnoticed: dict[int, Event] = {}
        for event in self.run.trace.of(Kind.SEND, Kind.DELIVER, Kind.CRASH, Kind.STOP):
            match event.kind, event.what:
                case Kind.DELIVER, Dial(end=end) | Accept(end=end):
                    ends[end] = event.node, event.peer
                case Kind.DELIVER, Close(end=end) | Reset(end=end):
                    ends.pop(end, None)
                case Kind.SEND, Close(end=end):  # it has closed, or its kernel has told the peer
                    ends.pop(end, None)
                    ends.pop(end ^ 1, None)
                case Kind.CRASH | Kind.STOP, _:
                    ends = {end: pair for end, pair in ends.items() if pair[0] != event.node}
                    peers = {end: event for end, pair in ends.items() if pair[1] == event.node}
                    unnoticed = peers | unnoticed
        return {ends[end][0]: crash for end, crash in unnoticed.items() if end in ends}


def _compared(caption: str, previous: str) -> str:
    """Shorten a long message that differs from the previous one in one word, as requests differ in their IDs."""
    old, new = re.split(r"(\w+)", previous), re.split(r"(\w+)", caption)
    if len(caption) > LONG_CAPTION and len(old) == len(new):
        differences = [pair for pair in zip(new, old, strict=True) if pair[0] != pair[1]]
        if len(differences) == 1:
            return "a similar one, with {} for {},".format(*differences[0])
    return caption
