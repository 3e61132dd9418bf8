"""The operator that reads a job's input."""

from __future__ import annotations

import io
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from distlab.core import MS
from distlab.jobs import InputFile, UnusableJob
from distlab.jobs.output import BAD
from distlab.jobs.text import Blocks
from distlab.streams.encoding import json_line
from distlab.streams.lines import START
from distlab.streams.records import BadLine
from grading.lab5_streaming.own_job.chain import chain_for
from grading.lab5_streaming.own_job.reading.merged import MergedInput
from labs.lab5_streaming.eventtime import MIN_TIME
from labs.lab5_streaming.operators import Operator

_NEVER_IDLE = 10**17
_WAIT_FOR_LINES = 100 * MS
_MAX_SAVED_TEXT = 100_000


@dataclass
class FileSource(Operator):
    count: int = 0
    """The number of records that the job has read, including those before a restart."""
    latest: int = MIN_TIME

    def open(self, context: Any) -> None:
        self._settings = context.task.config.settings
        self._source = context.task.job_stream.source
        self._store = context.store
        self._chain = chain_for(context)
        self._chain.origin = self._origin
        self._file = 0
        context.watch(1, self._source.max_delay, _NEVER_IDLE)

    def restore(self, context: Any, kept: Any) -> None:
        files = self._settings.files
        self.count, self.latest, positions, had_ended = kept or (
            0,
            MIN_TIME,
            [START] * len(files),
            False,
        )
        follow = self._settings.follow and not had_ended
        self.input = MergedInput(self._source, files, self._open_file, positions, follow)
        if had_ended and (event := self.input.next_event()):
            raise UnusableJob(
                f"{files[event[1]]} has grown since the job reached its end and closed all windows. "
                "Start again with a new output directory; FOLLOW=1 keeps a job open"
            )

    def snapshot(self, context: Any) -> Any:
        return [self.count, self.latest, self.input.positions, self.input.has_ended]

    def poll(self, context: Any) -> int | None:
        chain = self._chain
        chain.has_filled_a_batch = False
        for _ in range(self._settings.batch):
            if (event := self.input.next_event()) is None:
                break
            time, self._file, _, record = event
            if isinstance(record, BadLine):
                chain.write(BAD, json_line(replace(record, text=record.text[:_MAX_SAVED_TEXT])))
            else:
                self.count += 1
                if time > self.latest:
                    self.latest = time
                oldest_allowed = self.latest - self._source.max_delay
                chain.time = time
                chain.watermark = oldest_allowed - 1 if time < oldest_allowed else None
                chain.push(None, record)
            if chain.has_filled_a_batch:  # return to the task, which applies backpressure
                break
        chain.flush()
        if self.count:
            # Even without new records, because a periodic watermark may have been unsent at the restored checkpoint.
            context.seen(0, (self.latest,))
        if self.input.has_ended:
            return None
        return self._settings.pace if event else _WAIT_FOR_LINES

    def _open_file(self, name: str) -> Blocks:
        if self._settings.seed is not None:
            return io.BytesIO(self._store.get(name))
        return InputFile(Path(name))

    def _origin(self) -> list[str]:
        line, _ = self.input.positions[self._file]
        return [f"from: {self._settings.files[self._file]}, line {line}"]
