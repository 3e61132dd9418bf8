"""The node that performs the operations from the cluster's JSON socket. All of them share its session."""

from __future__ import annotations

from collections import deque
from typing import Final

from msgspec.structs import replace

from distlab.core import Address, Fail, Info, Ok, Ticket
from grading.lab6_coordination.playground.extended import Answer, Moved
from grading.lab6_coordination.playground.jute import LARGEST_FRAME
from grading.lab6_coordination.playground.records import is_path
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.client import AnyOperation, Client

_WINDOW: Final = 16
"""The number of requests in flight. More could fill the link, and delay the pings until the session expires."""


class OperationClient(Client):
    is_used: bool = False
    queued: deque[tuple[AnyOperation, Ticket]]
    in_flight: deque[Ticket]

    def on_start(self) -> None:
        self.queued = deque()
        self.in_flight = deque()
        super().on_start()

    def probe(self) -> str:
        return self.status if self.is_used else "unused"

    def on_dial(self) -> None:
        if self.is_used:  # until then, the servers have only the sessions of ZooKeeper's clients
            super().on_dial()

    def on_create(self, operation: p.Create, ticket: Ticket) -> None:
        self._submit(operation, ticket)

    def on_delete(self, operation: p.Delete, ticket: Ticket) -> None:
        self._submit(operation, ticket)

    def on_set_data(self, operation: p.SetData, ticket: Ticket) -> None:
        self._submit(operation, ticket)

    def on_sync(self, operation: p.Sync, ticket: Ticket) -> None:
        self._submit(operation, ticket)

    def on_exists(self, operation: p.Exists, ticket: Ticket) -> None:
        self._submit(operation, ticket)

    def on_get_data(self, operation: p.GetData, ticket: Ticket) -> None:
        self._submit(operation, ticket)

    def on_get_children(self, operation: p.GetChildren, ticket: Ticket) -> None:
        self._submit(operation, ticket)

    def _submit(self, operation: p.WriteOperation | p.Lookup, ticket: Ticket) -> None:
        if isinstance(operation, (p.Create, p.SetData)):
            # The playground stores bytes, one in each character.
            operation = replace(operation, data=operation.data.encode().decode("latin-1"))
        if reason := _why_invalid(operation):
            self.finish(ticket, Fail(reason))
            return
        if not self.is_used:
            self.is_used = True
            self.on_dial()
        self.queued.append((operation, ticket))
        self._send_queued()

    def _send_queued(self) -> None:
        while self.queued and len(self.in_flight) < _WINDOW:
            operation, ticket = self.queued.popleft()
            self.in_flight.append(ticket)
            self.ask(operation)

    def on_answer(self, answer: Answer, server: Address) -> None:
        self.on_reply(p.Reply(answer.session, answer.xid, answer.zxid, answer.result), server)

    def on_moved(self, moved: Moved) -> None:
        """Ignore the notice, because this client has closed its older connection itself."""

    def answered(self, operation: AnyOperation, result: p.Result) -> None:
        ticket = self.in_flight.popleft()
        if result.error in (p.CONNECTION_LOSS, p.SESSION_EXPIRED):
            self.finish(ticket, Info(result.error))
        elif result.error:
            self.finish(ticket, Fail(result.error))
        else:
            text = result.data.encode("latin-1").decode(errors="backslashreplace")
            self.finish(ticket, Ok(p.Result("", result.path, text, result.children, result.stat)))
        self._send_queued()


def _why_invalid(operation: p.WriteOperation | p.Lookup) -> str:
    """Apply the gateway's checks, because the servers trust their clients."""
    if isinstance(operation, p.Sync):
        return ""
    path = operation.path
    if isinstance(operation, p.Create) and operation.sequential:
        path += "0"
    if len(path.encode()) + len(getattr(operation, "data", "")) > LARGEST_FRAME:
        return f"a path and its data may have at most {LARGEST_FRAME:,} bytes"
    if not is_path(path):
        return "a path must have the form /a/b"
    if getattr(operation, "watch", False):
        return "a watch needs a ZooKeeper client, because a request has only one reply"
    return ""
