"""The specification of ``reconcile``, and transactions on days so short that most are near a boundary."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hypothesis import strategies as st

from labs.lab11_payments.books import Booking, Books, Cause, Day, Difference

AMOUNTS = (10, 5, -5, -10)
"""Few amounts occur, so that different keys share them, and several bookings add up to another or to zero."""


class Transaction(NamedTuple):
    """All bookings of one key."""

    journal: tuple[Booking, ...]
    statement: tuple[Booking, ...]


def books_after(transactions: Sequence[Transaction], end: int, window: int) -> Books:
    """Return the books after the day that ends at ``end``, computed from all bookings so far."""
    differences, open_journal, open_statement = list[Difference](), list[Booking](), list[Booking]()
    for transaction in transactions:
        ours, theirs = ([x for x in side if x.time < end] for side in transaction)
        if not (ours and theirs) and all(x.time + window >= end for x in ours + theirs):
            open_journal += ours
            open_statement += theirs
            continue
        excess = sum(x.amount for x in theirs) - sum(x.amount for x in ours)
        table = (
            (not theirs, Cause.MISSING_AT_BANK),
            (not ours, Cause.MISSING_IN_JOURNAL),
            (len(theirs) > 1, Cause.DUPLICATE),
            (excess != 0, Cause.WRONG_AMOUNT),
        )
        causes = [cause for applies, cause in table if applies]
        differences += [Difference((ours + theirs)[0].key, cause, excess) for cause in causes[:1]]
    return Books(end, tuple(differences), tuple(open_journal), tuple(open_statement))


def day_of(transactions: Sequence[Transaction], end: int, length: int) -> Day:
    """The statement is in the reverse order of the journal, and a key's bookings are not next to each other."""
    journal = [x for one in transactions for x in one.journal]
    statement = [x for n in range(3) for one in transactions for x in one.statement[n : n + 1]]
    ours, theirs = (
        tuple(x for x in side if end - length <= x.time < end) for side in (journal, statement)
    )
    return Day(end, ours, theirs[::-1])


def transactions(times: range, window: int, length: int) -> st.SearchStrategy[list[Transaction]]:
    """Each transaction is one number, whose digits are its choices. That is much faster than drawing each choice."""

    def decoded(key: str, code: int) -> Transaction:
        def choose(options: Sequence[int]) -> int:
            nonlocal code
            code, index = divmod(code, len(options))
            return options[index]

        has_journal, copies = choose((1, 0, 1)), choose((1, 0, 2, 3, 1))
        amount, time = choose(AMOUNTS), choose(times)
        near = range(max(0, time - window), time + window + 1)
        day = choose(near) // length
        same_day = [at for at in near if at // length == day]
        statement = tuple(
            Booking(key, choose((amount, amount, *AMOUNTS)), choose(same_day))
            for _ in range(copies)
        )
        return Transaction((Booking(key, amount, time),) * has_journal, statement)

    codes = st.lists(st.binary(min_size=4, max_size=4).map(int.from_bytes), max_size=8)
    return codes.map(lambda drawn: [decoded(f"k{n + 1}", code) for n, code in enumerate(drawn)])
