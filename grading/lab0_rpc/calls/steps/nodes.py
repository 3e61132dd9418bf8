"""The checks of a client without a server, and of a server without a client."""

from __future__ import annotations

from distlab.core import MS, Address, Ok
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, expect, require, sent
from labs.lab0_rpc.protocol import Add, Answer, Call, ClientConfig, RequestId, ServerConfig

_EXCHANGES = (
    # client, number, account, amount, balance, refused
    ("c0", 1, "a", 5, 5, False),
    ("c0", 2, "b", -1, 0, True),
    ("c1", 1, "b", 7, 7, False),
    ("c0", 3, "a", -5, 0, False),
)


def _client(solution: Solution) -> Bench:
    return Bench(solution.module("client").Client, ClientConfig(Address("front")), "c0")


def resends_calls(solution: Solution) -> None:
    client = _client(solution)
    client.call(Add("a", 5))
    client.call(Add("b", 7))
    client.advance(1100 * MS)
    calls = client.said(Call, to="front")
    expect(
        sorted({(call.id.client, call.id.number, call.account, call.amount) for call in calls}),
        [("c0", 1, "a", 5), ("c0", 2, "b", 7)],
        "The front must get calls with each operation's client, number, account and amount.",
    )
    for call in calls:
        attempts = sum(other.id == call.id for other in calls)
        require(
            attempts >= 3,
            f"Operation {call.id.number} has no reply, so the client must keep resending it with the same ID.",
            "at least three attempts",
            attempts,
        )
        require(
            call.settled in (0, 1),
            "Operation 1 is still pending, so no call may declare it settled.",
            "settled=1",
            call,
        )


def executes_calls_once(solution: Solution) -> None:
    server = Bench(solution.module("server").Server, ServerConfig(), "s0")
    for rule in (
        "The reply to a new call must have its ID and the account's resulting balance. Only an overdraft is refused.",
        "A duplicate call must get the same reply as the original.",
    ):
        for client, number, account, amount, balance, refused in _EXCHANGES:
            request = RequestId(Address(client), 1, number)
            effects = server.deliver(Call(request, 1, account, amount), "front")
            replies = sent(effects + server.advance(100 * MS), Answer, to="front")
            matching = [reply for reply in replies if reply.id == request]
            expect(matching[:1], [Answer(request, balance, refused)], rule)


def ignores_a_second_reply(solution: Solution) -> None:
    client = _client(solution)
    ticket, _ = client.call(Add("a", 5))
    client.advance(100 * MS)
    for call in client.said(Call)[:1] * 2:
        client.deliver(Answer(call.id, 12), "front")
        client.advance(100 * MS)
    expect(client.outcome(ticket), Ok(12), "The operation must finish with the reply's balance.")
