"""The fault proxy's network model, which decides which frames are lost, delayed, duplicated or corrupted.

It does no I/O: the caller passes the time, and sends the frames that :meth:`Network.due` returns.

The model is the same as the simulator's. Each ordered pair of nodes is a link with its own random stream and
datagram counter. Planned faults and noise apply when a datagram is sent. A partition drops a datagram if it is
active either when the datagram is sent or when it arrives.

Session frames wait in one queue per link. A loss or a partition only delays them, as with TCP's retransmission.
If a link stays blocked for :data:`SILENCE`, the session is closed on both sides.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from heapq import heappop, heappush
from random import Random
from typing import Any, NamedTuple

from msgspec.structs import replace

from distlab.core.values import MS
from distlab.faults import (
    Action,
    Clog,
    Cut,
    Delay,
    Drop,
    Duplicate,
    Flip,
    Noise,
    Nth,
    Partition,
)
from distlab.faults.timeouts import RETRANSMIT, SILENCE
from distlab.live.records.run_folder import stream
from distlab.live.wire.envelope import CLOSE, CONNECT, DATAGRAM, FLIPPED, STREAM, Envelope


class Parcel(NamedTuple):
    """A frame in flight."""

    envelope: Envelope
    blob: Any
    """Bytes, a memory view, or a ZeroMQ frame."""


class Link:
    """The link from one node to another."""

    def __init__(self, seed: int, source: str, to: str) -> None:
        self.source = source
        self.to = to
        self.random: Random = stream(seed, "link", source, to)
        self.sent = 0
        self.sent_by_class: Counter[str] = Counter()
        self.planned: list[tuple[Nth, Action]] = []
        self.blocked = 0
        """Number of active cuts and partitions that close the link."""
        self.clogged = 0
        self.held: list[Parcel] = []
        """The datagrams that are held back until the ``Clog`` fault ends."""
        self.stream: deque[tuple[int, Parcel]] = deque()
        """The queued session frames in order, each with its earliest arrival time."""
        self.shut_since: int | None = None
        """The time since which the link is closed and ``stream`` waits."""

    def planned_faults(self, name: str) -> list[Action]:
        """Count one more message of class ``name``; returns the planned faults that apply to it."""
        self.sent += 1
        self.sent_by_class[name] += 1
        return [
            action
            for nth, action in self.planned
            if nth.n == (self.sent_by_class[name] if nth.message else self.sent)
            and nth.message in ("", name)
        ]


class Network:
    """All links of a run, with the frames in flight."""

    def __init__(
        self,
        members: Sequence[str],
        noise: Noise,
        struck: Callable[[Action, str], None] = lambda action, node: None,
        dropped: Callable[[Link, Parcel, str], None] = lambda link, parcel, why: None,
    ) -> None:
        self._noise = noise
        self._struck = struck
        self._dropped = dropped
        self._members = list(members)
        self._links = {(a, b): Link(noise.seed, a, b) for a in members for b in members}
        self._lost = noise.loss
        self._lost_or_twice = self._lost + noise.duplicate
        self._troubled = self._lost_or_twice + noise.straggle
        """Probability that noise affects a datagram; 0 after the plan has healed."""
        self._heap: list[tuple[int, int, Callable[[], None] | tuple[Link, Parcel]]] = []
        """(time, number, what), where ``what`` is a datagram to deliver or a function that ends a fault."""
        self._number = 0
        self._session_ends: deque[tuple[Link, Parcel]] = deque()
        """The ``CLOSE`` frames of sessions that timed out. They are delivered immediately, even over blocked links."""

    # -- datagrams and streams ------------------------------------------------------------------------------------

    def send(self, parcel: Parcel, now: int) -> None:
        """Take a frame that a node has sent."""
        envelope = parcel.envelope
        link = self._links[self._members[envelope.source], self._members[envelope.to]]
        if envelope.kind == DATAGRAM:
            self._send_datagram(link, parcel, now)
        else:
            self._send_in_stream(link, parcel, now)

    def lost(self, member: str, incarnation: int, others: Mapping[str, int], now: int) -> None:
        """Send a ``CLOSE`` for an ended incarnation to each peer. ``others`` maps the peers' addresses to
        incarnations.
        """
        index = self._members.index(member)
        for other, its in others.items():
            ends = index, self._members.index(other), incarnation, its
            self.send(Parcel(Envelope(CLOSE, 0, *ends, 0, 0, 0, b""), b""), now)

    def _send_in_stream(self, link: Link, parcel: Parcel, now: int) -> None:
        ready = now + self._latency(link)
        if parcel.envelope.kind == STREAM:
            for fault in link.planned_faults(_class_name(parcel)):
                self._struck(fault, link.source)
                if isinstance(fault, Delay):
                    ready += fault.by
                elif not isinstance(fault, Duplicate):
                    ready += RETRANSMIT
        if self._lost and link.random.random() < self._lost:
            ready += RETRANSMIT
        if link.stream:
            ready = max(ready, link.stream[-1][0])
        link.stream.append((ready, parcel))

    def _send_datagram(self, link: Link, parcel: Parcel, now: int) -> None:
        delay = self._latency(link)
        planned_faults = link.planned_faults(_class_name(parcel))
        draw = link.random.random() if self._troubled else 1.0
        if planned_faults:
            self._apply_faults(link, parcel, planned_faults, now + delay)
        elif draw < self._lost:
            self._dropped(link, parcel, "loss")
        elif draw < self._lost_or_twice:
            self._carry(link, parcel, now + delay)
            self._carry(link, parcel, now + delay + self._noise.delay[0])
        elif draw < self._troubled:
            how_late = (draw - self._lost_or_twice) / (self._troubled - self._lost_or_twice)
            self._carry(link, parcel, now + delay + int(how_late * self._noise.straggle_by))
        else:
            self._carry(link, parcel, now + delay)

    def _apply_faults(
        self, link: Link, parcel: Parcel, planned_faults: list[Action], arrival: int
    ) -> None:
        """Apply planned faults to a datagram."""
        copies = [0]
        is_dropped = False
        for fault in planned_faults:
            self._struck(fault, link.source)
            match fault:
                case Drop():
                    is_dropped = True
                case Delay(by):
                    arrival += by
                case Duplicate(after):
                    copies.append(after)
                case Flip(bit):
                    parcel = flipped(parcel, bit)
        if is_dropped:
            self._dropped(link, parcel, "drop")
        else:
            for later in copies:
                self._carry(link, parcel, arrival + later)

    def _carry(self, link: Link, parcel: Parcel, arrival: int) -> None:
        if link.blocked:
            self._dropped(link, parcel, "partition")
        elif link.clogged:
            link.held.append(parcel)
        else:
            self._at(arrival, (link, parcel))

    def _latency(self, link: Link) -> int:
        least, most = self._noise.delay
        return least if least == most else least + int(link.random.random() * (most - least))

    def due(self, now: int) -> Iterator[tuple[Link, Parcel]]:
        """Yield the frames that arrive by ``now``, in order. Return a frame that cannot be sent yet with
        :meth:`back`.
        """
        heap = self._heap
        while heap and heap[0][0] <= now:
            _, _, what = heappop(heap)
            if callable(what):
                what()
            elif what[0].blocked:
                self._dropped(*what, "partition")
            elif what[0].clogged:
                what[0].held.append(what[1])
            else:
                yield what
        while self._session_ends:
            yield self._session_ends.popleft()
        for link in self._links.values():
            while link.stream and link.stream[0][0] <= now:
                if link.blocked or link.clogged:
                    self._wait(link, now)
                    continue
                link.shut_since = None
                yield link, link.stream.popleft()[1]

    def back(self, link: Link, parcel: Parcel, now: int) -> None:
        """Put a session frame back at the head of its stream: the receiver's queue is full."""
        link.stream.appendleft((now + 1 * MS, parcel))

    def next_due(self) -> int | None:
        """Return the time at which the next frame arrives or a fault ends, or None if nothing is pending."""
        times = [link.stream[0][0] for link in self._links.values() if link.stream]
        if self._heap:
            times.append(self._heap[0][0])
        if self._session_ends:
            times.append(0)
        return min(times, default=None)

    def _wait(self, link: Link, now: int) -> None:
        """Handle a blocked link: retry its first session frame later, or close that session after a timeout."""
        _, parcel = link.stream[0]
        if link.shut_since is None:
            link.shut_since = now
        if now - link.shut_since < SILENCE:
            link.stream[0] = (now + RETRANSMIT, parcel)
            return
        link.shut_since = None
        if parcel.envelope.kind == CLOSE:  # the receiver would have timed out the session by now
            self._session_ends.append((link, link.stream.popleft()[1]))
            return
        session = parcel.envelope.session
        for ends in (link, self._links[link.to, link.source]):
            ends.stream = deque(item for item in ends.stream if item[1].envelope.session != session)
        self._session_ends.append(
            (self._links[link.to, link.source], _close(parcel.envelope, back=True))
        )
        if parcel.envelope.kind != CONNECT:
            self._session_ends.append((link, _close(parcel.envelope, back=False)))

    # -- faults ---------------------------------------------------------------------------------------------------

    def plan(self, nth: Nth, action: Action) -> None:
        """Apply ``action`` to the datagram that ``nth`` names."""
        self._links[nth.source, nth.to].planned.append((nth, action))

    def impose(self, action: Partition | Cut | Clog, now: int) -> None:
        """Block or stall the affected links for the fault's duration."""
        if isinstance(action, Partition):
            links = self._split(action.groups)
        else:
            links = self._between(action.source, action.to)
        end = now + action.duration
        for link in links:
            if isinstance(action, Clog):
                link.clogged += 1
            else:
                link.blocked += 1

        def over() -> None:
            for link in links:
                if not isinstance(action, Clog):
                    link.blocked = max(0, link.blocked - 1)
                elif link.clogged:
                    self._unclog(link, end)

        self._at(end, over)

    def heal(self, now: int) -> None:
        """Open all links, and end the noise."""
        self._lost = self._lost_or_twice = self._troubled = 0.0
        for link in self._links.values():
            link.blocked = 0
            if link.clogged:
                link.clogged = 1
                self._unclog(link, now)

    def _unclog(self, link: Link, now: int) -> None:
        link.clogged -= 1
        if not link.clogged:
            held, link.held = link.held, []
            for parcel in held:
                self._at(now + self._noise.delay[0], (link, parcel))

    def _between(self, source: str, to: str) -> list[Link]:
        sources = self._members if source == "*" else [source]
        targets = self._members if to == "*" else [to]
        return [self._links[a, b] for a in sources for b in targets if a != b]

    def _split(self, groups: Sequence[Sequence[str]]) -> list[Link]:
        grouped = dict.fromkeys(node for group in groups for node in group)
        return [
            self._links[a, b]
            for a in grouped
            for b in grouped
            if a != b and not any(a in group and b in group for group in groups)
        ]

    def _at(self, time: int, what: Callable[[], None] | tuple[Link, Parcel]) -> None:
        self._number += 1
        heappush(self._heap, (time, self._number, what))


def _class_name(parcel: Parcel) -> str:
    return parcel.envelope.name.decode(errors="replace")


def flipped(parcel: Parcel, bit: int) -> Parcel:
    """Return the frame with one bit of its payload flipped and the flag ``FLIPPED`` set."""
    blob = bytearray(parcel.blob)
    if blob:
        at = bit % (8 * len(blob))
        blob[at // 8] ^= 1 << at % 8
    envelope = parcel.envelope
    return Parcel(replace(envelope, flags=envelope.flags | FLIPPED), bytes(blob))


def _close(envelope: Envelope, *, back: bool) -> Parcel:
    """Return a ``CLOSE`` for this frame's session, addressed to its sender if ``back`` is true and else to its
    receiver.
    """
    if back:
        envelope = replace(
            envelope, source=envelope.to, to=envelope.source,
            source_incarnation=envelope.to_incarnation, to_incarnation=envelope.source_incarnation,
        )  # fmt: skip
    return Parcel(replace(envelope, kind=CLOSE, name=b"", sequence=0), b"")
