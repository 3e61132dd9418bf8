"""Locates a failure in the student's code.

For a safety violation, the report shows the line that performed the wrong action. A liveness violation has no
such line, because the problem is that something did not happen. The report then shows each node's last step that
was not a repetition of an earlier one.
"""

from __future__ import annotations

from collections import defaultdict

import msgspec

from distlab.check import Verdict
from distlab.core import Address
from distlab.core.errors import EnvironmentFault
from distlab.grade.lab import Run
from distlab.grade.runs.blame import written_method
from distlab.grade.runs.perform import Performance, definition, frame_at
from distlab.grade.solution import Solution
from distlab.grader.failures.story_events import handler_of, marked_event
from distlab.grader.reports.result import Frame, Problem, State
from distlab.sim.timeline import Calls
from distlab.trace import Event, Kind
from distlab.trace.labels import event_words, plain

MOST_NODES = 6
"""The maximum number of nodes whose last step is shown. The nodes that made progress most recently are chosen."""

ROUNDS = 8
"""The number of events that are examined to find the cycle of a livelock. The cycle is seldom longer."""


def decisive_line(
    performance: Performance, verdict: Verdict, solution: Solution | None = None
) -> tuple[Frame, ...]:
    """Return the student's line that caused the failure: a call with an effect, or the definition of a handler."""
    return decisive_event(performance, verdict, solution)[1]


def earlier_step(performance: Performance, verdict: Verdict, solution: Solution | None) -> int:
    """Return the event that began the step of :func:`decisive_line`, or 0 if a story marks that step as decisive."""
    number = decisive_event(performance, verdict, solution)[0]
    if performance.run is None or not number:
        return 0
    events = performance.run.trace.by_id()
    marked = marked_event([events[each] for each in verdict.events if each in events], events)
    step = handler_of(events[number], events).id
    return 0 if marked and handler_of(marked, events).id == step else step


def decisive_event(
    performance: Performance, verdict: Verdict, solution: Solution | None = None
) -> tuple[int, tuple[Frame, ...]]:
    """Return the ID of the event that caused the failure and the student's frames for it, or ``(0, ())``.

    The first of these that exists is chosen:

    1. the handler of the last event in the evidence, if that handler had no effects or the event is the only evidence;
    2. the last effect in the evidence;
    3. the call that first sent a reply, if a client merely reports that reply;
    4. the last event in the evidence, or its nearest cause.
    """
    run = performance.run
    if run is None or not verdict.events or verdict.is_absence:
        return 0, ()
    events = run.trace.by_id()
    named = [events[number] for number in reversed(verdict.events) if number in events]
    if solution is not None and named:
        last = named[0]
        is_idle = last.id not in {event.cause for event in run.trace.events}
        if (is_idle or len(named) == 1) and (handler := _handler_of(run, last, solution)):
            return last.id, handler
    looks = [
        *(e for e in named if e.kind in _EFFECTS),
        *_said_to_the_client(run, verdict.events[-1]),
    ]
    for event in (*looks, *reversed(run.trace.story(verdict.events[-1]))):
        if calls := _calls_of(performance, event):
            return event.id, tuple(frame_at(*call) for call in calls)
    return 0, ()


def _handler_of(run: Run, event: Event, solution: Solution) -> tuple[Frame, ...]:
    """Return the definition of the student's handler for the event, or () if there is none."""
    if not (name := run.handler_name(event)):
        return ()
    found = written_method(run.cluster.members[Address(event.node)].program, name, solution)
    return () if found is None else definition(found[1], solution)


_EFFECTS = frozenset((Kind.SEND, Kind.JOB, Kind.WRITE, Kind.SYNC, Kind.SYNCED, Kind.STORE))


def _said_to_the_client(run: Run, decisive: int) -> list[Event]:
    """Return the sends by other nodes that caused an operation's outcome, latest first, omitting mere forwards.

    Return [] if they are replies to a different call, because the bug is then that the client accepted such a
    reply.
    """
    story = run.trace.story(decisive)
    if not story or story[-1].kind != Kind.RETURN:
        return []
    end, begin = story[-1], story[0]
    if begin.kind != Kind.CALL or begin.ticket != end.ticket:
        return []
    return [
        event
        for place, event in reversed(list(enumerate(story)))
        if event.kind == Kind.SEND
        and event.node != end.node
        and not any(
            e.kind == Kind.DELIVER and e.node == event.node and e.what == event.what
            for e in story[:place]
        )
    ]


def _calls_of(performance: Performance, event: Event) -> Calls:
    """Return the student's stack frames that caused the event."""
    return performance.calls.get(event.cause if event.kind == Kind.SYNCED else event.id, ())


def shown_by(performance: Performance, verdict: Verdict) -> tuple[int, ...]:
    """Return the events for the diagram: the evidence, plus each node's last step if no event is responsible."""
    if performance.run is None or not _blames_none(verdict):
        return verdict.events
    news = (event.id for event in last_news(performance.run) if event.id not in verdict.events)
    return (*news, *verdict.events)  # the diagram highlights the last event


def troubled_by(performance: Performance) -> tuple[int, ...]:
    """Return the events for the diagram of a crash: the event that raised, or the cycle of a livelock."""
    problem = performance.problem
    if performance.cycle:
        return performance.cycle
    if problem is not None and problem.event:
        return (problem.event,)
    return tuple(event.id for event in _circle(performance))


def located(performance: Performance) -> Problem | None:
    """Return the run's problem. For a livelock, add the student's lines that form the cycle."""
    lines = [
        calls[-1] for event in _circle(performance) if (calls := _calls_of(performance, event))
    ]
    frames = tuple(frame_at(*line) for line in dict.fromkeys(lines))
    problem = performance.problem
    return msgspec.structs.replace(problem, frames=frames) if problem and frames else problem


def _circle(performance: Performance) -> list[Event]:
    """Return the last events of a livelocked run. Each of them is caused by the previous one."""
    problem, run = performance.problem, performance.run
    if run is None or problem is None or problem.state is not State.STUCK or problem.frames:
        return []
    steps = (e.id for e in reversed(run.trace.events) if e.kind in (Kind.DELIVER, Kind.TIMER))
    last = max(performance.cycle, default=0) or next(steps, 0)
    return run.trace.story(last)[-ROUNDS:]


def standing(performance: Performance, verdict: Verdict) -> tuple[str, ...]:
    """If no event is responsible for the failure, describe each node's last step that was not a repetition."""
    if performance.run is None or not _blames_none(verdict):
        return ()
    return tuple(
        f"{event.node}, at {event.time // 1000} ms: {event_words(event)}"
        for event in sorted(last_news(performance.run), key=lambda event: event.node)
    )


def stopped_before(run: Run) -> str:
    """Describe a node that stopped on an environment fault, such as ``DamagedFile``, and never restarted."""
    ended: dict[str, str] = {}
    faults = {fault.__name__ for fault in EnvironmentFault.__subclasses__()}
    for event in run.trace.of(Kind.START, Kind.STOP):
        ended.pop(event.node, None)
        if event.kind == Kind.STOP and event.what.partition(":")[0] in faults:
            ended[event.node] = f"{event.node} stopped itself: {event.what}"
    return next(iter(ended.values()), "")


def _blames_none(verdict: Verdict) -> bool:
    """Return whether no event is responsible, because something never happened or only the final state is wrong."""
    return verdict.is_absence or not verdict.events


def last_news(run: Run) -> list[Event]:
    """Return each node's last event that does not repeat one of its earlier events, in time order."""
    news: dict[str, Event] = {}
    known: set[tuple[str, str, str, str]] = set()
    counters = _counters(run)
    for event in run.trace.of(*_TELLING):
        what = plain(event.what)
        if isinstance(event.what, msgspec.Struct):
            told = {
                name: value
                for name, value in what.items()
                if (type(event.what), name) not in counters
            }
            what = (type(event.what).__name__, told)
        said = (event.node, event.kind, event.peer, repr(what))
        if event.node and said not in known:
            known.add(said)
            news[event.node] = event
    return sorted(news.values(), key=lambda event: event.id)[-MOST_NODES:]


def _counters(run: Run) -> set[tuple[type, str]]:
    """Return the (message type, field) pairs that look like counters or timestamps, because they keep changing."""
    links: dict[tuple[str, str, type], list[msgspec.Struct]] = defaultdict(list)
    for event in run.trace.of(Kind.SEND):
        if isinstance(event.what, msgspec.Struct):
            links[event.node, event.peer, type(event.what)].append(event.what)
    return {
        (message, name)
        for (_, _, message), sent in links.items()
        if len(sent) >= MANY
        for name in sent[0].__struct_fields__
        if 2 * len({repr(getattr(each, name)) for each in sent}) > len(sent)
    }


MANY = 8
"""The minimum number of messages on a link that is needed to recognize a field as a counter."""


_TELLING = (
    Kind.SEND,
    Kind.DELIVER,
    Kind.JOB,
    Kind.JOB_END,
    Kind.STORE,
    Kind.CALL,
    Kind.RETURN,
    Kind.CRASH,
    Kind.STOP,
)
