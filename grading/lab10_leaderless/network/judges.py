"""Judges for the parts in which every node answers alone, and all nodes converge afterwards."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.check import Entry, Verdict, kept, never
from distlab.check.streams import converged
from distlab.core import MS
from distlab.grade.facts import for_each, ms
from distlab.grade.lab import Run, Situation
from distlab.grade.runs.connectivity import is_connected
from distlab.grade.situations import struck
from distlab.grade.stability import quiet_from

LOCALLY = 100 * MS
"""The time within which a running node must finish an operation that needs no other node."""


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


def nodes_agree(run: Run) -> Verdict:
    """Compare the nodes' probes at the end of the run."""
    verdict = converged({str(node): probe for node, probe in run.probes.items()})
    if not has_healed(run) or not verdict.is_broken:
        return kept()
    waited = ms(run.time - quiet_from(run.scenario))
    reason = f"{verdict.reason} The last fault or operation was {waited} earlier."
    return never(reason, expected=verdict.expected, got=verdict.got)


PARTITIONED = Situation("a partition dropped a message", struck("partition"))
