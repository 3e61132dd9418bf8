"""The operator that reads all of a job's inputs, in rounds."""

from __future__ import annotations

import importlib
import io
from dataclasses import dataclass, field, replace
from itertools import islice
from pathlib import Path
from typing import Any

import msgspec
from msgspec import Struct

from distlab.core import MS, Address
from distlab.jobs import InputFile, UnusableJob
from distlab.jobs.output import BAD
from distlab.streams.bad_lines import BadLine
from distlab.streams.encoding import json_line
from distlab.streams.event_time import NO_TIME
from distlab.streams.graph import Push
from distlab.streams.lines import START, Position
from distlab.streams.plan import Source
from grading.lab5_streaming.own_job.chain import Chain
from grading.lab5_streaming.own_job.context import JobContext, job_context
from grading.lab5_streaming.own_job.pacing import ROUND_SECONDS, Pacer, clock_for, most_events
from grading.lab5_streaming.own_job.reading.files import FileSplit
from grading.lab5_streaming.own_job.reading.logs import LogMemory, LogSplit
from grading.lab5_streaming.own_job.reading.merged import MergedInput, Split
from grading.lab5_streaming.own_job.rounds import Round
from labs.lab5_streaming.eventtime import MIN_TIME
from labs.lab5_streaming.operators import Context, Operator

_NEVER_IDLE = 10**17
_WAIT_FOR_LINES = 100 * MS
_MAX_SAVED_TEXT = 100_000
_EVENTS_PER_LOOK_AT_CLOCK = 16
_ROUND_BYTES = 4 << 20


class Leader(Struct, array_like=True):
    """The record that last raised the watermark, with the number of later records that were behind it."""

    behind: int = 0
    time: int = 0
    split: int = 0
    line: int = 0


class SourceState(Struct, array_like=True):
    """The source's snapshot. Those of earlier releases end after ``has_ended``."""

    count: int = 0
    """The number of records that the job has read, including those before a restart."""
    latest: int = MIN_TIME
    positions: list[Position] = []
    has_ended: bool = False
    is_waiting: bool = False
    """Whether a followed input had nothing more."""
    logs: dict[int, LogMemory] | None = None
    """The memory of each split that is a log. Earlier releases did not store whether a file was followed."""
    leader: Leader = msgspec.field(default_factory=Leader)
    worst_leader: Leader = msgspec.field(default_factory=Leader)


@dataclass
class FileSource(Operator):
    state: SourceState = field(default_factory=SourceState)
    paces: dict[Address, int] = field(default_factory=dict)
    """The most events that each task with state can handle in one round."""

    def open(self, context: Context) -> None:
        job = job_context(context)
        self._settings = job.settings
        self._max_delay = job.graph.max_delay
        self._chain = Chain(job)
        self._chain.origin = self._origin
        self._clock = clock_for(job.settings)
        self._pacer = Pacer(most_events(job.settings))
        self._split = 0
        self.paces = dict.fromkeys(job.task.config.paced_by, 1)
        job.watch(1, self._max_delay, _NEVER_IDLE)

    def restore(self, context: Context, kept: Any) -> None:
        state = self.state = msgspec.convert(kept or [], SourceState)
        if state.logs is None:
            may_be_log = len(state.positions) == 1 and not state.has_ended
            state.logs = {0: LogMemory()} if may_be_log else {}
        job = job_context(context)
        splits: list[Split] = []
        self._pushes: list[Push] = []
        for source, push in zip(job.graph.sources, self._chain.pushes, strict=True):
            for name in self._settings.files.get(source.name, ()):
                splits.append(self._file_split(job, source, name, len(splits)))
            for name in self._settings.partitions.get(source.name, ()):
                # No grading needs the client of lab 2's cluster.
                module = importlib.import_module(f"{__package__}.reading.partitions")
                splits.append(module.PartitionSplit(source, name, self._follows))
            self._pushes += [push] * (len(splits) - len(self._pushes))
        positions = state.positions or [START] * len(splits)
        if len(positions) != len(splits):
            raise UnusableJob(
                "a topic no longer has the partitions that the job has read: start again with a new output directory"
            )
        self.input = MergedInput(splits, positions, self._clock)
        self._raise_watermark(state.latest)
        if state.has_ended:
            self._refuse_growth()

    @property
    def _follows(self) -> bool:
        return self._settings.follow and not self.state.has_ended

    def _file_split(self, context: JobContext, source: Source, name: str, index: int) -> Split:
        if self._settings.seed is not None:
            return FileSplit(source, name, lambda name: io.BytesIO(context.store.get(name)))
        logs = self.state.logs
        assert logs is not None
        if self._settings.may_rotate or index in logs:
            return LogSplit(source, name, self._follows, logs.setdefault(index, LogMemory()))
        size = Path(name).stat().st_size
        return FileSplit(source, name, lambda name: InputFile(Path(name)), size)

    def _refuse_growth(self) -> None:
        """A topic may grow, because a job reads only what it had at the start."""
        for index, split in enumerate(self.input.splits):
            if isinstance(split, FileSplit):
                has_grown = any(split.runs(self.input.positions[index], index))
                split.close()
                if has_grown:
                    raise UnusableJob(
                        f"{split.name} has grown since the job reached its end and closed all windows. "
                        "Start again with a new output directory; FOLLOW=1 keeps a job open"
                    )

    def snapshot(self, context: Context) -> Any:
        self.state.positions = self.input.positions
        return self.state

    def poll(self, context: Context) -> int | None:
        state = self.state
        began = self._clock()
        limit = min([self._pacer.events, *self.paces.values()])
        try:
            events = self._read(limit, began)
        except UnusableJob as error:  # the command recognizes a task's error by its class's name
            raise UnusableJob(str(error)) from None
        seconds = self._clock() - began
        state.has_ended = self.input.has_ended
        if events or state.has_ended:
            size = self._chain.end_round(Round(events, self._chain.watermark, state.has_ended))
            # The size of records that are pickled together is known only now.
            self._pacer.update(events, max(seconds, ROUND_SECONDS * size / _ROUND_BYTES))
        if state.latest > MIN_TIME:
            # Even without new records, because a periodic watermark may have been unsent at the restored checkpoint.
            job_context(context).seen(0, (state.latest,))
        if state.has_ended:
            return None
        return _WAIT_FOR_LINES if state.is_waiting else self._settings.pace

    def _read(self, limit: int, began: float) -> int:
        """Push up to ``limit`` events, and return their number."""
        state, chain, pushes = self.state, self._chain, self._pushes
        state.is_waiting = False
        events = 0
        for event in islice(self.input, limit):
            if event is None:
                state.is_waiting = True
                break
            events += 1
            time, self._split, position, record = event
            if type(record) is BadLine:
                chain.write(BAD, json_line(replace(record, text=record.text[:_MAX_SAVED_TEXT])))
                continue
            state.count += 1
            if time > state.latest and time != NO_TIME:
                self._raise_watermark(time)
                state.leader = Leader(0, time, self._split, position[0])
            elif time <= chain.watermark and time != NO_TIME:
                state.leader.behind += 1
                if state.leader.behind > state.worst_leader.behind:
                    state.worst_leader = state.leader
            chain.time = time
            pushes[self._split](None, record)
            if chain.room <= 0:
                break
            if not events % _EVENTS_PER_LOOK_AT_CLOCK and self._clock() > began + 2 * ROUND_SECONDS:
                break
        return events

    def _raise_watermark(self, latest: int) -> None:
        self.state.latest = latest
        self._chain.watermark = max(MIN_TIME, latest - self._max_delay - 1)

    def place(self, split: int, line: int) -> str:
        return f"{self.input.splits[split].name}, line {line}"

    def _origin(self) -> list[str]:
        return [f"from: {self.place(self._split, self.input.positions[self._split][0])}"]
