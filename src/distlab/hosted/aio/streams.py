"""asyncio's TCP connections and servers. As in TCP, a write may arrive in pieces, or joined with the next."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import socket
from collections.abc import Callable
from typing import Any

from distlab.hosted.aio.socket_view import SocketView
from distlab.hosted.current import current, refuse, running
from distlab.hosted.descriptors import os_error
from distlab.hosted.machine import END_SIZE, LOOPBACK, Connection, Greeting, Machine
from distlab.hosted.messages import Accept, Frames
from distlab.hosted.missing import models
from distlab.hosted.sockets.names import Place, ends_of
from distlab.hosted.sockets.options import resets_on_close

HIGH_WATER = 64 * 1024
SPLIT_CHANCE = 0.1

Factory = Callable[[], asyncio.Protocol]


async def create_connection(
    loop: Any, protocol_factory: Factory, host: Any = None, port: Any = None, **options: Any
) -> tuple[asyncio.Transport, asyncio.Protocol]:
    if options.get("ssl"):
        refuse("TLS")
    if options.get("sock") is not None or host is None:
        return await asyncio.BaseEventLoop.create_connection(
            loop, protocol_factory, host, port, **options
        )
    machine = current().machine
    stream = Stream(loop, machine, protocol_factory)
    stream.connected = connected = loop.create_future()
    connection = machine.connect(machine.node_of(host), int(port), stream, ())
    own = machine.source_for(host), connection.dialing_port
    stream.attach(connection, own, (machine.ip_of(host), connection.port))
    try:
        await connected
    except asyncio.CancelledError:
        stream.abort()
        raise
    return stream, stream.protocol


async def create_server(
    loop: Any,
    protocol_factory: Factory,
    host: object = None,
    port: int | str | None = 0,
    **options: Any,
) -> asyncio.AbstractServer:
    if options.get("sock") is not None and not options.get("ssl"):
        return await asyncio.BaseEventLoop.create_server(loop, protocol_factory, **options)
    if options.get("ssl") or options.get("start_serving") is False:
        refuse("a server with TLS or start_serving=False")
    server = Server(loop, protocol_factory, host, int(port or 0))
    if options.get("keep_alive"):
        server.sockets[0].setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    await asyncio.sleep(0)
    return server


@models(asyncio.Server, "Server")
class Server(asyncio.AbstractServer):
    def __init__(self, loop: Any, factory: Factory, host: object, port: int) -> None:
        self._loop = loop
        self._factory = factory
        self._machine = current().machine
        self._port = self._machine.bind(port, self._accept, is_tcp=True)
        ip = self._machine.ip_of(self._machine.address)
        own = ip if host in (ip, self._machine.address) else LOOPBACK
        self._socket = SocketView((own, self._port))
        self._closed = asyncio.Event()
        self.clients: dict[Stream, None] = {}  # ordered, so that a run repeats

    @property
    def sockets(self) -> tuple[SocketView]:
        return (self._socket,)

    def _accept(self, connection: Connection, greeting: Greeting) -> None:
        stream = Stream(self._loop, self._machine, self._factory, self)
        peer, own = ends_of(self._machine, connection, greeting)
        view = stream.attach(connection, own, peer)
        view.options.update(self._socket.options)
        view.apply_options()
        self.clients[stream] = None
        connection.send(Accept, ())
        stream.opened(greeting)

    def get_loop(self) -> Any:
        return self._loop

    def is_serving(self) -> bool:
        return not self._closed.is_set()

    async def start_serving(self) -> None:
        pass

    async def serve_forever(self) -> None:
        with contextlib.closing(self):
            await self._closed.wait()
        raise asyncio.CancelledError

    def close(self) -> None:
        if self.is_serving():
            self._machine.release(self._port, is_tcp=True)
            self._closed.set()

    def close_clients(self) -> None:
        for stream in list(self.clients):
            stream.close()

    def abort_clients(self) -> None:
        for stream in list(self.clients):
            stream.abort()

    async def wait_closed(self) -> None:
        await self._closed.wait()


@models(asyncio.Transport, "Transport")
class Stream(asyncio.Transport):
    """The machine calls the methods of an ``Owner`` from outside the program, so those only schedule their work."""

    def __init__(
        self, loop: Any, machine: Machine, factory: Factory, server: Server | None = None
    ) -> None:
        self._server = server
        self._loop = loop
        self._machine = machine
        self._factory = factory
        self.protocol = asyncio.Protocol()
        self.connected: asyncio.Future[None] | None = None
        self._unsent = bytearray()
        self._is_reading = True
        self._high_water = HIGH_WATER
        self._is_full = False
        self._wants_eof = False
        self._has_eof = False
        self._is_pipe_broken = False
        self._is_closing = False
        self._is_over = False

    def __hash__(self) -> int:
        return self._connection.end

    def get_protocol(self) -> asyncio.Protocol:
        return self.protocol

    def set_protocol(self, protocol: Any) -> None:
        if hasattr(protocol, "get_buffer"):
            refuse("a BufferedProtocol")
        self.protocol = protocol

    def get_write_buffer_limits(self) -> tuple[int, int]:
        return self._high_water // 4, self._high_water

    def set_write_buffer_limits(self, high: int | None = None, low: int | None = None) -> None:
        self._high_water = HIGH_WATER if high is None else high

    def attach(self, connection: Connection, own: Place, peer: Place) -> SocketView:
        self._connection = connection
        connection.owner = self
        view = SocketView(own, peer, connection)
        if not self._machine.is_earlier_model:
            connection.aborts = lambda: resets_on_close(view.options) or connection.has_unread()
        super().__init__(view.extra_info())
        return view

    def _soon(self, action: Callable[..., None], *arguments: object) -> None:
        if not self._loop.is_closed():
            self._loop.call_soon(action, *arguments)

    def opened(self, greeting: Greeting) -> None:
        self._soon(self._open)

    def readable(self) -> None:
        self._soon(self._read)

    def writable(self) -> None:
        self._soon(self._flush)
        self._soon(self._resume_writer)

    def lost(self) -> None:
        code = errno.ETIMEDOUT if self._connection.has_expired else errno.ECONNRESET
        if self._has_eof and not self._unsent and not self._machine.is_earlier_model:
            self._is_pipe_broken = True  # asyncio reads no more, so only a write can notice
        else:
            self._soon(self._end, os_error(code))

    def _open(self) -> None:
        if not self._is_over:
            self.set_protocol(self._factory())
            self.protocol.connection_made(self)
            if self.connected and not self.connected.done():
                self.connected.set_result(None)

    def _read(self) -> None:
        while self._connection.received and self.is_reading() and not self._has_eof:
            segment = self._connection.read()
            if isinstance(segment, Frames) and segment.frames:
                self.protocol.data_received(segment.frames[0])
            else:
                self._has_eof = True
                if not self.protocol.eof_received():
                    self.close()

    def write(self, data: Any) -> None:
        self._unsent += memoryview(data)
        current().work(0.2)
        if self._unsent and not self._connection.is_open and not self._machine.is_earlier_model:
            self._write_to_closed()
            return
        self._machine.in_background(self._flush)
        self._machine.let_others_run()
        if len(self._unsent) > self._high_water:
            self._flush()
        if len(self._unsent) > self._high_water and not self._is_full and not self._is_over:
            self._is_full = True
            self.protocol.pause_writing()

    def _write_to_closed(self) -> None:
        """The first write to a peer that has closed succeeds, and provokes a reset, which only the next one notices."""
        if self._is_pipe_broken or self._connection.unacknowledged > END_SIZE:
            self._end(os_error(errno.EPIPE))
        self._is_pipe_broken = True
        self._unsent.clear()

    def _flush(self) -> None:
        connection = self._connection
        random = self._machine.random
        if self._unsent and not connection.is_open:  # the peer has closed it
            self._unsent.clear()
            self.lost()
        while self._unsent and connection.room > 0:
            size = min(len(self._unsent), connection.room)
            if random.random() < SPLIT_CHANCE:
                size = random.randint(1, size)
            connection.send(Frames, (bytes(self._unsent[:size]),))
            del self._unsent[:size]
        if not self._unsent and self._is_closing:
            self._end(None)
        elif not self._unsent and self._wants_eof:
            self._wants_eof = False
            connection.send(Frames, ())

    def _resume_writer(self) -> None:
        if self._is_full and len(self._unsent) <= self._high_water // 4:
            self._is_full = False
            self.protocol.resume_writing()

    def _end(self, error: Exception | None) -> None:
        if self._is_over:
            return
        self._is_over = self._is_closing = True
        self._connection.close()
        if self._server is not None:
            del self._server.clients[self]
        if self.connected and not self.connected.done():
            code = errno.ETIMEDOUT if self._connection.has_expired else errno.ECONNREFUSED
            self.connected.set_exception(OSError(code, "Connect call failed"))
        self._soon(self.protocol.connection_lost, error)

    def can_write_eof(self) -> bool:
        return True

    def write_eof(self) -> None:
        self._wants_eof = True
        self._flush()

    def get_write_buffer_size(self) -> int:
        return len(self._unsent)

    def is_reading(self) -> bool:
        return self._is_reading and not self._is_closing

    def pause_reading(self) -> None:
        self._is_reading = False

    def resume_reading(self) -> None:
        self._is_reading = True
        self.readable()

    def is_closing(self) -> bool:
        # A StreamWriter that is collected outside its process must neither close the stream nor warn.
        process = running()
        return self._is_closing or process is None or process.is_dead

    def close(self) -> None:
        self._is_closing = True
        self._flush()

    def abort(self) -> None:
        self._end(None)
