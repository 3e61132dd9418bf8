"""A blocking connection to a node or to the head, which several threads may share."""

from __future__ import annotations

import contextlib
import os
import socket
import threading
from collections.abc import Callable
from typing import Any
from weakref import WeakSet

import msgspec

from distlab.ray import messages as m

NEXT_TASK = 0
"""The number under which a worker receives ``Run``. Requests have positive numbers."""

_decoder = msgspec.msgpack.Decoder(list[m.Reply | m.Run])
_sockets: WeakSet[socket.socket] = WeakSet()


def close_after_fork(sock: socket.socket) -> None:
    """Keep the socket out of processes that the program forks, so that its peer notices when this process dies."""
    _sockets.add(sock)


def _close_inherited_sockets() -> None:
    for sock in list(_sockets):
        sock.close()


os.register_at_fork(after_in_child=_close_inherited_sockets)


class Connection:
    """One of the waiting threads reads the socket, and hands the other threads their replies."""

    def __init__(
        self,
        sock: socket.socket,
        failure: Callable[[], BaseException],
        on_discard: Callable[[m.Reply], None] = lambda reply: None,
    ) -> None:
        self._socket, self._failure, self._on_discard = sock, failure, on_discard
        self._buffer = bytearray()
        self._replies: dict[int, Any] = {}
        self._abandoned: set[int] = set()
        self._lock = threading.RLock()  # Ctrl-C can leave it locked in `with self._changed`
        self._changed = threading.Condition(self._lock)
        self._is_reading = False
        close_after_fork(sock)

    def send(self, messages: list[m.Message]) -> None:
        """Send the messages. The caller must keep other threads from sending at the same time."""
        try:
            self._socket.sendall(m.frame(messages))
        except OSError:
            raise self._failure() from None
        except KeyboardInterrupt:
            if sum(len(getattr(message, "code", b"")) for message in messages) > m.INLINE_LIMIT:
                self.close()  # a part of the frame may have been sent
            raise

    def receive(self, request: int) -> Any:
        while True:
            with self._lock:
                while self._is_reading and request not in self._replies:
                    self._changed.wait()
                if request in self._replies:
                    return self._replies.pop(request)
                self._is_reading = True
            messages = []
            try:
                messages = self._read()
            finally:
                with self._lock:
                    self._is_reading = False
                    for message in messages:
                        self._accept(message)
                    self._changed.notify_all()

    def abandon(self, request: int) -> None:
        """Discard the reply to a request, whether or not it has arrived."""
        with self._lock:
            self._abandoned.add(request)
            if reply := self._replies.pop(request, None):
                self._accept(reply)

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        self._socket.close()

    def _read(self) -> list[Any]:
        try:
            data = self._socket.recv(1 << 16)
        except OSError as error:
            if isinstance(error, TimeoutError):  # raised by a signal handler of the program
                raise
            data = b""
        if not data:
            raise self._failure()
        self._buffer += data
        return m.take_frames(self._buffer, _decoder)

    def _accept(self, message: m.Reply | m.Run) -> None:
        if isinstance(message, m.Run):
            self._replies[NEXT_TASK] = message
        elif message.request in self._abandoned:
            self._abandoned.remove(message.request)
            self._on_discard(message)
        else:
            self._replies[message.request] = message
