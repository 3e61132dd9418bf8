"""Control protocol between the supervisor and its child processes: the messages, and the channel.

A channel is one end of a stream socket pair that the child inherits. A frame is a length of four bytes, little endian,
and one of the Structs below in MessagePack. The supervisor reads end of file when the child and all its forks are gone;
the child does when the supervisor is gone.
"""

from __future__ import annotations

import socket
from collections.abc import Iterator
from typing import Any

import msgspec
from msgspec import Struct

from distlab.faults import AnyAction, Noise, Plan
from distlab.old_names.fields import WithOldFields

_LENGTH = 4
_MAX_PROBE_BACKLOG = 1 << 20
"""The unsent bytes at which probes are dropped. They time out anyway, and would accumulate for a stopped process."""


class ControlMessage(Struct, frozen=True, tag=True):
    """Base of all messages."""


# -- to a child -----------------------------------------------------------------------------------------------------


class Layers(Struct, frozen=True):
    """An overlay package (:func:`distlab.core.overlay.overlay`)."""

    folders: list[str]
    """Where modules are looked for, in this order."""
    pins: dict[str, str]
    """The files of modules that take precedence over all folders, by module name."""


class Program(ControlMessage, frozen=True):
    """How to import a node's class."""

    path: str
    """``module:Class``."""
    overlays: dict[str, Layers]
    """The overlay of each package."""
    search: list[str]
    """``sys.path``."""
    cwd: str
    """Working directory; error reports name files relative to it."""


class TransportConfig(ControlMessage, frozen=True):
    """How a process takes part in the run's network."""

    key: bytes
    """First bytes of all packets of this run."""
    members: list[str]
    """The nodes' addresses. An envelope identifies a node by its index in this list."""
    bind: str
    """The endpoint to bind, whose port may be ``*``."""
    proxy: str = ""
    """The endpoint of the fault proxy, or an empty string if nodes connect directly."""
    public_key: bytes = b""
    """CURVE key in Z85; empty if all sockets are local."""
    secret_key: bytes = b""
    ports: tuple[int, int] | None = None
    """The first and last port to choose from, if ``bind`` has no port."""


class Pacing(Struct, frozen=True):
    """How a cluster copes with stalls and overload. Its nodes hold back repeats (:mod:`distlab.live.wire.repeats`)."""

    heartbeats: tuple[str, ...] = ()
    """The tags of the messages of which each one makes the earlier ones unnecessary."""
    detectors: tuple[str, ...] = ()
    """The nodes that give up on silent peers, and so must listen after a pause before any timer fires.

    A node that relies on a timer to end its own lease must not be listed.
    """


class StartNode(ControlMessage, frozen=True, metaclass=WithOldFields):
    """First message to a child that is a node."""

    address: str
    role: str
    incarnation: int
    process: int
    program: Program
    config: bytes | None
    """MessagePack of the Config, whose class is ``config_class``."""
    config_class: str
    transport: TransportConfig
    folder: str
    """The node's folder: ``disk/`` and ``log``."""
    store: str
    mounts: dict[str, str]
    events: str
    """The run's folder of event files."""
    record: list[str]
    seed: int
    capacity: int | None
    watched: list[tuple[str, str]]
    """The (verb, what) pair of each effect before which the node sends ``AboutTo`` and waits for ``Proceed``."""
    locks_disk: bool = False
    """Whether to wait until no process of an earlier incarnation uses the folder."""
    observed_sends: frozenset[str] = frozenset()
    """The classes of the messages whose sending the node reports for the run's picture."""
    observed_deliveries: frozenset[str] = frozenset()
    inventories: str = ""
    """The run's folder of inventories, which need not exist."""
    pacing: Pacing | None = None
    tickets_in: str = ""
    """The data directory in which to reserve tickets, if they must be unique across runs."""


class StartProxy(ControlMessage, frozen=True, metaclass=WithOldFields):
    """First message to a child that is the fault proxy."""

    transport: TransportConfig
    plan: Plan
    noise: Noise
    classes: dict[str, dict[str, str]]
    """The message classes of each receiver by tag, which the proxy uses to record dropped messages."""
    events: str
    record: list[str]
    process: int


class Begin(ControlMessage, frozen=True):
    """Start the node. ``epoch`` is the run's start time, in nanoseconds of the monotonic clock."""

    epoch: int


class PeerUp(ControlMessage, frozen=True):
    """An incarnation of a member can be reached at ``endpoint``."""

    address: str
    incarnation: int
    endpoint: str


class PeerDown(ControlMessage, frozen=True):
    """An incarnation of a member has ended."""

    address: str
    incarnation: int


class Ask(ControlMessage, frozen=True):
    """Start an operation at this client."""

    ticket: int
    operation: bytes


class Probe(ControlMessage, frozen=True):
    """A request for the node's ``probe()`` value and its traffic statistics."""

    number: int


class Watch(ControlMessage, frozen=True):
    """Replaces the list of watched effects (see ``StartNode.watched``)."""

    watched: list[tuple[str, str]]


class Proceed(ControlMessage, frozen=True):
    """Carry out the effect announced by the ``AboutTo`` with this ``token``."""

    token: int


class ApplyFault(ControlMessage, frozen=True):
    """Tells a child to apply a fault to itself or, if ``over`` is true, to end that fault."""

    action: AnyAction
    over: bool = False


class EndFaults(ControlMessage, frozen=True):
    """End all faults."""


class Observe(ControlMessage, frozen=True):
    """Asks for :class:`Observed`, with a snapshot if ``illustrator`` names a class."""

    illustrator: str


# -- from a child -----------------------------------------------------------------------------------------------------


class Ready(ControlMessage, frozen=True):
    """The child listens at ``endpoint``."""

    endpoint: str


class AboutTo(ControlMessage, frozen=True):
    """The child is about to perform an effect that may trigger a fault, and waits for ``Proceed``."""

    verb: str
    what: str
    token: int


class Returned(ControlMessage, frozen=True):
    """Outcome of an operation."""

    ticket: int
    outcome: bytes


class Figures(Struct, frozen=True):
    """Traffic of a process since its start."""

    messages_in: int = 0
    messages_out: int = 0
    bytes_in: int = 0
    bytes_out: int = 0
    drops: dict[str, int] = {}
    """The number of dropped frames, by reason."""
    jobs: int = 0
    """Jobs that are running."""
    held: int = 0
    """Effects that wait for a sync."""


class ProbeReply(ControlMessage, frozen=True):
    """The reply to :class:`Probe`. ``probe`` is the value of the node's ``probe()``."""

    number: int
    probe: bytes
    figures: Figures


class ObservedMessage(Struct, frozen=True, array_like=True):
    """The sending or delivery of an encoded message, whose class ``path`` names."""

    time: int
    kind: str
    peer: str
    path: str
    blob: bytes


class Observed(ControlMessage, frozen=True):
    """A node's news for the run's picture."""

    messages: list[ObservedMessage]
    snapshot: bytes


class Ended(ControlMessage, frozen=True):
    """The process ends itself. ``report`` is the error report; empty if it ends without an error."""

    reason: str
    report: str = ""
    error: str = ""
    """The exception's class, if any."""


ToChild = (
    StartNode
    | StartProxy
    | Begin
    | PeerUp
    | PeerDown
    | Ask
    | Probe
    | Watch
    | Proceed
    | ApplyFault
    | EndFaults
    | Observe
)
FromChild = Ready | AboutTo | Returned | ProbeReply | Observed | Ended

_encoder = msgspec.msgpack.Encoder()


class Channel:
    """One end of a control channel. The second argument is the union of the message types that the other end sends."""

    def __init__(self, end: socket.socket, heard: Any) -> None:
        self._socket = end
        self._decoder = msgspec.msgpack.Decoder(heard)
        self._incoming = bytearray()
        self._outgoing = bytearray()
        self.is_over = False
        """Whether the other end has closed the channel."""

    def fileno(self) -> int:
        return self._socket.fileno()

    def send(self, message: ControlMessage) -> None:
        """Send a message. On a non-blocking socket the rest may remain for :meth:`flush`."""
        if isinstance(message, Probe | Observe) and len(self._outgoing) > _MAX_PROBE_BACKLOG:
            return
        blob = _encoder.encode(message)
        self._outgoing += len(blob).to_bytes(_LENGTH, "little") + blob
        self.flush()

    @property
    def has_unsent(self) -> bool:
        return bool(self._outgoing)

    def flush(self) -> None:
        """Send as much of the buffered data as the socket accepts."""
        while self._outgoing:
            try:
                sent = self._socket.send(self._outgoing)
            except BlockingIOError:
                return
            except OSError:  # closed: ``receive`` sets ``is_over``
                self._outgoing.clear()
                return
            del self._outgoing[:sent]

    def receive(self) -> None:
        """Read once. Sets ``is_over`` at end of file."""
        try:
            received = self._socket.recv(1 << 16)
        except BlockingIOError:
            return
        except OSError:
            received = b""
        if not received:
            self.is_over = True
        self._incoming += received

    def messages(self) -> Iterator[Any]:
        """Yield all complete messages received so far. This is reentrant, and the caller may stop early."""
        while len(self._incoming) >= _LENGTH:
            end = _LENGTH + int.from_bytes(self._incoming[:_LENGTH], "little")
            if len(self._incoming) < end:
                return
            blob = bytes(self._incoming[_LENGTH:end])
            del self._incoming[:end]
            yield self._decoder.decode(blob)

    def close(self) -> None:
        self._socket.close()
