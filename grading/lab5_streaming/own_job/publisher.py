"""Moves committed transactions from the shared store to the files in the output directory. It only ever appends."""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping
from pathlib import Path

from distlab.core import Store
from distlab.jobs import JobFailed
from distlab.live import sync_path
from grading.lab5_streaming.own_job.sink import COMMITTED, PUBLISHED, Chunk, committed_chunks

_MARKERS = 1000
"""The number of published transactions that are remembered. A sink asks only about those of its last checkpoints."""


class Publisher:
    def __init__(self, out: Path) -> None:
        self._out = out
        self._markers: deque[str] = deque()
        self._after_gap: Chunk | None = None
        self._counted: dict[str, tuple[int, int]] = {}
        """For each file, a number of bytes and the lines in them."""

    def lines(self, name: str) -> int:
        """Return the number of lines that a file has, including those of earlier runs."""
        size, lines = self._counted.get(name, (0, 0))
        if self._size(name) > size:
            with (self._out / name).open("rb") as file:
                file.seek(size)
                while block := file.read(1 << 20):
                    lines += block.count(b"\n")
                self._counted[name] = file.tell(), lines
        return lines

    def publish(self, store: Store, has_sink_replied: bool) -> None:
        """Append what has been committed. Raises ``JobFailed`` if it does not fit the files."""
        keys = store.keys(COMMITTED)
        chunks = committed_chunks(store, keys)
        for chunk in chunks:
            if chunk.offset > self._size(chunk.file):
                # The sink may be in the middle of several commits, but not if it has replied since the last call.
                if chunk == self._after_gap and has_sink_replied:
                    raise self._mismatch(chunk.file, "lacks lines that the job has written")
                self._after_gap = chunk
                return
            self._append(chunk, store.get(chunk.key, chunk.start, chunk.size))
        for name in {chunk.file for chunk in chunks}:
            sync_path(self._out / name)
        if chunks:
            sync_path(self._out)
        for key in keys:
            self._markers.append(PUBLISHED + key.removeprefix(COMMITTED))
            store.put_if_absent(self._markers[-1], b"")
            store.delete(key)
        while len(self._markers) > _MARKERS:
            store.delete(self._markers.popleft())

    def require_sizes(self, sizes: Mapping[str, int]) -> None:
        for name, size in sizes.items():
            if self._size(name) != size:
                raise self._mismatch(name, f"has {self._size(name):,} bytes instead of {size:,}")

    def _append(self, chunk: Chunk, text: bytes) -> None:
        with (self._out / chunk.file).open("a+b") as file:
            file.seek(chunk.offset)
            present = file.read(len(text))  # from a run that was killed at this point
            if not text.startswith(present):
                raise self._mismatch(chunk.file, "has other lines than the job has written")
            file.write(text[len(present) :])

    def _size(self, name: str) -> int:
        file = self._out / name
        return file.stat().st_size if file.exists() else 0

    def _mismatch(self, name: str, what: str) -> JobFailed:
        return JobFailed(
            f"{self._out / name} {what}. Either the file was changed, or the sink or the checkpoints have a bug, "
            "which make grade LAB=5 may find. Start again with a new output directory"
        )
