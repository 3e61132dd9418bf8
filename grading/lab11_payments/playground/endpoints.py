"""The HTTP endpoints. Each one translates a request into messages to the services, and the replies into a response."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial
from importlib import import_module
from typing import Any, Final, Protocol

import msgspec
from aiohttp import web

from distlab.core import SECOND, Address, Message
from distlab.core.errors import headline
from distlab.grade.playground.http_server import Refusal, endpoint_of, json_response
from grading.lab11_payments.playground import bodies, statements
from grading.lab11_payments.playground.state_view import (
    ACCOUNTS,
    CARD_BANK,
    LOYALTY,
    ORDERS,
    Balances,
    GetBalances,
    GetBookings,
    GetPoints,
)
from labs.lab11_payments.books import Books, Day
from labs.lab11_payments.protocol import CARD_DECLINED, KEY_REUSED, Request, Response, Submit
from labs.lab11_payments.transfers import BUSY, INSUFFICIENT_FUNDS

MAX_JSON, MAX_STATEMENT = 16 << 10, 4 << 20
WINDOW: Final = 60
"""The default for the seconds by which the journal may differ from the bank. It must cover the backlog."""
STATUS: Final = {INSUFFICIENT_FUNDS: 402, CARD_DECLINED: 402, KEY_REUSED: 422}
"""Other refusals have status 409. That includes ``BUSY``, because clients repeat a 503 with the same key."""


class Front(Protocol):
    """What the endpoints need from the node in ``front.py``."""

    def now(self) -> int: ...
    async def ask(self, node: Address, numbered: Callable[[int], Message]) -> Any: ...


Endpoint = Callable[[Front, web.BaseRequest, bytes], Awaitable[web.Response]]


async def submit(
    parse: Callable[[str, bytes], Request], front: Front, http: web.BaseRequest, body: bytes
) -> web.Response:
    request = parse(bodies.idempotency_key(http.headers.getall("Idempotency-Key", ())), body)
    return await _submit_valid(front, request)


async def submit_operation(
    parse: Callable[[str, bytes], Request], front: Front, operation: Request
) -> web.Response:
    """Check an operation as the body of an HTTP request, and submit it."""
    fields = msgspec.structs.asdict(operation)
    key = bodies.idempotency_key([fields.pop("key")])
    return await _submit_valid(front, parse(key, msgspec.json.encode(fields)))


async def _submit_valid(front: Front, request: Request) -> web.Response:
    response: Response = await front.ask(ORDERS, lambda number: Submit(number, request))
    if refusal := response.refusal:
        advice = " Send it again with a new key." if refusal in (BUSY, KEY_REUSED) else ""
        raise Refusal(STATUS.get(refusal, 409), f"The request is refused: {refusal}.{advice}")
    return json_response({"key": request.key, "amounts": response.amounts})


async def accounts(front: Front, http: web.BaseRequest | None, body: bytes) -> web.Response:
    balances: Balances = await front.ask(ACCOUNTS, GetBalances)
    content = {
        "balances": balances.available,
        "frozen": balances.frozen,
        "total": balances.total,
        "opening_total": balances.opening_total,
        "points": await front.ask(LOYALTY, GetPoints),
        "backlog": balances.backlog,
    }
    return json_response(content)


async def statement(front: Front, http: web.BaseRequest, body: bytes) -> web.Response:
    text = statements.write(await front.ask(CARD_BANK, GetBookings))
    headers = {"X-Content-Type-Options": "nosniff"}
    return web.Response(text=text, content_type="text/csv", headers=headers)


async def reconciliation(front: Front, http: web.BaseRequest, body: bytes) -> web.Response:
    """Reconcile everything since the start as one day, which ends now."""
    window = http.query.get("window", str(WINDOW))
    if not (window.isdecimal() and len(window) <= 6):
        raise Refusal(400, "window must be a whole number of seconds from 0 to 999999.")
    try:
        theirs = statements.read(body, front.now() // SECOND)
    except statements.BadStatement as error:
        raise Refusal(400, f"The statement cannot be read: {error}.") from None
    ours = await front.ask(ACCOUNTS, GetBookings)
    day = Day(front.now() // SECOND + 1, ours, theirs)
    try:
        books = import_module("labs.lab11_payments.reconcile").reconcile(Books(), day, int(window))
        content = {
            "journal": len(ours),
            "statement": len(theirs),
            "differences": books.differences,
            "open_journal": books.open_journal,
            "open_statement": books.open_statement,
        }
        return json_response(content)
    except Exception as error:  # the student's code may raise or return anything
        raise Refusal(500, f"reconcile.py failed: {headline(error)}") from None


ROUTES: Final[dict[str, tuple[str, Endpoint]]] = {
    "/payments": ("POST", partial(submit, bodies.payment)),
    "/payouts": ("POST", partial(submit, bodies.payout)),
    "/refunds": ("POST", partial(submit, bodies.refund)),
    "/accounts": ("GET", accounts),
    "/statement.csv": ("GET", statement),
    "/reconciliations": ("POST", reconciliation),
}


def max_body(path: str) -> int:
    return MAX_STATEMENT if path == "/reconciliations" else MAX_JSON


async def respond(front: Front, http: web.BaseRequest, body: bytes) -> web.Response:
    return await endpoint_of(http, ROUTES)(front, http, body)
