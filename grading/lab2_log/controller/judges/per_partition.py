"""Judges each partition separately, on a copy of the run with the other partitions removed.

The partitions share controllers and brokers, so a bug may mix up their versions, leaders or epochs. The judges
handle only one partition, ``orders-0``, so each copy renames its partition to that name.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from msgspec import Struct, structs

from distlab.check import History, Verdict, kept
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Judge, Run
from distlab.trace import Kind, Trace
from grading.lab2_log.controller.cluster import PARTITION, client_of, partitions
from labs.lab2_log.brokers import BrokerProbe, LeaderAndIsr, PartitionAltered
from labs.lab2_log.metadata import ControllerProbe


def partitions_of(run: Run) -> dict[str, Run]:
    """Return a copy of the run for each partition, by name, with the other partitions removed."""
    return {PARTITION: run} if len(partitions(run.scenario.shape)) == 1 else _apart(run)


@once_per_run
def _apart(run: Run) -> dict[str, Run]:
    return {name: _alone(run, name) for name in partitions(run.scenario.shape)}


Views = Callable[[Run], dict[str, Run]]
"""A function that splits a run into named copies, such as one for each partition."""


def judged_apart(judge: Judge, views: Views = partitions_of) -> Judge:
    """Return a judge that applies ``judge`` to each of the run's copies from ``views``, and reports the first
    failure.
    """

    def verdict(run: Run) -> Verdict:
        for name, alone in views(run).items():
            found = judge(alone)
            if not found.is_kept:
                label = f"Partition {name}" if views is partitions_of else name
                reason = found.reason if alone is run else f"{label}: {found.reason}"
                return structs.replace(found, reason=reason)
        return kept()

    return verdict


def seen_somewhere(
    seen: Callable[[Run], bool], views: Views = partitions_of
) -> Callable[[Run], bool]:
    """Return a predicate that holds for a run if ``seen`` holds for any of its copies from ``views``."""
    return lambda run: any(map(seen, views(run).values()))


def _alone(run: Run, name: str) -> Run:
    others = {client_of(other) for other in partitions(run.scenario.shape)} - {client_of(name)}
    if name != PARTITION:
        others.add("consumer")  # it reads only the first partition
    records = []
    for event in run.trace.events:
        if event.kind in (Kind.CALL, Kind.RETURN) and event.node in others:
            continue
        what: Any = event.what
        is_state = isinstance(what, LeaderAndIsr | PartitionAltered)
        about: Any = what.state if is_state else what
        if isinstance(about, Struct) and hasattr(about, "partition"):
            if about.partition != name:
                continue
            about = structs.replace(about, partition=PARTITION)
            event = event._replace(what=structs.replace(what, state=about) if is_state else about)
        records.append(event)
    return structs.replace(
        run,
        trace=Trace(records),
        history=History(entry for entry in run.history if entry.client not in others),
        probes={address: _view(probe, name) for address, probe in run.probes.items()},
        notes={},
    )


def _view(probe: Any, name: str) -> Any:
    """Return a node's probe, restricted to the partition ``name``."""
    match probe:
        case BrokerProbe(replicas=replicas):
            own = [structs.replace(r, partition=PARTITION) for r in replicas if r.partition == name]
            return structs.replace(probe, replicas=tuple(own))
        case ControllerProbe(cluster=cluster):
            state = cluster.partitions.get(name)
            known = (
                {} if state is None else {PARTITION: structs.replace(state, partition=PARTITION)}
            )
            return structs.replace(probe, cluster=structs.replace(cluster, partitions=known))
    return probe
