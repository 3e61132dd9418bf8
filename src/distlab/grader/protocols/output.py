"""Treats a simulated node's ``logging`` and standard error like its ``print``.

A search makes thousands of runs, and only the lines of the reported run are of use. The simulator adds printed lines to
that run's trace. Checks run outside the simulation, so :func:`held_logging` collects their records instead. Anything
else, including the output of other threads, goes where it always does.
"""

from __future__ import annotations

import io
import logging
import sys
import threading
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, TextIO

from distlab.sim.simulation import NodeOutput

HELD_LINES = 5
_FORMATTER = logging.Formatter(logging.BASIC_FORMAT)
_held: ContextVar[deque[str] | None] = ContextVar("held", default=None)


class _StandardError:
    """A logging handler may keep this stream after the search, so it chooses the destination at each call."""

    def __init__(self, real: TextIO) -> None:
        self._real = real
        self._thread = threading.get_ident()

    def is_simulated(self) -> bool:
        return isinstance(sys.stdout, NodeOutput) and threading.get_ident() == self._thread

    def write(self, text: str) -> int:
        stream = sys.stdout if self.is_simulated() else self._real
        return stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._real, name)


def _formatted(record: logging.LogRecord) -> str:
    """Use a handler, which reports a record with wrong arguments instead of raising an exception."""
    handler = logging.StreamHandler(io.StringIO())
    handler.setFormatter(_FORMATTER)
    handler.emit(record)
    return handler.stream.getvalue()


@contextmanager
def held_logging() -> Iterator[deque[str]]:
    """Within :func:`logging_as_prints`, keep the last lines that are logged outside a simulation, and print none."""
    lines: deque[str] = deque(maxlen=HELD_LINES)
    token = _held.set(lines)
    try:
        yield lines
    finally:
        _held.reset(token)


@contextmanager
def logging_as_prints() -> Iterator[None]:
    real_stream = sys.stderr
    stream = _StandardError(real_stream)
    real_call = logging.Logger.callHandlers

    # Any logger may have handlers, and may get more during a run. All records pass through this method.
    def call_handlers(logger: logging.Logger, record: logging.LogRecord) -> None:
        if stream.is_simulated():
            sys.stdout.write(_formatted(record))
        elif (held := _held.get()) is not None:
            held.extend(_formatted(record).splitlines())
        else:
            real_call(logger, record)

    logging.Logger.callHandlers = call_handlers  # type: ignore[method-assign, assignment]
    sys.stderr = stream
    try:
        yield
    finally:
        logging.Logger.callHandlers = real_call  # type: ignore[method-assign]
        sys.stderr = real_stream
