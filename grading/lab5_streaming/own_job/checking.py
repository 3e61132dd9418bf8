"""``CHECK=1``: compares a job's output with a batch computation, which uses none of the student's code."""

from __future__ import annotations

import io
import json
from collections.abc import Iterable
from contextlib import redirect_stdout
from pathlib import Path
from typing import Any

from distlab.jobs import InputFile, JobFailed, JobRequest
from distlab.jobs.comparison import difference
from distlab.jobs.output import BAD, LATE, RESULTS, START_AGAIN, STATE, SUCCESS
from distlab.streams import Stream
from distlab.streams.encoding import json_line
from distlab.streams.plain import PlainRun

_REJECTED = f"{STATE}/rejected"
"""This file marks an output that has failed the check, so that a repeated command cannot call it a success."""


def needs_check(request: JobRequest) -> bool:
    return request.options.check or (request.out / _REJECTED).exists()


def check_output(request: JobRequest, stream: Stream[Any]) -> str:
    """Return a line for the job's summary. Raises ``JobFailed`` if the output is wrong."""
    plain = PlainRun(stream.source, stream.steps)
    with redirect_stdout(io.StringIO()):
        plain.run(map(str, request.files), lambda name: InputFile(Path(name)))
    expected = {RESULTS: plain.results, LATE: plain.late, BAD: list(map(json_line, plain.bad))}
    for name, right in expected.items():
        file = request.out / name
        lines = file.read_bytes().splitlines(keepends=True) if file.exists() else []
        found = difference(lines, right)
        if found and difference(_comparable(name, lines, plain), _comparable(name, right, plain)):
            (request.out / _REJECTED).touch()
            (request.out / SUCCESS).unlink(missing_ok=True)
            order = "" if plain.has_fixed_order else " the order of values after its second key_by,"
            raise JobFailed(
                f"{file} differs from the output of a sequential run:\n{found}\n"
                f"Does the job use random numbers, the order of a set,{order} or global variables? "
                f"If not, run make grade LAB=5. {START_AGAIN}"
            )
    return "a sequential run has the same output"


def _comparable(name: str, lines: Iterable[bytes], plain: PlainRun) -> Iterable[bytes]:
    """Remove what may differ between correct runs."""
    try:
        if name == BAD:  # a job that continues may name its files differently
            return [json_line(json.loads(line)["line"]) for line in lines]
        if not plain.has_fixed_order:  # a sum's rounding depends on the order
            return [json_line(json.loads(line, parse_float=_rounded)) for line in lines]
    except (ValueError, LookupError, TypeError):
        pass  # a damaged line differs from every expected one
    return lines


def _rounded(number: str) -> float:
    return float(f"{float(number):.12g}")
