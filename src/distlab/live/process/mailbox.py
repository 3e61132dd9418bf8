"""A mailbox through which other threads and file descriptors run functions in a live node's event loop.

It is meant for gateways to programs outside the cluster. A node that uses it cannot run in the simulator.
"""

from __future__ import annotations

import contextlib
import os
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any

from distlab.core.errors import ScenarioError
from distlab.core.node import Node


class Mailbox:
    """A queue of functions, and a pipe that wakes the loop."""

    def __init__(self) -> None:
        self._work: deque[Callable[[], None]] = deque()
        self.watched: list[tuple[int, Callable[[], None]]] = []
        self.register: Callable[[int], None] = lambda fileno: None
        """Adds a descriptor to those that the loop polls. The loop sets this."""
        self._reader, self._writer = os.pipe()
        os.set_blocking(self._writer, False)

    def fileno(self) -> int:
        return self._reader

    def post(self, work: Callable[[], None]) -> None:
        """Have ``work`` run like a handler, after all that was posted before. Any thread may call it."""
        self._work.append(work)
        with contextlib.suppress(BlockingIOError):  # a full pipe wakes the loop, too
            os.write(self._writer, b"!")

    def watch(self, fileno: int, work: Callable[[], None]) -> None:
        """Have ``work`` run like a handler in every turn in which ``fileno`` is readable. Call this in a handler."""
        self.watched.append((fileno, work))
        self.register(fileno)

    def take(self) -> Iterator[Callable[[], None]]:
        """Remove and return the functions posted so far. Call this when the pipe is readable."""
        os.read(self._reader, 1 << 16)
        return (self._work.popleft() for _ in range(len(self._work)))

    def close(self) -> None:
        os.close(self._reader)
        os.close(self._writer)


def mailbox_of(node: Node) -> Mailbox:
    """Return the mailbox of a live node."""
    context: Any = node._context
    mailbox: Mailbox = context.mailbox
    return mailbox


def socket_path_of(node: Node) -> str:
    """Return a path for a Unix socket of this incarnation, in a private folder that the run removes."""
    context: Any = node._context
    if not context.transport.endpoint.startswith("ipc://"):
        raise ScenarioError("this node needs a run on one machine, without network faults")
    return f"{context.transport.endpoint.removeprefix('ipc://')}s"
