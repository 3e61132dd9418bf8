"""Follows the event files of a live run while it goes on, for screens that show its progress.

Events are ordered by time only. Judges read :func:`~distlab.live.records.recorder.merged` after the run, where causes
come first.
"""

from __future__ import annotations

from pathlib import Path

import msgspec

from distlab.live.records.portable import from_plain
from distlab.live.records.recorder import Line
from distlab.trace import Event

_decode = msgspec.json.Decoder(Line).decode
_AT_MOST = 16 << 20
"""Most bytes that are read from one file at a time."""


class Follower:
    """Reads new lines in a run's folder of events."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._read: dict[Path, int] = {}
        """File -> bytes read so far, up to the end of a line."""

    def news(self) -> list[Line]:
        """The complete lines that were written since the last call, by time."""
        lines: list[Line] = []
        for path in self._folder.glob("*.jsonl"):
            start = self._read.get(path, 0)
            with path.open("rb") as file:
                file.seek(start)
                text = file.read(_AT_MOST)
            end = text.rfind(b"\n") + 1
            self._read[path] = start + end
            lines += map(_decode, text[:end].splitlines())
        return sorted(lines, key=lambda line: line.time)


def as_event(line: Line) -> Event:
    """The event of a line, with the id that its process gave it."""
    return Event(
        line.id, line.time, line.node, line.incarnation, line.kind, line.cause, line.peer,
        from_plain(line.what),
    )  # fmt: skip
