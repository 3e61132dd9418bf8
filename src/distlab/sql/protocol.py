"""The operations of lab 4's kept cluster. Each database has a node of the same name.

As in XA, a *branch* is a transaction's work in one database. The client names all its branches with one random ID.
"""

from __future__ import annotations

import hashlib
import os
from typing import Annotated, Any, ClassVar, Final, Literal

from msgspec import Meta, Struct

from distlab.core.values import Address, Operation
from distlab.sql.errors import transient

LAB: Final = "lab4_transactions"
COORDINATOR: Final = Address("coordinator")
TELLER: Final = Address("teller")
LOST_STATEMENTS: Final = transient("the transaction's earlier statements were lost in a restart")
ROLLED_BACK: Final = "the transaction was rolled back"

BranchId = Annotated[str, Meta(pattern=r"^[0-9a-zA-Z-]{1,36}\Z")]
HaltPoint = Literal["before", "after"]


class RunSql(Operation, frozen=True):
    """Run a statement at a database's node, in a session that lasts for the branch. The result is :class:`Rows`.

    A failure aborts the branch, unless the next statement is ``ROLLBACK TO`` a savepoint.
    """

    branch: BranchId
    number: int
    """The statement's position in the branch, from 1. It reveals that a crash has lost the earlier ones."""
    sql: str
    parameters: tuple[Any, ...] = ()
    client: Annotated[int, Meta(ge=0, lt=1 << 31)] = 0
    """The ID of a process whose end aborts the branch."""


class Rows(Struct, frozen=True, omit_defaults=True):
    columns: list[str]
    rows: list[list[Any]]
    count: int
    """The number of rows that the statement has returned or changed, or -1."""
    notices: list[str] = []


class Rollback(Operation, frozen=True):
    """Abort a branch at a database's node, unless it has begun to prepare."""

    branch: BranchId


class Commit(Operation, frozen=True):
    """Commit at the teller. The result lists the databases that have not applied the commit in time."""

    branch: BranchId
    statements: Annotated[dict[str, int], Meta(min_length=1, max_length=64)]
    """The number of statements in each database."""

    is_repeatable: ClassVar[bool] = True


class Locate(Operation, frozen=True):
    """Ask the teller or a database's node for its :class:`Location`, as the Python client does."""


class Location(Struct, frozen=True):
    socket: str
    postgres: dict[str, str] | None = None
    """The options for connecting to the server, without any secret. They are empty until it has been reached."""
    idle_timeout: float = 0
    environment: str = ""
    """The node's :func:`session_environment`."""


def session_environment() -> str:
    """Return a digest of the variables from which libpq takes a new session's settings."""
    values = [
        os.environ.get(name) for name in ("PGOPTIONS", "PGTZ", "PGDATESTYLE", "PGGEQO", "PGSERVICE")
    ]
    return hashlib.sha256(ascii(values).encode()).hexdigest()


class RequestNewLog(Operation, frozen=True):
    """Ask the teller to replace the coordinator's log at the next start at which nothing is in doubt."""


class HaltAtDecision(Operation, frozen=True):
    """Make the coordinator stop just before or after it logs its next commit."""

    when: HaltPoint = "after"


class BranchInfo(Struct, frozen=True):
    branch: str
    state: str
    seconds: int


class DatabaseInfo(Struct, frozen=True):
    """The probe of a database's node."""

    problem: str
    branches: list[BranchInfo]

    def lines(self, name: str) -> list[str]:
        texts = [self.problem] if self.problem else []
        texts += [f"{b.branch[:6]} {b.state} ({b.seconds} s)" for b in self.branches]
        return [f"{name}: {text}" for text in texts or ["no open transactions"]]
