"""A TCP proxy that records ZooKeeper traffic as messages of lab 6's protocol.

The proxy records a request before the server receives it, and a reply after the server has sent it. If a reply
precedes a request in the recording, it therefore also preceded that request in real time.

The proxy modifies requests in two ways. First, it makes request IDs (xids) unique across connections, so that
each logged transaction identifies its request. Second, it replaces ``create`` and ``getChildren`` with
``create2`` and ``getChildren2``. Their replies end with a ``Stat``, which the checks use and the clients ignore.
"""

from __future__ import annotations

import itertools
import socket
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from threading import Thread
from typing import NamedTuple

from msgspec import Struct

from distlab.grade.playground import HOST
from grading.lab6_coordination.playground import jute, records
from grading.lab6_coordination.playground.records import Opcode
from labs.lab6_coordination import protocol as p

_XIDS = 100_000
"""The size of the range of xids that is reserved for each connection."""
_WITH_STAT = {Opcode.CREATE: Opcode.CREATE_2, Opcode.GET_CHILDREN: Opcode.GET_CHILDREN_2}
_ERRORS = {code: error for error, code in records.ERRORS.items()}
_EVENTS = {code: kind for kind, code in records.EVENTS.items()}


class Link(Struct, eq=False):
    """A TCP connection."""

    number: int
    workload: str
    server: str
    session: int = 0
    seen: int = 0
    """The last zxid that the client has seen, according to its connection request."""
    opcodes: dict[int, int] = {}
    """The opcode of each recorded request, by xid."""
    is_refused: bool = False
    """Whether the server has reported that the session moved or expired. Later messages are not recorded."""


class Said(NamedTuple):
    """A recorded message, with the zxids and session IDs that the ensemble assigned."""

    link: Link
    message: p.Hello | p.Welcome | p.Request | p.Reply | p.Event


class Recorder:
    def __init__(self) -> None:
        self.said: list[Said] = []
        self._numbers = itertools.count(1)

    @contextmanager
    def before(self, ports: Sequence[int], workload: str) -> Iterator[list[int]]:
        """Open a proxy port for each server port, for use by the clients of one workload."""
        with ExitStack() as stack:
            listeners = [stack.enter_context(socket.create_server((HOST, 0))) for _ in ports]
            for number, (listener, port) in enumerate(zip(listeners, ports, strict=True), 1):
                stack.callback(_shut, listener)
                _spawn(self._accept, listener, port, workload, f"s{number}")
            yield [listener.getsockname()[1] for listener in listeners]

    def _accept(self, listener: socket.socket, port: int, workload: str, server: str) -> None:
        with suppress(OSError):
            while True:
                _spawn(self._relay, listener.accept()[0], port, workload, server)

    def _relay(self, client: socket.socket, port: int, workload: str, name: str) -> None:
        with client, suppress(OSError), socket.create_connection((HOST, port)) as server:
            link = Link(next(self._numbers), workload, name)
            back = _spawn(_pump, server, client, link, self._welcome, self._answer)
            _pump(client, server, link, self._hello, self._request)
            back.join()

    def _hello(self, link: Link, frame: bytes) -> bytes:
        _, link.seen, timeout_ms, session = jute.Reader(frame).fields(records.CONNECT)
        self.said.append(Said(link, p.Hello(session, 0, timeout_ms)))
        return frame

    def _welcome(self, link: Link, frame: bytes) -> bytes:
        _, timeout_ms, session = jute.Reader(frame).fields(records.CONNECTED)
        if timeout_ms > 0:
            link.session = session
            self.said.append(Said(link, p.Welcome(session, 0)))
        return frame

    def _request(self, link: Link, frame: bytes) -> bytes:
        xid, opcode = jute.Reader(frame).fields(records.REQUEST)
        assert xid < _XIDS
        xid, opcode = xid + link.number * _XIDS * (xid > 0), _WITH_STAT.get(opcode, opcode)
        frame = records.REQUEST.pack(xid, opcode) + frame[records.REQUEST.size :]
        operation = records.call_in(frame).operation
        # ZooKeeper's root has an extra child.
        if operation is not None and operation != p.Exists(p.ROOT):
            link.opcodes[xid] = opcode
            self.said.append(Said(link, p.Request(link.session, xid, operation)))
        return frame

    def _answer(self, link: Link, frame: bytes) -> bytes:
        reader = jute.Reader(frame)
        xid, zxid, error = reader.fields(records.REPLY)
        link.is_refused |= error not in _ERRORS
        if xid == records.EVENT_XID and not link.is_refused:
            kind, _, path = reader.number(), reader.number(), reader.string()
            self.said.append(Said(link, p.Event(link.session, _EVENTS[kind], path)))
        elif xid in link.opcodes and not link.is_refused:
            result = p.Result(_ERRORS[error]) if error else result_in(reader, link.opcodes[xid])
            self.said.append(Said(link, p.Reply(link.session, xid, zxid, result)))
        return jute.INT.pack(xid % _XIDS if xid > 0 else xid) + frame[jute.INT.size :]


def result_in(reader: jute.Reader, opcode: int) -> p.Result:
    """Decode the body of a successful reply. Children are sorted, because ZooKeeper lists them in any order."""
    if opcode in (Opcode.DELETE, Opcode.SYNC, Opcode.SET_WATCHES):
        return p.Result()
    path = reader.string() if opcode == Opcode.CREATE_2 else ""
    data = reader.buffer().decode("latin-1") if opcode == Opcode.GET_DATA else ""
    children = tuple(sorted(reader.strings())) if opcode == Opcode.GET_CHILDREN_2 else ()
    czxid, mzxid, _, _, version, cversion, _, owner, _, count, pzxid = reader.fields(records.STAT)
    stat = p.Stat(czxid, mzxid, pzxid, version, cversion, count, owner)
    return p.Result("", path, data, children, stat)


Note = Callable[[Link, bytes], bytes]
"""A function that records a frame and returns the frame to forward."""


def _pump(source: socket.socket, sink: socket.socket, link: Link, note: Note, later: Note) -> None:
    """Forward frames until either side closes. ``note`` handles the first frame, and ``later`` the others."""
    received = bytearray()
    with suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(1 << 16):
            received += data
            for frame in jute.frames_in(received):
                sink.sendall(jute.buffer(note(link, frame)))
                note = later
    _shut(source)
    _shut(sink)


def _shut(end: socket.socket) -> None:
    with suppress(OSError):
        end.shutdown(socket.SHUT_RDWR)


def _spawn(work: Callable[..., None], *arguments: object) -> Thread:
    thread = Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread
