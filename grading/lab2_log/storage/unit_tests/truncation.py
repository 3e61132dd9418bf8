"""Unit test of part 2A: crashes in the middle of a truncation."""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from itertools import product
from typing import Any

from distlab.core import DamagedFile, Node
from distlab.grade.simulated import Files
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, require
from grading.lab2_log.storage.fakes import codec
from grading.lab2_log.storage.unit_tests.checked_storage import PARTITION
from labs.lab2_log.brokers import LogConfig

BATCHES = 10


class SnapshotDisk:
    """A disk that copies its files before each sync."""

    def __init__(self, disk: Any, files: Files) -> None:
        self._disk, self._files = disk, files
        self.snapshots: list[Files] = []

    def __getattr__(self, name: str) -> Any:
        return getattr(self._disk, name)

    def sync(self, *paths: str) -> None:
        self.snapshots.append(deepcopy(self._files))
        self._disk.sync(*paths)


def bench_with(files: Files) -> Bench:
    """Return a new bench whose disk has a copy of these files."""
    bench = Bench(Node)
    vars(bench.files).update(vars(deepcopy(files)))
    return bench


def crash_during_truncation(solution: Solution) -> None:
    """After a crash at any sync of ``truncate``, the log recovers as a prefix and accepts new batches."""
    batches = [_batch(offset, "x" * 40) for offset in range(BATCHES)]
    for segment_bytes, end in product((100_000, 500), (2, 6)):
        config = LogConfig(segment_bytes=segment_bytes, index_interval=100)
        for bench, crash in _interrupted_truncations(solution, config, batches, end):
            log = _recover(solution, bench, config, crash)
            survivors = batches[: max(end, log.end)]
            _check_contents(bench, log, survivors, crash)
            for offset in range(log.end, BATCHES + 1):  # Larger batches expose stale index entries.
                survivors.append(_batch(offset, "y" * 70))
                log.append_copy(bench.disk, survivors[-1])
            log.tend(bench.disk, 0)
            log.flush(bench.disk)
            bench.crash()
            crash += (
                ". After a restart, more batches were appended and synced, and the power failed"
            )
            _check_contents(bench, _recover(solution, bench, config, crash), survivors, crash)


def _batch(offset: int, value: str) -> bytes:
    return codec.place(codec.seal(codec.batch_of([value], [], 0)), offset, 0)


def _interrupted_truncations(
    solution: Solution, config: LogConfig, batches: list[bytes], end: int
) -> Iterator[tuple[Bench, str]]:
    """Yield each state that a crash in ``truncate(end)`` leaves on disk, with a description of the crash."""
    bench = Bench(Node)
    disk = SnapshotDisk(bench.disk, bench.files)
    log = solution.module("commitlog").open_log(disk, PARTITION, config)
    for batch in batches:
        log.append_copy(disk, batch)
    log.flush(disk)
    log.tend(disk, 0)
    disk.snapshots.clear()
    log.truncate(disk, end)
    for number, snapshot in enumerate(disk.snapshots, start=1):
        for loses_power in (True, False):
            crashed = bench_with(snapshot)
            if loses_power:
                crashed.crash()
            cause = "The power failed" if loses_power else "The process was killed"
            yield (
                crashed,
                f"{cause} while truncate({end}) was shortening a log of {BATCHES} batches, just before "
                f"that call's disk sync number {number}",
            )


def _recover(solution: Solution, bench: Bench, config: LogConfig, crash: str) -> Any:
    try:
        return solution.module("commitlog").open_log(bench.disk, PARTITION, config)
    except Exception as error:
        # Sandboxed code raises a copy of the class, so compare names.
        if type(error).__name__ != DamagedFile.__name__:
            raise
        why = f"{crash}. At the next start, open_log() refused to open the log, although no data was corrupted."
        raise Wrong(
            why, "a successfully opened log", f"the exception DamagedFile ({error})"
        ) from None


def _check_contents(bench: Bench, log: Any, batches: list[bytes], crash: str) -> None:
    require(
        log.end == len(batches),
        f"{crash}. After recovery, the log ends at offset {log.end}, but it must end at offset "
        f"{len(batches)}.",
        f"end offset {len(batches)}",
        f"end offset {log.end}",
    )
    for offset, batch in enumerate(batches):
        found = log.read(bench.disk, offset, len(batch)) if offset >= log.start else b""
        require(
            found == batch,
            f"{crash}. After recovery, a read at offset {offset} did not return the batch that had been "
            "appended there.",
            f"the appended batch ({len(batch)} bytes)",
            f"different data ({len(found)} bytes)" if found else "no data",
        )
