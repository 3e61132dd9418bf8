"""Judges of part 2D: no needless log entries, messages or memory."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept
from distlab.core import MS
from distlab.grade.lab import Run
from grading.lab2_log.quorum.judges.safety import last_event
from labs.lab2_log.quorum import (
    AppendEntries,
    Get,
    ServerConfig,
    Status,
)


def reads_cost_nothing(run: Run) -> Verdict:
    """RF-C2: no entry of the log is a read."""
    for event in run.trace.sent(AppendEntries):
        for entry in event.what.entries:
            if entry.command is not None and isinstance(entry.command.operation, Get):
                return broken(
                    f"{event.node} appended a Get to its log, but reads must be served without a log "
                    "entry.",
                    event.id,
                    expected="a round of heartbeats (ReadIndex)",
                    got=entry,
                )
    return kept()


def quiet_when_idle(run: Run) -> Verdict:
    """RF-C3: a leader sends a follower heartbeats, and what it lacks: no message for each answer that comes twice."""
    quiet = run.scenario.shape.get("idle")
    if quiet is None:
        return kept()
    start, end, most = quiet
    sent: dict[tuple[str, str], int] = {}
    for event in run.trace.sent(AppendEntries):
        if start <= event.time < end:
            link = (event.node, event.peer)
            sent[link] = sent.get(link, 0) + 1
            if sent[link] > most:
                return broken(
                    f"{event.node} sent {event.peer} more than {most} AppendEntries in "
                    f"{(end - start) // MS} ms, although there was little to replicate.",
                    event.id,
                    expected="only heartbeats and missing entries",
                    got=event.what,
                )
    return kept()


def batches_are_bounded(run: Run) -> Verdict:
    """RF-C3: no message has more than ``config.batch`` entries."""
    most = run.scenario.shape.get("batch", ServerConfig(()).batch)
    for event in run.trace.sent(AppendEntries):
        if len(event.what.entries) > most and event.node in run.cluster.with_role("server"):
            return broken(
                f"{event.node} sent {event.peer} more entries in one AppendEntries than config.batch "
                "allows.",
                event.id,
                expected=f"at most {most}",
                got=len(event.what.entries),
            )
    return kept()


def log_is_short(run: Run) -> Verdict:
    """RF-C1: what has been executed gives way to a snapshot."""
    limit = run.scenario.shape.get("snapshot_after")
    if limit is None:
        return kept()
    for address, status in run.probes.items():
        if isinstance(status, Status):
            needed = status.last_index - status.applied
            if status.kept > 2 * limit + needed + 2:
                return broken(
                    f"{address} did not compact its log: it holds {status.kept} entries, and only "
                    f"{needed} of them are still unapplied.",
                    *last_event(run, address),
                    expected=f"a snapshot after every {limit} applied entries",
                    got=f"{status.kept} entries",
                )
    return kept()
