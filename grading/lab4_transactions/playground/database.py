"""What a participant needs from a database. The methods block, so they run in threads, and raise ``Aborted``."""

from __future__ import annotations

import re
from enum import Enum, auto
from typing import NamedTuple, Protocol

from distlab.sql.protocol import COORDINATOR
from distlab.sql.session import Backend, Session
from labs.lab4_transactions.twophase import Txn


class Doing(Enum):
    IDLE = auto()
    """The database waits for the client, perhaps in the middle of a statement."""
    BUSY = auto()
    WAITING = auto()


class Activity(NamedTuple):
    doing: Doing
    stamp: str = ""
    """It changes with each statement."""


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


class Database(Protocol):
    client_options: dict[str, str] | None
    """See ``Location.postgres``."""

    def check(self) -> str:
        """Make sure that the database is usable, and return a description that has no password."""

    def close(self) -> None: ...

    def open_session(self) -> Session: ...

    def activities(self) -> dict[Backend, Activity]:
        """Return what the server's sessions are doing, as far as they have our user and our database."""

    def terminate(self, backend: Backend) -> None: ...

    def prepared(self) -> list[PreparedName]:
        """Return the transactions that any distlab cluster has prepared here."""

    def resolve(self, name: PreparedName, commit: bool) -> bool:
        """End a prepared transaction. Return False if it had ended already."""

    def manual_steps(self, name: PreparedName) -> str:
        """Say how an administrator can end the transaction."""
