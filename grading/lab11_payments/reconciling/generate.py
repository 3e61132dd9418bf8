"""Days of bookings with planted differences. Each transaction knows on which day it is settled, and how."""

from __future__ import annotations

from hypothesis import strategies as st
from msgspec import Struct

from labs.lab11_payments.books import Booking, Cause, Day, Difference

DAY = 100
"""The length of a day in the tests, in seconds."""


class Planted(Struct, frozen=True):
    """One transaction, with the difference that it must cause from the end of the day number ``due`` on."""

    journal: tuple[Booking, ...]
    statement: tuple[Booking, ...]
    difference: Difference | None
    due: int


def plant(key: str, cause: Cause | None, amount: int, time: int, lag: int, window: int) -> Planted:
    """Return a transaction that the journal books at ``time``, and the bank ``lag`` seconds later or earlier."""
    ours, theirs = Booking(key, amount, time), Booking(key, amount, max(0, time + lag))
    both_booked = max(ours.time, theirs.time) // DAY
    match cause:
        case None:
            return Planted((ours,), (theirs,), None, both_booked)
        case Cause.MISSING_AT_BANK:
            return Planted((ours,), (), Difference(key, cause, -amount), (time + window) // DAY)
        case Cause.MISSING_IN_JOURNAL:
            copies = 2 if lag < 0 else 1
            difference = Difference(key, cause, copies * amount)
            return Planted((), (ours,) * copies, difference, (time + window) // DAY)
        case Cause.DUPLICATE:
            extras = [(amount,), (amount, amount), (amount + 1,), (amount, -amount)][time % 4]
            statement = (theirs, *(Booking(key, extra, theirs.time) for extra in extras))
            return Planted((ours,), statement, Difference(key, cause, sum(extras)), both_booked)
        case Cause.WRONG_AMOUNT:
            wrong = Booking(key, -amount if time % 2 else amount + 1, theirs.time)
            difference = Difference(key, cause, wrong.amount - amount)
            return Planted((ours,), (wrong,), difference, both_booked)


def transactions(times: st.SearchStrategy[int], window: int) -> st.SearchStrategy[list[Planted]]:
    """Few different amounts occur, so that matching by amount instead of by key goes wrong."""
    row = st.tuples(
        st.sampled_from([None, None, *Cause]),
        st.sampled_from([100, 250, -100]),
        times,
        st.sampled_from([0, 1, -1, window, -window]),
    )
    return st.lists(row, max_size=8).map(
        lambda rows: [plant(f"k{n + 1}", *row, window) for n, row in enumerate(rows)]
    )


def day_of(planted: list[Planted], number: int) -> Day:
    """The statement is in the reverse order of the journal."""
    journal = [x for one in planted for x in one.journal if x.time // DAY == number]
    statement = [x for one in planted for x in one.statement if x.time // DAY == number]
    return Day((number + 1) * DAY, tuple(journal), tuple(reversed(statement)))
