"""Checks that a key stays bound to its first request, whatever became of that request.

Parts 4A, 4C, 4D and 4E3 share this rule. In a cluster run, the second request usually fails for the same reason as
the first, which hides a node that runs it. Here, the peers accept whatever they can once the second request is made.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable
from enum import Enum
from itertools import product
from typing import Any, ClassVar

from distlab.core import MS, SECOND, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require
from labs.lab4_transactions import tcc

RETRY = 60 * MS
"""The interval at which the client repeats a request."""

FIRST = (1, 10)
"""The content of the first request: the number of the peer that executes it, and an amount."""
OTHERS = ((2, 10), (1, 20))


class Peers(Enum):
    """How the peers treat a request. Each value completes a sentence of the report."""

    ACCEPT = "was accepted"
    REFUSE = "was refused"
    REFUSE_AND_STALL = "was refused by a node that then stopped replying"
    STALL = "got no reply from the other nodes"


class KeyBench(Bench, ABC):
    """A node whose client uses one key for all requests. A subclass supplies the messages of its protocol."""

    key_name: ClassVar[str]
    repeats_outcome: ClassVar[bool] = True
    """Whether the handout demands the same outcome for an identical request."""

    def __init__(self, *args: Any) -> None:
        self.peers = Peers.ACCEPT
        self.branches: dict[Hashable, Message | None] = {}
        """The request that a peer accepted for each branch, or None if the branch was refused or undone."""
        super().__init__(*args)

    @abstractmethod
    def request(self, peer: int, amount: int) -> bool | None:
        """Send a request and wait for ``RETRY``. Return whether it succeeded, or None if it has no reply yet."""

    def result(self, content: tuple[int, int]) -> bool | None:
        """Repeat a request a few times, until it has a reply."""
        for _ in range(5):
            succeeded = self.request(*content)
            if succeeded is not None:
                return succeeded
        return None

    def vote(self, branch: Hashable, asked: Message, yes: Message, no: Message) -> Message | None:
        """Return a peer's reply. A program may rely on real peers to remember branches, so these do too."""
        if self.peers is Peers.STALL:
            return None
        if self.peers is not Peers.ACCEPT:
            self.branches[branch] = None
        return yes if self.branches.setdefault(branch, asked) == asked else no

    def undo(self, branch: Hashable, acknowledgement: Message | None) -> Message | None:
        if self.peers in (Peers.STALL, Peers.REFUSE_AND_STALL):
            return None
        self.branches[branch] = None
        return acknowledgement


class KeyBenchWithBanks(KeyBench):
    """A node whose peers are the banks of part 4C."""

    def reply(self, to: str, message: Message) -> Message | None:
        match message:
            case tcc.Try(xid, branch):
                refused = tcc.Refused(xid, branch, "the bank refuses")
                return self.vote((to, xid, branch), message, tcc.Tried(xid, branch), refused)
            case tcc.Confirm(xid, branch):
                return tcc.Confirmed(xid, branch)
            case tcc.Cancel(xid, branch):
                return self.undo((to, xid, branch), tcc.Cancelled(xid, branch))
        return None


def check_reuse(bench: Callable[[Solution], KeyBench], solution: Solution) -> None:
    """Reuse a key after each fate of its first request, soon or late, with and without a restart."""
    for peers, wait, restarts, other in product(Peers, (0, SECOND), (False, True), OTHERS):
        node = bench(solution)
        node.peers = peers
        first = node.request(*FIRST)
        if wait:
            node.advance(wait)
            if first is None:
                first = node.request(*FIRST)
        history = f"A valid request {peers.value}."
        node.peers = Peers.ACCEPT
        if restarts:
            node.crash()
            node.start()
            history += " Your node then restarted."
        require(
            not node.result(other),
            f"{history} A request with the same {node.key_name} but different content then succeeded. "
            f"The {node.key_name} belongs to the first request, even if that one fails.",
            "a failure of the second request",
            "a success",
        )
        if first is None or not node.repeats_outcome:
            continue
        require(
            node.result(FIRST) in (first, None),
            f"{history} After another request with the same {node.key_name}, the client repeated the "
            "first one, and got a different outcome than before.",
            "the same outcome twice",
            "a success, then a failure" if first else "a failure, then a success",
        )
