"""The judge of part 11B that needs the whole run, and the situations that the part requires."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.check import Entry, Verdict, never
from distlab.core import Address
from distlab.grade.facts import for_each
from distlab.grade.lab import Run, Situation
from distlab.grade.situations import died
from labs.lab11_payments.cards import Charged, State


@for_each(lambda run: [entry for entry in run.history if entry.outcome is None])
def every_charge_ends(run: Run, entry: Entry) -> Iterator[Verdict]:
    if Address("bank") in run.probes:
        reason = (
            f"The faults had ended, but the gateway reported no outcome of {entry.operation.key}."
        )
        yield never(reason, entry.call, expected="Charged", got="no reply")


def _reached(state: State) -> Situation:
    def is_seen(run: Run) -> bool:
        view = run.probes.get(Address("bank"))
        return view is not None and any(record.state == state for record in view.records)

    return Situation(f"a reference ended as {state}", is_seen)


EXECUTED, DECLINED = _reached(State.EXECUTED), _reached(State.DECLINED)
GATEWAY_CRASHED = Situation("the gateway crashed", died("gateway"))
OUTCOME_REPORTED = Situation(
    "the gateway reported an outcome", lambda run: bool(run.trace.sent(Charged))
)
