"""Checks the liveness and cost promises of parts 3A and 3E1.

These are SC-L1 (applications finish), SC-L2 (containers are released), SC-C1 (no surplus containers), SC-C2 (data
locality) and SC-C3 (message rate).
"""

from __future__ import annotations

from distlab.check import Entry, Verdict, bounded_liveness, broken, kept
from distlab.core import MS, Fail
from distlab.grade.lab import Run
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind
from grading.lab3_scheduler.containers.cluster import LABELS, slack, work
from grading.lab3_scheduler.containers.facts import Facts, facts
from grading.lab3_scheduler.containers.judges import words
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.scheduling import (
    ANY,
    BAD_RESOURCES,
    DUPLICATE,
    UNKNOWN_APP,
    UNKNOWN_LABEL,
    UNKNOWN_QUEUE,
)


def ends_in_time(run: Run) -> Verdict:
    """Check SC-L1: every valid application succeeds soon after the last fault, and every invalid one fails with the
    right error.
    """
    healed = run.well_from
    for kill in run.history.of_type(p.KillApp):
        deadline = max(healed, kill.began) + slack(run.scenario)
        verdict = bounded_liveness(
            kill.ended, deadline, "the reply to a request to kill an application (KillApp)"
        )
        if verdict.is_broken:
            return verdict
        verdict = _kill_is_answered(run, kill)
        if verdict.is_broken:
            return verdict
    for entry, spec in facts(run).entries:
        if not can_run(run, spec):
            continue
        deadline = max(healed, entry.began) + slack(run.scenario) + work(run.scenario)
        verdict = bounded_liveness(
            entry.ended, deadline, f"the completion of application {spec.name!r}"
        )
        if verdict.is_broken:
            return verdict
        code = entry.outcome.reason if isinstance(entry.outcome, Fail) else ""
        wanted = _refusal(spec) if entry is _owner(run, spec.name) else DUPLICATE
        if code == p.KILLED and _was_killed(run, spec.name):
            continue
        if code != wanted or (not code and entry.value != len(spec.tasks)):
            return broken(
                f"Application {spec.name!r} must "
                + (
                    f"fail with the error {wanted}, "
                    if wanted
                    else f"succeed and return its number of tasks, {len(spec.tasks)}, "
                )
                + f"but it ended with {words.outcome(entry.outcome)}.",
                entry.ret,
                expected=words.error(wanted)
                if wanted
                else f"success with the result {len(spec.tasks)}",
                got=words.outcome(entry.outcome),
            )
        verdict = all_ran(run, spec, entry.ret) if not code else kept()
        if verdict.is_broken:
            return verdict
    return kept()


def _owner(run: Run, name: str) -> Entry:
    """Return the ``RunApp`` call that owns an application name.

    This is the first such call at the AM that an RM admitted first, even if another AM was called earlier.
    """
    entries = [entry for entry, spec in facts(run).entries if spec.name == name]
    # An application that is killed before it is admitted also uses up its name.
    replies = (*run.trace.sent(p.MasterRegistered), *run.trace.sent(p.MasterFinished))
    admitted = next((e.peer for e in replies if e.what.app == name), "")
    return next((entry for entry in entries if entry.client == admitted), entries[0])


def _admitted(run: Run) -> list[p.AppSpec]:
    """Return the applications that own their names."""
    return [spec for entry, spec in facts(run).entries if entry is _owner(run, spec.name)]


def _kill_is_answered(run: Run, kill: Entry) -> Verdict:
    """Check that ``KillApp`` fails for an application that was not submitted, and succeeds for a running one."""
    assert isinstance(kill.operation, p.KillApp)
    assert kill.ended is not None
    name = kill.operation.app
    begun = [
        entry
        for entry, spec in facts(run).entries
        if spec.name == name and entry.client == kill.client and entry.call < kill.call
    ]
    if kill.is_ok and not begun:
        return broken(
            f"A request to kill application {name!r} (KillApp) succeeded, although that application had "
            "not been submitted.",
            kill.ret,
            expected=words.error(UNKNOWN_APP),
            got=words.outcome(kill.outcome),
        )
    is_pending = any(one.ended is None or one.ended > kill.ended for one in begun)
    # An application that only waits for MasterFinished is no longer running, and sends no Allocate.
    is_running = is_pending and any(
        (event.node, event.what.app) == (kill.client, name) and event.time > kill.ended + MOMENT
        for event in run.trace.sent(p.Allocate)
    )
    if kill.is_failed and is_running:
        return broken(
            f"A request to kill application {name!r} (KillApp) failed, although that application was "
            "still running.",
            kill.ret,
            expected="success, once the application has ended",
            got=words.outcome(kill.outcome),
        )
    return kept()


def _refusal(spec: p.AppSpec) -> str:
    """Return the error code with which the RM must reject the application, or an empty string if it is valid."""
    if spec.queue not in LABELS:
        return UNKNOWN_QUEUE
    for task in spec.tasks:
        amounts = task.capability.memory, task.capability.vcores
        if min(amounts) < 0 or not any(amounts):
            return BAD_RESOURCES
        if task.label not in LABELS[spec.queue]:
            return UNKNOWN_LABEL
    return ""


def can_run(run: Run, spec: p.AppSpec) -> bool:
    """Return whether an RM is up at the end of the run, and each task fits on a live node that has its label."""
    down = down_in_the_end(run)
    configs = [m.config for name, m in run.cluster.members.items() if name not in down]
    nodes = [config for config in configs if isinstance(config, p.NodeConfig)]
    return any(isinstance(config, p.ManagerConfig) for config in configs) and all(
        any(task.label == n.label and task.capability.fits(n.capacity) for n in nodes)
        for task in spec.tasks
        if not _refusal(spec)
    )


def down_in_the_end(run: Run) -> set[str]:
    """Return the nodes that crashed and never restarted."""
    down: set[str] = set()
    for event in run.trace.of(Kind.CRASH, Kind.START):
        (down.add if event.kind == Kind.CRASH else down.discard)(event.node)
    return down


def _was_killed(run: Run, app: str) -> bool:
    kills = run.history.of_type(p.KillApp)
    return any(kill.operation == p.KillApp(app) and kill.is_ok for kill in kills)


def all_ran(run: Run, spec: p.AppSpec, ret: int) -> Verdict:
    """Check that every task of a successful application ran to completion before the application returned."""
    done = {
        attempt.task.name
        for attempt in facts(run).attempts
        if attempt.lease.app == spec.name
        and attempt.ended is not None
        and attempt.ended.id < ret
        and type(attempt.ended.what[1]).__name__ == "Finished"
    }
    for task in spec.tasks:
        if task.name not in done:
            return broken(
                f"Application {spec.name!r} reported success, but its task {task.name!r} had not run to "
                "completion.",
                ret,
                expected=f"{words.counted(len(spec.tasks), 'task')} completed",
                got=f"{words.counted(len(done), 'task')} completed",
            )
    return kept()


def given_back(run: Run) -> Verdict:
    """Check SC-L2: after all applications have finished, no container is running or recorded by an RM or a node."""
    if any(entry.ended is None for entry, _ in facts(run).entries):
        return kept()  # SC-L1 reports this failure.
    for address, probe in run.probes.items():
        shows = {"manager": p.Books, "node": p.Held}.get(run.cluster.role(address), object)
        if not isinstance(probe, shows):
            return broken(
                f"The probe() method of node {address} did not return a {shows.__name__} object, so the "
                "grader cannot check the node's state.",
                expected=f"a {shows.__name__} object",
                got=repr(probe),
            )
        match probe:
            case p.Books(containers=left, apps=apps) if left or apps:
                return broken(
                    f"All applications have finished, but ResourceManager {address} still keeps records "
                    "that it should have removed.",
                    expected="no records",
                    got="records of "
                    + " and ".join(
                        [words.containers(left)] * bool(left)
                        + [words.listed("application", map(repr, apps))] * bool(apps)
                    ),
                )
            case p.Held(running=running, untold=untold) if running or untold:
                return broken(
                    f"All applications have finished, but node {address} still keeps track of containers. "
                    "Every container must have exited, and the ResourceManager must have acknowledged "
                    "each exit.",
                    expected="no containers running; no exits unacknowledged",
                    got=(
                        f"{words.counted(len(running), 'container')} running; "
                        f"{words.counted(len(untold), 'exit')} unacknowledged"
                    ),
                )
    for attempt in facts(run).attempts:
        if attempt.until is None:
            return broken(
                f"All applications have finished, but a container is still running on node {attempt.node}.",
                attempt.event.id,
                expected="no running containers",
                got="a running container",
            )
    return kept()


def no_surplus(run: Run) -> Verdict:
    """Check SC-C1: an application is granted at most one container per task, plus one per failed or unusable
    container.
    """
    found = facts(run)
    for spec in _admitted(run):
        mine = [
            (container, event)
            for container, (event, lease) in found.grants.items()
            if lease.app == spec.name
        ]
        needed = len(spec.tasks) + sum(_did_no_work(found, container) for container, _ in mine)
        if len(mine) > needed:
            return broken(
                f"Application {spec.name!r} was granted {len(mine)} containers but needed only {needed}. "
                "It needs one for each task, plus one for each container that failed or could not be "
                "used.",
                mine[needed][1].id,
                expected=f"at most {words.counted(needed, 'container')}",
                got=words.counted(len(mine), "container"),
            )
    return kept()


def _did_no_work(found: Facts, container: int) -> bool:
    """Return whether a container completed no task for a reason outside the application's control."""
    told, release = found.exits.get(container), found.releases.get(container)
    return (
        (
            told is not None
            and told[1] is not p.Exit.DONE
            and (container in found.starts or release is None or release.id > told[0].id)
        )
        or container in found.refused
        or found.was_left_behind(container)
    )


def late_binding(run: Run) -> Verdict:
    """Check SC-C2: among tasks with the same size, label and priority, a task that prefers the lease's node is chosen
    first.

    An AM may send its starts in another order than it chose their tasks. So a task does not count as waiting if the
    AM could already have chosen it, correctly, for the lease with which it later starts.
    """
    found = facts(run)
    for spec in _admitted(run):
        waiting = {task.name: task for task in spec.tasks}
        first_starts: dict[str, Event] = {}
        for event in found.starts.values():
            if event.what.lease.lease.app == spec.name:
                first_starts.setdefault(event.what.task.name, event)
        for name, event in first_starts.items():
            while name in waiting and (other := _better_task(event.what, waiting)):
                chosen = [
                    task
                    for task, start in first_starts.items()
                    if task in waiting
                    and _was_granted_before(found, start.what.lease.lease, event)
                    and _better_task(start.what, waiting) is None
                ]
                if not chosen:
                    return broken(
                        f"The ApplicationMaster used a container on node {other.prefers} for task "
                        f"{name!r}, although task {other.name!r}, whose data is on that node, was "
                        "waiting.",
                        event.id,
                        expected=f"task {other.name!r}",
                        got=f"task {name!r}",
                    )
                for task in chosen:
                    del waiting[task]
            waiting.pop(name, None)
    return kept()


def _was_granted_before(found: Facts, lease: p.Lease, event: Event) -> bool:
    grant = found.grants.get(lease.container)
    return grant is not None and grant[0].id < event.id


def _better_task(start: p.StartContainer, waiting: dict[str, p.Task]) -> p.Task | None:
    """Return a waiting task that ranks above the started one only because its data is on the lease's node."""
    task, node = start.task, start.lease.lease.node
    if task.prefers == node:
        return None
    wanted = (task.capability, task.label, task.priority, node)
    for other in waiting.values():
        if (other.capability, other.label, other.priority, other.prefers) == wanted:
            return other
    return None


def few_messages(run: Run) -> Verdict:
    """Check SC-C3: each node or application sends the RM at most two messages per heartbeat interval, plus ten.

    A solution that sends one message per interval and one more per failover uses less than half of this limit.
    """
    sent: dict[tuple[str, str], list[int]] = {}
    for event in run.trace.of(Kind.SEND):
        match event.what:
            case p.NodeHeartbeat() | p.RegisterNode():
                sent.setdefault((event.node, "the ResourceManager"), []).append(event.id)
            case p.Allocate(app=app) | p.RegisterMaster(app=app) | p.FinishMaster(app=app):
                sent.setdefault(
                    (event.node, f"the ResourceManager about application {app!r}"), []
                ).append(event.id)
    most = 2 * run.time // p.NodeConfig("", b"").heartbeat + 10
    for (node, about), events in sent.items():
        if len(events) > most:
            return broken(
                f"Node {node} sent {len(events)} messages to {about} in {run.time // MS} ms. The limit is "
                "two messages per heartbeat interval, plus ten.",
                events[-1],
                expected=f"at most {most} messages",
                got=f"{len(events)} messages",
            )
    return kept()


# -- Coverage conditions -----------------------------------------------------------------------------------------


def ran_on_several_nodes(run: Run) -> bool:
    """Return whether tasks with a preferred node were started on more than one node."""
    nodes = {
        event.what.lease.lease.node
        for event in run.trace.sent(p.StartContainer)
        if event.what.task.prefers != ANY
    }
    return len(nodes) > 1


def waited(run: Run) -> bool:
    """Return whether an application sent more than two requests for containers."""
    asked: dict[str, int] = {}
    for event in run.trace.sent(p.Allocate):
        if event.what.asks:
            asked[event.what.app] = asked.get(event.what.app, 0) + 1
    return any(count > 2 for count in asked.values())
