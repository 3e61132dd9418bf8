"""Checks the promises of part 3F that depend on a whole run.

These are ME-L1 (job completion), ME-L2 (no starvation), ME-S5 (guaranteed shares) and ME-C2 (the job scheduler's
placement rules).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import pairwise

from distlab.check import Verdict, bounded_liveness, broken, kept
from distlab.core import MS, Finished
from distlab.grade.lab import Run
from distlab.trace import Kind
from grading.lab3_scheduler.containers import facts as containers
from grading.lab3_scheduler.containers.cluster import machines
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.offers.cluster import deadline, is_on_requests
from grading.lab3_scheduler.offers.facts.attempts import Attempt, total
from grading.lab3_scheduler.offers.facts.offers import Facts, facts, judge
from labs.lab3_scheduler.cluster import Task
from labs.lab3_scheduler.containers import RunContainer
from labs.lab3_scheduler.offers import RunJob
from labs.lab3_scheduler.scheduling import Resources
from labs.lab3_scheduler.working import RunAttempt

TURN = 600 * MS
"""A framework must be offered each free machine that it could use within this time.

Our solutions took less than 360 ms, in 200 random runs each.
"""


def ends_in_time(run: Run) -> Verdict:
    """Check ME-L1: every job that fits the cluster completes all of its tasks soon after the last fault."""
    done: dict[tuple[str, str], int] = {}
    for event in run.trace.of(Kind.JOB_END):
        job, outcome = event.what
        if isinstance(outcome, Finished):
            done.setdefault(_task_of(job), event.id)
    for entry in run.history.of_type(RunJob):
        tasks = entry.operation.tasks
        if not all(_has_place(run, task) for task in tasks):
            continue
        verdict = bounded_liveness(
            entry.ended,
            deadline(run.scenario, entry.began),
            f"the completion of the job of framework {entry.client}",
        )
        if verdict.is_broken:
            return verdict
        left = [
            task.name
            for task in tasks
            if done.get((entry.client, task.name), entry.ret) >= entry.ret
        ]
        if entry.value != len(tasks) or left:
            return broken(
                f"Framework {entry.client} ended its job and reported "
                f"{words.outcome(entry.outcome)}{' before all of its tasks had completed' if left else ''}. "
                f"It must wait for all tasks to complete and then return their number, {len(tasks)}.",
                entry.ret,
                expected=f"success with the result {len(tasks)}, all tasks finished",
                got=f"{words.outcome(entry.outcome)}, {words.listed('task', map(repr, left))} unfinished",
            )
    return kept()


def _has_place(run: Run, task: Task) -> bool:
    return any(
        task.label == label and task.capability.fits(capacity)
        for _, capacity, label in machines(run.scenario.shape)
    )


def _task_of(job: object) -> tuple[str, str]:
    """Return the framework and task name of a background job, or two empty strings if the job runs no task."""
    match job:
        case RunAttempt(launch=launch):
            return launch.framework, launch.task.name
        case RunContainer(lease=lease, task=task):
            return lease.app, task.name
    return "", ""


# -- Starvation and guaranteed shares ----------------------------------------------------------------------------


def asked_in_turn(run: Run) -> Verdict:
    """Check ME-L2: if a machine has room for a framework's waiting task, the framework is offered that room within
    ``TURN``.
    """
    if is_on_requests(run.scenario):
        return kept()
    found = facts(run)
    taken = {
        (each.launch.framework, each.launch.task.name): found.accepted[name][0].time
        for name, each in reversed(found.attempts.items())
        if name in found.accepted
    }
    for entry in run.history.of_type(RunJob):
        begun = max(run.well_from, entry.began)
        for task in entry.operation.tasks:
            until = taken.get((entry.client, task.name), run.time)
            if until - begun <= TURN:
                continue
            for node, capacity, label in machines(run.scenario.shape):
                if label != task.label:
                    continue
                looks = [
                    time
                    for time, room in found.offered.get((entry.client, node), ())
                    if task.capability.fits(room)
                ]
                for since, to in _with_room(found, node, capacity, task.capability, begun, until):
                    edges = [since, *(time for time in looks if since <= time <= to), to]
                    gap = max(b - a for a, b in pairwise(edges))
                    if gap > TURN:
                        return broken(
                            f"Starvation: framework {entry.client} was not offered enough resources on "
                            f"machine {node} for {gap // MS} ms, although that machine had room for its "
                            f"waiting task {task.name!r}.",
                            entry.call,
                            expected=f"an offer within {TURN // MS} ms",
                            got=f"no sufficient offer for {gap // MS} ms",
                        )
    return kept()


def _with_room(
    found: Facts, node: str, capacity: Resources, need: Resources, begun: int, until: int
) -> Iterator[tuple[int, int]]:
    """Yield the (start, end) intervals during which the machine has room for ``need``."""
    changes: dict[int, Resources] = {}
    for name, attempt in found.attempts.items():
        if attempt.event.node == node:
            accepted = found.accepted.get(name)
            since = accepted[0].time if accepted is not None else attempt.event.time
            size = attempt.launch.task.capability
            changes[since] = changes.get(since, Resources()).plus(size)
            if attempt.until is not None:
                changes[attempt.until] = changes.get(attempt.until, Resources()).minus(size)
    free, opened = capacity, None
    for time in sorted({*changes, begun, until}):
        free = free.minus(changes.get(time, Resources()))
        if begun <= time <= until:
            if need.fits(free) and opened is None:
                opened = time
            if opened is not None and (not need.fits(free) or time == until):
                yield opened, time
                opened = None


SHARE = 500 * MS
"""Deadline for giving a waiting framework its guaranteed share: ours take 300 ms, in 200 random runs of each."""


def guaranteed(run: Run) -> Verdict:
    """Check ME-S5: no framework is preempted below its guaranteed share.

    A framework below its share must also receive resources from the frameworks that have no guarantee.
    """
    verdict = judge("ME-S5")(run)
    if verdict.is_broken or is_on_requests(run.scenario):
        return verdict
    found = facts(run)
    for entry in run.history.of_type(RunJob):
        share = found.guaranteed.get(entry.client)
        begun = max(run.well_from, entry.began)
        mine = [name for name in found.accepted if found.frameworks[name] == entry.client]
        if share is None or any(found.accepted[name][0].time < begun + SHARE for name in mine):
            continue
        seen = [
            room
            for (framework, _), offers in found.offered.items()
            for time, room in offers
            if framework == entry.client and time < begun + SHARE
        ]
        if any(share.fits(room) for room in seen) or run.time < begun + SHARE:
            continue
        for node, _, _ in machines(run.scenario.shape):
            others = [
                attempt
                for attempt in found.attempts.values()
                if attempt.event.node == node
                and attempt.launch.framework not in found.guaranteed
                and attempt.event.time <= begun
                and (attempt.until is None or attempt.until >= begun + SHARE)
            ]
            if others and share.fits(total(attempt.launch for attempt in others)):
                return broken(
                    f"Framework {entry.client} is guaranteed {words.size(share)} but was not offered that "
                    f"much within {SHARE // MS} ms. The master could have made room on machine {node} by "
                    "revoking (killing) tasks of frameworks that have no guarantee.",
                    entry.call,
                    *(attempt.event.id for attempt in others),
                    expected=f"an offer of at least {words.size(share)}",
                    got="no such offer",
                )
    return kept()


# -- Placement rules, with both offers and requests --------------------------------------------------------------


def apart_on_both(run: Run) -> Verdict:
    """Check ME-C2: two tasks of a job that sets ``apart`` never run on one machine concurrently."""
    apart = {
        entry.client
        for entry in run.history.of_type(RunJob)
        if isinstance(entry.operation, RunJob) and entry.operation.apart
    }
    latest: dict[tuple[str, str], Attempt | containers.Attempt] = {}
    for attempt in _attempts(run):
        event = attempt.event
        whose, task = _task_of(event.what)
        if whose not in apart:
            continue
        other = latest.get((whose, event.node))
        if other is not None and (other.until is None or other.until > event.time):
            return broken(
                f"Two tasks of framework {whose} ran on machine {event.node} concurrently, although the "
                "job requires separate machines (`apart`).",
                other.event.id,
                event.id,
                expected="one task at a time on each machine",
                got=f"tasks {_task_of(other.event.what)[1]!r} and {task!r} at once",
            )
        latest[whose, event.node] = attempt
    return kept() if is_on_requests(run.scenario) else judge("ME-C2")(run)


def _attempts(run: Run) -> Iterable[Attempt | containers.Attempt]:
    """Return the attempts on either kind of cluster, in the order in which they started.

    A task that its machine kills leaves no ``JOB_END`` event, so only these facts know when an attempt ended.
    """
    if is_on_requests(run.scenario):
        return containers.facts(run).attempts
    return facts(run).attempts.values()


def was_on_requests(run: Run) -> bool:
    return is_on_requests(run.scenario)


def was_apart(run: Run) -> bool:
    """Return whether a job that sets ``apart`` ran tasks on at least two machines."""
    nodes: dict[str, set[str]] = {}
    apart = {
        entry.client
        for entry in run.history.of_type(RunJob)
        if isinstance(entry.operation, RunJob) and entry.operation.apart
    }
    for event in run.trace.of(Kind.JOB):
        nodes.setdefault(_task_of(event.what)[0], set()).add(event.node)
    return any(len(nodes.get(name, ())) > 1 for name in apart)
