"""Minimal runs of correct programs that the lab 5 judges must not reject."""

from __future__ import annotations

from typing import Any

import pytest

from distlab.grade.lab import Run
from distlab.trace import Event
from grading.lab5_streaming.checkpoints.facts import broadcasts
from grading.lab5_streaming.checkpoints.judges import coordinator
from grading.lab5_streaming.event_time.judges import watermarks, windows
from labs.lab5_streaming.checkpoints import Abort, Trigger
from labs.lab5_streaming.hosting import TaskBase
from labs.lab5_streaming.stream import Channel, Element, EndOfInput
from tests.labs.acquittal import assert_acquitted


def slowest_active_partition(source: Any, now: int) -> int:
    """A limit that forgets the watermarks that were correct while only some partitions had timed out."""
    pairs = zip(source._marks, source._last_read_at, strict=True)
    active = [mark for mark, read_at in pairs if now - read_at < source._idle_after]
    return min(active, default=max(source._marks))


ALL_AT_ONCE = (watermarks.Source, "highest", slowest_active_partition)
NEVER_WAITS = (watermarks, "_has_waited", lambda *_: False)
ALWAYS_OPEN = (windows, "_was_open", lambda *_: True)

ACQUITTED = (
    # One check finds two partitions idle, and the watermark advances between marking the first and the second.
    ("silent-at-one-look", ALL_AT_ONCE),
    # An idle status waits for the first credit, and is out of date by the time it is sent.
    ("idle-before-the-first-credit", NEVER_WAITS),
    # A watermark and an element that is late for it are queued together, and are sent in that order.
    ("fired-before-the-first-credit", ALWAYS_OPEN),
)


@pytest.mark.parametrize(("name", "excuse"), ACQUITTED, ids=[row[0] for row in ACQUITTED])
@pytest.mark.parametrize("whose", ["reference", "alternative"])
def test_a_correct_program_is_not_rejected(
    monkeypatch: pytest.MonkeyPatch, name: str, excuse: Any, whose: str
) -> None:
    assert_acquitted(monkeypatch, name, "lab5", "B1", whose, "ST-S4", excuse)


handle = TaskBase.handle


def handle_each_end(task: TaskBase, channel: Channel, element: Element) -> None:
    """Handle every end of input, including repeated ones."""
    is_again = isinstance(element, EndOfInput) and task.is_over
    handle(task, channel, element)
    if is_again and len(task.ended) == len(task.inputs):
        task.finish_up(task.context(channel.peer))


def test_an_end_may_come_again_after_a_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without barrier alignment, a task may finish before the last barrier while a source is still running."""
    excuse = (TaskBase, "handle", handle_each_end)
    name = "ends-when-it-is-over"
    assert_acquitted(monkeypatch, name, "lab5", "D1", "alternative", "CP-S1", excuse)


def aborts_by_number(run: Run) -> dict[int, Event]:
    """Treat an abort as applying to every checkpoint with the same number."""
    first = {event.what.checkpoint: event for event in reversed(broadcasts(run, Abort))}
    begun = broadcasts(run, Trigger)
    return {e.id: first[e.what.checkpoint] for e in begun if e.what.checkpoint in first}


@pytest.mark.parametrize("promise", ["CP-S4", "CP-L1"])
@pytest.mark.parametrize("whose", ["reference", "alternative"])
def test_a_checkpoint_number_may_be_reused_if_nothing_was_stored_under_it(
    monkeypatch: pytest.MonkeyPatch, whose: str, promise: str
) -> None:
    """A checkpoint is aborted before any source learns of it, and the restarted coordinator has no record of it."""
    excuse = (coordinator, "_aborts", aborts_by_number)
    assert_acquitted(monkeypatch, "given-up-unheard-of", "lab5", "D2", whose, promise, excuse)
