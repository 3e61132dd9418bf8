"""Error report of a program that raised: the exception, and the program's own stack frames without distlab's."""

from __future__ import annotations

import os
import traceback
from pathlib import Path

import distlab
from distlab.core.errors import HarnessBug, ScenarioError, StudentError, headline

_OURS = str(Path(distlab.__file__).parent)

NOT_A_JOBS_FAILURE = (NotImplementedError, StudentError, ScenarioError, HarnessBug)
"""Exceptions that mean an error of the program even in a job. Any other one makes the job's outcome ``Failed``."""


def report(error: BaseException, handling: str) -> str:
    """Return a multi-line report with the exception, its location in the program, and the event being handled."""
    frames = traceback.extract_tb(error.__traceback__)
    theirs = [f for f in frames if not f.filename.startswith((_OURS, "<frozen"))]
    lines = [f"{headline(error)}", f"  while handling {handling}"]
    is_explained = bool(theirs) or isinstance(error, StudentError)
    for frame in theirs if is_explained else frames:
        lines.append(f"  {os.path.relpath(frame.filename)}:{frame.lineno} in {frame.name}")
        if frame.line:
            lines.append(f"      {frame.line}")
    return "\n".join(lines)
