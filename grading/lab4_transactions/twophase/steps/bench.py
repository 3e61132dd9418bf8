"""The harness that the checks of both nodes share."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from distlab.core import MS, Message
from distlab.core.effects import Synced
from distlab.grade.unit_tests import Bench, require, sent
from labs.lab4_transactions.twophase import Txn

REPLY_TIME = 90 * MS
"""How long a check waits for a message, which a node may send from a timer. It is below the timeouts of later steps."""


class TransactionBench(Bench):
    """Time passes only while a check waits, so that it reaches no timer of a later step."""

    role = "node"
    """What failure messages call the node."""

    def wait_until(self, condition: Callable[[], object], limit: int = REPLY_TIME) -> None:
        deadline = self.time + limit
        while not condition() and self.time < deadline:
            self.advance(5 * MS)

    def messages(self, kind: type[Message], txn: Txn | None, since: int = 0) -> list[Any]:
        """Return the messages about ``txn``, or about any transaction, from effect number ``since`` on."""
        return [one for one in sent(self.effects[since:], kind) if txn in (None, one.txn)]

    def wait_for(
        self,
        kind: type[Message],
        txn: Txn | None,
        rule: str,
        since: int = 0,
        limit: int = REPLY_TIME,
    ) -> Any:
        self.wait_until(lambda: self.messages(kind, txn, since), limit)
        found = self.messages(kind, txn, since)
        name = kind.__name__
        require(
            found, f"The {self.role} did not send the expected {name}. {rule}", name, f"no {name}"
        )
        return found[-1]

    def request(self, message: Message, sender: str, reply: type[Message], rule: str = "") -> Any:
        """Deliver a request, and return its reply."""
        since = len(self.effects)
        self.deliver(message, sender)
        rule = rule or f"It must reply to this {type(message).__name__}."
        return self.wait_for(reply, getattr(message, "txn", None), rule, since)

    def require_sync_before(self, kind: type[Message], since: int, record: str) -> None:
        name = kind.__name__
        for effect in self.effects[since:]:
            if isinstance(effect, Synced):
                return
            require(
                not sent([effect], kind),
                f"The {self.role} sent {name} before it had forced {record} to its log.",
                f"a sync, then {name}",
                f"{name} before any sync",
            )

    def probed(self, field: str) -> list[Any]:
        probe = self.node.probe()
        require(
            hasattr(probe, field),
            "probe() did not return the type in its signature.",
            f"a value with the field '{field}'",
            repr(probe),
        )
        return list(getattr(probe, field))

    def restart(self) -> None:
        self.crash()
        self.start()
