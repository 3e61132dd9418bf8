"""The kernel's side of a TCP socket, on the machine's connections."""

from __future__ import annotations

import errno
import socket
from collections import deque
from select import POLLHUP, POLLIN, POLLOUT
from typing import Any

from distlab.hosted.current import current
from distlab.hosted.descriptors import os_error
from distlab.hosted.injected.splits import split_point
from distlab.hosted.machine import END_SIZE, SMALLEST_BUFFER, Connection, Greeting, Machine
from distlab.hosted.messages import Accept, Frames
from distlab.hosted.sockets import names
from distlab.hosted.sockets.kernel import KernelSocket, take_from
from distlab.hosted.sockets.options import limits_of, resets_on_close

LARGEST_WHOLE_WRITE = SMALLEST_BUFFER // 2
"""A write up to this size enters a nearly full buffer whole."""


class TcpSocket(KernelSocket):
    """``peer`` is set only while the connection is established in at least one direction."""

    def __init__(self, machine: Machine) -> None:
        super().__init__()
        self._machine = machine
        self._bound_port = 0
        self._backlog: deque[TcpSocket] = deque()
        self._connection: Connection | None = None
        self._target: Any = None
        self._buffer = bytearray()
        self._unread = 0
        self._is_dialing = False
        self._has_connected = False
        """Whether ``connect`` or ``accept`` has reported the connection."""
        self._has_eof = False
        self._has_sent_eof = False
        self._is_spent = False

    # -- opening and closing --------------------------------------------------------------------------------------

    def bind(self, address: Any) -> None:
        host, port = names.bindable(address)
        if self._bound_port or self._connection:
            raise os_error(errno.EINVAL)
        self._bound_port = self._machine.bind(port, self._answer, is_tcp=True)
        self.own = host, self._bound_port

    def listen(self) -> None:
        if self._connection:
            raise os_error(errno.EINVAL)
        if not self._bound_port:
            self.bind(("", 0))
        self.is_listening = True

    def _answer(self, connection: Connection, greeting: Greeting) -> None:
        if not self.is_listening:
            connection.close()
            return
        child = TcpSocket(self._machine)
        child.options = dict(self.options)
        child._target, child.own = names.ends_of(self._machine, connection, greeting)
        child._has_connected = True
        child._attach(connection)
        child.opened(greeting)
        connection.send(Accept, ())
        connection.aborts = lambda: True  # until the program accepts it
        self._backlog.append(child)

    def _attach(self, connection: Connection) -> None:
        self._connection = connection
        connection.owner = self
        connection.aborts = self._aborts
        self.apply_options()

    def apply_options(self) -> None:
        if self._connection is not None and self.options:
            self._connection.tune(limits_of(self.options))

    def _aborts(self) -> bool:
        return bool(self._unread) or resets_on_close(self.options)

    def accept(self) -> tuple[KernelSocket, Any]:
        if not self._backlog:
            raise os_error(errno.EAGAIN if self.is_listening else errno.EINVAL)
        child = self._backlog.popleft()
        assert child._connection is not None
        child._attach(child._connection)
        return child, child._target

    def connect(self, address: Any, deadline: int | None) -> None:
        target = names.reachable(address)
        if self._has_connected or self.is_listening:
            raise os_error(errno.EISCONN)
        if self._is_spent:
            raise os_error(errno.EINVAL)
        is_new = self._connection is None
        if is_new:
            self._dial(target)
        if self._is_dialing:
            if not (self.is_blocking or (is_new and deadline is not None)):
                raise os_error(errno.EINPROGRESS if is_new else errno.EALREADY)
            if not current().wait(lambda: not self._is_dialing, deadline):
                raise TimeoutError("timed out")
        if self.peer is None:
            self._disconnect()
            raise os_error(self.take_error() or errno.ECONNABORTED)
        self._has_connected = True

    def _dial(self, target: tuple[str, int]) -> None:
        machine = self._machine
        node = machine.node_of(target[0])
        self._target = target
        self.own = machine.source_for(target[0]), self._bound_port or machine.new_dialing_port()
        self._is_dialing = True
        self._has_eof = False
        self.error = 0
        self._attach(machine.connect(node, target[1], self, names.greeting(self.own, target)))

    def _disconnect(self) -> None:
        if self._connection:
            self._connection.close()
        self._connection = self.peer = None
        self._is_dialing = self._is_read_shut = self._is_write_shut = False
        self._buffer.clear()
        self._unread = 0

    def shutdown(self, how: int) -> None:
        if self.is_listening:
            if how != socket.SHUT_WR:
                self._stop_listening()
        elif self._is_dialing:
            self._disconnect()
            self.error = errno.ECONNRESET
        elif self._connection is None or self.peer is None:
            super().shutdown(how)  # Linux keeps this even for a later connection
            self._is_spent = self._connection is not None
            raise os_error(errno.ENOTCONN)
        else:
            if how != socket.SHUT_RD and not self._has_sent_eof:
                self._has_sent_eof = True
                if self._connection.is_open:
                    self._connection.send(Frames, ())
            super().shutdown(how)
            self._has_connected = True
            if self._has_sent_eof and self._has_eof:
                self.peer = None

    def _stop_listening(self) -> None:
        self.is_listening = False
        while self._backlog:
            self._backlog.popleft().release()

    def release(self) -> None:
        self._stop_listening()
        self._disconnect()
        self._machine.release(self._bound_port, is_tcp=True)
        self._bound_port = 0

    # -- data -----------------------------------------------------------------------------------------------------

    def take(self, size: int, *, peeks: bool = False) -> tuple[bytes, None]:
        if self._unread and (connection := self._connection):
            while len(self._buffer) < min(size, self._unread):
                segment = connection.read() if connection.is_open else connection.received.popleft()
                if isinstance(segment, Frames):
                    self._buffer += b"".join(segment.frames)
            if not peeks:
                self._unread -= min(size, self._unread)
            return take_from(self._buffer, size, peeks=peeks)
        if self.error and not self._has_eof:
            raise os_error(self.take_error())
        if self._is_read_shut:
            return b"", None
        raise os_error(errno.EAGAIN if self._connection else errno.ENOTCONN)

    def has_received(self, size: int) -> bool:
        return self._unread >= size or self._is_read_shut or self._connection is None

    def pieces(self, data: memoryview) -> list[memoryview]:
        point = split_point(current(), len(data))
        is_open = self._connection is not None and self._connection.is_open
        return [data[:point], data[point:]] if point and is_open else [data]

    def put(self, data: memoryview, target: Any = None) -> int:
        connection = self._connection
        if self.error or self._is_write_shut or connection is None:
            raise os_error(self.take_error() or errno.EPIPE)
        if self._is_dialing or (data and connection.room <= 0):
            raise os_error(errno.EAGAIN)
        piece = bytes(data[: max(connection.room, LARGEST_WHOLE_WRITE)])
        if piece and connection.is_open:
            connection.send(Frames, (piece,))
        elif piece:  # the first write to a closed peer succeeds, and provokes a reset
            self.lost()
        return len(piece)

    def events(self) -> int:
        if self.is_listening or self._is_dialing:
            return POLLIN * bool(self._backlog)
        events = super().events() | POLLIN * bool(self._unread)
        if self._connection is None:
            return events | POLLOUT | POLLHUP
        return events | POLLOUT * (self._is_write_shut or self._connection.room > 0)

    # -- events of the connection ---------------------------------------------------------------------------------

    def opened(self, greeting: Greeting) -> None:
        self._is_dialing = False
        self.peer = self._target

    def readable(self) -> None:
        connection = self._connection
        assert connection is not None
        segment = connection.received[-1]
        if not (isinstance(segment, Frames) and segment.frames):
            self._has_eof = self._is_read_shut = True
            if self._has_sent_eof:
                self.peer = None
            if not connection.is_open and connection.unacknowledged > END_SIZE:
                self.lost()
        elif self._is_read_shut and self._has_sent_eof:
            connection.aborts = lambda: True
            connection.close()
            self.lost()
        else:
            self._unread += sum(map(len, segment.frames))

    def writable(self) -> None:
        pass

    def lost(self) -> None:
        if self._connection is not None and self._connection.has_expired:
            self.error = errno.ETIMEDOUT
        elif self._is_dialing:
            self.error = errno.ECONNREFUSED
        elif self.peer is not None:
            self.error = errno.EPIPE if self._has_eof else errno.ECONNRESET
        self.peer = None
        self._is_dialing = False
        self._is_read_shut = self._is_write_shut = True
