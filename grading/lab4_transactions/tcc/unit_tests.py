"""Exams of part 4C: one bank, and every order of Try, Confirm and Cancel, each up to twice.

There are 90 orders of two copies of each, and every shorter order is the beginning of one of them. Each is sent as it
is; with a crash before every message, or before a single one; with a pause of 31 seconds before every message; and with
both. After every message the answer and the account are compared with the table of the handout.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import Any

from distlab.core import SECOND, Message
from distlab.grade.lab import UnitTest
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Check, Wrong, require, sent, unit_test
from labs.lab4_transactions import tcc as m

NONE, TRIED, COMMITTED, CANCELLED = "none", "tried", "confirmed", "cancelled"
ROOM = 20
"""Fence rows that a bank may keep of two hundred branches below the horizon."""


class Bank(Bench):
    """A bank with two accounts, and the messages that it was sent."""

    def __init__(self, solution: Solution) -> None:
        self.steps: list[str] = []
        config = m.BankConfig((("alice", 100), ("bob", 0)))
        super().__init__(solution.module("tcc_bank").Bank, config, "bank-1")

    def say(self, message: Message) -> list[Any]:
        self.steps.append(_short(message))
        return sent(self.deliver(message, "manager"))

    def crash(self) -> None:
        self.steps.append("crash")
        super().crash()
        self.start()

    def wait(self, duration: int = 31 * SECOND) -> None:
        self.steps.append(f"a pause of {duration // SECOND} s")
        self.advance(duration)

    def money(self, name: str = "alice") -> tuple[int, int]:
        statement: m.Statement = self.node.probe()
        shown = {a.name: (a.available, a.frozen) for a in statement.accounts}
        return shown.get(name, (0, 0))

    def require(self, holds: object, code: str, why: str, wanted: object, got: object) -> None:
        require(
            holds,
            f"{why} The test ran these steps on one bank: {', '.join(self.steps)}.",
            wanted,
            got,
            code,
        )

    def has(self, money: tuple[int, int], code: str, why: str) -> None:
        """Require what alice has: (available, frozen)."""
        words = "{} available, {} frozen".format
        self.require(self.money() == money, code, why, words(*money), words(*self.money()))


def _short(message: Any) -> str:
    fields = [str(getattr(message, name)) for name in message.__struct_fields__]
    return f"{type(message).__name__}({', '.join(fields)})"


# -- every order ------------------------------------------------------------------------------------------------------


@lru_cache(maxsize=1)
def orders() -> tuple[str, ...]:
    """All 90 orders of two Trys (T), two Confirms (C) and two Cancels (X)."""

    def walk(left: str) -> Iterator[str]:
        if not left:
            yield ""
        for letter in sorted(set(left)):
            for rest in walk(left.replace(letter, "", 1)):
                yield letter + rest

    return tuple(walk("CCTTXX"))


Between = Callable[[Bank, int], None]


def _variants(amount: int) -> Iterator[Between]:
    def nothing(bank: Bank, place: int) -> None:
        pass

    def crash(bank: Bank, place: int) -> None:
        bank.crash()

    def wait(bank: Bank, place: int) -> None:
        bank.wait()

    def both(bank: Bank, place: int) -> None:
        bank.wait()
        bank.crash()

    yield from (nothing, crash, wait, both)
    if amount < 0:
        for chosen in range(1, 6):

            def once(bank: Bank, place: int, chosen: int = chosen) -> None:
                if place == chosen:
                    bank.crash()

            yield once


@lru_cache(maxsize=4)
def every_order(solution: Solution) -> dict[str, Wrong]:
    """Promise -> what is wrong: from the first variant that shows it, the order with the fewest steps."""
    found: dict[str, Wrong] = {}
    for amount in (-30, 30):
        for between in _variants(amount):
            shortest: dict[str, tuple[int, Wrong]] = {}
            for order in orders():
                bank = Bank(solution)
                try:
                    _send_in_order(bank, order, amount, between)
                except Wrong as wrong:
                    length = len(bank.steps)
                    if length < shortest.get(wrong.code, (length + 1,))[0]:
                        shortest[wrong.code] = length, wrong
            found = {code: wrong for code, (_, wrong) in shortest.items()} | found
            if len(found) == 2:
                return found
    return found


def _send_in_order(bank: Bank, order: str, amount: int, between: Between) -> None:
    state = NONE
    for place, letter in enumerate(order):
        between(bank, place)
        code = "TX2-S6" if letter in order[:place] and _is_own(letter, state) else "TX2-S5"
        message = {"T": m.Try(1, 0, "alice", amount), "C": m.Confirm(1, 0), "X": m.Cancel(1, 0)}[
            letter
        ]
        before = state
        state = _after(state, letter)
        answers = bank.say(message)
        wanted, unwanted = _answers(before, letter)
        names = {type(answer) for answer in answers}
        got = ", ".join(_short(a) for a in answers) or "no reply"
        if wanted is not None:
            bank.require(
                wanted in names,
                code,
                f"The bank did not send the required reply to a {type(message).__name__} request, the "
                "test's last step.",
                wanted.__name__,
                got,
            )
        for bad in unwanted:
            bank.require(
                bad not in names,
                code,
                f"The bank wrongly replied {bad.__name__} to a {type(message).__name__} request, the "
                "test's last step.",
                f"not {bad.__name__}",
                got,
            )
        expected = _account(state, amount)
        bank.require(
            bank.money() == expected,
            code,
            f"Account 'alice' has the wrong balance after a {type(message).__name__} request, the test's "
            "last step.",
            f"{expected[0]} available, {expected[1]} frozen",
            "{} available, {} frozen".format(*bank.money()),
        )


def _is_own(letter: str, state: str) -> bool:
    """Whether the first copy of this message has led to the state."""
    return {"T": TRIED, "C": COMMITTED, "X": CANCELLED}[letter] == state


def _after(state: str, letter: str) -> str:
    table = {(NONE, "T"): TRIED, (NONE, "X"): CANCELLED}
    table |= {(TRIED, "C"): COMMITTED, (TRIED, "X"): CANCELLED}
    return table.get((state, letter), state)


def _answers(state: str, letter: str) -> tuple[type | None, tuple[type, ...]]:
    """(answer that must come, answers that must not)."""
    match letter, state:
        case "T", "none" | "tried":
            return m.Tried, ()
        case "T", "confirmed":
            return None, (m.Impossible,)
        case "T", _:
            return None, (m.Tried,)
        case "C", "tried" | "confirmed":
            return m.Confirmed, (m.Impossible,)
        case "C", _:
            return m.Impossible, (m.Confirmed,)
        case "X", "confirmed":
            return m.Impossible, (m.Cancelled,)
        case _:
            return m.Cancelled, (m.Impossible,)


def _account(state: str, amount: int) -> tuple[int, int]:
    if amount > 0:
        return (100 + amount, 0) if state == COMMITTED else (100, 0)
    return {
        NONE: (100, 0),
        TRIED: (100 + amount, -amount),
        COMMITTED: (100 + amount, 0),
        CANCELLED: (100, 0),
    }[state]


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
