"""A poller for the nodes of a process, whose cost does not grow with the number of idle sources.

``zmq.Poller`` checks every ZeroMQ socket twice per call. This poller only watches a socket's descriptor, so the
caller must read until the socket is empty (``Transport.may_have_packets``). That is correct only for sockets that
never send, because a send can consume the descriptor's signal.
"""

from __future__ import annotations

import selectors
from typing import Any, Final

import zmq

_READABLE: Final = int(zmq.POLLIN)


class SharedPoller:
    """Implements the part of ``zmq.Poller`` that nodes without the fault proxy use."""

    def __init__(self) -> None:
        self._selector = selectors.DefaultSelector()

    def register(self, source: zmq.Socket[bytes] | int, flags: int = _READABLE) -> None:
        fileno = source if isinstance(source, int) else int(source.getsockopt(zmq.FD))
        self._selector.register(fileno, selectors.EVENT_READ, source)

    def unregister(self, fileno: int) -> None:
        self._selector.unregister(fileno)

    def poll(self, timeout_ms: int) -> dict[Any, int]:
        """Wait for at most ``timeout_ms``, and return the sources that have signaled."""
        return {key.data: _READABLE for key, _ in self._selector.select(timeout_ms / 1000)}
