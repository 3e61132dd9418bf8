"""What the source's and the sink's tasks report to the command."""

from __future__ import annotations

from msgspec import Struct

from distlab.streams.event_time import as_datetime
from grading.lab5_streaming.own_job.reading.logs import LogSplit
from grading.lab5_streaming.own_job.source import FileSource


class SourceView(Struct, frozen=True):
    records: int
    share: float
    """The part of the input that has been read."""
    has_ended: bool
    restored: int
    """The checkpoint from which the task started, or 0."""
    notes: tuple[str, ...] = ()
    """Lines for the summary."""
    why_late: str = ""
    """A line that names the record which the most later records were behind."""


class SinkView(Struct, frozen=True):
    sizes: dict[str, int]
    lines: dict[str, int]
    checkpoint: int
    watermark: int
    is_done: bool


def view_of_source(source: FileSource, is_over: bool, restored: int) -> SourceView:
    splits = source.input.splits
    amounts = [split.progress() for split in splits]
    share = sum(read for read, _ in amounts) / max(1, sum(size for _, size in amounts))
    notes = tuple(split.note for split in splits if isinstance(split, LogSplit) and split.note)
    leader = source.state.worst_leader
    why_late = ""
    if leader.behind and leader.line:
        why_late = (
            f"{source.place(leader.split, leader.line)} has the time {as_datetime(leader.time):%Y-%m-%d %H:%M:%S}, "
            f"and {leader.behind:,} of the records after it are more than max_delay older"
        )
    return SourceView(source.state.count, min(share, 1), is_over, restored, notes, why_late)
