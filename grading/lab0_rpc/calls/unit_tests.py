"""Unit tests of the server (part 0B)."""

from __future__ import annotations

from distlab.core import MS, SECOND, Address
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require
from labs.lab0_rpc.protocol import Answer, Call, RequestId, ServerConfig

CALLS = 300
"""The number of calls that the server executes before it crashes."""
MAX_ENTRIES = 20 + 6 + 148
"""The handout's limit on the size of a server's state, for one account and one client."""


def memory_after_restart(solution: Solution) -> None:
    """Check that a restarted server does not keep the replies to calls that were settled before the crash."""
    server = Bench(solution.module("server").Server, ServerConfig(), "s0")
    for number in range(1, CALLS + 11):
        server.deliver(Call(RequestId(Address("c0"), 1, number), number, "a", 1), "front")
        server.advance(20 * MS)
        if number == CALLS:
            server.crash()
            server.start()
    server.advance(SECOND)
    entries = server.node.probe().entries
    require(
        entries <= MAX_ENTRIES,
        f"The server's state holds {entries} values after {CALLS} calls, a restart and 10 more calls. A "
        "server that recovers from its disk must discard the replies that the client can no longer ask for.",
        f"at most {MAX_ENTRIES} stored values",
        f"{entries} stored values",
    )


def duplicates_get_the_same_reply(solution: Solution) -> None:
    """Check that the reply to each kind of call stays the same after each later call, and after a restart."""
    server = Bench(solution.module("server").Server, ServerConfig(), "s0")
    calls = [
        Call(RequestId(Address("c0"), 1, number), 1, "a", amount)
        for number, amount in enumerate((-1, 0, 5, -9, -5, 7, 4), start=1)
    ]
    first: dict[RequestId, Answer] = {}
    for count in range(1, len(calls) + 2):
        if count > len(calls):
            server.crash()
            server.start()
        for call in calls[:count]:
            server.deliver(call, "front")
        server.advance(20 * MS)
    for answer in server.said(Answer):
        original = first.setdefault(answer.id, answer)
        require(
            answer == original,
            f"The server gave two different replies to call {answer.id.number}. A duplicate call must get "
            "the same reply as the original, even if that reply was a refusal.",
            original,
            answer,
        )
