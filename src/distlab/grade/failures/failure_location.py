"""Location of a failure: the decisive line of the student's code; for a liveness failure, each node's last step.

A safety failure has a line that did something wrong. A liveness failure has none, since something did not happen: so
the report shows the last new thing that each node did.
"""

from __future__ import annotations

from collections import defaultdict

import msgspec

from distlab.check import Verdict
from distlab.core import Address
from distlab.core.errors import EnvironmentFault
from distlab.grade.lab import Run
from distlab.grade.reports.result import Frame, Problem, State
from distlab.grade.runs.blame import written_method
from distlab.grade.runs.perform import Performance, definition, frame_at
from distlab.grade.solution import Solution
from distlab.sim.simulation import Calls
from distlab.trace import Event, Kind
from distlab.trace.labels import event_words, plain

MOST_NODES = 6
"""Most nodes whose last step is shown: those that stopped last."""

ROUNDS = 8
"""Events examined to find the cycle of a program that never comes to rest: it is seldom longer."""


def decisive_line(
    performance: Performance, verdict: Verdict, solution: Solution | None = None
) -> tuple[Frame, ...]:
    """The student's line that caused the failure: a call with an effect, or the definition of a handler."""
    return decisive_event(performance, verdict, solution)[1]


def decisive_event(
    performance: Performance, verdict: Verdict, solution: Solution | None = None
) -> tuple[int, tuple[Frame, ...]]:
    """The id of the event that caused the failure, and the student's calls behind it; ``(0, ())`` if there is none.

    The first of these that exists:

    1. the handler of the last event in the evidence, if it did nothing;
    2. the last effect in the evidence;
    3. if a client only reports an answer: the call that first sent that answer;
    4. the last event in the evidence, or its nearest cause.
    """
    run = performance.run
    if run is None or not verdict.events or verdict.is_absence:
        return 0, ()
    events = run.trace.by_id()
    named = [events[number] for number in reversed(verdict.events) if number in events]
    if solution is not None and named and named[0].id not in {e.cause for e in run.trace.events}:
        idle = _handler_of(run, named[0], solution)
        if idle:
            return named[0].id, idle
    looks = [
        *(e for e in named if e.kind in _EFFECTS),
        *_said_to_the_client(run, verdict.events[-1]),
    ]
    for event in (*looks, *reversed(run.trace.story(verdict.events[-1]))):
        if calls := _calls_of(performance, event):
            return event.id, tuple(frame_at(*call) for call in calls)
    return 0, ()


def _handler_of(run: Run, event: Event, solution: Solution) -> tuple[Frame, ...]:
    """The student's handler of the event, if it is an event with a handler."""
    taken = event.what[-1] if event.kind == Kind.CALL else event.what
    taken = taken[0] if event.kind == Kind.JOB_END else taken
    member = run.cluster.members.get(Address(event.node))
    if event.kind not in _TAKEN or member is None:
        return ()
    name, _ = member.program.handlers.get(type(taken), ("", 0))
    found = written_method(member.program, name, solution)
    return () if found is None else definition(found[1], solution)


_TAKEN = frozenset((Kind.CALL, Kind.DELIVER, Kind.TIMER, Kind.JOB_END))


_EFFECTS = frozenset((Kind.SEND, Kind.JOB, Kind.WRITE, Kind.SYNC, Kind.SYNCED, Kind.STORE))


def _said_to_the_client(run: Run, decisive: int) -> list[Event]:
    """The sends of other nodes that caused an operation's outcome, nearest first, without those that only forward.

    Empty if they answer another call: then the client's mistake is to accept that answer.
    """
    story = run.trace.story(decisive)
    if not story or story[-1].kind != Kind.RETURN:
        return []
    end, begin = story[-1], story[0]
    if begin.kind != Kind.CALL or begin.what[0] != end.what[0]:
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
    """The student's calls that caused the event."""
    return performance.calls.get(event.cause if event.kind == Kind.SYNCED else event.id, ())


def shown_by(performance: Performance, verdict: Verdict) -> tuple[int, ...]:
    """Events that the diagram must show: the verdict's evidence; where it blames none, also each node's last step."""
    if performance.run is None or not _blames_none(verdict):
        return verdict.events
    news = (event.id for event in last_news(performance.run) if event.id not in verdict.events)
    return (*news, *verdict.events)  # the last one is marked


def troubled_by(performance: Performance) -> tuple[int, ...]:
    """Events that the diagram of a crash must show: the last one, or the cycle of a program that never rests."""
    problem = performance.problem
    if problem is not None and problem.event:
        return (problem.event,)
    return tuple(event.id for event in _circle(performance))


def located(performance: Performance) -> Problem | None:
    """The run's problem; for a program that never rests, with the student's lines of the cycle."""
    lines = [
        calls[-1] for event in _circle(performance) if (calls := _calls_of(performance, event))
    ]
    frames = tuple(frame_at(*line) for line in dict.fromkeys(lines))
    problem = performance.problem
    return msgspec.structs.replace(problem, frames=frames) if problem and frames else problem


def _circle(performance: Performance) -> list[Event]:
    """The last events of a program that never rests, each one caused by the one before."""
    problem, run = performance.problem, performance.run
    if run is None or problem is None or problem.state is not State.STUCK or problem.frames:
        return []
    last = next(
        (e for e in reversed(run.trace.events) if e.kind in (Kind.DELIVER, Kind.TIMER)), None
    )
    return run.trace.story(last.id)[-ROUNDS:] if last is not None else []


def standing(performance: Performance, verdict: Verdict) -> tuple[str, ...]:
    """Where the verdict blames no event: the last new step of each node, in words."""
    if performance.run is None or not _blames_none(verdict):
        return ()
    return tuple(
        f"{event.node}, at {event.time // 1000} ms: {event_words(event)}"
        for event in sorted(last_news(performance.run), key=lambda event: event.node)
    )


def stopped_before(run: Run) -> str:
    """The node that a fault of its surroundings has ended for good, and which: ``broker: DamagedFile: ...``."""
    ended: dict[str, str] = {}
    faults = {fault.__name__ for fault in EnvironmentFault.__subclasses__()}
    for event in run.trace.of(Kind.START, Kind.STOP):
        ended.pop(event.node, None)
        if event.kind == Kind.STOP and event.what.partition(":")[0] in faults:
            ended[event.node] = f"{event.node} stopped itself: {event.what}"
    return next(iter(ended.values()), "")


def _blames_none(verdict: Verdict) -> bool:
    """Whether something did not happen, or is wrong in the end, and nobody knows since when."""
    return verdict.is_absence or not verdict.events


def last_news(run: Run) -> list[Event]:
    """The last event of each node that it had not repeated from before, in order of time."""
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
    """(message, field) that is another in most messages on a link: a number or a time, and no news."""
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
"""Messages on a link from which on it can be said what counts them."""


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
