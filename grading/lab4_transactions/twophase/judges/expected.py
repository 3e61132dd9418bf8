"""Helpers that read a schedule's expected results and describe transactions in failure messages.

``Scenario.shape`` holds the expectations, such as ``ends`` or ``cost``. Most of them hold only for the original
schedule, not for the smaller ones that the minimizer derives from it, so their signature is final.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from msgspec import structs

from distlab.check import Entry, Verdict, broken, kept, never
from distlab.core import MS, Fail, Ok
from distlab.grade.failure_model import expectations
from distlab.grade.lab import Run
from labs.lab4_transactions.twophase import Transact

signed = partial(expectations.signed, key=expectations.FINAL_SIGNATURE)


def expected(run: Run, key: str) -> Any:
    """Return the expectation named ``key``, or None if there is none or the scenario has been modified."""
    is_valid = expectations.is_unchanged(run.scenario, expectations.FINAL_SIGNATURE)
    return expectations.expectation(run.scenario, key) if is_valid else None


def are_committed(run: Run, wanted: Sequence[str], why: str) -> Verdict:
    """Check that each operation committed if its entry in ``wanted`` is "ok"."""
    for entry, want in zip(run.history, wanted, strict=False):
        if want == "ok" and not entry.is_ok:
            return broken(
                f"The system did not commit {words(entry)}, although {why}.",
                entry.call,
                entry.ret,
                expected="the reply Ok (committed)",
                got=reply_to(entry),
            )
    return kept()


def late(reason: str, entry: Entry, deadline: int) -> Verdict:
    """Return the verdict for an operation that got no reply by the deadline."""
    took = "no reply" if entry.ended is None else f"a reply at {entry.ended // MS} ms"
    return never(reason, entry.call, expected=f"a reply by {deadline // MS} ms", got=took)


def words(entry: Entry) -> str:
    """Describe a transaction's client and steps for a failure message."""
    operation = entry.operation
    if not isinstance(operation, Transact):
        return repr(operation)
    steps = ", ".join(
        f"read account {s.account}" if s.is_look else f"change account {s.account} by {s.amount:+d}"
        for s in operation.steps
    )
    return f"client {entry.client}'s transaction ({steps})"


def shown_by(verdict: Verdict, *events: int) -> Verdict:
    """Return the verdict, with these events as its evidence if it is a violation."""
    return structs.replace(verdict, events=events) if verdict.is_broken else verdict


def reply_to(entry: Entry) -> str:
    """Describe the reply that the client got, for a failure message."""
    outcome = entry.outcome
    if outcome is None:
        return "no reply"
    if isinstance(outcome, Ok):
        return "the reply Ok"
    name = "the reply Fail" if isinstance(outcome, Fail) else "an unknown outcome"
    return f"{name}, with the reason {outcome.reason!r}"


def named(node: str) -> str:
    """Return the role and name of a node of part 4A or 4B, for a failure message."""
    if node == "forger":
        return "a test client"
    role = {"tm": "coordinator", "rm": "participant"}.get(node[:2], "client")
    return f"{role} {node}"
