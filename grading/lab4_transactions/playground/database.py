"""What a participant needs from a database. The methods block, so they run in threads, and raise ``Aborted``."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Any, Final, NamedTuple, Protocol

import msgspec

from distlab.sql import Aborted
from distlab.sql.protocol import COORDINATOR, Rows
from distlab.sql.values import to_wire
from labs.lab4_transactions.twophase import Txn

MAX_RESULT_BYTES: Final = 8 << 20
MAX_RESULT_VALUES: Final = 500_000
CHECK_SECONDS: Final = 0.1

Check = Callable[[bool], None]
"""A session calls this periodically while it is busy, with whether it waits for a lock. It raises to interrupt it."""


class PreparedName(NamedTuple):
    """The name under which a branch is prepared. It is all that a restarted participant knows about the branch."""

    log: str
    """The identity of the coordinator's log. Any other log would wrongly presume an abort."""
    database: str
    txn: Txn
    branch: str

    def __str__(self) -> str:
        return (
            f"distlab.{self.log}.{self.database}.{self.txn.epoch}.{self.txn.number}.{self.branch}"
        )

    @classmethod
    def parse(cls, text: str) -> PreparedName | None:
        found = re.fullmatch(r"distlab\.(\w+)\.(\w+)\.(-?\d+)\.(-?\d+)\.([\w-]+)", text, re.ASCII)
        if not found:
            return None
        return cls(found[1], found[2], Txn(COORDINATOR, int(found[3]), int(found[4])), found[5])


class Session(Protocol):
    """One local transaction."""

    def execute(self, sql: str, parameters: list[Any]) -> Rows: ...

    def prepare(self, name: PreparedName) -> None:
        """Make sure that the transaction can commit, even after a crash."""

    def finish(self, name: PreparedName, commit: bool) -> bool:
        """End the prepared transaction. Return False if an administrator has already done so."""

    def close(self) -> None:
        """Roll back, unless the transaction is prepared. This never raises."""


class Database(Protocol):
    def check(self) -> str:
        """Make sure that the database is usable, and return a description that has no password."""

    def close(self) -> None: ...

    def begin(self, check: Check) -> Session: ...

    def prepared(self) -> list[PreparedName]:
        """Return the transactions that any distlab cluster has prepared here."""

    def resolve(self, name: PreparedName, commit: bool) -> None:
        """End a prepared transaction whose session is lost, unless it has ended."""

    def manual_steps(self, name: PreparedName) -> str:
        """Say how an administrator can end the transaction."""


def limited(rows: Iterable[Iterable[Any]]) -> list[list[Any]]:
    """Return the rows in the form for a reply. Reading stops as soon as they are too large."""
    found = []
    size = 0
    for row in rows:
        values = [to_wire(value, others_as_text=True) for value in row]
        found.append(values)
        size += len(msgspec.msgpack.encode(values))
        if size > MAX_RESULT_BYTES or len(found) * len(values) > MAX_RESULT_VALUES:
            raise Aborted("a result may have 8 MiB and 500,000 values: add a LIMIT")
    return found
