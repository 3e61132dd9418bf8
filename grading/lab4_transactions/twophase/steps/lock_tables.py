"""The check of the skeleton's lock table, which another design may lack."""

from __future__ import annotations

from collections.abc import Iterable

from distlab.core import Address
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, skeleton_function
from labs.lab4_transactions.twophase import Step, Txn

T1, T2, T3, T4 = (Txn(Address("tm1"), 1, number) for number in (1, 2, 3, 4))
QUEUE = "The queue of 'rm1/a' began as: T1 reads, T2 reads, T3 writes, T4 reads."


def _names(txns: Iterable[Txn] | None) -> str:
    names = {T1: "T1", T2: "T2", T3: "T3", T4: "T4"}
    return ", ".join(sorted(names.get(txn, repr(txn)) for txn in txns or ())) or "none"


def grants_in_order(solution: Solution) -> None:
    for name, arguments in {
        "claim": 3,
        "holders": 2,
        "has_all": 2,
        "release": 2,
        "locked": 1,
    }.items():
        skeleton_function(solution, f"locks.LockTable.{name}", arguments)
    table = skeleton_function(solution, "locks.LockTable", 0)()
    table.claim(T1, (Step("rm1/a"),))
    table.claim(T2, (Step("rm1/a"),))
    table.claim(T3, (Step("rm1/b", 5), Step("rm1/a", -5)))
    table.claim(T4, (Step("rm1/a"),))
    expect(
        _names(table.holders("rm1/a")),
        "T1, T2",
        f"holders() did not return exactly the readers ahead of the first writer. {QUEUE}",
    )
    expect(
        table.has_all(T2),
        True,
        f"has_all(T2) did not return True, although readers share a lock. {QUEUE}",
    )
    expect(
        table.has_all(T3),
        False,
        "has_all() did not return False for a transaction that holds only one of its two locks.",
    )
    table.release(T1)
    table.release(T2)
    expect(
        _names(table.holders("rm1/a")),
        "T3",
        f"holders() returned the wrong transactions after T1 and T2 were released. {QUEUE}",
    )
    expect(
        _names(table.release(T3)),
        "T4",
        f"release(T3) did not return exactly the transactions that remain in its queues. {QUEUE}",
    )
    table.release(T4)
    expect(
        table.locked(),
        (),
        "locked() did not return an empty tuple after all transactions were released. release() must "
        "remove empty queues.",
    )
