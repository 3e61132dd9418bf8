"""The judges of part 7C."""

from __future__ import annotations

from collections import defaultdict

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS
from distlab.grade.lab import Run, Situation
from distlab.trace import Event, Kind
from grading.lab7_tasks.runtime.cluster import HEAD
from grading.lab7_tasks.runtime.facts import facts
from grading.lab7_tasks.runtime.facts.head import HeadView, head_steps
from grading.lab7_tasks.runtime.facts.node import node_steps
from grading.lab7_tasks.runtime.judges import sent
from labs.lab7_tasks import protocol as p
from labs.lab7_tasks.tasks import CPU, Pool, TaskSpec


def placed_once(run: Run) -> Verdict:
    """A task must be placed only on a node that has its resources, and not again while that attempt lasts."""
    for view, event in head_steps(run):
        if not isinstance(event.what, (p.Assign, p.Kept)):
            continue
        task, node = event.what.task, event.peer
        if task.id in view.placed:
            reason = f"Task {task.id!r} was placed on {node}, although it was already on {view.placed[task.id]}."
            return broken(reason, view.attempts[task.id][-1].id, event.id)
        if not Pool(view.nodes[node]).fits(task.resources):
            reason = f"Task {task.id!r} was placed on {node}, which does not have the resources that it needs."
            return broken(reason, event.id, expected=dict(task.resources), got=view.nodes[node])
    return kept()


def placed_promptly(run: Run) -> Verdict:
    """A forwarded task without arguments must be placed within 20 ms once a live node has its resources."""
    unplaced: dict[str, Event] = {}
    since: dict[str, int] = {}
    joined: dict[str, Event] = {}
    previous = 0
    for view, event in head_steps(run):
        for task_id, forward in unplaced.items() if previous < event.time else ():
            needs = forward.what.task.resources
            suitable = [node for node, total in view.nodes.items() if Pool(total).fits(needs)]
            if not suitable:
                since.pop(task_id, None)
            elif event.time - since.setdefault(task_id, previous) > 20 * MS:
                reason = (
                    f"The global scheduler did not place task {task_id!r} within 20 ms, although {suitable[0]} "
                    "could run it."
                )
                return never(reason, forward.id, joined[suitable[0]].id)
        match event.what:
            case p.Register():
                joined[event.peer] = event
            case p.Forward(task=task) if not task.args and not view.attempts[task.id]:
                unplaced[task.id] = event
            case p.Assign(task=TaskSpec(id=task_id)) | p.Cancel(task=task_id):
                unplaced.pop(task_id, None)
        previous = event.time
    return kept()


def decides_locally(run: Run) -> Verdict:
    duplicates = {e.what.task.id for e in run.trace.delivered(p.Submit) if e.what.may_be_duplicate}
    for view, event in node_steps(run):
        if not isinstance(event.what, (p.Kept, p.Forward)) or event.what.task.id in duplicates:
            continue
        task, node, backlog = event.what.task, event.node, len(view.unfinished)
        limit = view.config.max_backlog
        absent = [object_id for object_id in task.args if not view.has(object_id)]
        if isinstance(event.what, p.Forward):
            if (
                not absent
                and backlog < limit
                and Pool(dict(view.config.resources)).fits(task.resources)
            ):
                reason = (
                    f"{node} forwarded task {task.id!r}, although it has the task's resources and arguments, "
                    f"and its backlog of {backlog} is below max_backlog ({limit})."
                )
                return broken(reason, event.cause, event.id)
        elif backlog >= limit:
            reason = (
                f"{node} kept task {task.id!r}, although its backlog of {backlog} has reached max_backlog "
                f"({limit})."
            )
            earlier = [arrival.id for _, arrival in view.unfinished.values()]
            return broken(reason, *earlier[-3:], event.cause, event.id)
        elif absent := [object_id for object_id in absent if object_id not in view.errors]:
            reason = f"{node} kept task {task.id!r}, although its argument {absent[0]!r} is not on that node."
            return broken(reason, event.cause, event.id)
    return kept()


def places_well(run: Run) -> Verdict:
    config = run.cluster.members[HEAD].config
    assert isinstance(config, p.HeadConfig)
    reports: dict[str, Event] = {}
    placed: dict[str, list[Event]] = defaultdict(list)
    canceled: dict[str, int] = {}  # the event that canceled each task that was never placed

    def costs(view: HeadView, task: TaskSpec, node: str, chosen: str) -> tuple[float, int, int]:
        ahead = getattr(reports[node].what, "backlog", 0) + len(placed[node])
        if node != chosen and isinstance(reports[node].what, p.Register):
            # The scheduler may count these tasks for the new node, because `assign` ignores them silently.
            ahead += sum(event < reports[node].id for event in canceled.values())
        known = {
            view.stored[o] for o in task.args if o in view.stored and node not in view.holders[o]
        }
        size = sum(stored.what.size for stored in known)
        turns = (ahead + 1) / max(1, view.nodes[node].get(CPU, 0))
        return turns * config.task_time + size / config.bandwidth, ahead, size

    for view, event in head_steps(run):
        if isinstance(event.what, (p.Register, p.Heartbeat)):
            reports[event.peer], placed[event.peer] = event, []
        elif isinstance(event.what, p.Cancel) and not view.attempts.get(event.what.task):
            canceled.setdefault(event.what.task, event.id)
        elif isinstance(event.what, p.Assign):
            task, chosen = event.what.task, event.peer
            options = {
                n: costs(view, task, n, chosen)
                for n, has in view.nodes.items()
                if Pool(has).fits(task.resources)
            }
            best = min(options, key=lambda node: options[node], default=chosen)
            if chosen in options and options[chosen][0] > 2 * options[best][0] + 1:
                got, expected = (
                    f"{n}: {options[n][0] / MS:.1f} ms ({options[n][1]} tasks ahead, {options[n][2]} bytes to fetch)"
                    for n in (chosen, best)
                )
                reason = (
                    f"The global scheduler placed task {task.id!r} on {chosen}, whose estimated time is more than "
                    f"twice that of {best}."
                )
                shown = [reports[chosen], *placed[chosen][-3:], event]
                return broken(reason, *(one.id for one in shown), expected=expected, got=got)
            placed[chosen].append(event)
    return kept()


def _joined_late(run: Run) -> bool:
    kinds = [type(event.what) for event in facts(run).head if event.kind == Kind.DELIVER]
    return p.Forward in kinds and p.Register in kinds[kinds.index(p.Forward) :]


PLACED = Situation("the global scheduler placed a task", sent(p.Assign))
JOINED_LATE = Situation("a node joined after a task had been forwarded", _joined_late)
