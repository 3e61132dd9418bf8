"""The judges and situations that several parts share."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS, Ok
from distlab.grade.lab import Run, Situation
from distlab.trace import Kind
from grading.lab7_tasks.runtime.cluster import HEAD
from grading.lab7_tasks.runtime.facts import facts
from grading.lab7_tasks.runtime.facts.node import node_steps
from grading.lab7_tasks.runtime.facts.values import values
from grading.lab7_tasks.runtime.fakes.scripts import DropAll, GetValues, WaitFor
from labs.lab7_tasks import protocol as p
from labs.lab7_tasks.tasks import UNLIMITED, ErrorKind, Pool, TaskSpec


def exceeds(count: int, limit: int) -> bool:
    return limit != UNLIMITED and count > limit


def quoted(names: Sequence[str]) -> str:
    return ", ".join(map(repr, names)) or "nothing"


def values_are_correct(run: Run) -> Verdict:
    """Every value that the driver reads must be the one that a sequential evaluation gives."""
    for entry in run.history:
        if not (isinstance(entry.operation, GetValues) and isinstance(entry.outcome, Ok)):
            continue
        names, got = entry.operation.names, entry.outcome.value
        if len(got) != len(names):
            reason = f"The driver's get of {quoted(names)} returned the wrong number of objects."
            return broken(reason, entry.call, entry.ret, expected=len(names), got=len(got))
        for name, value in zip(names, got, strict=True):
            if value.startswith("error") or any(task.actor for task in values(run).ancestors(name)):
                continue
            if value != (expected := values(run).of(name)):
                reason = (
                    f"The driver's get returned a wrong value for object {name!r}."
                    if expected
                    else f"The driver's get returned a value for {name!r}, although its task or a task "
                    "that it depends on failed."
                )
                return broken(
                    reason, entry.call, entry.ret, expected=expected or "an error", got=value
                )
    return kept()


def nothing_is_lost(run: Run) -> Verdict:
    """While no node dies, no requested object may be reported as lost."""
    found, failed = facts(run), set()
    for event in () if found.has_dead_node else found.head:
        if isinstance(event.what, p.Unavailable) and event.what.error.kind is not ErrorKind.LOST:
            failed.add(event.what.object_id)  # the head forgets the error with the last reference
        elif isinstance(event.what, p.Unavailable) and event.what.error.origin not in failed:
            lost = event.what.error.origin
            removals = [
                earlier.id
                for earlier in found.head
                if isinstance(earlier.what, (p.Free, p.Dropped))
                and earlier.what.object_id == lost
                and earlier.id < event.id
            ]
            how = "its last copy was deleted" if removals else "the head reported it as lost"
            reason = f"Object {lost!r} was still needed and no node had died, but {how}."
            # The removal comes last, so that the report shows the code that removed the copy.
            return broken(reason, event.id, *removals[:1], expected="a value", got="a loss error")
    return kept()


def is_feasible(run: Run, task: TaskSpec) -> bool:
    """Return whether some node of the cluster has the resources for the task."""
    configs = [member.config for member in run.cluster.members.values()]
    nodes = [config for config in configs if isinstance(config, p.NodeConfig)]
    return any(Pool(dict(node.resources)).fits(task.resources) for node in nodes)


def operations_return(run: Run) -> Verdict:
    """Every operation of the driver must return, unless it depends on a task that no node can run."""
    specs = facts(run).specs
    for entry in run.history:
        operation = entry.operation
        if entry.outcome is not None or not isinstance(operation, (GetValues, WaitFor)):
            continue
        tasks = [task for name in operation.names for task in values(run).ancestors(name)]
        actors = [specs[task.actor] for task in tasks if task.actor in specs]
        if all(is_feasible(run, task) for task in (*tasks, *actors)) and not _has_infeasible_actor(
            run
        ):
            verb = "get of" if isinstance(operation, GetValues) else "wait for"
            reason = f"The driver's {verb} {quoted(operation.names)} never returned."
            return never(reason, entry.call, expected="a value or an error", got="no reply")
    return kept()


def _has_infeasible_actor(run: Run) -> bool:
    """A call can also be held up by an earlier call whose argument never exists."""
    specs = facts(run).specs.values()
    return any(spec.options for spec in specs) and not all(is_feasible(run, spec) for spec in specs)


def _has_dropped_everything(run: Run) -> bool:
    """Return whether the driver has dropped all references, and the cluster has been idle since then."""
    entries = list(run.history)
    if not (entries and isinstance(entries[-1].operation, DropAll) and entries[-1].is_ok):
        return False
    last = max(e.time for e in run.trace.of(Kind.SEND) if not isinstance(e.what, p.Heartbeat))
    is_idle = run.time - max(last, run.well_from) >= 100 * MS and not run.probes[HEAD].unfinished
    return is_idle and not facts(run).has_dead_node


def nothing_is_left(run: Run) -> Verdict:
    """After the driver has dropped every reference, no node may still hold an object or allocated memory."""
    if not _has_dropped_everything(run):
        return kept()
    dropped = list(run.history)[-1].ret
    for node, view in {event.node: view for view, event in node_steps(run)}.items():
        for object_id, copy in view.copies.items():
            frees = [
                e.id
                for e in run.trace.delivered(p.Free)
                if (e.node, e.what.object_id) == (node, object_id)
            ]
            why = (
                "the head has freed it"
                if frees
                else "nothing refers to it; no Free for it reached that node"
            )
            reason = (
                f"{node} still stores object {object_id!r} at the end of the run, although {why}."
            )
            return never(
                reason,
                copy.event,
                *(frees[-1:] or [dropped]),
                expected="an empty store",
                got=object_id,
            )
    for address, status in run.probes.items():
        if allocated := getattr(status, "allocated", 0):
            reason = (
                f"{address} stores no object at the end of the run, but has not freed {allocated} bytes of "
                "its memory."
            )
            return never(reason, dropped, expected="0 bytes allocated", got=f"{allocated} bytes")
    return kept()


def sent(
    kind: type, condition: Callable[..., bool] = lambda message: True
) -> Callable[[Run], bool]:
    """Return a predicate: was a message of this class sent for which ``condition`` holds?"""
    return lambda run: any(condition(event.what) for event in run.trace.sent(kind))


DROPPED_EVERYTHING = Situation("the driver dropped all of its references", _has_dropped_everything)
NODE_DIED = Situation("a node died", lambda run: facts(run).has_dead_node)
