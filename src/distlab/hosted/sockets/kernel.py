"""What the kernel's sides of all sockets share: options, errors and waiting. The model follows Linux."""

from __future__ import annotations

import errno
import socket
from collections.abc import Callable
from select import POLLERR, POLLHUP, POLLIN, POLLOUT
from typing import Any, TypeVar

from distlab.hosted.current import current
from distlab.hosted.descriptors import os_error

POLLRDHUP = 0x2000
"""Only Linux's module ``select`` has it."""
BUFFER_SIZE = 212_992

Result = TypeVar("Result")


class Channel:
    """A socket or an end of a pipe. ``take`` and ``put`` raise ``BlockingIOError`` instead of waiting."""

    def __init__(self) -> None:
        self.is_blocking = True
        self._is_closed = False
        self._waiters = 0

    def take(self, size: int, *, peeks: bool = False) -> tuple[bytes, Any]:
        """Return up to ``size`` bytes, and their sender's address."""
        raise os_error(errno.EBADF)

    def put(self, data: memoryview, target: Any = None) -> int:
        raise os_error(errno.EBADF)

    def events(self) -> int:
        raise NotImplementedError

    def release(self) -> None:
        raise NotImplementedError

    def pieces(self, data: memoryview) -> list[memoryview]:
        """Return the parts in which one write travels."""
        return [data]

    def close(self) -> None:
        """A call that waits in another thread continues, and keeps the channel open until it returns."""
        self._is_closed = True
        if not self._waiters:
            self.release()

    def attempt(
        self, call: Callable[[], Result], event: int, deadline: int | None, *, may_wait: bool = True
    ) -> Result:
        """Repeat the call until it succeeds. With a deadline, Python itself polls before each try."""
        process = current()

        def is_ready() -> int:
            return self.events() & (event | POLLERR | POLLHUP)

        self._waiters += 1
        try:
            while True:
                if deadline is not None:
                    has_event = process.wait(is_ready, deadline)
                    if self._is_closed:
                        raise os_error(errno.EBADF)
                    if not has_event:
                        raise TimeoutError("timed out")
                try:
                    return call()
                except BlockingIOError:
                    if deadline is None and not (self.is_blocking and may_wait):
                        raise
                if deadline is None:
                    process.wait(is_ready)
                elif deadline <= process.machine.now:
                    raise TimeoutError("timed out")
                else:
                    process.work(50)
        finally:
            self._waiters -= 1
            if self._is_closed and not self._waiters and not process.is_dead:
                self.release()

    def transmit(
        self,
        data: bytes,
        target: Any = None,
        deadline: int | None = None,
        *,
        may_wait: bool = True,
        needs_all: bool = False,
    ) -> int:
        """Return the number of bytes sent. A blocking call sends all, unless the connection breaks."""
        pieces = self.pieces(memoryview(data))
        sent = 0

        def put_rest() -> None:
            nonlocal sent
            while pieces:
                count = self.put(pieces[0], target)
                sent += count
                pieces[0] = pieces[0][count:]
                if not pieces[0]:
                    del pieces[0]

        def put_some() -> None:
            try:
                put_rest()
            except OSError as error:
                waits = self.is_blocking and may_wait and isinstance(error, BlockingIOError)
                if waits or not sent:
                    raise

        self.attempt(put_rest if needs_all else put_some, POLLOUT, deadline, may_wait=may_wait)
        return sent

    def read(self, size: int) -> bytes:
        return self.attempt(lambda: self.take(size)[0], POLLIN, None) if size else b""

    def write(self, data: bytes) -> int:
        return self.transmit(bytes(data))


class KernelSocket(Channel):
    family = socket.AF_INET
    kind = socket.SOCK_STREAM

    def __init__(self) -> None:
        super().__init__()
        self.own: Any = ("0.0.0.0", 0)
        self.peer: Any = None
        self.options: dict[tuple[int, int], bytes] = {}
        self.error = 0
        """The error that the next call reports."""
        self.is_listening = False
        self._is_read_shut = False
        self._is_write_shut = False

    def bind(self, address: Any) -> None:
        raise os_error(errno.EINVAL)

    def listen(self) -> None:
        raise os_error(errno.EOPNOTSUPP)

    def accept(self) -> tuple[KernelSocket, Any]:
        raise os_error(errno.EOPNOTSUPP)

    def connect(self, address: Any, deadline: int | None) -> None:
        raise os_error(errno.EISCONN)

    def shutdown(self, how: int) -> None:
        self._is_read_shut |= how != socket.SHUT_WR
        self._is_write_shut |= how != socket.SHUT_RD

    def apply_options(self) -> None:
        """Called when an option has changed."""

    def has_received(self, size: int) -> bool:
        """Return whether a peek for all of ``size`` bytes can return."""
        return True

    def take_error(self) -> int:
        error, self.error = self.error, 0
        return error

    def events(self) -> int:
        return (
            POLLERR * bool(self.error)
            | (POLLIN | POLLRDHUP) * self._is_read_shut
            | POLLHUP * (self._is_read_shut and self._is_write_shut)
        )


def take_from(buffer: bytearray, size: int, *, peeks: bool) -> tuple[bytes, None]:
    data = bytes(buffer[:size])
    if not peeks:
        del buffer[:size]
    return data, None
