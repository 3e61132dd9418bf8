"""Exams of part 4C: one bank, and every order of Try, Confirm and Cancel, each up to twice.

There are 90 orders of two copies of each, and every shorter order is the beginning of one of them. Each is sent as it
is; with a crash before every message, or before a single one; with a pause of 31 seconds before every message; and with
both. After every message the answer and the account are compared with the table of the handout.
"""

from __future__ import annotations

from distlab.core import SECOND
from distlab.grade.lab import UnitTest
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Check, unit_test
from grading.lab4_transactions.tcc.unit_tests.orderings import (
    ROOM,
    Bank,
    every_order,
)
from grading.lab4_transactions.tcc.unit_tests.orderings import orders as orders
from labs.lab4_transactions import tcc as m

# -- single rules -----------------------------------------------------------------------------------------------------


def nonsense(solution: Solution) -> None:
    """Invalid Trys, and a second Try for one branch with another content."""
    bank = Bank(solution)
    for name, amount in (
        ("alice", 0),
        ("alice", -101),
        ("alice", -(m.MAX_AMOUNT + 1)),
        ("alice", m.MAX_AMOUNT + 1),
        ("alice", 2**62),
        ("nobody", -1),
        ("nobody", 1),
        ("bob", -1),
    ):
        answers = bank.say(m.Try(len(bank.steps) + 10, 0, name, amount))
        is_refused = not any(isinstance(answer, m.Tried) for answer in answers)
        bank.require(
            is_refused,
            "TX2-S4",
            "The bank accepted a Try request that it must refuse, because the account is unknown, the "
            "amount is invalid or the balance is too low.",
            "Refused",
            answers,
        )
        unchanged = bank.money() == (100, 0) and bank.money("bob") == (0, 0)
        bank.require(
            unchanged,
            "TX2-S4",
            "An invalid Try request changed a balance.",
            "(100, 0) available and frozen for 'alice', (0, 0) for 'bob'",
            bank.money(),
        )
    answers = bank.say(m.Try(2, 0, "bob", m.MAX_AMOUNT))
    is_tried = any(isinstance(answer, m.Tried) for answer in answers)
    bank.require(
        is_tried,
        "TX2-S4",
        "The bank did not accept a Try request for MAX_AMOUNT, which is a valid amount.",
        "Tried",
        answers,
    )
    bank.say(m.Cancel(2, 0))
    bank.say(m.Try(1, 0, "alice", -30))
    for name, amount in (("alice", -20), ("alice", 30), ("bob", -30), ("bob", 30), ("alice", -60)):
        answers = bank.say(m.Try(1, 0, name, amount))
        is_refused = not any(isinstance(answer, m.Tried) for answer in answers)
        reason = (
            "The bank accepted a Try request that reuses the ID of an earlier reservation with a "
            "different account or amount."
        )
        bank.require(is_refused, "TX2-S4", reason, "Refused", answers)
        bank.has(
            (70, 30),
            "TX2-S4",
            "A Try request changed the balance of 'alice', although it conflicts with an earlier "
            "reservation that has the same ID.",
        )
    bank.say(m.Confirm(1, 0))
    bank.has(
        (70, 0),
        "TX2-S4",
        "Account 'alice' has the wrong balance after Confirm. Confirm must deduct the 30 that the first "
        "Try reserved.",
    )


def no_more_than_there_is(solution: Solution) -> None:
    """Frozen money is not available to others."""
    bank = Bank(solution)
    for branch in range(4):
        bank.say(m.Try(1, branch, "alice", -30))
    bank.has(
        (10, 90),
        "TX2-S4",
        "Account 'alice' has the wrong balance after four requests to reserve 30. Its balance of 100 "
        "covers exactly three of them.",
    )


def branches_are_apart(solution: Solution) -> None:
    """Branches of one transaction are independent, and so are equal branch numbers of two transactions."""
    bank = Bank(solution)
    for xid, branch in ((1, 0), (1, 1), (2, 0)):
        bank.say(m.Try(xid, branch, "alice", -10))
    bank.has(
        (70, 30),
        "TX2-S5",
        "Account 'alice' has the wrong balance after three separate reservations. Each of them must "
        "freeze 10.",
    )
    bank.say(m.Confirm(1, 0))
    bank.say(m.Cancel(1, 1))
    bank.crash()
    bank.has(
        (80, 10),
        "TX2-S5",
        "Account 'alice' has the wrong balance after three reservations of 10. One is confirmed, one is "
        "canceled and one is still pending.",
    )
    bank.say(m.Cancel(2, 0))
    bank.has(
        (90, 0),
        "TX2-S5",
        "Account 'alice' has the wrong balance after three reservations of 10. One is confirmed and two "
        "are canceled.",
    )


def tombstones_stay(solution: Solution) -> None:
    """A cancelled branch stays cancelled, over crashes, days and many others, until the horizon has passed it."""
    bank = Bank(solution)
    bank.say(m.Cancel(5, 0))
    bank.say(m.Try(6, 0, "alice", -10))
    bank.say(m.Cancel(6, 0))
    bank.say(m.Forget(5))
    for xid in range(100, 300):
        bank.say(m.Cancel(xid, 0))
    bank.steps = [
        "Cancel(5, 0)",
        "Try(6, 0)",
        "Cancel(6, 0)",
        "Forget(5)",
        "Cancel for 200 other transactions",
    ]
    for pause in (31 * SECOND, 24 * 3600 * SECOND):
        bank.wait(pause)
        bank.crash()
        for xid in (5, 6):
            _stays_cancelled(bank, xid)
    bank.say(m.Forget(250))
    for _ in range(2):
        _stays_cancelled(bank, 5)
        _stays_cancelled(bank, 6)
        _stays_cancelled(bank, 249)
        _stays_cancelled(bank, 250)
        bank.crash()
        bank.say(m.Forget(3))


def _stays_cancelled(bank: Bank, xid: int) -> None:
    answers = bank.say(m.Try(xid, 0, "alice", -10))
    is_refused = not any(isinstance(answer, m.Tried) for answer in answers)
    bank.require(
        is_refused,
        "TX2-S5",
        "The bank accepted a Try request that arrived after its Cancel. The reserved money will never be "
        "released.",
        "Refused",
        answers,
    )
    bank.has(
        (100, 0),
        "TX2-S5",
        "A Try request that arrived after its Cancel changed the balance of 'alice'.",
    )


def rows_go(solution: Solution) -> None:
    """Fence rows are deleted once the horizon has passed two hundred finished branches."""
    bank = Bank(solution)
    for xid in range(1, 201):
        if xid % 5:
            bank.say(m.Try(xid, 0, "alice", -1 if xid % 2 else 1))
        bank.say(m.Confirm(xid, 0) if xid % 3 and xid % 5 else m.Cancel(xid, 0))
    before = bank.money()
    bank.say(m.Forget(201))
    for _ in range(2):
        rows = bank.node.probe().fences
        bank.steps = ["200 finished transactions", "Forget(201)"]
        bank.require(
            rows <= ROOM,
            "TX2-C3",
            "The bank kept too many rows for finished transactions after Forget allowed it to delete "
            "them.",
            f"at most {ROOM}",
            rows,
        )
        bank.has(
            before,
            "TX2-C3",
            "Forget changed the balance of 'alice', but it must only delete the rows of finished "
            "transactions.",
        )
        bank.crash()
    for xid in range(1, 201):
        if not (xid % 3 and xid % 5):
            bank.say(m.Cancel(xid, 0))
    bank.say(m.Forget(202))
    bank.steps = [
        "200 finished transactions",
        "Forget(201)",
        "a duplicate of each Cancel",
        "Forget(202)",
    ]
    rows = bank.node.probe().fences
    bank.require(
        rows <= ROOM,
        "TX2-C3",
        "The bank kept too many rows for finished transactions. After Forget has deleted a row, a "
        "duplicate Cancel must not recreate it.",
        f"at most {ROOM}",
        rows,
    )


ORDERS = "every order of Try, Confirm and Cancel, with crashes and pauses"
RULES: dict[str, Check] = {
    "invalid Try requests": nonsense,
    "frozen money cannot be reserved again": no_more_than_there_is,
    "branches are independent": branches_are_apart,
    "a canceled branch stays canceled": tombstones_stay,
    "Forget deletes old fence rows": rows_go,
}


def unit_tests(code: str, *names: str) -> tuple[UnitTest, ...]:
    """Exams of the named checks, each for what it says of this promise."""

    def in_every_order(solution: Solution) -> None:
        if wrong := every_order(solution).get(code):
            raise wrong

    checks = {ORDERS: in_every_order, **RULES}
    return tuple(unit_test(name, checks[name], "tcc_bank", code) for name in names)
