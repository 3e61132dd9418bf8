"""Splits a streaming job's ``INPUT`` into its inputs, as in ``rides=a.csv,b.csv,fares=topic:fares``."""

from __future__ import annotations

import glob
import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from distlab.jobs.errors import UnusableJob
from distlab.jobs.finding import find_files, unread
from distlab.jobs.output import was_followed
from distlab.jobs.rotation import rotated_files

TOPIC = "topic:"


@dataclass(frozen=True)
class Input:
    name: str
    """The name that a source asks for, or ""."""
    files: Sequence[Path] = ()
    topics: Sequence[str] = ()


def find_inputs(texts: Sequence[str], out: Path) -> tuple[list[Input], list[Path]]:
    """Return the inputs in the order of their names, and the entries that were left out. Raises ``UnusableJob``."""
    patterns: dict[str, list[str]] = {}
    for text in texts:
        for name, pattern in _pieces(text):
            patterns.setdefault(name, []).append(pattern)
    inputs = []
    skipped: list[Path] = []
    for name, own in sorted(patterns.items()):
        topics = [each for each in own if each.startswith(TOPIC) and not _exists(each)]
        paths = [each for each in own if each not in topics]
        if len(paths) == 1 and was_followed(out) and _is_between_files(paths[0]):
            files = [Path(paths[0]).expanduser()]
        else:
            files, left_out = find_files(paths, out)
            skipped += left_out
        inputs.append(
            Input(name, files, [each.removeprefix(TOPIC) for each in dict.fromkeys(topics)])
        )
    return inputs, unread(skipped, [file for each in inputs for file in each.files])


def _is_between_files(log: str) -> bool:
    """Return whether a rotation has renamed this log, and its writer has not begun the next file."""
    return not _exists(log) and bool(rotated_files(Path(log).expanduser()))


def _pieces(text: str) -> Iterator[tuple[str, str]]:
    """Yield names with patterns. A name holds until the next one. A path that exists may contain "=" and ","."""
    name = ""
    pieces = [piece.strip() for piece in text.split(",") if piece.strip()]
    for piece in [text] if _exists(text) or _exists(_split(text)[1]) or not pieces else pieces:
        new_name, pattern = _split(piece)
        name = new_name or name
        if pattern in ("", TOPIC):
            raise UnusableJob(
                f"the input {piece!r} names nothing: add a file, or a topic as in topic:orders"
            )
        yield name, pattern


def _split(piece: str) -> tuple[str, str]:
    name, sign, pattern = piece.partition("=")
    return (name, pattern) if sign and name.isidentifier() and not _exists(piece) else ("", piece)


def _exists(pattern: str) -> bool:
    path = os.path.expanduser(pattern)  # noqa: PTH111
    return os.path.lexists(path) or any(map(os.path.lexists, glob.iglob(path, recursive=True)))  # noqa: PTH207
