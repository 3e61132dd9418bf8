"""Runs one step of a MapReduce job in the calling process, with a dictionary as its shuffle."""

from __future__ import annotations

import os
import zlib
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import BinaryIO

from distlab.jobs.mapreduce.commands import end_commands
from distlab.jobs.mapreduce.kinds import program_of
from distlab.jobs.mapreduce.program import Program, Settings
from distlab.jobs.mapreduce.splits import Segment


class PlainStep:
    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self.lines: list[bytes] = []
        """The output, with line ends."""
        self.counters: Counter[str] = Counter()
        self.skipped: list[str] = []

    def run(self, splits: Iterable[Iterable[Segment]]) -> None:
        shuffle = [defaultdict[bytes, list[bytes]](list) for _ in range(self._settings.reduces)]
        for task, segments in enumerate(splits):
            with self._task() as (program, out):
                if not program.has_reducer:
                    program.map_only(task, segments, out)
                    continue
                for encoded in program.map_in_parts(task, segments):
                    parts = program.partitions(list(encoded), _checksum_modulo)
                    for part, keys in enumerate(parts):
                        for key in keys:
                            shuffle[part][key].append(encoded[key])
        for task, groups in enumerate(shuffle):
            with self._task() as (program, out), self._settings.temporary_file() as values:
                for key in sorted(groups):
                    values.writelines(groups[key])
                values.flush()
                values.seek(0)
                if program.has_reducer:
                    program.reduce(task, values, out)

    @contextmanager
    def _task(self) -> Iterator[tuple[Program, BinaryIO]]:
        program = program_of(self._settings)
        environment = dict(os.environ)  # Hadoop Streaming describes each task there
        try:
            with self._settings.temporary_file() as out:
                yield program, out
                out.seek(0)
                self.lines += out
        finally:
            end_commands()
            for name in os.environ.keys() - environment.keys():
                del os.environ[name]
            os.environ.update(environment)
        self.counters.update(program.counters)
        self.skipped += program.skipped


def _checksum_modulo(key: bytes, count: int) -> int:
    return zlib.crc32(key) % count
