"""Judges for the control messages ``Working``, ``Abandon`` and ``Heartbeat`` (MR-S5 and MR-L1)."""

from __future__ import annotations

from collections import Counter

from distlab.check import Verdict, broken, kept
from distlab.core import MS
from distlab.faults import Pause, SlowNode, Twin
from distlab.grade.lab import Run
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind
from grading.lab1_mapreduce.jobs.cluster import LEASE
from grading.lab1_mapreduce.jobs.facts import changes, executions, name_of, phase_of
from labs.lab1_mapreduce import protocol as p

BEATS = 4
"""The number of heartbeats for an obsolete attempt after which the master must have sent ``Abandon``. Heartbeats
that arrive within ``MOMENT`` count as one, because a congested link delivers them in a burst.
"""


def known_jobs_are_remembered(run: Run) -> Verdict:
    """Check that a master that sent ``Working`` for a job still knows the job after a restart (MR-S5)."""
    known: dict[str, dict[str, Event]] = {}
    over = {job: changes(run, p.outcome_key(job)) for job in _jobs(run)}
    before_restart: dict[str, dict[str, Event]] = {}
    """For each master, the jobs that it acknowledged before its latest restart and that were not resubmitted since."""
    newest = Counter[str]()
    for event in run.trace.of(Kind.START, Kind.SEND, Kind.DELIVER):
        match event.kind, event.what:
            case Kind.START, _ if event.incarnation:
                before_restart[event.node] = dict(known.get(event.node, {}))
                newest[event.node] = event.incarnation
            case _ if event.incarnation < newest[event.node]:
                pass  # this process has been replaced, and its successor has already read the disk
            case Kind.SEND, p.Working(job):
                known.setdefault(event.node, {})[job] = event
            case Kind.DELIVER, p.Submit(spec):
                before_restart.get(event.node, {}).pop(spec.name, None)
            case Kind.SEND, p.Idle(jobs=jobs):
                for job, said in before_restart.get(event.node, {}).items():
                    if job not in jobs and not any(end.id < event.id for end in over[job]):
                        return broken(
                            f"Node {event.node} forgot job {job!r} when it restarted, although it had "
                            "acknowledged the job to the client. The job is missing from the list of "
                            "running jobs that the master sends to idle workers.",
                            said.id,
                            event.id,
                            expected=f"a list that includes {job!r}",
                            got=f"the list {list(jobs)}" if jobs else "an empty list",
                        )
    return kept()


def _jobs(run: Run) -> set[str]:
    return {event.what.job for event in run.trace.sent(p.Working)}


def what_nobody_needs_is_stopped(run: Run) -> Verdict:
    """Check that a master cancels other attempts of a completed reduce task, and that workers stop them (MR-S5)."""
    ended = {event.cause: event for event in run.trace.of(Kind.JOB_END)}
    begun = {(e.node, e.incarnation, a): e for phase in _PHASES for e, a in executions(run, phase)}
    done: dict[tuple[str, int, str, int], p.Attempt] = {}
    """The accepted attempt for each (master, incarnation, job, reduce task)."""
    obsolete_beats = Counter[tuple[str, int, str, p.Attempt]]()
    """For each (master, incarnation, worker, attempt), the number of heartbeats since the attempt became obsolete."""
    counted: dict[str, int] = {}
    """For each worker, the time of its last heartbeat that was counted."""
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        master = event.node, event.incarnation
        match event.kind, event.what:
            case Kind.SEND, p.Noted(attempt, True) if attempt.phase == "reduce":
                done.setdefault((*master, attempt.job, attempt.task), attempt)
            case Kind.SEND, p.Abandon(attempt):
                obsolete_beats[*master, event.peer, attempt] = -(1 << 30)
            case Kind.DELIVER, p.Heartbeat(attempt) if attempt is not None:
                accepted = done.get((*master, attempt.job, attempt.task), attempt)
                if attempt.phase != "reduce" or attempt.master != event.node or accepted == attempt:
                    continue
                if event.time < counted.get(event.peer, -MOMENT) + MOMENT:
                    continue
                counted[event.peer] = event.time
                obsolete_beats[*master, event.peer, attempt] += 1
                if obsolete_beats[*master, event.peer, attempt] > BEATS:
                    return broken(
                        f"Node {event.node} did not tell {event.peer} to stop {phase_of(attempt)}, which "
                        "another attempt had already completed. It must answer that worker's heartbeats "
                        "with an Abandon message, which cancels the attempt.",
                        event.id,
                        expected="an Abandon message",
                        got=f"no Abandon message after {BEATS} heartbeats",
                    )
            case Kind.DELIVER, p.Abandon(attempt):
                # If two incarnations of the worker are running, only the newer one receives the message.
                start = begun.get((event.node, event.incarnation, attempt))
                end = ended.get(start.id) if start is not None else None
                if end is not None and end.time > event.time + LEASE:
                    return broken(
                        f"The master canceled {name_of(attempt)} with an Abandon message, but "
                        f"{event.node} did not stop that attempt within {LEASE // MS} ms of receiving it.",
                        event.id,
                        end.id,
                        expected=f"a stop within {LEASE // MS} ms",
                        got=f"a stop after {(end.time - event.time) / MS:.1f} ms",
                    )
    return kept()


_PHASES: tuple[p.Phase, ...] = ("map", "reduce")


def who_works_says_so(run: Run) -> Verdict:
    """Check that a worker sends a heartbeat for each attempt that takes longer than a lease (MR-L1).

    The heartbeat must go to the master that assigned the attempt. A reduce attempt starts when its assignment
    arrives, so the time spent on fetching counts too.
    """
    ordered = {(e.node, e.what.attempt): e for e in run.trace.delivered(p.RunReduce)}
    ended = {event.cause: event for event in run.trace.of(Kind.JOB_END)}
    told = {(e.node, e.peer, e.what.attempt) for e in run.trace.sent(p.Heartbeat)}
    for phase in _PHASES:
        for start, attempt in executions(run, phase):
            end = ended.get(start.id)
            first = min(start, ordered.get((start.node, attempt), start), key=lambda e: e.id)
            if (
                end is not None
                and end.time > first.time + LEASE
                and (start.node, attempt.master, attempt) not in told
                and not any(e.what.node == start.node for e in _pauses(run))
            ):
                return broken(
                    f"Node {start.node} worked on {phase_of(attempt)} for more than {LEASE // MS} ms "
                    f"without sending {attempt.master} a heartbeat for that task. Without "
                    "heartbeats, the master assumes that the attempt has died.",
                    first.id,
                    end.id,
                    expected="at least one heartbeat for the task",
                    got="no heartbeat for the task",
                )
    return kept()


def _pauses(run: Run) -> list[Event]:
    """Return the faults that pause a node, slow it down, or start a second incarnation of it."""
    return [e for e in run.trace.of(Kind.FAULT) if isinstance(e.what, Pause | SlowNode | Twin)]
