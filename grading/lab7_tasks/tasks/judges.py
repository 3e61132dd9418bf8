"""The judges of part 7A. Each replays the messages of a node (``runtime/facts/node.py``)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS
from distlab.grade.facts import ids
from distlab.grade.lab import Judge, Run, Situation
from distlab.trace import Event
from grading.lab7_tasks.runtime.facts.node import NodeView, node_steps
from grading.lab7_tasks.runtime.judges import quoted, sent
from labs.lab7_tasks import protocol as p
from labs.lab7_tasks.tasks import CPU, Error, ErrorKind, Pool, TaskId

PROMPT = 20 * MS
"""The time within which a node must start a task, or reply to a request, once it can."""


def outcomes_are_reported(run: Run) -> Verdict:
    """A task's reported outcome must be its worker's, the error of an argument, or a requested cancellation."""
    done: dict[tuple[str, TaskId], Event] = {}
    canceled: set[TaskId] = set()
    for view, event in node_steps(run):
        match event.what:
            case p.Done(task=task_id):
                done[event.node, task_id] = event
            case p.CancelTask(task=task_id):
                canceled.add(task_id)
            case p.Finished(task=task_id, error=error) if (
                task_id in view.unfinished and task_id not in view.running
            ):
                task, arrival = view.unfinished[task_id]
                ended = done.pop((event.node, task_id), None)
                allowed = (
                    [ended.what.error]
                    if ended
                    else [view.errors[o].what.error for o in task.args if o in view.errors]
                )
                if task_id in canceled and (not ended or ended.what.error):
                    allowed.append(Error(ErrorKind.CANCELED, task_id))
                if error not in allowed:
                    source = (
                        "its worker reported"
                        if ended
                        else "it never ran, and its arguments or a cancellation justify"
                    )
                    reason = (
                        f"{event.node} reported {_outcome(error)} for task {task_id!r}, but {source} "
                        f"{' or '.join(map(_outcome, allowed)) or 'no outcome yet'}."
                    )
                    return broken(reason, (ended or arrival).id, event.id)
    return kept()


def _outcome(error: Error | None) -> str:
    return f"the error '{error.kind}' of {error.origin!r}" if error else "success"


def arguments_are_ready(run: Run) -> Verdict:
    for view, event in node_steps(run):
        if not isinstance(event.what, p.Execute):
            continue
        task, items = event.what.task, event.what.args
        arrival = view.unfinished[task.id][1].id if task.id in view.unfinished else 0
        for object_id in task.args:
            if not view.has(object_id):
                error = view.errors.get(object_id)
                state = "has an error instead of a value" if error else "was not on the node yet"
                reason = f"{event.node} started task {task.id!r}, although its argument {object_id!r} {state}."
                return broken(reason, arrival, error and error.id, event.id)
        if (given := tuple(item.object_id for item in items)) != task.args:
            reason = (
                f"{event.node} started task {task.id!r} with items that do not match its arguments."
            )
            return broken(reason, arrival, event.id, expected=quoted(task.args), got=quoted(given))
    return kept()


def requests_get_their_objects(run: Run) -> Verdict:
    history: dict[tuple[str, int], list[int]] = {}
    for view, event in node_steps(run):
        if isinstance(event.what, (p.Get, p.Wait, p.Serve, p.Release)):
            history.setdefault((event.node, event.what.request), []).append(event.id)
        if not isinstance(event.what, (p.Got, p.Waited)):
            continue
        number = event.what.request
        request, earlier = view.requests.get(number), view.replies.get(number)
        if request is None or earlier:
            when = "a second time" if earlier else "after the request had been released"
            reason = f"{event.node} replied to request {number} {when}."
            before = history.get((event.node, number), [])
            return broken(reason, *before, earlier and earlier.id, event.id)
        if isinstance(request.what, p.Get):
            given = tuple(item.object_id for item in getattr(event.what, "items", ()))
            if given != request.what.objects:
                reason = f"The reply of {event.node} to a get does not have one item per requested object, in order."
                expected = quoted(request.what.objects)
                return broken(reason, request.id, event.id, expected=expected, got=quoted(given))
    return kept()


def reads_are_protected(run: Run) -> Verdict:
    """An object must stay pinned while a process reads it. Our store deletes only objects without pins."""
    for view, event in node_steps(run):
        if isinstance(event.what, (p.Erase, p.Spill)):
            for item, given in view.readers():
                if item.object_id == event.what.object_id:
                    reason = (
                        f"Object {item.object_id!r} was no longer pinned on {event.node} while a process was still "
                        "reading it."
                    )
                    return broken(reason, given.id, event.id)
    return kept()


def _blocked(view: NodeView) -> list[TaskId]:
    """Return the running tasks that wait for the reply to a request."""
    unanswered = [event.what for n, event in view.requests.items() if n not in view.replies]
    return [t for t in view.running if any(getattr(r, "task", "") == t for r in unanswered)]


def _free_resources(view: NodeView) -> Pool:
    free, blocked = Pool(dict(view.config.resources)), _blocked(view)
    for task_id, event in view.running.items():
        free.take(
            tuple(r for r in event.what.task.resources if r[0] != CPU or task_id not in blocked)
        )
    return free


def resources_are_free(run: Run) -> Verdict:
    for view, event in node_steps(run):
        if not isinstance(event.what, p.Execute):
            continue
        task, free = event.what.task, _free_resources(view)
        if earlier := view.started.get(task.id):
            return broken(f"{event.node} started task {task.id!r} twice.", earlier.id, event.id)
        for name, amount in task.resources:
            if not free.fits(((name, amount),)):
                users = {
                    task_id: e
                    for task_id, e in view.running.items()
                    if dict(e.what.task.resources).get(name)
                    and (name != CPU or task_id not in _blocked(view))
                }
                left = max(0, free.amounts.get(name, 0))
                reason = (
                    f"{event.node} started task {task.id!r}, which needs {amount:g} {name}, when the node had {left:g} "
                    f"free. The tasks that held {name} were {quoted(list(users))}."
                )
                return broken(reason, *(e.id for e in users.values()), event.id)
    return kept()


def waits_are_correct(run: Run) -> Verdict:
    for view, event in node_steps(run):
        request = (
            view.requests.get(event.what.request) if isinstance(event.what, p.Waited) else None
        )
        if (
            request
            and isinstance(request.what, p.Wait)
            and (fault := _wait_fault(view, request, event))
        ):
            reply = f"ready: {quoted(event.what.ready)}; remaining: {quoted(event.what.remaining)}"
            reason = (
                f"The reply of {event.node} to a wait for {quoted(request.what.objects)} {fault}."
            )
            arrivals = _arrivals(view, request.what.objects)
            return broken(reason, *sorted((request.id, *arrivals)), event.id, got=reply)
    return kept()


def _arrivals(view: NodeView, objects: Iterable[str]) -> list[int]:
    """Return the last few events that made these objects ready."""
    found = (view.seals.get(o) if view.has(o) else view.errors.get(o) for o in objects)
    return sorted(set(ids(*found)))[-3:]


def _wait_fault(view: NodeView, request: Event, reply: Event) -> str:
    wait, ready, remaining = request.what, reply.what.ready, reply.what.remaining
    if sorted((*ready, *remaining)) != sorted(wait.objects):
        return "does not list each object exactly once"
    if any(list(part) != [o for o in wait.objects if o in part] for part in (ready, remaining)):
        return "does not keep the order of the objects"
    if len(ready) > wait.num_returns:
        return f"has {len(ready)} ready objects, but num_returns is {wait.num_returns}"
    if early := [o for o in ready if not view.has(o) and o not in view.errors]:
        return f"lists {early[0]!r} as ready, although it has neither a value nor an error"
    if len(ready) == wait.num_returns:
        return ""
    if wait.timeout is None or reply.time < request.time + wait.timeout:
        return f"has fewer than {wait.num_returns} ready objects, although no timeout has passed"
    omitted = [o for o in remaining if _is_ready(view, o, request)]
    return f"lists {omitted[0]!r} as remaining, although it was ready" if omitted else ""


def _is_ready(view: NodeView, object_id: str, since: Event) -> bool:
    """An error counts only if it arrived after ``since``, because the store forgets errors without pins."""
    return view.has(object_id) or (
        object_id in view.errors and view.errors[object_id].id > since.id
    )


def cancellations_hold(run: Run) -> Verdict:
    canceled: dict[tuple[str, TaskId], Event] = {}
    finished: dict[tuple[str, TaskId], Event] = {}
    for view, event in node_steps(run):
        match event.what:
            case p.CancelTask(task=task_id) if task_id in view.unfinished:
                canceled[event.node, task_id] = event
            case p.Execute(task=task) if cancel := canceled.get((event.node, task.id)):
                reason = f"{event.node} started task {task.id!r} after it had been canceled."
                return broken(reason, cancel.id, event.id)
            case p.Finished(task=task_id) if (
                task_id in view.running or task_id not in view.unfinished
            ):
                when = (
                    "while its worker was still running"
                    if task_id in view.running
                    else "a second time"
                )
                cancel = canceled.get((event.node, task_id))
                reason = f"{event.node} reported task {task_id!r} as finished {when}."
                earlier = view.running.get(task_id) or finished.get((event.node, task_id))
                return broken(reason, *ids(earlier, cancel), event.id)
            case p.Finished(task=task_id):
                finished[event.node, task_id] = event
    interrupts = run.trace.sent(p.Interrupt, p.Finished)
    for (node, task_id), cancel in canceled.items():
        reactions = [
            e for e in interrupts if (e.node, e.what.task) == (node, task_id) and e.id > cancel.id
        ]
        if run.time > cancel.time + PROMPT and not any(
            e.time <= cancel.time + PROMPT for e in reactions
        ):
            reason = f"{node} neither interrupted nor finished task {task_id!r} within 20 ms of its cancellation."
            return never(reason, cancel.id)
    return kept()


def _due(view: NodeView, now: int) -> Iterator[tuple[str, str, Event]]:
    """Yield what the node could do now: its kind, a description, and the event that asked for it."""
    free = _free_resources(view)
    for task_id, (task, arrival) in view.unfinished.items():
        if (
            task_id not in view.started
            and all(map(view.has, task.args))
            and free.fits(task.resources)
        ):
            what = f"start task {task_id!r}, although its arguments were ready and its resources were free"
            yield "task" if all(map(view.has, task.nested)) else "nested", what, arrival
    for number, event in view.requests.items():
        request = event.what
        if number in view.replies or isinstance(request, p.Serve):
            continue
        count = sum(_is_ready(view, object_id, event) for object_id in request.objects)
        names = quoted(request.objects)
        if isinstance(request, p.Get):
            if count == len(request.objects):
                yield "task", f"reply to the get of {names}, although all objects were ready", event
        elif count >= request.num_returns:
            yield (
                "wait",
                f"reply to the wait for {names}, although enough objects were ready",
                event,
            )
        elif request.timeout is not None and now >= event.time + request.timeout:
            yield "wait", f"reply to the wait for {names}, although its timeout had passed", event


def prompt(kind: str) -> Judge:
    """Return a judge that requires a node to do work of this kind within ``PROMPT``."""

    def judge(run: Run) -> Verdict:
        since: dict[tuple[str, int], int] = {}
        previous = None
        for view, event in node_steps(run):
            # The view has not changed since the previous event, so it is judged as of that event.
            # Pending work is also checked within an instant: if its resources are taken, its wait starts again.
            if previous and previous.node == event.node and (since or previous.time < event.time):
                due = {(what, e.id): None for k, what, e in _due(view, previous.time) if k == kind}
                since = {key: since.get(key, previous.time) for key in due}
                for (what, asked), time in since.items():
                    if event.time - time > PROMPT:
                        reason = f"For more than 20 ms, {event.node} did not {what}."
                        request = run.trace.by_id()[asked].what
                        is_task = what.startswith("start")
                        shown = _arrivals(view, request.task.args if is_task else request.objects)
                        if is_task and (blocked := _blocked(view)):
                            shown += [
                                e.id
                                for n, e in view.requests.items()
                                if n not in view.replies and getattr(e.what, "task", "") in blocked
                            ][-3:]
                            reason += (
                                f" The CPUs of blocked tasks ({quoted(blocked)}) count as free."
                            )
                        return never(reason, *sorted(shown), asked)
            previous = event
        return kept()

    return judge


TASK_FAILED = Situation("a task raised an exception", sent(p.Done, lambda done: bool(done.error)))
TASK_BLOCKED = Situation("a task blocked in get", sent(p.Get, lambda get: bool(get.task)))
TASK_CANCELED = Situation("a task on a node was canceled", sent(p.CancelTask))
WAIT_RETURNED = Situation("a wait returned", sent(p.Waited))
