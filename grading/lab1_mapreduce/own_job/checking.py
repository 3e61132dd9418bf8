"""``CHECK=1``: compares a step's output with a plain computation, which uses none of the student's code."""

from __future__ import annotations

import io
from contextlib import redirect_stdout

import msgspec

from distlab.core import Store
from distlab.jobs import JobFailed
from distlab.jobs.comparison import difference
from distlab.jobs.mapreduce.kinds import prepared
from distlab.jobs.mapreduce.plain import PlainStep
from distlab.jobs.mapreduce.program import Settings
from distlab.jobs.mapreduce.splits import Segment, joined, segments_in
from grading.lab1_mapreduce.own_job.adapter import users_code
from labs.lab1_mapreduce.protocol import JobSpec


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
    is_divided = settings.maps > 1 or settings.pieces > len(files)
    if (is_divided or settings.reduces > 1) and lines == _output(settings, splits):
        with users_code():
            unsplit = prepared(settings, store, spec.inputs, settings.reduces, len(files))
        if settings.reduces > 1 and (not is_divided or lines == _output(unsplit, [files])):
            cause, remedy = "the number of reducers", "REDUCES=1"
        else:
            cause, remedy = (
                "how the input was split",
                "MAPS=1" + " REDUCES=1" * (settings.reduces > 1),
            )
        return (
            f"warning: the output differs from that of a sequential run, only because of {cause}:\n{found}\n"
            f"If the job skips a header or keeps state between lines or keys, this output may be wrong: try {remedy}"
        )
    raise JobFailed(
        f"the output differs from that of a sequential run:\n{found}\n"
        "Does the job use random numbers, the order of a set, or global variables? If not, run make grade LAB=1"
    )


def _output(settings: Settings, splits: list[list[Segment]]) -> list[bytes]:
    step = PlainStep(settings)
    with redirect_stdout(io.StringIO()), users_code():
        step.run(splits)
    return step.lines
