"""Runs the stateless steps of a stage, and collects their results into batches."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from distlab.jobs import JobFailed, failure_in_job, key_text, shown
from distlab.jobs.output import RESULTS
from distlab.streams.encoding import json_line, pickled, several, within_limit
from distlab.streams.plan import Transform
from grading.lab5_streaming.own_job.stages import JobStage
from labs.lab5_streaming.stream import records_of

TO_SINK = "output"
"""The tag of the edges to the sink. The key of their records is the output file, and each value is a line."""
_BATCH_BYTES = 1 << 20

Push = Callable[[Any, Any], None]


class Chain:
    """Set ``time`` and ``watermark``, and call ``push`` with a key and a value. Finally, call :meth:`flush`."""

    def __init__(self, stage: JobStage, emit: Callable[..., None]) -> None:
        self.time = 0
        self.watermark: int | None = None
        """If the current record is behind the input's watermark: that watermark, which travels with the record.

        Tasks get a watermark only after each batch, and lateness must not depend on where batches end.
        """
        self.origin: Callable[[], list[str]] = list
        """Returns the lines that say where the current record comes from."""
        self.has_filled_a_batch = False
        self._emit = emit
        self._rows: dict[str, list[tuple[str, int, Any]]] = {"": [], TO_SINK: []}
        self._size = 0
        self._last_step = stage.steps[-1] if stage.steps else stage.head
        self._following = stage.following
        self._select = stage.following.select if stage.following else None
        self.push: Push = self._to_next_stage if stage.following else self._to_output
        for step in reversed(stage.steps):
            self.push = partial(self._apply, step, self.push)

    def _apply(self, step: Transform, push: Push, key: Any, value: Any) -> None:
        try:
            result = step.function(value)
            if step.kind == "map":
                push(key, result)
            elif step.kind == "key_by":
                push(result, value)
            elif step.kind == "filter":
                if result:
                    push(key, value)
            else:
                for item in several(result):
                    push(key, item)
        except (Exception, SystemExit) as error:
            raise self.failure(error, step, key, value) from None

    def _to_output(self, key: Any, value: Any) -> None:
        try:
            line = within_limit(json_line(value))
        except Exception as error:
            raise self.failure(error, self._last_step, key, value) from None
        self.write(RESULTS, line)

    def _to_next_stage(self, key: Any, value: Any) -> None:
        step = self._last_step
        try:
            text = key_text(key)
            fields: tuple[Any, ...] = key, value
            if self._select:
                step = self._following
                fields = key, self._select(value)
                if self.watermark is not None:  # it may be late, and is then saved whole
                    fields += (value,)
            blob = within_limit(pickled(fields))
        except (Exception, SystemExit) as error:
            raise self.failure(error, step, key, value) from None
        self._rows[""].append((text, self.time, (blob, self.watermark)))
        self._grow(len(blob) + len(text))

    def write(self, file: str, line: bytes) -> None:
        self._rows[TO_SINK].append((file, self.time, line))
        self._grow(len(line))

    def _grow(self, size: int) -> None:
        self._size += size + 32  # the other columns of its record
        if self._size > _BATCH_BYTES:
            self.has_filled_a_batch = True
            self.flush()

    def flush(self) -> None:
        self._size = 0
        for tag, rows in self._rows.items():
            if rows:
                self._emit(records_of(rows), tag)
                rows.clear()

    def failure(
        self, error: BaseException, step: Transform | None, key: Any, value: Any, *more: str
    ) -> JobFailed:
        """Return the error that ends the run, unless a later step has already described it."""
        if isinstance(error, JobFailed):
            return error
        facts = [f"record: {shown(value)}", *more, *self.origin()]
        if key is not None:
            facts.insert(1, f"key: {shown(key)}")
        return failure_in_job(error, step.place if step else None, facts)


def chain_for(context: Any) -> Chain:
    """Return the chain of the stage that the context's task runs."""
    task = context.task
    return Chain(task.job_stage, context.emit)
