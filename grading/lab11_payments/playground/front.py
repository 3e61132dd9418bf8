"""The front, a live node that serves HTTP. It stores nothing: the order service remembers the idempotency keys."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Callable
from functools import partial
from typing import Any, Final, NamedTuple

from distlab.core import MS, SECOND, Address, Config, Message, Node, Operation, Ticket, Timer
from distlab.grade.playground.guest_loop import GuestLoop
from distlab.grade.playground.http_server import HttpServer, Refusal, serve_operation
from distlab.live import mailbox_of
from grading.lab11_payments.playground import bodies, endpoints
from grading.lab11_payments.playground.state_view import (
    ORDERS,
    BalancesReply,
    BookingsReply,
    Calls,
    PointsReply,
)
from labs.lab11_payments.protocol import Pay, PayOut, Refund, Response

TICK: Final = 100 * MS
RETRY: Final = 200 * MS
"""The time before the first resend. It doubles with each resend, so that resends do not prolong an overload."""
TIMEOUT: Final = 5 * SECOND
MAX_IN_FLIGHT: Final = 200
"""The limit for each service, so that one that is down does not block the requests to the others."""
RETRY_AFTER: Final = {"Retry-After": "1"}


class FrontConfig(Config, frozen=True):
    port: int


class ListAccounts(Operation, frozen=True):
    """The same request as ``GET /accounts``."""


class FrontTick(Timer, frozen=True):
    pass


class Awaited(NamedTuple):
    reply: asyncio.Future[Any]
    node: Address
    message: Message
    began: int
    resend_after: int = RETRY


class Front(Node):
    config: FrontConfig

    guest: GuestLoop
    http: HttpServer
    awaited: dict[int, Awaited]
    in_flight: Counter[Address]
    outcomes: Counter[str]
    last_number: int

    def on_start(self) -> None:
        self.awaited, self.in_flight, self.outcomes = {}, Counter(), Counter()
        # Numbers start at the time in microseconds, so a reply to an earlier incarnation matches no call.
        self.last_number = self.now()
        self.guest = GuestLoop(mailbox_of(self))
        respond = partial(endpoints.respond, self)
        self.http = HttpServer(
            self.guest.loop, self.config.port, respond, endpoints.max_body, Refusal.json_response
        )
        self.set_timer(FrontTick(), 0)

    def probe(self) -> Calls:
        counts = self.outcomes
        return Calls(
            counts["succeeded"], counts["refused"], counts["timed out"], self.in_flight[ORDERS]
        )

    async def ask(self, node: Address, numbered: Callable[[int], Message]) -> Any:
        """Send a message with a new number until the node replies, and return the reply. Raise ``Refusal``."""
        if self.in_flight[node] >= MAX_IN_FLIGHT:
            reason = f"{MAX_IN_FLIGHT} requests are already waiting for {node}."
            raise Refusal(429, f"{reason} {_advice(node)}", RETRY_AFTER)
        self.last_number += 1
        reply, message = self.guest.loop.create_future(), numbered(self.last_number)
        self.awaited[self.last_number] = Awaited(reply, node, message, self.monotonic())
        self.in_flight[node] += 1
        self.send(node, message)
        return await reply

    def on_pay(self, request: Pay, ticket: Ticket) -> None:
        response = endpoints.submit_operation(bodies.payment, self, request)
        serve_operation(self, ticket, self.guest, response)

    def on_pay_out(self, request: PayOut, ticket: Ticket) -> None:
        response = endpoints.submit_operation(bodies.payout, self, request)
        serve_operation(self, ticket, self.guest, response)

    def on_refund(self, request: Refund, ticket: Ticket) -> None:
        response = endpoints.submit_operation(bodies.refund, self, request)
        serve_operation(self, ticket, self.guest, response)

    def on_list_accounts(self, request: ListAccounts, ticket: Ticket) -> None:
        serve_operation(self, ticket, self.guest, endpoints.accounts(self, None, b""))

    def on_response(self, response: Response) -> None:
        if response.number in self.awaited:
            self.outcomes["refused" if response.refusal else "succeeded"] += 1
        self._complete(response.number, response)

    def on_balances_reply(self, reply: BalancesReply) -> None:
        self._complete(reply.number, reply.balances)

    def on_points_reply(self, reply: PointsReply) -> None:
        self._complete(reply.number, reply.points)

    def on_bookings_reply(self, reply: BookingsReply) -> None:
        self._complete(reply.number, reply.bookings)

    def on_front_tick(self) -> None:
        for number, one in list(self.awaited.items()):
            waited = self.monotonic() - one.began
            if waited > TIMEOUT:
                self.outcomes["timed out"] += one.node == ORDERS
                reason = f"There was no reply from {one.node} within {TIMEOUT // SECOND} seconds."
                self._complete(number, Refusal(504, f"{reason} {_advice(one.node)}", RETRY_AFTER))
            elif waited > one.resend_after:
                self.awaited[number] = one._replace(resend_after=2 * waited)
                self.send(one.node, one.message)
        self.http.drop_slow_clients()
        self.guest.wake()
        self.set_timer(FrontTick(), TICK)

    def _complete(self, number: int, result: object) -> None:
        if (one := self.awaited.pop(number, None)) is None:
            return
        self.in_flight[one.node] -= 1
        if isinstance(result, Refusal):
            one.reply.set_exception(result)
        else:
            one.reply.set_result(result)
        self.guest.wake()


def _advice(node: Address) -> str:
    if node == ORDERS:
        return "The outcome is unknown: repeat the request with the same Idempotency-Key."
    return "Repeat the request."
