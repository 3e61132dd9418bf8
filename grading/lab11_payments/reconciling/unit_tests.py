"""The unit tests of part 11D. They compare the books with the specification after each day."""

from __future__ import annotations

from collections import Counter

from hypothesis import strategies as st

from distlab.grade.costs import comparisons
from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab11_payments.reconciling.model import (
    Transaction,
    books_after,
    day_of,
    transactions,
)
from labs.lab11_payments.books import Booking, Books, Cause, Day, Difference

LONG_DAY, SHORT_DAY = 100, 4
WINDOWS = (1, 0, 2, 4, 5, 9)
MOST_COMPARISONS, MOST_LINES = 100, 400
"""The comparisons of keys and the executed lines that each booking of a long day may cost."""


def _bookings(bookings: tuple[Booking, ...]) -> str:
    return ", ".join(f"{x.key} of {x.amount} at {x.time}" for x in bookings[:8]) or "nothing"


def _difference(difference: Difference) -> str:
    return f"{difference.key}: {difference.cause}, excess {difference.excess}"


def _reconciled(solution: Solution, books: Books, day: Day, window: int, steps: list[str]) -> Books:
    steps.append(
        f"reconcile the day that ends at {day.end}, with a window of {window}. "
        f"Journal: {_bookings(day.journal)}. Statement: {_bookings(day.statement)}."
    )
    result: Books = solution.module("reconcile").reconcile(books, day, window)
    require(
        isinstance(result, Books),
        "reconcile did not return a Books object.",
        "Books",
        result,
        steps=steps,
    )
    return result


def _compare(books: Books, wanted: list[Difference], steps: list[str]) -> None:
    found = Counter(books.differences)
    missing, extra = Counter(wanted) - found, found - Counter(wanted)
    if key := next((difference.key for difference in (*missing, *extra)), None):
        expected, got = (
            "; ".join(_difference(d) for d in side if d.key == key) or "no difference"
            for side in (wanted, books.differences)
        )
        require(False, f"The books have the wrong result for {key}.", expected, got, steps=steps)


def _check_days(
    solution: Solution, drawn: list[Transaction], window: int, length: int, repeats: bool = False
) -> None:
    """Reconcile each day until nothing can be open. With ``repeats``, all days so far follow each new one."""
    books, steps = Books(), list[str]()
    last = max((x.time for one in drawn for side in one for x in side), default=0)
    for end in range(length, last + window + length + 1, length):
        wanted = books_after(drawn, end, window)
        for delivered in (end, *range(end, 0, -length)) if repeats else (end,):
            books = _reconciled(solution, books, day_of(drawn, delivered, length), window, steps)
            _compare_books(books, wanted, steps)


def _compare_books(books: Books, wanted: Books, steps: list[str]) -> None:
    _compare(books, list(wanted.differences), steps)
    reason, end = (
        "The books have the wrong reconciled_until. It must be the end of the last day.",
        wanted.reconciled_until,
    )
    require(books.reconciled_until == end, reason, end, books.reconciled_until, steps=steps)
    for side in ("open_journal", "open_statement"):
        expected, got = getattr(wanted, side), getattr(books, side)
        if Counter(got) != Counter(expected):
            reason = f"The books carry the wrong bookings over in {side}."
            require(False, reason, _bookings(expected), _bookings(got), steps=steps)


def finds_the_differences_of_a_day(solution: Solution) -> None:
    @law(transactions(range(20, 24), 2, LONG_DAY))
    def check(drawn: list[Transaction]) -> None:
        _check_days(solution, drawn, 2, LONG_DAY)

    check()


def _long_day(bookings: int) -> tuple[Day, Books]:
    """Return a day on which both sides have this many bookings, and the correct books after it."""
    amounts = {f"k{n}": 101 if n % 10_000 == 7 else 100 for n in range(bookings)}
    journal = tuple(Booking(key, 100, 50) for key in amounts)
    statement = tuple(Booking(key, amounts[key], 51) for key in reversed(amounts))
    wrong = [Difference(key, Cause.WRONG_AMOUNT, 1) for key in amounts if amounts[key] != 100]
    return Day(LONG_DAY, journal, statement), Books(LONG_DAY, tuple(wrong))


def compares_few_pairs(solution: Solution) -> None:
    bookings = 1_000
    day, _ = _long_day(bookings)
    module = solution.module("reconcile").__name__
    count = solution.beside(comparisons)(module, "reconcile", Books(), day, 10)
    require(
        count <= MOST_COMPARISONS * bookings,
        f"reconcile compares too many pairs of keys on a day with {bookings:,} bookings. "
        "A test such as `key in a_list` compares the key with every element.",
        f"at most {MOST_COMPARISONS * bookings:,} comparisons",
        f"{count:,} comparisons",
    )


def handles_a_long_day(solution: Solution) -> None:
    day, wanted = _long_day(50_000)
    steps = list[str]()
    _compare_books(_reconciled(solution, Books(), day, 10, steps), wanted, steps)


def _check_short_days(solution: Solution, examples: int, repeats: bool) -> None:
    cases = (
        st.tuples(st.just(window), transactions(range(2 * SHORT_DAY), window, SHORT_DAY))
        for window in WINDOWS
    )

    @law(st.one_of(*cases), examples=examples)
    def check(case: tuple[int, list[Transaction]]) -> None:
        _check_days(solution, case[1], case[0], SHORT_DAY, repeats)

    check()


def carries_bookings_over(solution: Solution) -> None:
    _check_short_days(solution, 200, repeats=False)


def ignores_a_repeated_day(solution: Solution) -> None:
    _check_short_days(solution, 50, repeats=True)
