"""Unit tests of part 4C, which send one bank every ordering of up to two Try, Confirm and Cancel requests each.

There are 90 orderings of all six requests, and every shorter ordering is a prefix of one of them. Each ordering
runs without faults, with crashes, with a 31 s pause before every request, and with both. After every request, the
test compares the reply and the account with the table in the handout.
"""

from __future__ import annotations

from distlab.core import SECOND
from distlab.grade.lab import UnitTest
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Check, unit_test
from grading.lab4_transactions.tcc.unit_tests.orderings import (
    ROOM,
    Bank,
    check_every_order,
    replies,
)
from grading.lab4_transactions.tcc.unit_tests.orderings import orders as orders
from labs.lab4_transactions import tcc as m

# -- single rules -----------------------------------------------------------------------------------------------------


def nonsense(solution: Solution) -> None:
    """Check that the bank refuses an invalid Try, and a second Try for the same branch with different content."""
    bank = Bank(solution)
    too_large = "the amount exceeds MAX_AMOUNT"
    for name, amount, problem in (
        ("alice", 0, "the amount is 0"),
        ("alice", -101, "the account holds only 100"),
        ("alice", -(m.MAX_AMOUNT + 1), too_large),
        ("alice", m.MAX_AMOUNT + 1, too_large),
        ("alice", 2**62, too_large),
        ("unknown-account", -1, "the account does not exist"),
        ("unknown-account", 1, "the account does not exist"),
        ("bob", -1, "the account is empty"),
    ):
        answers = bank.say(m.Try(len(bank.steps) + 10, 0, name, amount))
        is_refused = not any(isinstance(answer, m.Tried) for answer in answers)
        bank.require(
            is_refused,
            "TX2-S4",
            f"The bank accepted a reservation (Try request) that it must refuse, because {problem}.",
            "the reply Refused",
            replies(answers),
            is_alone=True,
        )
        unchanged = bank.money() == (100, 0) and bank.money("bob") == (0, 0)
        bank.require(
            unchanged,
            "TX2-S4",
            "A reservation (Try request) that the bank must refuse changed a balance.",
            "(available, frozen) of (100, 0) for 'alice' and (0, 0) for 'bob'",
            f"(available, frozen) of {bank.money()} for 'alice' and {bank.money('bob')} for 'bob'",
            is_alone=True,
        )
    answers = bank.say(m.Try(2, 0, "bob", m.MAX_AMOUNT))
    is_tried = any(isinstance(answer, m.Tried) for answer in answers)
    bank.require(
        is_tried,
        "TX2-S4",
        "The bank did not accept a reservation (Try request) for the largest allowed amount, MAX_AMOUNT.",
        "the reply Tried (reservation accepted)",
        replies(answers),
        is_alone=True,
    )
    bank.say(m.Cancel(2, 0))
    bank.say(m.Try(1, 0, "alice", -30))
    for name, amount in (("alice", -20), ("alice", 30), ("bob", -30), ("bob", 30), ("alice", -60)):
        answers = bank.say(m.Try(1, 0, name, amount))
        is_refused = not any(isinstance(answer, m.Tried) for answer in answers)
        reason = (
            "The bank had reserved a debit of 30 from 'alice'. It then accepted a different reservation "
            "with the same ID, which it must refuse."
        )
        bank.require(
            is_refused, "TX2-S4", reason, "the reply Refused", replies(answers), is_alone=True
        )
        bank.has(
            (70, 30),
            "TX2-S4",
            "A reservation (Try request) changed the balance of account 'alice', although it reuses the "
            "ID of an earlier, different reservation. The bank must refuse it and change nothing.",
        )
    bank.say(m.Confirm(1, 0))
    bank.has(
        (70, 0),
        "TX2-S4",
        "Account 'alice' started with 100, and a reservation of 30 was confirmed. The bank must deduct "
        "exactly those 30, but the balance shows otherwise.",
    )


def no_more_than_there_is(solution: Solution) -> None:
    """Check that frozen money cannot be reserved again."""
    bank = Bank(solution)
    for branch in range(4):
        bank.say(m.Try(1, branch, "alice", -30))
    bank.has(
        (10, 90),
        "TX2-S4",
        "Account 'alice' started with 100 and received four requests to reserve 30 each. The bank must "
        "set aside (freeze) the money for exactly three of them, but the balance shows otherwise.",
    )


def branches_are_apart(solution: Solution) -> None:
    """Check that the bank identifies a branch by both its transaction ID and its branch number."""
    bank = Bank(solution)
    for xid, branch in ((1, 0), (1, 1), (2, 0)):
        bank.say(m.Try(xid, branch, "alice", -10))
    bank.has(
        (70, 30),
        "TX2-S5",
        "Account 'alice' started with 100 and received three separate reservations of 10. The bank must "
        "set aside (freeze) 10 for each, but the balance shows otherwise.",
    )
    bank.say(m.Confirm(1, 0))
    bank.say(m.Cancel(1, 1))
    bank.crash()
    bank.has(
        (80, 10),
        "TX2-S5",
        "Account 'alice' started with 100 and had three reservations of 10: one confirmed, one canceled "
        "and one still pending. Its balance does not reflect this.",
    )
    bank.say(m.Cancel(2, 0))
    bank.has(
        (90, 0),
        "TX2-S5",
        "Account 'alice' started with 100 and had three reservations of 10: one confirmed and two "
        "canceled. Its balance does not reflect this.",
    )


def tombstones_stay(solution: Solution) -> None:
    """Check that a canceled branch stays canceled despite crashes, long pauses, other branches and Forget messages."""
    bank = Bank(solution)
    bank.say(m.Cancel(5, 0))
    bank.say(m.Try(6, 0, "alice", -10))
    bank.say(m.Cancel(6, 0))
    bank.say(m.Forget(5))
    for xid in range(100, 300):
        bank.say(m.Cancel(xid, 0))
    bank.steps = [
        "Cancel reservation 5.0",
        "Reserve a debit of 10 from 'alice' (reservation 6.0)",
        "Cancel reservation 6.0",
        "Forget the transactions below 5",
        "Cancel 200 other reservations",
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
        f"The bank accepted a late request for reservation {xid}.0, which had already been canceled. It "
        "must refuse the request, because the reserved money would never be released.",
        "the reply Refused",
        replies(answers),
    )
    bank.has(
        (100, 0),
        "TX2-S5",
        "A late reservation (Try request) changed the balance of account 'alice', although that "
        "reservation had already been canceled.",
    )


def rows_go(solution: Solution) -> None:
    """Check that Forget deletes the fence rows of 200 finished branches, and that a late Cancel does not recreate
    them.
    """
    bank = Bank(solution)
    for xid in range(1, 201):
        if xid % 5:
            bank.say(m.Try(xid, 0, "alice", -1 if xid % 2 else 1))
        bank.say(m.Confirm(xid, 0) if xid % 3 and xid % 5 else m.Cancel(xid, 0))
    before = bank.money()
    bank.say(m.Forget(201))
    for _ in range(2):
        rows = bank.node.probe().fences
        bank.steps = ["run 200 transactions to completion", "Forget the transactions below 201"]
        bank.require(
            rows <= ROOM,
            "TX2-C3",
            "The bank kept its database rows for finished transactions, although it had received a "
            "Forget message that allows it to delete them.",
            f"at most {ROOM} rows",
            f"{rows} rows",
        )
        bank.has(
            before,
            "TX2-C3",
            "A Forget message changed the balance of account 'alice'. It must only delete the database "
            "rows of finished transactions.",
        )
        bank.crash()
    for xid in range(1, 201):
        if not (xid % 3 and xid % 5):
            bank.say(m.Cancel(xid, 0))
    bank.say(m.Forget(202))
    bank.steps = [
        "run 200 transactions to completion",
        "Forget the transactions below 201",
        "repeat each Cancel request",
        "Forget the transactions below 202",
    ]
    rows = bank.node.probe().fences
    bank.require(
        rows <= ROOM,
        "TX2-C3",
        "The bank kept too many database rows for finished transactions. It must delete them when it "
        "receives a Forget message, and duplicate Cancel requests that arrive later must not recreate "
        "them permanently.",
        f"at most {ROOM} rows",
        f"{rows} rows",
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
    """Return unit tests for the named checks. Each test reports only violations of the promise ``code``."""

    def in_every_order(solution: Solution) -> None:
        check_every_order(solution, code)

    checks = {ORDERS: in_every_order, **RULES}
    return tuple(unit_test(name, checks[name], "tcc_bank", code) for name in names)
