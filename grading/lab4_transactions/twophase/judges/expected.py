"""What a schedule's author expects of a run, and how reports name transactions.

``Scenario.shape`` holds the expectations, such as ``ends`` or ``cost``. Most are only true of the schedule as written;
the minimiser makes others of it. So :func:`signed` puts a checksum of the whole scenario into its shape.
"""

from __future__ import annotations

import zlib
from collections.abc import Sequence
from typing import Any

import msgspec
from msgspec import structs

from distlab.check import Entry, Verdict, broken, kept, never
from distlab.core import MS
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.grade.scenario import Scenario
from labs.lab4_transactions.twophase import Transact

KEY = "written"
"""Key of the checksum in a shape."""


def checksum(scenario: Scenario) -> int:
    """CRC-32 of the scenario without its checksum."""
    shape = {key: value for key, value in scenario.shape.items() if key != KEY}
    whole = [scenario.calls, scenario.plan, scenario.noise, shape]
    return zlib.crc32(msgspec.json.encode(whole, order="sorted"))


def signed(scenario: Scenario) -> Scenario:
    """The scenario, with its checksum."""
    return structs.replace(scenario, shape={**scenario.shape, KEY: checksum(scenario)})


def expected(run: Run, key: str) -> Any:
    """The expectation of that name; None where there is none, or the scenario is not as it was written."""
    scenario = run.scenario
    if scenario.shape.get(KEY) not in (None, checksum(scenario)):
        return None
    return stated(run, key)


def are_committed(run: Run, wanted: Sequence[str], why: str) -> Verdict:
    """Every call is committed for which ``wanted`` has "ok"."""
    for entry, want in zip(run.history, wanted, strict=False):
        if want == "ok" and not entry.is_ok:
            return broken(
                f"{words(entry)} did not commit, although {why}.",
                entry.call,
                entry.ret,
                expected="committed",
                got=entry.outcome or "no reply",
            )
    return kept()


def late(reason: str, entry: Entry, deadline: int) -> Verdict:
    """The call had no answer by the deadline."""
    took = "never" if entry.ended is None else f"at {entry.ended // MS} ms"
    return never(reason, entry.call, expected=f"by {deadline // MS} ms", got=took)


def words(entry: Entry) -> str:
    """The client and the steps of a transaction, for reports."""
    operation = entry.operation
    if not isinstance(operation, Transact):
        return repr(operation)
    steps = ", ".join(
        f"read {s.account}" if s.is_look else f"{s.account} {s.amount:+d}" for s in operation.steps
    )
    return f"{entry.client}'s transaction ({steps})"


def shown_by(verdict: Verdict, *events: int) -> Verdict:
    """The verdict with these events as evidence, if it is broken."""
    return structs.replace(verdict, events=events) if verdict.is_broken else verdict
