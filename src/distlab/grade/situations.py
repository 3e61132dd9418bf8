"""Situations that runs of every lab can meet, for ``needs`` of promises.

BANK_DIED = Situation("a bank died", died("bank-"))

Promise("TX-S1", "money stays", 3, judge=money_stays, needs=(MESSAGE_LOST, BANK_DIED))
"""

from __future__ import annotations

from collections.abc import Callable

from distlab.grade.lab import Run, Situation
from distlab.trace import Kind


def struck(*causes: str) -> Callable[[Run], bool]:
    """Whether one of these faults or kinds of noise had an effect. ``causes`` are keys of :attr:`Run.tally`."""
    return lambda run: any(run.tally.get(cause, 0) for cause in causes)


def died(names: str) -> Callable[[Run], bool]:
    """Whether a node crashed whose name begins so."""
    return lambda run: any(event.node.startswith(names) for event in run.trace.of(Kind.CRASH))


MESSAGE_LOST = Situation("a message was lost", struck("loss", "partition"))
MESSAGE_REPEATED = Situation("a message was duplicated", struck("duplicate"))
UNSYNCED_LOST = Situation("a crash lost unsynced writes", struck("unsynced bytes lost"))
