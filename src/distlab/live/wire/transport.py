"""A node's sockets, which send frames to each peer and receive frames from all of them.

Without the fault proxy, each node binds one PULL socket, and connects one PUSH socket to each peer incarnation
that it sends to. A new incarnation gets a new socket, so frames queued for the old one are discarded. With the
proxy, each node has one DEALER socket that is connected to the proxy's ROUTER.

Small datagrams to one peer are batched into one packet per loop iteration, which :meth:`Transport.flush` sends.
They are not batched for the proxy, which handles each datagram separately.

A frame for a node in the same process goes to that node's inbox and uses no socket.

When a queue is full, a datagram is dropped and counted, as an operating system would do. A session frame instead
waits in a backlog, which the session's window limits. ZeroMQ limits only the number of queued messages, so this
module limits the bytes of datagrams (:data:`IN_FLIGHT_LIMIT`).
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Iterator, Sequence
from typing import Final

import zmq
import zmq.backend

from distlab.core.values import Address
from distlab.live.system.machine import starting_background_threads
from distlab.live.wire.child_protocol import TransportConfig
from distlab.live.wire.curve import Authenticator, secure
from distlab.live.wire.envelope import (
    ANY_INCARNATION,
    APART,
    DATAGRAM,
    ECHO,
    MARK,
    Blob,
    Envelope,
    Frame,
    Hostile,
    seal,
    unseal,
)

IN_FLIGHT_LIMIT: Final = 16 * 1024 * 1024
"""Bytes of large datagrams that may be in flight to one peer."""
_RESERVE: Final = 4 << 20
"""Further bytes for small datagrams, so that large ones do not crowd out heartbeats."""

_SEND_QUEUE: Final = 1000
_RECEIVE_QUEUE: Final = 16
"""Messages that ZeroMQ holds for each connection."""

_TCP_BUFFER: Final = 1 << 20
_TRACK_EVERY: Final = 1 << 20
"""Bytes of small packets after which one is tracked, to learn when they have all left."""

_ROOM_TIMEOUT: Final = 0.1
"""Seconds that a large datagram waits for room before it is dropped; the next ones do not wait."""

# Plain ints and pyzmq's compiled method, because its enums and its wrapper are slow, and each packet needs these.
_READABLE: Final = int(zmq.POLLIN)
_NOBLOCK: Final = int(zmq.NOBLOCK)
_send: Final = zmq.backend.Socket.send

Socket = zmq.Socket[bytes]

Dropped = Callable[[Envelope, Blob, str], None]
"""Called with each datagram that is dropped before it was sent, and the reason."""

_BATCHED: Final = (DATAGRAM, MARK, ECHO)
_DOWN: Final = (-1, "")
"""The incarnation and endpoint that represent a peer that is down."""


class _PeerLink:
    """The socket to one peer, and the frames that wait for it."""

    def __init__(self, socket: Socket, key: bytes) -> None:
        self.socket = socket
        self.batch: list[Frame] = []
        """Small datagrams of the next packet."""
        self.batch_size = 0
        self.backlog: deque[Frame] = deque()
        """Session frames that wait for room in the socket's queue."""
        self._key = key
        self._in_flight: deque[tuple[zmq.MessageTracker, int]] = deque()
        self._in_flight_size = self._untracked_size = 0
        self._is_stuck = False
        """Whether the last wait for room timed out. If so, there is no further wait until something is delivered."""

    def try_to_send(self, frames: Sequence[Frame]) -> bool:
        """Send a packet of these frames; False if the socket's queue is full."""
        packet, apart = seal(self._key, frames)
        try:
            if apart:
                self.socket.send(packet, zmq.NOBLOCK | zmq.SNDMORE)
                self._send_tracked(apart)
            elif self._untracked_size >= _TRACK_EVERY:
                self._send_tracked(packet)
            else:
                _send(self.socket, packet, _NOBLOCK)
                self._untracked_size += len(packet)
        except zmq.Again:
            return False
        return True

    def _send_tracked(self, blob: Blob) -> None:
        """Send a part whose tracker also stands for the small packets before it, because tracking is slow."""
        part = zmq.Frame(blob, track=True, copy=False)
        if (tracker := self.socket.send(part, zmq.NOBLOCK, copy=False, track=True)) is not None:
            size, self._untracked_size = len(blob) + self._untracked_size, 0
            self._drop_delivered()
            self._in_flight.append((tracker, size))
            self._in_flight_size += size

    def has_room_for(self, size: int) -> bool:
        """Return whether a datagram of ``size`` bytes fits within :data:`IN_FLIGHT_LIMIT`. Small ones never wait.

        ZeroMQ's thread reports deliveries with a delay, so if there is no room, this waits once for a delivery.
        """
        self._drop_delivered()
        if size < APART:
            return self._in_flight_size < IN_FLIGHT_LIMIT + _RESERVE
        if not self._in_flight_size or self._in_flight_size + size <= IN_FLIGHT_LIMIT:
            return True
        if not self._is_stuck:
            try:
                self._in_flight[0][0].wait(_ROOM_TIMEOUT)
            except zmq.NotDone:
                self._is_stuck = True
            self._drop_delivered()
        return not self._in_flight_size or self._in_flight_size + size <= IN_FLIGHT_LIMIT

    def _drop_delivered(self) -> None:
        while self._in_flight and self._in_flight[0][0].done:
            self._in_flight_size -= self._in_flight.popleft()[1]
            self._is_stuck = False


class Transport:
    """All sockets of one incarnation of a node."""

    def __init__(
        self, config: TransportConfig, address: Address, incarnation: int, dropped: Dropped
    ) -> None:
        self.drops: Counter[str] = Counter()
        """The number of dropped frames, by reason."""
        self.messages_out = self.bytes_out = self.messages_in = self.bytes_in = 0
        self.is_backed_up = False
        """Whether some peer has a backlog, in which case :meth:`send_backlog` must be called soon."""
        self.may_have_packets = True
        """Whether :meth:`receive` must be called even if the socket's descriptor is not readable.

        ZeroMQ signals that descriptor only when a packet arrives after a read has found none.
        """
        self.members = [Address(member) for member in config.members]
        """The nodes' addresses. An envelope identifies a node by its index in this list."""
        self.inbox: list[Frame] = []
        """The frames from nodes in the same process, oldest first."""
        self.local_inboxes: dict[Address, list[Frame]] = {}
        """The inbox of each node in the same process, if the process has several."""
        self._dropped = dropped
        self._key = config.key
        self._config = config
        self._index = {member: index for index, member in enumerate(self.members)}
        self._me = self._index[address]
        self._incarnation = incarnation
        self._context: zmq.Context[Socket] = zmq.Context()
        # Otherwise, each send would let ZeroMQ's thread interrupt the node before it has sent to its other peers.
        with starting_background_threads():
            self._context.socket(
                zmq.PAIR
            ).close()  # a context starts its threads with its first socket
        self._authenticator = Authenticator(self._context, config)
        self._up: dict[Address, tuple[int, str]] = {}
        """The incarnation and endpoint of each peer that is up."""
        self.newest = dict.fromkeys(self.members, -1)
        """Each peer's newest known incarnation, whether it is up or down, or -1 if there is none."""
        self._links: dict[Address, _PeerLink] = {}
        self._through_proxy = bool(config.proxy)
        if self._through_proxy:
            name = f"{address}#{incarnation}".encode()
            self.incoming = self._socket(zmq.DEALER)
            self.incoming.setsockopt(zmq.ROUTING_ID, name)
            self.incoming.connect(config.proxy)
            self.endpoint = name.decode()
            # Wait for the echo, which shows that the proxy knows this node.
            self.incoming.send(self._key)
            self.incoming.recv()
            self._links = dict.fromkeys(self.members, _PeerLink(self.incoming, self._key))
        else:
            self.incoming = self._socket(zmq.PULL, server=True)
            if config.ports:
                self.incoming.bind_to_random_port(config.bind, config.ports[0], config.ports[1] + 1)
            else:
                self.incoming.bind(config.bind)
            self.endpoint = self.incoming.getsockopt_string(zmq.LAST_ENDPOINT)

    def _socket(self, kind: int, server: bool = False) -> Socket:
        socket = self._context.socket(kind)
        socket.linger = 0
        socket.sndhwm, socket.rcvhwm = _SEND_QUEUE, _RECEIVE_QUEUE
        if self._config.bind.startswith("tcp://"):  # libzmq ignores these options on ipc://
            socket.sndbuf = socket.rcvbuf = _TCP_BUFFER
        socket.setsockopt(zmq.RECONNECT_IVL, 10)
        secure(socket, self._config, server)
        return socket

    # -- peers ----------------------------------------------------------------------------------------------------

    def peer_up(self, peer: Address, incarnation: int, endpoint: str) -> None:
        """Record that a new incarnation of ``peer`` listens at ``endpoint``, and drop the frames queued for the old
        one.
        """
        self._up[peer] = (incarnation, endpoint)
        self.newest[peer] = incarnation
        if not self._through_proxy and (old := self._links.pop(peer, None)) is not None:
            old.socket.close()

    def peer_down(self, peer: Address, incarnation: int) -> None:
        """Record that this incarnation of ``peer`` has ended."""
        if self._up.get(peer, _DOWN)[0] == incarnation:
            del self._up[peer]
            if not self._through_proxy and (old := self._links.pop(peer, None)) is not None:
                old.socket.close()

    def incarnation_of(self, peer: Address) -> int | None:
        """Return the incarnation of ``peer`` that is up, or None."""
        return self._up.get(peer, (None,))[0]

    # -- sending --------------------------------------------------------------------------------------------------

    def send(
        self, kind: int, to: Address, blob: bytes, name: bytes = b"", cause: int = 0,
        session: int = 0, sequence: int = 0,
    ) -> None:  # fmt: skip
        """Send a frame to the incarnation of ``to`` that is up; drop it if there is none."""
        incarnation, endpoint = self._up.get(to, _DOWN)
        if self._through_proxy and kind == DATAGRAM:
            incarnation = ANY_INCARNATION
        envelope = Envelope(
            kind, 0, self._me, self._index[to], self._incarnation, incarnation, session, sequence, cause, name
        )  # fmt: skip
        frame = envelope, blob
        if incarnation < 0:
            self._lose([frame], "down")
            return
        self.messages_out += 1
        self.bytes_out += len(blob)
        if to in self.local_inboxes:
            self.local_inboxes[to].append(frame)
            return
        link = self._links.get(to)
        if link is None:
            link = self._links[to] = _PeerLink(self._socket(zmq.PUSH), self._key)
            link.socket.connect(endpoint)
        if kind in _BATCHED and len(blob) < APART and not self._through_proxy:
            link.batch.append(frame)
            link.batch_size += len(blob)
            if link.batch_size >= APART:
                self._flush(link)
            return
        self._flush(link)
        if kind != DATAGRAM:
            if link.backlog or not link.try_to_send([frame]):
                link.backlog.append(frame)
                self.is_backed_up = True
        elif not (link.has_room_for(len(blob)) and link.try_to_send([frame])):
            self._lose([frame], "queue full")

    def flush(self) -> None:
        """Send the batches of small datagrams."""
        for link in self._links.values():
            if link.batch:
                self._flush(link)

    def _flush(self, link: _PeerLink) -> None:
        if link.batch:
            batch, link.batch, link.batch_size = link.batch, [], 0
            if not (link.has_room_for(0) and link.try_to_send(batch)):
                self._lose(batch, "queue full")

    def _lose(self, frames: Sequence[Frame], why: str) -> None:
        self.drops[why] += len(frames)
        for frame in frames:
            if frame[0].kind == DATAGRAM:
                self._dropped(*frame, why)

    def send_backlog(self) -> None:
        """Send as many waiting session frames as the queues accept."""
        self.is_backed_up = False
        for link in self._links.values():
            while link.backlog and link.try_to_send([link.backlog[0]]):
                link.backlog.popleft()
            self.is_backed_up |= bool(link.backlog)

    # -- receiving ------------------------------------------------------------------------------------------------

    def receive(self) -> Iterator[Sequence[Frame]]:
        """Yield the frames of each packet that has arrived for this incarnation. The caller may stop early."""
        incoming = self.incoming
        self.may_have_packets = True
        while self.may_have_packets:
            try:
                packet = incoming.recv(_NOBLOCK)
            except zmq.Again:  # the descriptor also signals new connections
                self.may_have_packets = False
                return
            apart: Blob = b""
            if incoming.getsockopt(zmq.RCVMORE):
                apart = incoming.recv(copy=False).buffer
                while incoming.getsockopt(zmq.RCVMORE):
                    incoming.recv()
                    packet = b""
            yield self._open(packet, apart)
            # Asking is cheaper than the exception above.
            self.may_have_packets = bool(int(incoming.getsockopt(zmq.EVENTS)) & _READABLE)

    def _open(self, packet: bytes, apart: Blob = b"") -> Sequence[Frame]:
        """Return a packet's frames, or none if it must be dropped."""
        try:
            frames = unseal(self._key, packet, apart)
            for envelope, blob in frames:
                if envelope.source >= len(self.members) or envelope.to != self._me:
                    raise Hostile("misdirected")
                if envelope.to_incarnation not in (self._incarnation, ANY_INCARNATION):
                    raise Hostile("stale")
                self.bytes_in += len(blob)
        except Hostile as error:
            self.drops[str(error)] += 1
            return ()
        self.messages_in += len(frames)
        return frames

    def take_inbox(self) -> list[Frame]:
        """Remove and return the frames from nodes in the same process."""
        frames = self.inbox.copy()
        self.inbox.clear()
        self.messages_in += len(frames)
        for _, blob in frames:
            self.bytes_in += len(blob)
        return frames

    def close(self, linger_ms: int) -> None:
        """Close all sockets; queued packets have ``linger_ms`` milliseconds to leave."""
        self.flush()
        sockets: Sequence[Socket] = [self.incoming, *(link.socket for link in self._links.values())]
        for socket in sockets:
            if not socket.closed:
                socket.close(linger_ms)
        self._authenticator.close()
        self._context.term()
