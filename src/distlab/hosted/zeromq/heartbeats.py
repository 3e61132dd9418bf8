"""The heartbeats of one connection. libzmq's thread sends them, so they stop with a paused process."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

import zmq

from distlab.core import MS
from distlab.hosted.machine import Connection, Machine
from distlab.hosted.messages import Ping, Pong

_TTL_UNIT = 100
"""A ping states its time to live in tenths of a second."""


class Heartbeats:
    def __init__(
        self,
        machine: Machine,
        connection: Connection,
        options: dict[int, Any],
        expire: Callable[[], None],
    ) -> None:
        self._machine = machine
        self._connection = connection
        self._expire = expire
        self._interval: int = options[zmq.HEARTBEAT_IVL]
        timeout: int = options[zmq.HEARTBEAT_TIMEOUT]
        self._timeout = self._interval if timeout == -1 else timeout
        self._ttl: int = options[zmq.HEARTBEAT_TTL] // _TTL_UNIT * _TTL_UNIT
        self.received = 0
        """The number of messages from the peer. Any one cancels the timeouts that are running."""
        if self._interval > 0 and not machine.is_earlier_model:
            machine.after(self._interval * MS, self._ping)

    def answer(self, ping: Ping) -> None:
        self._expect_message(ping.ttl)
        if self._connection.is_open:
            self._connection.send(Pong)

    def _ping(self) -> None:
        if not self._connection.is_open:
            return
        self._machine.after(self._interval * MS, self._ping)
        if self._connection.room > 0:  # otherwise the ping waits, and its timeout does not begin
            self._connection.send(Ping, self._ttl)
            self._expect_message(self._timeout)

    def _expect_message(self, milliseconds: int) -> None:
        if milliseconds > 0:
            self._machine.after(milliseconds * MS, partial(self._check, self.received))

    def _check(self, received: int) -> None:
        if received == self.received and self._connection.is_open:
            self._expire()
