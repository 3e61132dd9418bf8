"""Finds the exchange that a livelocked run repeats, and the place where it began.

The end of such a run is a flood of equal messages, which is slow to record and hides its cause. But it shows which
steps cause each other in a cycle. A report therefore ends the run after the first rounds of that cycle.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import pairwise

from msgspec.structs import replace

from distlab.grade.lab import Part, Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.trace import Event, Kind, Trace

CAUSES = frozenset((Kind.SEND, Kind.DELIVER, Kind.TIMER))
"""The frequent kinds of events that a trace needs for :func:`first_rounds`."""

_STEPS = (Kind.DELIVER, Kind.TIMER, Kind.JOB_END)
_LONGEST_CHAIN = 80
_SAMPLE = 25
"""The number of final steps that are examined, because a few of them may be ordinary heartbeats."""
_SHOWN = 4
"""The fewest steps that are shown."""


def first_rounds(trace: Trace) -> list[Event]:
    """Return the first steps of the cycle with which the trace ends, or none if it ends without a cycle."""
    events = trace.by_id()
    steps = list(trace.of(*_STEPS))
    tails = [tail for step in steps[-_SAMPLE:] if (tail := _repeating(_chain(step, events)))]
    if not tails:
        return []
    ((usual, _),) = Counter(map(_links, tails)).most_common(1)
    tail = max((each for each in tails if _links(each) == usual), key=len)
    slowest = 2 * max(later.time - earlier.time for earlier, later in pairwise(tail))
    # Correct code may repeat the same exchange a few times, or at a slower pace.
    lengths: dict[int, int] = {}
    for step in steps:
        cause = _cause(step, events)
        if cause and (_name(cause), _name(step)) in usual and step.time - cause.time <= slowest:
            length = lengths[step.id] = lengths.get(cause.id, 1) + 1
            if 2 * length >= len(tail):
                return _chain(step, events)[-length:][: max(_SHOWN, 2 * len(usual))]
    return []


def described(rounds: Sequence[Event], *, has_classes: bool) -> str:
    """Return a sentence about the cycle. The classes of an ordinary program's messages are only ours."""
    nodes = " and ".join(dict.fromkeys(step.node for step in rounds))
    names = ", ".join(dict.fromkeys(map(_name, rounds)))
    return f"The last steps shown repeat at {nodes}" + f": {names}" * has_classes + "."


def ending_after(part: Part, step: Event) -> Part:
    """Return the part with runs that end soon after this step, even if no time passes in them."""
    build = part.cluster
    assert build is not None

    def cluster(solution: Solution, scenario: Scenario) -> Stage:
        stage = build(solution, scenario)
        limit = min(stage.event_limit, 2 * step.id + 100)
        return replace(stage, until=step.time, event_limit=limit, outlasts_message_faults=False)

    return replace(part, cluster=cluster)


def _name(step: Event) -> str:
    return type(step.what[0] if step.kind == Kind.JOB_END else step.what).__name__


def _links(chain: Sequence[Event]) -> frozenset[tuple[str, str]]:
    return frozenset(pairwise(map(_name, chain)))


def _cause(step: Event, events: Mapping[int, Event]) -> Event | None:
    cause = events.get(step.cause)
    while cause is not None and cause.kind not in _STEPS:
        cause = events.get(cause.cause)
    return cause


def _chain(step: Event, events: Mapping[int, Event]) -> list[Event]:
    """Return the steps that led to this one, oldest first."""
    chain = [step]
    while len(chain) < _LONGEST_CHAIN and (cause := _cause(chain[-1], events)):
        chain.append(cause)
    return chain[::-1]


def _repeating(chain: Sequence[Event]) -> Sequence[Event]:
    """Return the longest end of the chain that has at least three equal rounds."""
    names = [*map(_name, reversed(chain))]
    longest = 0
    for period in range(1, len(names) // 3 + 1):
        unequal = (n for n in range(period, len(names)) if names[n] != names[n - period])
        if (length := next(unequal, len(names))) >= 3 * period:
            longest = max(longest, length)
    return chain[len(chain) - longest :]
