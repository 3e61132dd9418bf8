"""Treats a simulated node's ``logging`` and standard error like its ``print``.

A search makes thousands of runs, and only the lines of the reported run are of use. The simulator adds printed lines to
that run's trace. Checks and probes run outside the simulation, so the search mutes their logging. Anything else,
including the output of other threads, goes where it always does.
"""

from __future__ import annotations

import logging
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, TextIO

from distlab.sim.simulation import NodeOutput

_FORMATTER = logging.Formatter(logging.BASIC_FORMAT)
_is_muted = ContextVar("is_muted", default=False)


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


@contextmanager
def muted_logging() -> Iterator[None]:
    """Within :func:`logging_as_prints`, drop what this thread logs outside a simulation."""
    token = _is_muted.set(True)
    try:
        yield
    finally:
        _is_muted.reset(token)


@contextmanager
def logging_as_prints() -> Iterator[None]:
    real_stream = sys.stderr
    stream = _StandardError(real_stream)
    real_call = logging.Logger.callHandlers

    # Any logger may have handlers, and may get more during a run. All records pass through this method.
    def call_handlers(logger: logging.Logger, record: logging.LogRecord) -> None:
        if stream.is_simulated():
            handler = logging.StreamHandler(sys.stdout)
            handler.setFormatter(_FORMATTER)
            handler.emit(record)
        elif not _is_muted.get():
            real_call(logger, record)

    logging.Logger.callHandlers = call_handlers  # type: ignore[method-assign, assignment]
    sys.stderr = stream
    try:
        yield
    finally:
        logging.Logger.callHandlers = real_call  # type: ignore[method-assign]
        sys.stderr = real_stream
