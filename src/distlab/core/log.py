"""Structured logging for nodes. Log lines appear in the trace next to the node's events.

Each line has a subsystem (such as "rpc" or "election"), a level, a text and fields. Pass ``request=...`` whenever
you can, so that you can find all lines about one request across nodes. Each subsystem has its own level, which
can change while the node runs. This lets you debug one subsystem without being flooded by the others.

Lines are formatted only when they are displayed, and a disabled line costs one dictionary lookup.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import IntEnum
from typing import Any

from msgspec import Struct

from distlab.core.errors import EndlessPrints

PRINT_LIMIT = 1 << 26
"""The maximum number of characters that a program may print in one run."""
LOG_INSTEAD = ", or use self.log"
"""The end of the advice about that limit, which applies only to nodes."""


def check_printed(count: int) -> None:
    """Raise ``EndlessPrints`` if ``count`` characters are more than :data:`PRINT_LIMIT`."""
    if count > PRINT_LIMIT:
        raise EndlessPrints(
            f"it has printed more than {PRINT_LIMIT >> 20} MB in one run: print less{LOG_INSTEAD}"
        )


def printed_line(time: int, node: str, text: str) -> str:
    """Return a line that a simulated node printed, prefixed with the time and the node's address."""
    return f"{time / 1000:.1f} ms, {node}: {text}"


class Level(IntEnum):
    """The severity of a log line. The values match those of Python's ``logging`` module."""

    DEBUG = 10
    INFO = 20
    WARNING = 30
    ERROR = 40


class LogLine(Struct, frozen=True):
    """One log line, as stored in the trace."""

    subsystem: str
    level: Level
    text: str
    fields: dict[str, Any]

    def __str__(self) -> str:
        fields = "".join(f" {name}={value!r}" for name, value in self.fields.items())
        return f"[{self.subsystem}] {self.text}{fields}"


class Log:
    """A structured logger, available as ``self.log`` in a node and as ``io.log`` in a job."""

    def __init__(self, write: Callable[[LogLine], None], level: Level = Level.INFO) -> None:
        self._write = write
        self._default = level
        self._levels: dict[str, Level] = {}

    def set_level(self, subsystem: str, level: Level) -> None:
        """Set the minimum level of the lines that ``subsystem`` writes. Other subsystems are unaffected."""
        self._levels[subsystem] = Level(level)

    def level(self, subsystem: str) -> Level:
        """Return the current level of ``subsystem``."""
        return self._levels.get(subsystem, self._default)

    def is_on(self, subsystem: str, level: Level) -> bool:
        """Return whether a line at this level would be written. Check this before computing an expensive field."""
        return level >= self._levels.get(subsystem, self._default)

    def debug(self, subsystem: str, text: str, **fields: Any) -> None:
        if self.is_on(subsystem, Level.DEBUG):
            self._write(LogLine(subsystem, Level.DEBUG, text, fields))

    def info(self, subsystem: str, text: str, **fields: Any) -> None:
        if self.is_on(subsystem, Level.INFO):
            self._write(LogLine(subsystem, Level.INFO, text, fields))

    def warning(self, subsystem: str, text: str, **fields: Any) -> None:
        if self.is_on(subsystem, Level.WARNING):
            self._write(LogLine(subsystem, Level.WARNING, text, fields))

    def error(self, subsystem: str, text: str, **fields: Any) -> None:
        if self.is_on(subsystem, Level.ERROR):
            self._write(LogLine(subsystem, Level.ERROR, text, fields))
