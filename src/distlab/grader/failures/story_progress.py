"""Finds what is stuck at the end of a run that makes no progress.

The nodes ``trusted`` run provided code, so it is correct when they ignore a message, such as a poll for news.
"""

from __future__ import annotations

from collections.abc import Container, Sequence

from distlab.grade.lab import Run
from distlab.grade.narrator import first_of_each
from distlab.grade.runs.stuck import unanswered
from distlab.trace import Event, Kind
from distlab.trace.labels import milliseconds
from distlab.trace.phrases import counted, summarized

MOST_WAITING = 4
MOST_OPERATIONS = 2
OFTEN = 5


def repetition(steps: Sequence[Event]) -> str:
    """Return a remark for the caption of one of these similar steps, if there are many."""
    if len(steps) < OFTEN:
        return ""
    first, last = milliseconds(steps[0].time), milliseconds(steps[-1].time)
    return f" [{len(steps)} similar steps, {first} to {last} ms]"


def last_exchanges(run: Run, trusted: Container[str]) -> list[Event]:
    """Return the last delivery of each message class near the end of the run, which shows who ignores what."""
    late = [
        e for e in run.trace.of(Kind.DELIVER) if e.time > run.time * 0.8 and e.node not in trusted
    ]
    return first_of_each(reversed(late), lambda event: type(event.what).__name__)[:MOST_WAITING]


def stuck(run: Run, trusted: Container[str], cited: Container[int]) -> list[str]:
    """Describe the unfinished operations, with the cited ones first, and the requests that get no reply."""
    finished = {event.ticket for event in run.trace.of(Kind.RETURN)}
    calls = [call for call in run.trace.of(Kind.CALL) if call.ticket not in finished]
    calls.sort(key=lambda call: call.id not in cited)
    sentences = [
        f"{call.node} has been waiting since {milliseconds(call.time)} ms for {summarized(call.operation)} to finish."
        for call in calls[:MOST_OPERATIONS]
    ]
    if others := calls[MOST_OPERATIONS:]:
        sentences[-1] += f" {counted(len(others), 'other operation')} did not finish either."
    return [*sentences, *unanswered(run.trace.of(Kind.SEND), run.time, trusted)][:MOST_WAITING]
