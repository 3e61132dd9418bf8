"""Checks the handout's rules for single servers against the messages of any run.

A broken rule rarely leads to a wrong result, because that needs several more faults at the right moments. These checks
report it as soon as it shows in a message. Each uses only what the server had received when it decided to send that
message, and accepts every behavior that the handout allows.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from distlab.faults import STEPS
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.grade.scenario import ONE_NODE
from distlab.grade.stability import is_fault_free
from distlab.trace import Event, Kind
from grading.lab2_log.quorum.facts import Wrong, facts
from grading.lab2_log.quorum.judges import restarts
from grading.lab2_log.quorum.judges.rules import elections, replication, replies
from grading.lab2_log.quorum.judges.rules.knowledge import Knowledge
from grading.lab2_log.quorum.judges.rules.logs import Logs
from grading.lab2_log.quorum.judges.rules.pairing import replies_directly
from labs.lab2_log.quorum import Status

CHECKS: dict[type, list[Any]] = {
    cls: [
        module.CHECKS[cls] for module in (elections, replication, replies) if cls in module.CHECKS
    ]
    for cls in (*elections.CHECKS, *replication.CHECKS, *replies.CHECKS)
}


@once_per_run
def violations(run: Run) -> dict[str, Wrong]:
    """Return the first violation of each rule, by the rule's name."""
    first: dict[str, Wrong] = {}
    if is_checked(run):
        for wrong in _violations(run):
            first.setdefault(wrong.rule, wrong)
    return first


def is_checked(run: Run) -> bool:
    """Scripted tests have their own checks, and a whole cluster without faults is judged only by its results.

    The rules also need the exact order of events, which only the simulator records, and timers that do not fire early.
    """
    chooses_steps = any(isinstance(fault.do, STEPS) for fault in run.scenario.plan.faults)
    is_calm = is_fault_free(run) and ONE_NODE not in run.scenario.shape
    return not (run.scenario.shape.keys() & {"play", "live"} or chooses_steps or is_calm)


def _violations(run: Run) -> Iterator[Wrong]:
    logs = Logs(run, facts(run))
    servers = {
        str(name): Knowledge(name, logs, replies_directly=replies_directly(run))
        for name in run.cluster.with_role("server")
    }
    events = [event for event in _steps(run) if event.node in servers]
    # A sync may hold a message back, so it belongs right after the event whose handler sent it.
    events.sort(key=lambda event: event.cause if event.kind == Kind.SEND else event.id)
    for event in events:
        server = servers[event.node]
        if event.incarnation != server.incarnation:
            server.restart(event.incarnation)
        if event.kind == Kind.START:
            if (
                restored := restarts.statuses(run).get((event.node, event.incarnation))
            ) is not None:
                yield from elections.check_restored_term(server, restored, event.id)
                yield from replication.check_status(server, restored, event.id)
            continue
        if event.kind == Kind.DELIVER:
            server.note_received(event)
            continue
        for check in CHECKS.get(type(event.what), ()):
            yield from check(server, event)
        server.note_sent(event)
    for name, status in run.probes.items():
        if name in servers and isinstance(status, Status):
            yield from replication.check_status(servers[name], status, servers[name].last_event)


def _steps(run: Run) -> Iterator[Event]:
    """Yield the starts, sends and deliveries, except for the identical messages with which most runs end."""
    ends = (run.time if entry.ended is None else entry.ended for entry in run.history)
    quiet_from, previous = max((run.well_from, *ends)), dict[object, object]()
    for event in run.trace.of(Kind.START, Kind.SEND, Kind.DELIVER):
        if event.time > quiet_from:
            route = event.kind, event.node, event.incarnation, event.peer
            if previous.get(route) == event.what:
                continue
            previous[route] = event.what
        yield event
