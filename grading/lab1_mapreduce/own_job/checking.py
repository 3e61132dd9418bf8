"""``CHECK=1``: compares a step's output with a plain computation, which uses none of the student's code."""

from __future__ import annotations

import io
import sys
from contextlib import AbstractContextManager, redirect_stdout
from typing import BinaryIO

import msgspec

from distlab.core import Store
from distlab.jobs import JobFailed
from distlab.jobs.comparison import difference
from distlab.jobs.mapreduce.kinds import prepared
from distlab.jobs.mapreduce.plain import PlainStep
from distlab.jobs.mapreduce.program import Program, Settings
from distlab.jobs.mapreduce.splits import Segment, Spool, joined, segments_in
from grading.lab1_mapreduce.own_job.adapter import users_code
from labs.lab1_mapreduce.protocol import JobSpec

_DIFFERS = "the output differs from that of a sequential run"
_SPLIT = "how the input was split"
_HEADERS = "A mapper that skips a header or remembers earlier lines needs MAPS=1"


def check_step(store: Store, spec: JobSpec, lines: list[bytes]) -> str:
    """Return a line for the job's summary. Raises ``JobFailed`` if the output is wrong."""
    settings = msgspec.msgpack.decode(spec.params[0], type=Settings)
    splits = [segments_in(store.get(key)) for key in spec.inputs]
    files = joined(splits)
    with users_code():
        undivided = prepared(settings, store, spec.inputs, 1, len(files))
    expected = _output(undivided, [files])
    found = difference(lines, expected)
    if not found and settings.reduces == 1 and lines != expected:
        found = "  the same lines in another order"
    if not found:
        return "a sequential run has the same output"
    # A mapper such as "wc -l" has one result for each piece, but one that skips a header loses a line in each.
    is_cut = settings.pieces > len(files)
    has_spool = any(isinstance(each.lines, Spool) for split in splits for each in split)
    is_divided = is_cut or has_spool or settings.maps > 1
    if (is_divided or settings.reduces > 1) and lines == _output(settings, splits):
        with users_code():
            unsplit = prepared(settings, store, spec.inputs, settings.reduces, len(files))
        if settings.reduces > 1 and (not is_divided or lines == _output(unsplit, [files])):
            cause, advice = "the number of reducers", "Try REDUCES=1"
        else:
            cause, advice = _SPLIT, _HEADERS if is_cut else "Does the combiner change the result?"
        return f"warning: {_DIFFERS}, only because of {cause}:\n{found}\nThis output may be wrong. {advice}"
    if is_divided and lines == _output(settings, splits, _StepWithoutMemory):
        raise JobFailed(f"{_DIFFERS}, only because of {_SPLIT}:\n{found}\n{_HEADERS}")
    raise JobFailed(
        f"{_DIFFERS}:\n{found}\n"
        "Does the job use random numbers, the order of a set, or global variables? If not, run make grade LAB=1"
    )


class _StepWithoutMemory(PlainStep):
    """Imports the job again for each task, which on a cluster has a process and global variables of its own."""

    def _task(self) -> AbstractContextManager[tuple[Program, BinaryIO]]:  # type: ignore[override]
        sys.modules.pop(self._settings.job.module, None)
        return super()._task()


def _output(
    settings: Settings, splits: list[list[Segment]], kind: type[PlainStep] = PlainStep
) -> list[bytes]:
    step = kind(settings)
    with redirect_stdout(io.StringIO()), users_code():
        step.run(splits)
    return step.lines
