"""Describes a streaming job for lab 5's runtime: ``make live LAB=5 JOB=job.py INPUT=clicks.jsonl OUT=out``.

::

    job = read_jsonl(time="at").key_by(lambda click: click["page"]).window(tumbling(60)).count()

Importing a job runs nothing. docs/labs/lab5-jobs.md explains the steps.
"""

from distlab.streams.builder import (
    KeyedStream,
    Stream,
    WindowedStream,
    read_csv,
    read_jsonl,
    session,
    sliding,
    tumbling,
)
from distlab.streams.plan import State, WindowResult

__all__ = [
    "KeyedStream",
    "State",
    "Stream",
    "WindowResult",
    "WindowedStream",
    "read_csv",
    "read_jsonl",
    "session",
    "sliding",
    "tumbling",
]
