"""Simulates TCP connections between ports, any number for each pair of nodes, and each with its own order.

Segments travel as datagrams, so every stage of a search can delay or lose them. This module then does what TCP would:
it restores their order, discards copies, and retries across a partition. A segment that is lost breaks its connection,
because that is the only way in which TCP loses data. A lost handshake is only sent again.

It also acts for the kernel of a process that has crashed. After ``kill -9``, the kernel closes each connection behind
the data that has left, or resets it if data is unread. After a power failure, the peers receive nothing (:mod:`.ends`).
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from msgspec.structs import replace

from distlab.core.codec import encode
from distlab.core.errors import BadValue
from distlab.core.values import Address
from distlab.faults.timeouts import RETRANSMIT
from distlab.sim.ends import Arrival, End, Timers
from distlab.sim.network import Link, Network, Parcel, readable
from distlab.sim.packets import (
    Bind,
    Close,
    Dial,
    Expiry,
    Hangup,
    Packet,
    Patience,
    Reset,
    Segment,
    Unread,
)
from distlab.sim.receiver import Receiver
from distlab.sim.timeline import Timeline

BY_NAME = (b"NAME",)
"""What a listener gets in place of an empty greeting, if the dialer has named its node instead of localhost."""


class Connections:
    def __init__(
        self,
        sim: Timeline,
        network: Network,
        deliver: Callable[[Receiver, Segment, Address, bytes, int], None],
    ) -> None:
        self._deliver = deliver
        self._sim = sim
        self._network = network
        network.recovers = self._recovers
        self._is_earlier_model = sim.noise.earlier_model is True
        self._timers = Timers(sim, self._is_answered, self._reset, self._expire)
        self._processes: dict[Address, Receiver] = {}
        """Each node's latest process. Its machine sends segments in its name, even after a crash."""
        self._without_power: set[Address] = set()
        self._ends: dict[int, End] = {}
        self._unread: dict[Address, tuple[int, ...]] = {}
        self._owners: dict[tuple[bool, int], dict[Address, bool]] = {}
        """For each TCP or UDP port, the nodes that have bound it, and whether they still hold it."""

    # -- sending --------------------------------------------------------------------------------------------------

    def route(self, sender: Address, to: Address, packet: Packet) -> Address | None:
        """Note a packet that is about to be sent. Return its receiver, if it has one."""
        if isinstance(packet, Segment):
            if isinstance(packet, Dial):
                return self._open(sender, to, packet)
            if (end := self._ends.get(packet.end)) is None:
                return to
            if isinstance(packet, Close):
                end.other.is_open = False
            # A connection may be closed before its dialer has learned who holds the port.
            return end.owner
        match packet:
            case Bind():
                self._owners.setdefault((packet.is_tcp, packet.port), {})[sender] = packet.is_bound
            case Unread():
                self._unread[sender] = packet.ends
            case Patience():
                if (end := self._ends.get(packet.end)) is not None and end.owner == sender:
                    self._timers.tune(end, packet)
            case _:
                return self._receiver(sender, to, packet)
        return None

    def _open(self, sender: Address, to: Address, dial: Dial) -> Address:
        receiver = self._receiver(sender, to, dial)
        listener = End(dial.end, receiver, dial.port, False, is_reached_by_name=to != sender)
        dialer = End(dial.end ^ 1, sender, dial.port, True)
        listener.other, dialer.other = dialer, listener
        dialer.dial = dial
        self._ends |= {listener.number: listener, dialer.number: dialer}
        return receiver

    def _receiver(self, sender: Address, to: Address, packet: Packet) -> Address:
        if to != sender:
            return to
        owners = self._owners.get((isinstance(packet, Segment), packet.port), {})
        holders = [node for node in owners if owners[node]]
        if sender in holders:
            return sender
        if len(holders) > 1:
            raise BadValue(
                f"{' and '.join(holders)} have each bound port {packet.port} of localhost; "
                "give them different ports, or use their names as host names"
            )
        return next(iter(holders or owners), sender)

    def dispatch(
        self, process: Receiver, link: Link, segment: Segment, blob: bytes, cause: int
    ) -> None:
        """Transmit a segment. A crash of its sender can no longer stop it."""
        end = self._ends.get(segment.end ^ 1)
        # A failed sync discards segments. The later ones can then never be delivered.
        if end is not None and segment.number == end.sent:
            end.sent += 1
            if segment.is_data:
                end.last_data = segment.number
                if end.other.is_forgotten:
                    self._timers.retransmit(end)
            elif isinstance(segment, Close):
                end.is_over = True
        self._network.dispatch(process, link, segment, blob, cause)

    def _recovers(self, parcel: Parcel, why: str) -> bool:
        """Handle a segment that has not arrived. Return whether it is sent again."""
        segment = readable(parcel[1], parcel[2])
        if not isinstance(segment, Segment):
            return False
        end = self._ends.get(segment.end)
        if end is None or not end.is_open:
            return False
        is_handshake = not segment.number and not self._is_earlier_model
        if isinstance(segment, Reset):
            pass
        elif segment.number < end.expected or end.other.is_forgotten:
            return False
        elif is_handshake and end.other.is_dialer and not end.other.is_open:
            end.is_open = False  # the dialer has given up
            return False
        elif why == "down" and end.owner not in self._without_power:
            end.is_open = False
            self._sim.after(0, self._reset, end.other)
            return False
        elif why == "partition" or is_handshake:
            self._timers.retransmit(end.other)
        elif why == "down":
            return False
        else:
            self._sim.after(0, self._reset, end)
            self._sim.after(0, self._reset, end.other)
            return False
        self._sim.after(RETRANSMIT, self._network.arrive, parcel)
        return True

    # -- receiving ------------------------------------------------------------------------------------------------

    def admit(self, process: Receiver, arrival: Arrival) -> None:
        """Deliver a segment when it is its turn, unless it is a copy or its connection has ended."""
        segment = arrival[0]
        if (end := self._ends.get(segment.end)) is None or not end.is_open:
            return
        end.heard_at = self._sim.time
        if isinstance(segment, Reset):
            end.is_open, end.is_over = False, True
            self._deliver(process, *arrival)
        elif segment.number >= end.expected:
            # The dialer cannot add this, because the digests of stored runs cover the bytes that it sends.
            if end.is_reached_by_name and type(segment) is Dial and not segment.greeting:
                arrival = replace(segment, greeting=BY_NAME), *arrival[1:]
            end.early.setdefault(segment.number, arrival)
            self._deliver_in_order(process, end)

    def _deliver_in_order(self, process: Receiver, end: End) -> None:
        while process.alive and end.expected in end.early:
            if process.held_until > self._sim.time:  # the previous delivery has paused it
                process.take(partial(self._deliver_in_order, process), end)
                return
            end.expected += 1
            self._deliver(process, *end.early.pop(end.expected - 1))

    # -- crashes --------------------------------------------------------------------------------------------------

    def started(self, process: Receiver) -> None:
        self._processes[process.address] = process
        self._without_power.discard(process.address)

    def cut_power(self, node: Address) -> None:
        """Silence the node's machine until it starts again. Call this before its process ends."""
        if not self._is_earlier_model:
            self._without_power.add(node)

    def ended(self, process: Receiver) -> None:
        """End the connections of a process whose inbox is about to be discarded."""
        node = process.address
        for owners in self._owners.values():
            if node in owners:
                owners[node] = False
        unread = self._unread.pop(node, ())
        is_behind = bool(process.inbox)
        for end in [end for end in self._ends.values() if end.owner == node]:
            # Unless this process has accepted the connection for good, the dialer tries again.
            is_forgotten = node in self._without_power and end.sent <= 1
            if (
                end.other.is_dialing
                and (is_forgotten or not end.expected)
                and not self._is_earlier_model
            ):
                if end.is_open and (end.expected or is_behind):
                    end.expected = end.sent = 0
                    self._sim.after(RETRANSMIT, self._dial_again, end.other)
                continue
            if node in self._without_power:
                end.is_forgotten = True
                if end.other.is_open and end.other.is_unacknowledged:
                    self._timers.retransmit(end.other)
            elif end.is_over or not end.other.is_open:
                pass
            elif self._is_earlier_model:
                self._sim.after(0, self._reset, end.other)
            elif end.sent or not end.is_dialer:
                is_reset = end.number in unread or (is_behind and end.other.is_unacknowledged)
                hangup = Hangup(end.port, end.other.number, end.sent, end.expected, is_reset)
                self._sim.after(0, partial(self._send, node, end.other.owner), hangup)
            end.is_open, end.is_over = False, True

    def _dial_again(self, end: End) -> None:
        if end.is_open and end.is_dialing and end.dial is not None:
            self._send(end.owner, end.other.owner, end.dial)
        elif not end.other.expected:  # the earlier acceptance has arrived after all
            end.other.is_open, end.other.is_over, end.other.is_forgotten = False, True, True
            if end.is_open and end.is_unacknowledged:
                self._timers.retransmit(end)

    def _is_answered(self, end: End) -> bool:
        peer, link = end.other.owner, self._network.link
        is_linked = link(end.owner, peer).is_open and link(peer, end.owner).is_open
        return is_linked and peer not in self._without_power

    def _reset(self, end: End) -> None:
        if not end.is_open or end.is_broken:
            return
        is_accepted = end.is_dialing and end.other.sent and not end.other.is_forgotten
        if is_accepted and not self._is_earlier_model:  # a reset now would look like a refusal
            self._sim.after(RETRANSMIT, self._reset, end)
            return
        end.is_broken = True
        self._send(end.other.owner, end.owner, Reset(end.port, end.number, 0))

    def _expire(self, end: End) -> None:
        end.is_broken = end.is_forgotten = True
        self._send(end.owner, end.owner, Expiry(end.port, end.number, 0, end.other.owner))

    def _send(self, source: Address, to: Address, segment: Segment) -> None:
        link = self._network.link(source, to)
        self._network.dispatch(self._processes[source], link, segment, encode(segment), 0)
