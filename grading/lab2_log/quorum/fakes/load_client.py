"""The grader's clients: one turns an operation into many writes, and one always asks the same server first."""

from __future__ import annotations

from distlab.core import Ok, Operation, Ticket, Timer
from labs.lab2_log.kv_client import KvClient
from labs.lab2_log.quorum import AddServer, Change, Get, Put, RemoveServer


class Burst(Operation, frozen=True):
    """An operation that starts ``count`` writes to distinct keys, ``gap`` microseconds apart."""

    name: str
    count: int
    gap: int


class Next(Timer, frozen=True):
    """The timer that starts the next write of a burst."""

    burst: Burst
    ticket: Ticket
    number: int


class Pacer(KvClient):
    """The provided key-value client, extended with the ``Burst`` operation."""

    def on_burst(self, burst: Burst, ticket: Ticket) -> None:
        self.on_next(Next(burst, ticket, 0))

    def on_next(self, due: Next) -> None:
        burst, number = due.burst, due.number
        put = Put(f"{burst.name}{number}", f"{burst.name}.{number}")
        self.submit_operation(put, self.begin(put))
        if number + 1 < burst.count:
            self.set_timer(Next(burst, due.ticket, number + 1), burst.gap)
        else:
            self.finish(due.ticket, Ok())


class PinnedClient(Pacer):
    """Sends each new command to the first of its servers, so that the adversary can choose who receives it."""

    def submit_operation(
        self, operation: Change | Get | AddServer | RemoveServer, ticket: Ticket
    ) -> None:
        self.leader_guess = 0
        super().submit_operation(operation, ticket)
