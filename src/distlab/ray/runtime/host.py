"""Runs one ``Node`` on a :class:`Loop`, with sessions and timers only."""

from __future__ import annotations

import signal
import sys
import time
from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any, NoReturn, cast

from distlab.core import SECOND, Address, Message, Node, Timer
from distlab.core.context import Context
from distlab.core.errors import Halt, NotConnected, StudentError, UnhandledValue
from distlab.core.log import Log, LogLine
from distlab.ray.runtime.loop import Loop

HANDLER_LIMIT = 10
"""The CPU seconds after which a handler is assumed to be in an endless loop."""


class Host:
    """The node's context. The owner opens sessions by calling :meth:`open`."""

    def __init__(
        self,
        loop: Loop,
        node: Node,
        address: str,
        config: object,
        on_disconnect: Callable[[str], None] | None = None,
        on_late: Callable[[int], None] = lambda delay: None,
    ) -> None:
        self._on_late = on_late
        """Called before each timer, with the microseconds by which it is late."""
        self.address, self.config = Address(address), config
        self.log, self.random = Log(self._print), Random()
        self._loop, self._node, self._on_disconnect = loop, node, on_disconnect or self.close
        self._sessions: dict[str, Callable[[Any], None]] = {}
        self._handlers = {
            kind: (getattr(node, name), arity) for kind, (name, arity) in node.handlers.items()
        }
        self._events = self._events_at_check = 0
        signal.signal(signal.SIGVTALRM, self._check_progress)
        signal.setitimer(signal.ITIMER_VIRTUAL, HANDLER_LIMIT, HANDLER_LIMIT)
        node.attach(cast(Context, self))
        node.on_start()

    def open(self, peer: str, send: Callable[[Any], None]) -> None:
        self._sessions[peer] = send
        self._node.on_connect(Address(peer))

    def close(self, peer: str) -> None:
        if self._sessions.pop(peer, None):
            self._node.on_disconnect(Address(peer))

    def deliver(self, sender: str | None, value: object) -> None:
        """Call the handler for a message or a timer."""
        self._events += 1
        if (found := self._handlers.get(type(value))) is None:
            raise UnhandledValue(f"{type(self._node).__name__} has no handler for {value!r:.200}")
        handler, arity = found
        handler(*(value, sender)[:arity])

    def _fire(self, timer: Timer, due: int) -> None:
        self._on_late(self.monotonic() - due)
        self.deliver(None, timer)

    def _check_progress(self, *_: object) -> None:
        if self._events == self._events_at_check:
            raise StudentError(f"a handler has not returned after {HANDLER_LIMIT} s of CPU time")
        self._events_at_check = self._events

    def _print(self, line: LogLine) -> None:
        sys.stderr.write(f"{self.address}: {line}\n")

    # -- The methods of Context ---------------------------------------------------------------------------

    def send(self, to: Address, message: Message) -> None:
        if (send := self._sessions.get(to)) is None:
            raise NotConnected(f"there is no session with {to!r}")
        send(message)

    def connect(self, peer: Address) -> None:
        """Do nothing, because a process starts with all its sessions open."""

    def disconnect(self, peer: Address) -> None:
        self._loop.set_timer(("disconnect", peer), 0, partial(self._on_disconnect, peer))

    def set_timer(self, timer: Timer, after: int) -> None:
        self._loop.set_timer(
            timer, after / SECOND, partial(self._fire, timer, self.monotonic() + after)
        )

    def cancel_timer(self, timer: Timer) -> None:
        self._loop.cancel_timer(timer)

    def now(self) -> int:
        return time.time_ns() // 1000

    def monotonic(self) -> int:
        return time.monotonic_ns() // 1000

    def stop(self, reason: str) -> NoReturn:
        raise Halt(reason)

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(f"self.{name} is not available to the nodes of lab 7")
