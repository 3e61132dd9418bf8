"""Judges for the parts in which every node answers alone, and all nodes converge afterwards."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise

from distlab.check import Entry, Verdict, kept, never
from distlab.check.streams import converged
from distlab.core import MS
from distlab.grade.facts import for_each, ms
from distlab.grade.lab import Run, Situation
from distlab.grade.runs.connectivity import is_connected
from distlab.grade.situations import struck
from distlab.grade.stability import quiet_from
from distlab.trace import Kind

LOCALLY = 100 * MS
"""The time within which a running node must finish an operation that needs no other node."""
LONGEST_SILENCE = 100 * MS
"""Twice the interval at which a coordinator must resend its requests."""


def has_healed(run: Run) -> bool:
    """Return whether the faults end. Random message loss ends only if the plan has a time for it."""
    is_lossy = run.scenario.noise.loss and run.scenario.plan.heal_at is None
    return not is_lossy and len(run.probes) == len(run.cluster.members)


@for_each(lambda run: run.history)
def answers_locally(run: Run, entry: Entry) -> Iterator[Verdict]:
    due = entry.began + LOCALLY
    is_running = is_connected(run, entry.client, entry.client, entry.began, due)
    if is_running and not (entry.is_ok and (entry.ended or 0) <= due):
        got = (
            "no outcome"
            if entry.ended is None
            else f"{entry.outcome} after {ms(entry.ended - entry.began)}"
        )
        reason = f"{entry.operation} at {entry.client} did not succeed in time, although it needs no other node."
        yield never(reason, entry.call, entry.ret, expected=f"Ok within {ms(LOCALLY)}", got=got)


@for_each(lambda run: [entry for entry in run.history if entry.ret and not entry.is_ok])
def resends(run: Run, entry: Entry) -> Iterator[Verdict]:
    """Check that the coordinator of an unsuccessful operation was never silent for long, whatever its messages are."""
    if run.scenario.noise.sync[1] > 5 * MS:  # a sync holds messages back
        return
    sends = (e for e in run.trace.of(Kind.SEND) if e.node == entry.client)
    times = [
        entry.began,
        *(e.time for e in sends if entry.call < e.id < entry.ret),
        entry.ended or 0,
    ]
    for start, end in pairwise(times):
        is_long = end - start > LONGEST_SILENCE
        if is_long and is_connected(run, entry.client, entry.client, start, end):
            reason = (
                f"{entry.client} did not resend its requests while {entry.operation} was pending."
            )
            wanted, got = "a message at least every 50 ms", f"none for {ms(end - start)}"
            yield never(reason, entry.call, entry.ret, expected=wanted, got=got)


def nodes_agree(run: Run) -> Verdict:
    """Compare the nodes' probes at the end of the run."""
    verdict = converged({str(node): probe for node, probe in run.probes.items()})
    if not has_healed(run) or not verdict.is_broken:
        return kept()
    waited = ms(run.time - quiet_from(run.scenario))
    reason = f"{verdict.reason} The last fault or operation was {waited} earlier."
    return never(reason, expected=verdict.expected, got=verdict.got)


PARTITIONED = Situation("a partition dropped a message", struck("partition"))
