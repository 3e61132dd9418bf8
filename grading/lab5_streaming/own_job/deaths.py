"""Ends a job whose task is killed again and again before the job gets any further."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Sequence

import msgspec

from distlab.core import Store
from distlab.core.errors import NoSuchFile
from distlab.jobs import JobFailed
from grading.lab5_streaming.own_job.context import SOURCE
from grading.lab5_streaming.own_job.source import SourceState
from grading.lab5_streaming.own_job.stages import JobStage
from labs.lab5_streaming.checkpoints import complete_prefix, number_of, part_key, unpack

MAX_DEATHS = 5
_JOB = "job"


class Deaths:
    def __init__(self, stages: Sequence[JobStage]) -> None:
        self._stages = {stage.name: stage for stage in stages}
        self._seen = 0
        self._place: object = None
        self._counts = Counter[str]()

    def check(self, kills: Sequence[tuple[str, str]], store: Store) -> None:
        """Raise ``JobFailed`` if necessary. ``kills`` has the task and the signal of each unplanned kill so far."""
        if len(kills) == self._seen:
            return
        try:
            checkpoint, state = _saved(store)
        except NoSuchFile:  # a newer checkpoint has just replaced it
            return
        # A job that waits for input makes progress with each checkpoint, although it reads nothing.
        place = state.count, state.positions, checkpoint if state.is_waiting else 0
        if place != self._place:
            self._place = place
            self._counts.clear()
        for task, signal in kills[self._seen :]:
            self._seen += 1
            self._counts[task] += 1
            if self._counts[task] == MAX_DEATHS:
                raise JobFailed(self._reason(task, signal, state.count))

    def _reason(self, task: str, signal: str, records: int) -> str:
        lines = [
            f"{task} was killed by {signal} {MAX_DEATHS} times, "
            f"and no checkpoint has got past the first {records:,} records."
        ]
        stage = self._stages.get(task.rpartition("-")[0])
        if stage and stage.number:
            file, line = stage.head.place
            lines.append(f"  It runs the step in {os.path.relpath(file)}, line {line}.")
        elif stage:
            lines.append(
                "  It reads the input, and runs the steps before the first one with state."
            )
        lines.append(
            "The system sends SIGKILL when it runs out of memory. Does a function or a state need too much, "
            "or does a function kill its process? The same command continues from the last checkpoint"
        )
        return "\n".join(lines)


def _saved(store: Store) -> tuple[int, SourceState]:
    checkpoint = max(map(number_of, store.keys(complete_prefix(_JOB))), default=0)
    if not checkpoint:
        return 0, SourceState()
    whose = _JOB, checkpoint, SOURCE
    snapshot = unpack(store.get(part_key(*whose)), *whose)
    return checkpoint, msgspec.convert(snapshot.state, SourceState)
