"""The judges of part 7D. Each replays the messages of the head (``runtime/facts/head.py``)."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept
from distlab.grade.lab import Run, Situation
from distlab.trace import Event
from grading.lab7_tasks.runtime.facts import facts
from grading.lab7_tasks.runtime.facts.head import HeadView, head_steps
from grading.lab7_tasks.runtime.judges import exceeds, sent
from labs.lab7_tasks import protocol as p
from labs.lab7_tasks.tasks import ErrorKind, TaskSpec


def _has_retries(view: HeadView, task: TaskSpec) -> bool:
    is_within = not exceeds(len(view.attempts[task.id]), task.max_retries)
    return is_within and task.id not in view.canceled


def _is_repeated(view: HeadView, event: Event) -> bool:
    """Return whether the event places a plain task that has been placed before."""
    what = event.what
    return (
        isinstance(what, p.Assign) and not what.task.options and bool(view.attempts[what.task.id])
    )


def _inputs(run: Run, task: TaskSpec) -> set[str]:
    """Return the task's arguments, and the objects from which those were computed."""
    inputs: set[str] = set()
    pending = list(task.args)
    while pending:
        object_id = pending.pop()
        if object_id not in inputs and (producer := facts(run).producers.get(object_id)):
            pending += producer.args
        inputs.add(object_id)
    return inputs


def _unjustified(run: Run, event: Event, objection: str, *earlier: int | None) -> Verdict:
    """Report an error with an objection to its origin, unless the fault is that the error names that origin."""
    object_id, error = event.what.object_id, event.what.error
    task = facts(run).producers.get(error.origin)
    if error.kind is ErrorKind.LOST and task and object_id in _inputs(run, task):
        return broken(
            f"The head gave object {object_id!r} a 'lost' error that names the wrong object: {error.origin!r} is "
            f"computed from {object_id!r}. The error must name the object that could not be restored.",
            event.id,
            expected=f"an error that names {object_id!r}, or an object that it depends on",
            got=f"an error that names {error.origin!r}",
        )
    return broken(objection, *earlier, event.id)


def errors_are_justified(run: Run) -> Verdict:
    """An object may get an error only if it has no copy, and if its task cannot be executed again."""
    found, seen = facts(run), set()
    canceled = {event.what.task for event in run.trace.sent(p.Cancel)}
    for view, event in head_steps(run):
        if not isinstance(event.what, p.Unavailable) or event.what.error in seen:
            continue
        error = event.what.error
        seen.add(error)
        origin, kind = error.origin, error.kind
        task = found.producers.get(origin) if kind is ErrorKind.LOST else found.specs.get(origin)
        if kind is ErrorKind.LOST and origin in view.stored and origin not in view.losses:
            holders = " and ".join(sorted(view.holders[origin]))
            reason = f"The head reported object {origin!r} as lost, although it still had a copy on {holders}."
            return _unjustified(run, event, reason, view.stored[origin].id)
        if task is None or task.id in canceled or task.actor or task.options:
            continue
        outcomes = view.outcomes[task.id]
        if kind is ErrorKind.LOST and (task.id in view.placed or not outcomes):
            reason = f"The head reported object {origin!r} as lost, although its task had not finished yet."
            return _unjustified(
                run, event, reason, *(one.id for one in view.attempts[task.id][-1:])
            )
        is_final = (
            any(e and e.kind is ErrorKind.APPLICATION for e, _ in outcomes)
            and not task.retry_exceptions
        )
        if _has_retries(view, task) and not (is_final and kind is ErrorKind.APPLICATION):
            count = len(view.attempts[task.id])
            of_origin = "" if event.what.object_id in task.results else f" of {origin!r}"
            reason = (
                f"The head gave object {event.what.object_id!r} the error '{kind}'{of_origin}, although task "
                f"{task.id!r} could have been executed again: it had {count} attempt{'s' * (count != 1)}, "
                f"and its max_retries is {task.max_retries}."
            )
            cause = view.losses.get(origin) if kind is ErrorKind.LOST else None
            return _unjustified(
                run, event, reason, outcomes[-1][1].id if outcomes else 0, cause and cause.id
            )
    return kept()


def copies_are_alive(run: Run) -> Verdict:
    for view, event in head_steps(run):
        for node in event.what.nodes if isinstance(event.what, p.Located) else ():
            object_id = event.what.object_id
            if node not in view.holders[object_id]:
                deaths = [
                    e.id
                    for e in facts(run).head
                    if e.peer == node and e.what is None and e.id < event.id
                ]
                reason = f"The head listed {node} as a location of object {object_id!r}, which had no copy there."
                if deaths:
                    reason += f" A node loses its copies when it dies, as {node} did."
                return broken(reason, *deaths[-1:], event.id)
    return kept()


def retries_are_limited(run: Run) -> Verdict:
    for view, event in head_steps(run):
        if not _is_repeated(view, event):
            continue
        task = event.what.task
        attempts, (error, ended) = (
            view.attempts[task.id],
            (view.outcomes[task.id] or [(None, event)])[-1],
        )
        start = f"The head executed task {task.id!r} again"
        if cancel := view.canceled.get(task.id):
            return broken(f"{start}, although it had been canceled.", cancel.id, ended.id, event.id)
        if not _has_retries(view, task):
            reason = f"{start}, in attempt {len(attempts) + 1}, but its max_retries is {task.max_retries}."
            return broken(reason, *(one.id for one in attempts[-3:]), event.id)
        if error and error.kind is ErrorKind.APPLICATION and not task.retry_exceptions:
            reason = f"{start} after it raised an exception, although retry_exceptions is false."
            return broken(reason, ended.id, event.id)
    return kept()


def work_is_not_repeated(run: Run) -> Verdict:
    """A task may run again only if its previous attempt has failed, or if a result has lost its last copy since."""
    for view, event in head_steps(run):
        if not _is_repeated(view, event):
            continue
        task = event.what.task
        previous = view.attempts[task.id][-1]
        if task.id in view.placed:
            reason = (
                f"The head executed task {task.id!r} again while its previous attempt was still running on "
                f"{previous.peer}."
            )
            return broken(reason, previous.id, event.id)
        error, ended = view.outcomes[task.id][-1]
        losses = [view.losses[o] for o in task.results if o in view.losses]
        if not error and all(loss.id < previous.id for loss in losses):
            reason = f"The head executed task {task.id!r} again, although all of its results still had a copy."
            return broken(reason, ended.id, event.id)
    return kept()


RECOMPUTED = Situation(
    "a task was executed again", sent(p.Assign, lambda assign: assign.attempt > 0)
)
