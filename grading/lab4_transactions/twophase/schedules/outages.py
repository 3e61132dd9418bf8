"""Schedules of part 4A in which a fault lasts nearly as long as the failure model allows."""

from __future__ import annotations

from distlab.core import MS
from distlab.faults import Crash, Cut, Doing, Duplicate
from distlab.grade.schedules import exact, nth
from grading.lab4_transactions.twophase.generate import audit
from grading.lab4_transactions.twophase.schedules.common import GONE, ONE, TWO, schedule

LONGEST = 44_000 * MS
CALLS = (*ONE, audit(LONGEST + 900 * MS, TWO))
DECIDING = Doing("tm1", "send", "Decision")
REQUESTS = (("ap1", "tm1", "Execute"), ("tm1", "rm1", "Work"), ("tm1", "rm1", "Prepare"))

OUTAGES = tuple(
    exact(schedule(name, about, CALLS, *faults, heal_at=LONGEST + 100 * MS))
    for name, about, faults in (
        (
            "the coordinator is down for 44 seconds and has not decided",
            "a participant in doubt must neither decide nor stop sending Inquiry",
            [(Doing("rm2", "send", "Vote"), Crash("tm1", LONGEST, GONE))],
        ),
        (
            "one Decision and one Ack cannot get through for 44 seconds",
            "the commit must be remembered and resent, however long that takes",
            [(DECIDING, Cut("tm1", "rm2", LONGEST)), (DECIDING, Cut("rm1", "tm1", LONGEST))],
        ),
        (
            "each request of a commit arrives again 44 seconds later",
            "the nodes must remember the commit, however late a duplicate is",
            [(nth(*request), Duplicate(LONGEST)) for request in REQUESTS],
        ),
    )
)
