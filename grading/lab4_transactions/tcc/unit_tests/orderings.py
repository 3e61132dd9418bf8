"""A bank under test, and the unit test that sends it Try, Confirm and Cancel in every order."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import lru_cache, partial
from typing import Any

from distlab.core import SECOND, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, next_input, sent
from labs.lab4_transactions import tcc as m

NONE, TRIED, COMMITTED, CANCELLED = "none", "tried", "confirmed", "cancelled"

ROOM = 20
"""The number of fence rows that a bank may keep after a Forget that covers 200 branches."""


class Bank(Bench):
    """A test harness for a bank with two accounts. It records the test's steps for failure messages."""

    def __init__(self, solution: Solution) -> None:
        self.steps: list[str] = []
        config = m.BankConfig((("alice", 100), ("bob", 0)))
        super().__init__(solution.module("tcc_bank").Bank, config, "bank-1")

    def say(self, message: Message) -> list[Any]:
        self.steps.append(_short(message))
        return sent(self.deliver(message, "manager"))

    def crash(self) -> None:
        self.steps.append("crash and restart the bank")
        super().crash()
        self.start()

    def wait(self, duration: int = 31 * SECOND) -> None:
        self.steps.append(f"wait {duration // SECOND} s")
        self.advance(duration)

    def money(self, name: str = "alice") -> tuple[int, int]:
        statement: m.Statement = self.node.probe()
        shown = {a.name: (a.available, a.frozen) for a in statement.accounts}
        return shown.get(name, (0, 0))

    def require(
        self,
        holds: object,
        code: str,
        why: str,
        wanted: object,
        got: object,
        *,
        is_alone: bool = False,
    ) -> None:
        if not holds:
            raise Wrong(why, wanted, got, code, self.steps[-1:] if is_alone else self.steps)

    def has(self, money: tuple[int, int], code: str, why: str) -> None:
        """Fail the test unless account 'alice' has these (available, frozen) amounts."""
        words = "{} available, {} frozen".format
        self.require(self.money() == money, code, why, words(*money), words(*self.money()))


def _short(message: Any) -> str:
    match message:
        case m.Try(xid, branch, account, amount):
            what = f"a debit of {-amount} from" if amount < 0 else f"a credit of {amount} to"
            return f"Reserve {what} {account!r} (reservation {xid}.{branch})"
        case m.Forget(below):
            return f"Forget the transactions below {below}"
    return f"{type(message).__name__} reservation {message.xid}.{message.branch}"


_STATES = {
    NONE: "did not exist",
    TRIED: "was already made and still pending",
    COMMITTED: "was already confirmed",
    CANCELLED: "was already canceled",
}
_VERBS = {"T": "make", "C": "confirm", "X": "cancel"}
_DUTIES = {
    "Tried": "reply that the reservation is accepted",
    "Confirmed": "reply that the reservation is confirmed",
    "Cancelled": "reply that the reservation is canceled",
    "Impossible": "reply with an error",
}
_MEANINGS = {"Tried": " (reservation accepted)", "Impossible": " (an error)"}


def _reply(kind: type) -> str:
    return f"the reply {kind.__name__}{_MEANINGS.get(kind.__name__, '')}"


def replies(answers: list[Any]) -> str:
    """Describe the bank's replies for a failure message."""
    return ", ".join(_reply(type(answer)) for answer in answers) or "no reply"


# -- every order ------------------------------------------------------------------------------------------------------


@lru_cache(maxsize=1)
def orders() -> tuple[str, ...]:
    """Return all 90 orderings of two Try (T), two Confirm (C) and two Cancel (X) requests."""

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


Repeatable = tuple[Wrong, Callable[[Bank], None]]
"""A failure, and a function that sends its requests to another bank."""


def check_every_order(solution: Solution, code: str) -> None:
    """Raise the failure of the promise ``code``, if an ordering has one."""
    if failure := _failures(solution).get(code):
        wrong, repeat = failure
        next_input()
        with suppress(Wrong):
            repeat(Bank(solution))  # a report shows the inputs and prints of the last bank
        raise wrong


@lru_cache(maxsize=4)
def _failures(solution: Solution) -> dict[str, Repeatable]:
    """Return one failure for each violated promise: the shortest one under the first fault pattern that finds any."""
    found: dict[str, Repeatable] = {}
    for amount in (-30, 30):
        for between in _variants(amount):
            shortest: dict[str, tuple[int, Repeatable]] = {}
            for order in orders():
                bank = Bank(solution)
                send = partial(_send_in_order, order=order, amount=amount, between=between)
                try:
                    send(bank)
                except Wrong as wrong:
                    length = len(bank.steps)
                    if length < shortest.get(wrong.code, (length + 1,))[0]:
                        shortest[wrong.code] = length, (wrong, send)
            found = {code: failure for code, (_, failure) in shortest.items()} | found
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
        got = replies(answers)
        if wanted is not None:
            bank.require(
                wanted in names,
                code,
                f"The bank did not {_DUTIES[wanted.__name__]} when it received a request to {_VERBS[letter]} "
                f"a reservation that {_STATES[before]}.",
                _reply(wanted),
                got,
            )
        for bad in unwanted:
            bank.require(
                bad not in names,
                code,
                f"The bank replied {bad.__name__} to a request to {_VERBS[letter]} a reservation that "
                f"{_STATES[before]}. It must not {_DUTIES[bad.__name__]}.",
                f"any reply except {bad.__name__}",
                got,
            )
        expected = _account(state, amount)
        bank.require(
            bank.money() == expected,
            code,
            "Account 'alice', which started with 100, has the wrong balance after a request to "
            f"{_VERBS[letter]} a reservation that {_STATES[before]}.",
            f"{expected[0]} available, {expected[1]} frozen",
            "{} available, {} frozen".format(*bank.money()),
        )


def _is_own(letter: str, state: str) -> bool:
    """Return whether ``state`` is the state that the request ``letter`` produces."""
    return {"T": TRIED, "C": COMMITTED, "X": CANCELLED}[letter] == state


def _after(state: str, letter: str) -> str:
    table = {(NONE, "T"): TRIED, (NONE, "X"): CANCELLED}
    table |= {(TRIED, "C"): COMMITTED, (TRIED, "X"): CANCELLED}
    return table.get((state, letter), state)


def _answers(state: str, letter: str) -> tuple[type | None, tuple[type, ...]]:
    """Return the reply that the bank must send, if any, and the replies that it must not send."""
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
