"""Requests: linearizable writes, local reads, and each client's own order (part A2).

Theory of operation. A write goes through the log, and every server executes it. A read is answered by the client's
server alone, from a tree that may be old: that is why reads are fast, and more servers answer more of them.

A client does not wait for one answer before it sends the next request, and still sees its requests executed in its own
order. So a read must wait for the writes before it, and must not see the writes after it::

    the client sends    set x=1    get x       set x=2    get x
    the log has         set x=1                set x=2
    the server answers  ok         1           ok         2

Writes wait for nothing: the log keeps their order, so a thousand of them take one round trip.
"""

from __future__ import annotations

from collections import deque

from labs.lab6_coordination.protocol import ReadOperation, Reply, Request, Result, WriteOperation
from labs.lab6_coordination.replica import Write
from labs.lab6_coordination.service import Service


class Requests(Service):
    """The part of a server that answers requests."""

    # BEGIN SOLUTION 6A2: declare your state
    unanswered: dict[int, deque[Request]]
    """Session at this server -> its requests without an answer, oldest first. The first one is a write."""
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 6A2: assign your state
        self.unanswered = {}
        # END SOLUTION

    def accept(self, request: Request) -> None:
        """A request has come, of a session that is at this server."""
        # BEGIN SOLUTION 6A2: take a request
        self.unanswered.setdefault(request.session, deque()).append(request)
        if isinstance(request.operation, WriteOperation):
            self._propose_write(request, request.operation)
        self._answer_reads(request.session)
        # END SOLUTION

    def execute(self, write: Write) -> None:
        """Apply a write of a session's newest connection. Called on every server; one of them has the request."""
        # BEGIN SOLUTION 6A2: execute a write, and answer what can be answered
        result = self.write(write.session, write.operation)
        if self.unanswered.get(write.session):
            self._answer_oldest(write.session, result)
            self._answer_reads(write.session)
        # END SOLUTION

    def forget_requests(self, session: int) -> None:
        """The session's connection is over: its requests get no answer."""
        # BEGIN SOLUTION 6A2: forget a connection
        self.unanswered.pop(session, None)
        # END SOLUTION

    # BEGIN SOLUTION 6A2: your own helpers
    def _propose_write(self, request: Request, operation: WriteOperation) -> None:
        connection = self.connections[request.session].number
        self.propose(Write(request.session, connection, request.xid, operation))

    def _answer_reads(self, session: int) -> None:
        """Answer the reads that no write is ahead of: now, before the next entry changes the tree."""
        requests = self.unanswered[session]
        while requests and isinstance(operation := requests[0].operation, ReadOperation):
            self._answer_oldest(session, self.read(session, operation))

    def _answer_oldest(self, session: int, result: Result) -> None:
        request = self.unanswered[session].popleft()
        self.tell(session, Reply(session, request.xid, self.zxid, result))

    # END SOLUTION
