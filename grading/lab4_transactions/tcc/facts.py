"""Facts of part 4C: what banks show at the end, and which transfers were committed."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.lab import Run
from grading.lab4_transactions.tcc.cluster import banks_of
from labs.lab4_transactions.tcc import Leg, Statement, Transfer


def statements(run: Run) -> dict[str, Statement]:
    """Bank -> its accounts and fence rows at the end. Banks that are down are missing."""
    banks = [Address(bank) for bank in banks_of(run.scenario.shape)]
    return {str(bank): run.probes[bank] for bank in banks if bank in run.probes}


def committed(run: Run) -> dict[str, tuple[Leg, ...]]:
    """Business key -> legs of the transfer that was answered Ok."""
    return {
        entry.operation.key: entry.operation.legs
        for entry in run.history.of_type(Transfer)
        if entry.is_ok
    }


def is_finished(run: Run) -> bool:
    """Whether all banks are up, all calls answered, and no branch is TRIED."""
    there = statements(run)
    return (
        len(there) == len(banks_of(run.scenario.shape))
        and not any(entry.is_open for entry in run.history)
        and not any(statement.tried for statement in there.values())
    )
