"""The operations of lab 4's kept cluster. Each database has a node of the same name.

As in XA, a *branch* is a transaction's work in one database. The client names all its branches with one random ID.
"""

from __future__ import annotations

from typing import Annotated, Any, Final, Literal

from msgspec import Meta, Struct

from distlab.core.values import Address, Operation

LAB: Final = "lab4_transactions"
COORDINATOR: Final = Address("coordinator")
TELLER: Final = Address("teller")

BranchId = Annotated[str, Meta(pattern=r"^[0-9a-zA-Z-]{1,36}\Z")]
HaltPoint = Literal["before", "after"]


class RunSql(Operation, frozen=True):
    """Run a statement at a database's node. The result is :class:`Rows`, and a failure aborts the branch."""

    branch: BranchId
    number: int
    """The statement's position in the branch, from 1. It reveals that a crash has lost the earlier ones."""
    sql: str
    parameters: tuple[Any, ...] = ()
    client: Annotated[int, Meta(ge=0, lt=1 << 31)] = 0
    """The ID of a process whose end aborts the branch."""


class Rows(Struct, frozen=True):
    columns: list[str]
    rows: list[list[Any]]
    count: int
    """The number of rows that the statement has returned or changed, or -1."""


class Rollback(Operation, frozen=True):
    """Abort a branch at a database's node, unless it has begun to prepare."""

    branch: BranchId


class Commit(Operation, frozen=True):
    """Commit at the teller. The result lists the databases that have not applied the commit in time."""

    branch: BranchId
    statements: Annotated[dict[str, int], Meta(min_length=1, max_length=64)]
    """The number of statements in each database."""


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
