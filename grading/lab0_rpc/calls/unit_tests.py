"""Unit tests of the server and the client (part 0B)."""

from __future__ import annotations

from random import Random

from distlab.core import MS, SECOND, Address
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require, sent
from labs.lab0_rpc.protocol import Add, Answer, Call, ClientConfig, RequestId, ServerConfig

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


def memory_in_long_use(solution: Solution) -> None:
    """Check that "a server's state must hold at most 20 + 6 × accounts + 148 × clients values" in other workloads."""
    client = Address("c0")
    numbers = range(1, CALLS + 1)
    workloads = {
        "calls that it refused": [Call(RequestId(client, 1, n), n, "a", -1) for n in numbers],
        "calls that were settled eight at a time": [
            Call(RequestId(client, 1, n), n - (n - 1) % 8, "a", 1) for n in numbers
        ],
        "calls from a client that restarted after each": [
            Call(RequestId(client, n, 1), 1, "a", 1) for n in numbers
        ],
    }
    for name, calls in workloads.items():
        server = Bench(solution.module("server").Server, ServerConfig(), "s0")
        for call in calls:
            server.deliver(call, "front")
            server.advance(20 * MS)
        server.advance(SECOND)
        entries = server.node.probe().entries
        require(
            entries <= MAX_ENTRIES,
            f"The server's state holds {entries} values after {CALLS} {name}. It must discard every "
            "reply that the client can no longer ask for.",
            f"at most {MAX_ENTRIES} stored values",
            f"{entries} stored values",
        )


class _Depositor:
    """A model of a correct client that deposits 1 with each call, and whose messages may arrive at any later time."""

    def __init__(self, window: int) -> None:
        self.window, self.incarnation, self.last_number = window, 1, 0
        self.pending: list[RequestId] = []
        self.in_flight: list[Call] = []

    def restart(self) -> None:
        self.incarnation, self.last_number, self.pending = self.incarnation + 1, 0, []

    def next_arrival(self, random: Random) -> Call:
        """Start some operations, and return an attempt of a pending one, or a copy of a recent message."""
        oldest = self.pending[0].number if self.pending else self.last_number + 1
        for _ in range(min(random.randint(1, 3), oldest + self.window - self.last_number - 1)):
            self.last_number += 1
            self.pending.append(RequestId(Address("c0"), self.incarnation, self.last_number))
        if not self.in_flight or random.random() < 0.5:
            self.in_flight.append(Call(random.choice(self.pending), oldest, "a", 1))
            return self.in_flight[-1]
        return random.choice(self.in_flight[-2 * self.window - 2 :])


def any_order_applies_once(solution: Solution) -> None:
    """Check that "an operation must not be lost or applied twice", in random orders of calls, copies and crashes."""
    for seed, window in enumerate((2, 3, 8, 8, 8)):
        random, client = Random(seed), _Depositor(window)
        server = Bench(solution.module("server").Server, ServerConfig(), "s0")
        arrived, answered = set[RequestId](), set[RequestId]()
        for _ in range(120):
            if random.random() < 0.02:
                client.restart()
            if random.random() < 0.1:
                server.crash()
                server.start()
            call = client.next_arrival(random)
            arrived.add(call.id)
            effects = server.deliver(call, "front") + server.advance(20 * MS)
            for answer in sent(effects, Answer):
                if answer.id in client.pending:
                    client.pending.remove(answer.id)
                    answered.add(answer.id)
            balance = server.node.probe().balances.get("a", 0)
            is_too_high = balance > len(arrived)
            require(
                len(answered) <= balance <= len(arrived),
                f"The server {'applied a deposit twice' if is_too_high else 'lost a deposit'}. In this "
                "test, each call deposits 1, calls and their duplicates arrive in any order, and both nodes "
                f"restart. The balance became wrong when call {call.id.number} arrived.",
                f"a balance of {len(arrived) if is_too_high else len(answered)}",
                f"a balance of {balance}",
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


def incarnations_increase(solution: Solution) -> None:
    """Check that "a restarted client must use a greater incarnation number than before", also after many restarts."""
    client = Bench(solution.module("client").Client, ClientConfig(Address("front")), "c0")
    used: list[int] = []
    for start in range(1, 21):
        client.call(Add("a", start))
        client.advance(40 * MS)
        for call in [call for call in client.said(Call) if call.amount == start][:1]:
            highest = max(used, default=call.id.incarnation - 1)
            require(
                call.id.incarnation > highest,
                f"At start number {start}, the client did not use a greater incarnation number than before. "
                "The server therefore ignores its new calls, or mistakes them for duplicates.",
                f"an incarnation number greater than {highest}",
                f"the incarnation number {call.id.incarnation}",
            )
            used.append(call.id.incarnation)
        client.crash()
        client.start()
