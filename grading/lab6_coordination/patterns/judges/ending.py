"""Judges of part E4. They read the pod's first life: a plan that heals starts it again, and that is another pod."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept, never
from distlab.core import Fail, Ok
from distlab.grade.lab import Run, Situation
from distlab.grade.unit_tests import MOMENT
from distlab.grade.uptime import end_of
from distlab.trace import Event, Kind
from grading.lab6_coordination.patterns.facts import config, noted, operations
from grading.lab6_coordination.service.facts import ms
from labs.lab6_coordination import pod as p

NEVER = Event(1 << 60, 1 << 60, "pod", 0, "", 0, "", None)
"""Stands for an event that did not happen: later than all others."""


def _first(run: Run, kind: type, **fields: object) -> Event:
    return next((e for e in noted(run, kind, **fields) if not e.incarnation), NEVER)


def _became(run: Run, name: str, state: str) -> Event:
    return _first(run, p.Container, name=name, state=state)


def _asked(run: Run, kind: type) -> list[tuple[int, Event, Event]]:
    return [
        (n, call, end or NEVER) for n, call, end in operations(run, kind) if not call.incarnation
    ]


def _exit(run: Run) -> Event:
    return next(run.trace.of(Kind.STOP), NEVER)


def _ids(*events: Event) -> list[int]:
    return [event.id for event in events if event is not NEVER]


def _is_late(run: Run, event: Event, due: int) -> bool:
    return min(event.time, end_of(run, ("pod", 0))) > due


def closed(run: Run) -> Verdict:
    signal, app = _first(run, p.Sigterm), _became(run, "app", p.RUNNING)
    for _, _, end in _asked(run, p.IsReady):
        if end.what == Ok(True) and (end.id < app.id or end.time > signal.time + MOMENT):
            text = "before its app runs" if end.id < app.id else "after SIGTERM"
            return broken(f"the pod says that it is ready {text}", *_ids(*sorted((signal, end))))
    for task in noted(run, p.Task, state=p.RUNNING):
        if not task.incarnation and task.time > signal.time + MOMENT:
            return broken("the app begins a request after SIGTERM", signal.id, task.id)
    return kept()


def accounted(run: Run) -> Verdict:
    for ticket, call, end in _asked(run, p.Serve):
        steps = [e for e in noted(run, p.Task, ticket=ticket) if e.id < end.id]
        last = steps[-1] if steps else call
        state = last.what.state if steps else "not begun"
        if end is NEVER and steps and _exit(run) is not NEVER:
            how = "is killed" if _exit(run).what == p.KILLED else "ends"
            text = f"the pod {how}, and a request that it has begun has no answer"
            return never(text, call.id, last.id, _exit(run).id)
        if state != p.RUNNING and _is_late(run, end, last.time + MOMENT):
            text = f"a request is {state.lower()}, and has no answer"
            return never(text, call.id, last.id, expected=f"by {ms(last.time + MOMENT)}")
        wanted: type = Ok if state == p.FINISHED else Fail
        is_run_later = len(steps) < len(noted(run, p.Task, ticket=ticket))
        if end is not NEVER and (
            is_run_later or state == p.RUNNING or not isinstance(end.what, wanted)
        ):
            text = f"a request is answered with {type(end.what).__name__}, and is {state.lower()}"
            return broken(
                text + ", to be run later" * (is_run_later and not steps), call.id, last.id, end.id
            )
    return kept()


def sidecar_outlives(run: Run) -> Verdict:
    app, gone = _became(run, "app", p.RUNNING), _became(run, "app", p.EXITED)
    if app is NEVER:
        return kept()
    if app.id < _became(run, "sidecar", p.RUNNING).id:
        return broken("the app starts before its sidecar runs: its first lines are lost", app.id)
    if (stop := _became(run, "sidecar", p.STOPPING)).id < gone.id:
        return broken("the sidecar is stopped before the app has exited", app.id, stop.id)
    if _exit(run).id < _became(run, "sidecar", p.EXITED).id:
        return broken("the pod ends before its sidecar has shipped the log", app.id, _exit(run).id)
    return kept()


def exits(run: Run) -> Verdict:
    signal, end, pod = _first(run, p.Sigterm), _exit(run), config(run, "pod")
    if end.id < signal.id:
        return broken("the pod ends without a signal", end.id)
    if end.what == p.KILLED:
        text = "the pod has not ended within its grace period, and is killed"
        return never(text, signal.id, end.id, expected=f"an end before {ms(end.time)}")
    tasks = [event.time for event in noted(run, p.Task) if not event.incarnation]
    idle = max(signal.time, pod.sidecar_start + MOMENT, *tasks)
    if _is_late(run, end, due := idle + pod.app_stop + pod.sidecar_stop + 3 * MOMENT):
        text = f"the pod has no request from {ms(idle)} on, and does not end"
        return never(text, signal.id, expected=f"by {ms(due)}")
    return kept()


def serves(run: Run) -> Verdict:
    signal, pod = _first(run, p.Sigterm), config(run, "pod")
    up = pod.sidecar_start + 2 * MOMENT
    last_call = signal.time + pod.grace - pod.app_stop - pod.sidecar_stop - 4 * MOMENT
    for _, call, end in _asked(run, p.IsReady):
        if _is_late(run, end, call.time + MOMENT):
            return never("IsReady has no answer", call.id, expected=f"by {ms(call.time + MOMENT)}")
        owed = (Ok(True),) if up < call.time < signal.time - MOMENT else (Ok(True), Ok(False))
        if end is not NEVER and end.what not in owed:
            return broken(
                "IsReady has the wrong answer", call.id, end.id, expected=owed, got=end.what
            )
    for ticket, call, end in _asked(run, p.Serve):
        began = _first(run, p.Task, ticket=ticket, state=p.RUNNING)
        if began is NEVER and up < call.time < signal.time - MOMENT:
            return broken("a request comes before the signal, and is not begun", *_ids(call, end))
        aborted = _first(run, p.Task, ticket=ticket, state=p.ABORTED)
        if aborted is not NEVER and (done := began.time + call.what.takes) <= last_call:
            text = f"a request is aborted that would have been done in time, at {ms(done)}"
            return broken(text, began.id, aborted.id)
    return kept()


BUSY_AT_SIGNAL = Situation(
    "a request was finished after the signal",
    lambda run: any(e.id > _first(run, p.Sigterm).id for e in noted(run, p.Task, state=p.FINISHED)),
)
