"""Tickets that never repeat within one data directory.

Programs store tickets as request IDs, so after a restart a repeated ticket would look like a retry. Some store only
the highest one, so a later run's tickets must also be higher, which rules out random numbers.

A process reserves a block of tickets by creating an empty file that is named after the block. That needs no lock,
which a paused process would keep, and a kill cannot leave it half written. The file is kept in two directories, and no
block is below the time in microseconds. Any one of the three is enough, but the clock only if it never went back.
"""

from __future__ import annotations

import time
from contextlib import suppress
from pathlib import Path
from threading import Lock
from typing import Final, Self

from distlab.live.storage.inventory import INVENTORIES
from distlab.live.system import durable

DIRECTORIES: Final = ("_tickets", f"{INVENTORIES}/_tickets")
BLOCK: Final = 10_000
"""The tickets per reservation. The clock advances by a block in 10 ms, so it passes all blocks during a restart."""
_LOWEST_BLOCK: Final = (1 << 48) // BLOCK
"""Data that has no reservations may hold tickets below this block."""


class DurableTickets:
    """An iterator of increasing tickets, which several threads may share. It raises ``OSError``, and stays usable."""

    def __init__(self, data: Path) -> None:
        self._data = data
        self._directories = [data / name for name in DIRECTORIES]
        self._lock = Lock()
        self._block = _LOWEST_BLOCK
        self._used = BLOCK

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> int:
        with self._lock:
            if self._used == BLOCK:
                self._block, self._used = self._reserve(), 0
            self._used += 1
            return self._block * BLOCK + self._used

    def _reserve(self) -> int:
        for directory in self._directories:
            if not directory.is_dir():
                directory.mkdir(parents=True, exist_ok=True)
                for parent in {directory.parent, self._data}:
                    durable.sync_path(parent)
        block = self._claim()
        for directory in self._directories:
            durable.sync_path(directory)
        for file in self._reservations():
            if int(file.name) < block:
                file.unlink(missing_ok=True)
        return block

    def _claim(self) -> int:
        while True:
            block = max(self._highest() + 1, time.time_ns() // 1000 // BLOCK)
            with suppress(FileExistsError):
                for directory in self._directories:
                    (directory / str(block)).touch(exist_ok=False)
                # Otherwise, other processes may have used this block and deleted its files in the meantime.
                if self._highest() == block:
                    return block

    def _highest(self) -> int:
        return max([self._block, *(int(file.name) for file in self._reservations())])

    def _reservations(self) -> list[Path]:
        files: list[Path] = []
        for directory in self._directories:
            files += (file for file in directory.iterdir() if file.name.isdecimal())
        return files
