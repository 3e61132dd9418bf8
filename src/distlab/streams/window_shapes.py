"""The shapes of windows. The examples use ``run_job`` from :mod:`distlab.testing`."""

from __future__ import annotations

from distlab.streams.arguments import Duration, microseconds
from distlab.streams.plan import Windows

MAX_WINDOWS_PER_RECORD = 1000


def tumbling(size: Duration, offset: Duration = 0) -> Windows:
    """Windows that follow each other. They start at ``offset`` plus multiples of ``size`` after 1970-01-01 UTC.

    >>> events = read_jsonl(time="t", unit="s").key_by(lambda event: "all")
    >>> counts = events.window(tumbling(60)).count()
    >>> run_job(counts.map(lambda window: window.value), [{"t": 0}, {"t": 59}, {"t": 60}])
    [2, 1]
    """
    length = _positive("size", size)
    return Windows("tumbling", length, length, microseconds("offset", offset) % length)


def sliding(size: Duration, slide: Duration, offset: Duration = 0) -> Windows:
    """Overlapping windows, one of which starts after each ``slide``.

    >>> events = read_jsonl(time="t", unit="s").key_by(lambda event: "all")
    >>> counts = events.window(sliding(60, slide=30)).count()
    >>> run_job(counts.map(lambda window: window.value), [{"t": 0}, {"t": 30}])
    [1, 2, 1]
    """
    length = _positive("size", size)
    step = _positive("slide", slide)
    if not step <= length <= step * MAX_WINDOWS_PER_RECORD:
        raise ValueError(f"the size must be 1 to {MAX_WINDOWS_PER_RECORD:,} times the slide")
    return Windows("sliding", length, step, microseconds("offset", offset) % step)


def session(gap: Duration) -> Windows:
    """Windows that end when their key has had no value for ``gap``.

    >>> events = read_jsonl(time="t", unit="s").key_by(lambda event: "all")
    >>> counts = events.window(session(gap=60)).count()
    >>> run_job(counts.map(lambda window: window.value), [{"t": 0}, {"t": 59}, {"t": 100}, {"t": 160}])
    [3, 1]
    """
    length = _positive("gap", gap)
    return Windows("session", length, length)


def _positive(name: str, duration: Duration) -> int:
    length = microseconds(name, duration)
    if length <= 0:
        raise ValueError(f"{name} must be positive")
    return length
