"""Describes a streaming job for lab 5's runtime: ``make live LAB=5 JOB=job.py INPUT=clicks.jsonl OUT=out``.

::

    job = read_jsonl(time="at").key_by(lambda click: click["page"]).window(tumbling(60)).count()

Importing a job runs nothing. docs/labs/lab5-jobs.md explains the steps.
"""

from distlab.streams.builder import ConnectedStreams, KeyedStream, Stream, WindowedStream
from distlab.streams.plan import State, WindowResult
from distlab.streams.sources import read_csv, read_jsonl, read_lines
from distlab.streams.window_shapes import session, sliding, tumbling

__all__ = [
    "ConnectedStreams",
    "KeyedStream",
    "State",
    "Stream",
    "WindowResult",
    "WindowedStream",
    "read_csv",
    "read_jsonl",
    "read_lines",
    "session",
    "sliding",
    "tumbling",
]
