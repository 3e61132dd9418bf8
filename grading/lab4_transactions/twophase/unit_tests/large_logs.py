"""Unit tests of write-ahead logs that are large, or whose records hold arbitrary bytes.

The handout limits neither the bodies nor their number, so WAL-S1 and WAL-S2 apply to all of these logs.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from distlab.core import DamagedFile
from distlab.grade.narrator import counted
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, require
from grading.lab4_transactions.twophase.fakes import CrashingDisk
from grading.lab4_transactions.twophase.unit_tests import LOG

PATH = "rm1.log"
EVERY_BYTE = bytes(range(256))
ODD_BODIES = (
    EVERY_BYTE,
    b"same",
    b"same",
    b" line\r\n",
    bytes.fromhex(LOG),
    b"\xff" * 40,
    bytes(40),
)
"""Bodies that are not text, repeat, or look like records or like a lost write."""
SIZES = (1, 127, 128, 255, 4_096, 2**15, 2**16 - 1, 2**16, 2**20 + 1, 4)
"""Lengths of bodies, on both sides of common limits."""
BATCH, BATCHES = 100, 120
FAR = 70_000
"""A distance in bytes that does not fit in 16 bits."""


class _Log:
    """An open log, and the bodies that it must return after a power failure."""

    def __init__(self, module: Any, what: str) -> None:
        self.module, self.what, self.disk = module, what, CrashingDisk()
        self.wal, _ = module.open_wal(self.disk, PATH)
        self.bodies: list[bytes] = []

    def force(self, *bodies: bytes) -> None:
        for body in bodies:
            self.wal.append(self.disk, body)
        self.wal.force(self.disk)
        self.disk.complete(len(self.disk.under_way))
        self.bodies += bodies

    def recover(self, *kept: float) -> None:
        """Fail the power, which keeps these fractions of the unsynced writes, and check the recovered records."""
        self.disk.crash(kept, 0)
        test = f"The test synced {self.what}, and then the power failed."
        try:
            self.wal, found = self.module.open_wal(self.disk, PATH)
        except DamagedFile as error:
            raise Wrong(
                f"open_wal() raised DamagedFile, although no synced record was damaged. {test}",
                counted(len(self.bodies), "record"),
                f"the error {error!r}",
            ) from None
        self.disk.complete(len(self.disk.under_way))
        if found != self.bodies:
            at = next(
                n for n in range(len(found) + 1) if found[n : n + 1] != self.bodies[n : n + 1]
            )
            raise Wrong(
                f"open_wal() did not return exactly the records that had been synced to disk. {test}",
                _shown(self.bodies, at),
                _shown(found, at),
            )

    def survive_two_crashes(self) -> None:
        """Check recovery with and without a torn tail, each followed by more records."""
        self.recover()
        self.force(b"after the first crash")
        self.wal.append(self.disk, b"t" * 5_000)
        self.recover(0.9)
        self.force(b"after the second crash")
        self.recover()


def _shown(bodies: Sequence[bytes], at: int) -> str:
    if at >= len(bodies):
        return f"only {counted(len(bodies), 'record')}"
    body = bodies[at]
    return f"record {at + 1} with {counted(len(body), 'byte')}, starting with {bytes(body[:16])!r}"


def any_body(solution: Solution) -> None:
    """WAL-S1: "After a crash, the write-ahead log must return every record that was synced to disk, in order"."""
    module = solution.module("wal")
    log = _Log(module, "records that hold arbitrary bytes")
    log.force(*ODD_BODIES)
    log.survive_two_crashes()
    log = _Log(module, f"records of 1 to {max(SIZES)} bytes")
    for size in SIZES:
        log.force((EVERY_BYTE * (size // 256 + 1))[:size])
    log.survive_two_crashes()


def many_records(solution: Solution) -> None:
    """WAL-S1: "After a crash, the write-ahead log must return every record that was synced to disk, in order"."""
    log = _Log(solution.module("wal"), f"{BATCH * BATCHES} records")
    log.force(*(b"%d" % number for number in range(BATCH)))
    # No record of the first batch depends on its offset, so copies of the batch form a valid log.
    log.disk.append_bytes(PATH, log.disk.read(PATH) * (BATCHES - 1))
    log.disk.sync(PATH)
    log.disk.complete(1)
    log.bodies *= BATCHES
    log.recover()
    log.force(b"after the crash")
    log.recover()


def long_record(solution: Solution) -> None:
    """WAL-S2: "Any bit may be flipped, even in a length, so look for later records at every byte offset"."""
    _corrupt(solution, [], [b"a" * FAR], f"a record of {FAR} bytes")


def large_log(solution: Solution) -> None:
    """WAL-S2: A later valid record with a greater ``forced`` "proves that the invalid record had been forced"."""
    batch = [b"aaaa"] * 3 * BATCH
    _corrupt(solution, [], batch, f"the first of {len(batch)} records that were synced together")
    _corrupt(solution, [b"a" * FAR], [b"aaaa"], f"a record after byte {FAR} of the log")


def _corrupt(solution: Solution, before: list[bytes], batch: list[bytes], what: str) -> None:
    """Force ``before``, ``batch`` and one more record. Then flip a bit in the first body of ``batch``."""
    log = _Log(solution.module("wal"), what)
    log.force(*before)
    start = log.disk.size(PATH) if before else 0
    log.force(*batch)
    log.force(b"bbbb")
    size = log.disk.size(PATH)
    log.disk.model.flip(PATH, (start + 17) * 8)
    try:
        _, found = log.module.open_wal(log.disk, PATH)
    except DamagedFile:
        why = "open_wal() raised DamagedFile but also changed the file's size."
        require(log.disk.size(PATH) == size, f"{why} It must leave a corrupted file unchanged.")
        return
    raise Wrong(
        "open_wal() raised no error for a log with a corrupted record. The test had flipped a bit "
        f"in {what}. A later record proves that it had been synced.",
        "the error DamagedFile",
        f"no error, and a log of {counted(len(found), 'record')}",
    )
