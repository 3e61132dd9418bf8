"""Known bugs of part 11D."""

from __future__ import annotations

from collections import defaultdict

from msgspec.structs import replace

from distlab.grade.mutants import Mutants
from labs.lab11_payments.reconcile import _cause, reconcile

mutant = Mutants("D")


@mutant("PAY-S7", replaces="reconcile:_by_key")
def keeps_one_booking_per_key(bookings):
    """The statement is loaded into a dictionary, which hides a charge that the bank booked twice."""
    return defaultdict(list, {booking.key: [booking] for booking in bookings})


@mutant("PAY-S7", replaces="reconcile:_by_key", kind="cost")
def searches_a_list_for_each_key(bookings):
    """The keys seen so far are kept in a list, so each booking is compared with all earlier ones."""
    keys, found = [], defaultdict(list)
    for booking in bookings:
        if booking.key not in keys:
            keys.append(booking.key)
        found[booking.key].append(booking)
    return found


@mutant("PAY-S7", replaces="reconcile:_cause")
def ignores_bookings_that_only_the_bank_has(journal, statement):
    """Only the journal's bookings are looked up in the statement, so a charge without a payment goes unnoticed."""
    return _cause(journal, statement) if journal else None


@mutant("PAY-S9", replaces="reconcile:_may_match_later")
def reports_a_booking_at_the_cutoff(journal, statement, cutoff):
    """A booking exactly one window before the end is reported, although its match can be the next day's first."""
    return not (journal and statement) and all(x.time > cutoff for x in journal + statement)


@mutant("PAY-S9", replaces="reconcile:reconcile")
def reconciles_a_day_twice(books, day, window):
    """A statement that is delivered again is processed again, so its differences are reported twice."""
    return reconcile(replace(books, reconciled_until=0), day, window)


@mutant("PAY-S9", replaces="reconcile:_may_match_later")
def waits_for_the_last_booking(journal, statement, cutoff):
    """A key that the bank booked twice stays open as long as its last booking could be matched, not its first."""
    return not (journal and statement) and any(x.time >= cutoff for x in journal + statement)


@mutant("PAY-S7", replaces="reconcile:_cause")
def accepts_bookings_that_add_up(journal, statement):
    """Equal totals count as a match, although the bank has booked the key several times."""
    is_equal = sum(x.amount for x in journal) == sum(x.amount for x in statement)
    return None if is_equal else _cause(journal, statement)
