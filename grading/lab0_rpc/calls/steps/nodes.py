"""The checks of a client without a server, and of a server without a client."""

from __future__ import annotations

from distlab.core import MS, Address, Ok
from distlab.grade.narrator import counted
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
        "The client did not send the front the right calls. "
        "Each is shown as (client, number, account, amount).",
    )
    for call in calls:
        attempts = sum(other.id == call.id for other in calls)
        require(
            attempts >= 3,
            f"The client sent operation {call.id.number} too few times with the same ID. "
            "It must keep resending a call that has no reply.",
            "at least 3 attempts",
            counted(attempts, "attempt"),
        )
        require(
            call.settled in (0, 1),
            "A call has the wrong value in its settled field. "
            "Operation 1 is still pending, so no call may declare it settled.",
            "settled=1",
            call,
        )


def executes_calls_once(solution: Solution) -> None:
    server = Bench(solution.module("server").Server, ServerConfig(), "s0")
    for rule in (
        "The server's reply to a new call is missing or wrong. "
        "It must have the call's ID and the resulting balance. Only an overdraft is refused.",
        "The server's reply to a duplicate call is missing or differs from its reply to the original.",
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
    expect(
        client.outcome(ticket),
        Ok(12),
        "The client did not finish the operation with the balance from the reply.",
    )
