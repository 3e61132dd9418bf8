"""Part 13A's client, extended to keep the handout's promises to the servers whatever a user sends.

All appended values differ, so a design may detect a retry by its value. This client therefore stores each value with
its ticket. The number of waiting operations is limited too, so it queues the others, whose retries would overload the
servers.
"""

from __future__ import annotations

from collections import deque
from typing import Final

from msgspec.structs import replace

from distlab.core import Ticket
from grading.lab13_design.shared.real_sockets import SocketClient
from labs.lab13_design.client import Append, Client, Get
from labs.lab13_design.protocol import Reply

MAX_IN_FLIGHT: Final = 8


class KeptClient(Client):
    queued: deque[tuple[Get | Append, Ticket]]

    def on_start(self) -> None:
        super().on_start()
        self.queued = deque()

    def on_get(self, get: Get, ticket: Ticket) -> None:
        self.queued.append((get, ticket))
        self._start_queued()

    def on_append(self, append: Append, ticket: Ticket) -> None:
        self.queued.append((replace(append, value=f"{ticket}:{append.value}"), ticket))
        self._start_queued()

    def on_reply(self, reply: Reply) -> None:
        values = tuple(value.split(":", 1)[-1] for value in reply.values)
        super().on_reply(Reply(reply.id, values))
        self._start_queued()

    def _start_queued(self) -> None:
        while self.queued and len(self.pending) < MAX_IN_FLIGHT:
            operation, ticket = self.queued.popleft()
            if isinstance(operation, Append):
                super().on_append(operation, ticket)
            else:
                super().on_get(operation, ticket)


class KeptSocketClient(KeptClient, SocketClient):
    """The same client, for servers that are scripts."""
