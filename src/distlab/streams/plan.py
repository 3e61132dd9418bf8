"""A streaming job as data, which the builder writes and a runtime reads. Durations are in microseconds."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime, tzinfo
from typing import Any, Generic, Literal, TypeVar

_K = TypeVar("_K")
_T = TypeVar("_T")

UNITS = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}
"""The nanoseconds in each unit of a numeric time."""


@dataclass(frozen=True)
class WindowResult(Generic[_K, _T]):
    """The result for one key's records from ``start`` until just before ``end``. Both are in UTC."""

    key: _K
    start: datetime
    end: datetime
    value: _T


@dataclass
class State(Generic[_K, _T]):
    """The state of one key. Assign or modify ``value``; assigning None deletes the state."""

    key: _K
    value: _T


@dataclass(frozen=True, kw_only=True)
class Source:
    """How to read the input. See :func:`distlab.streams.read_csv` for the fields."""

    format: Literal["jsonl", "csv"]
    time: str | Callable[[Any], Any] | None
    unit: str | None
    zone: tzinfo
    max_delay: int
    encoding: str
    skip_bad_lines: bool
    types: Mapping[str, Callable[[str], Any]]
    separator: str | None


@dataclass(frozen=True)
class Windows:
    """The shape of a job's windows. For sessions, ``size`` is the gap."""

    kind: Literal["tumbling", "sliding", "session"]
    size: int
    slide: int
    offset: int = 0


@dataclass(frozen=True)
class Transform:
    """One step of a job."""

    kind: Literal["map", "filter", "flat_map", "key_by", "process", "window"]
    function: Callable[..., Any]
    place: tuple[str, int]
    """The file and line that added the step, for errors in functions that have no source, such as ``int``."""
    windows: Windows | None = None
    select: Callable[[Any], Any] | None = None
    """Takes from each value all that a window's function needs, so that the window holds less."""
    initial: Any = None
