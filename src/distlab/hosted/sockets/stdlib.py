"""Puts the standard library's sockets, selectors and servers on the simulated ones."""

from __future__ import annotations

import _socket
import multiprocessing.connection
import os
import select
import selectors
import socket
import socketserver
import time
from functools import partial
from typing import Any

from distlab.hosted.current import current, refuse, running
from distlab.hosted.refusals import refusing
from distlab.hosted.sockets import dispatch, names, pairs, polling
from distlab.hosted.sockets.handles import simulated
from distlab.virtual_stdlib import Replacements, StandsForBase

_PollLike = vars(selectors)["_PollLikeSelector"]


def socket_functions() -> Replacements:
    dispatch.install()
    default = selectors.DefaultSelector
    return {
        _socket: {"getaddrinfo": names.getaddrinfo, "socketpair": pairs.socketpair},
        socket: {
            "gethostbyname": names.gethostbyname,
            "gethostbyname_ex": names.gethostbyname_ex,
            "gethostbyaddr": names.gethostbyaddr,
            "getnameinfo": names.getnameinfo,
            "if_nameindex": refusing("listing network interfaces"),
            "dup": _duplicate,
            "close": lambda number: current().descriptors.close(simulated(number)),
        },
        os: {"pipe": pairs.pipe, "pipe2": pairs.pipe},
        select: {
            "select": polling.select,
            # Unlike a class, a function stays the real one for the test's own threads.
            "poll": partial(polling.Poll),
            "epoll": partial(polling.Epoll),
            "kqueue": refusing("select.kqueue", "use the module selectors"),
        },
        selectors: {} if hasattr(select, "epoll") else {"DefaultSelector": selectors.PollSelector},
        _PollLike: {"__init__": _start_selector, "select": partial(_poll, _PollLike.select)},
        default: {"select": partial(_poll, default.select)},
        selectors.SelectSelector: {"select": partial(_select, selectors.SelectSelector.select)},
        socketserver: {"time": _monotonic},
        multiprocessing.connection: {"Connection": _Connection},
    }


_RealConnection: Any = multiprocessing.connection.Connection


class _Connection(_RealConnection, metaclass=StandsForBase):  # type: ignore[misc]
    """Python's class keeps the real ``os.read``, ``os.write`` and ``os.close`` in default arguments."""

    def __init__(self, *arguments: object, **options: object) -> None:
        self._process = running()
        super().__init__(*arguments, **options)

    def _send(self, data: bytes) -> None:
        super()._send(data, os.write)

    def _recv(self, size: int) -> object:
        return super()._recv(size, os.read)

    def _close(self) -> None:
        if running() is self._process:  # the garbage collector may free it anywhere
            os.close(self._handle)


def _duplicate(number: int) -> int:
    descriptors = current().descriptors
    return descriptors.add(descriptors.get(simulated(number)))


def _start_selector(self: Any) -> None:
    _PollLike.__base__.__init__(self)
    self._selector = polling.Poll() if isinstance(self, selectors.PollSelector) else polling.Epoll()


def _poll(real: Any, self: Any, timeout: float | None = None) -> object:
    if not isinstance(self._selector, polling.Poll | polling.Epoll):
        refuse("a selector that was created outside the program")
    return real(self, timeout)


def _select(real: Any, self: Any, timeout: float | None = None) -> object:
    self._select = select.select  # the class has kept the real one
    return real(self, timeout)


def _monotonic() -> float:
    return time.monotonic()
