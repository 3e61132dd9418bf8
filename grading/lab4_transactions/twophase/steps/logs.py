"""Checks of the log's steps. They try one case of each rule, whereas the promises try every crash and every bit."""

from __future__ import annotations

from distlab.core import DamagedFile
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, expect, require, skeleton_function
from grading.lab4_transactions.twophase.fakes import CrashingDisk
from grading.lab4_transactions.twophase.unit_tests import LOG, PATH

RECORDS = bytes.fromhex(LOG)
"""The records 'prepared', '' and 'ended', at offsets 0, 24 and 40. The first two were forced together."""


def _disk_with(data: bytes) -> CrashingDisk:
    disk = CrashingDisk()
    disk.append_bytes(PATH, data)
    disk.sync(PATH, "/")
    disk.complete(1)
    return disk


def _crash(disk: CrashingDisk) -> None:
    """Complete the pending syncs, and lose everything that they do not cover."""
    disk.complete(len(disk.under_way))
    disk.crash((), 0)


def appends(solution: Solution) -> None:
    disk = _disk_with(RECORDS[:40])
    wal = skeleton_function(solution, "wal.Wal", 3)(PATH, 40, 40)
    wal.append(disk, b"ended")
    record = disk.read(PATH)[40:]
    test = "The test appended b'ended' to a log of 40 forced bytes."
    expect(len(record), 21, f"A record must have a 16-byte header, and then its body. {test}")
    for got, wanted, rule in (
        (record[4:8], "05 00 00 00", "Bytes 4 to 7 must hold the body's length"),
        (record[8:16], "28 00 00 00 00 00 00 00", "Bytes 8 to 15 must hold the forced field"),
        (record[16:], "65 6e 64 65 64", "The body must follow the header"),
        (record[:4], "fb a4 9c 43", "Bytes 0 to 3 must hold the CRC-32 of the rest of the record"),
    ):
        expect(got.hex(" "), wanted, f"{rule}. {test}")
    expect(getattr(wal, "end", 61), 61, f"Wal.end must be the log's new size. {test}")


def keeps_forced_records(solution: Solution) -> None:
    disk, open_wal = CrashingDisk(), solution.module("wal").open_wal
    wal, _ = open_wal(disk, PATH)
    written = []
    for body in (b"first", b"", b"third"):
        wal.append(disk, body)
        wal.force(disk)
        written.append(body)
        _crash(disk)
        require(
            disk.exists(PATH),
            "A new log survives a crash only if its directory is synced too.",
            "the log's file",
            "no file",
        )
        wal, bodies = open_wal(disk, PATH)
        expect(bodies, written, "open_wal() must return the body of every forced record.")


def truncates_a_torn_tail(solution: Solution) -> None:
    for damage, data in (
        ("an incomplete header", RECORDS[:50]),
        ("an incomplete body", RECORDS[:58]),
    ):
        disk = _disk_with(data)
        _, bodies = solution.module("wal").open_wal(disk, PATH)
        expect(bodies, [b"prepared", b""], f"Recovery must stop at a record with {damage}.")
        expect(
            disk.size(PATH), 40, "Recovery must truncate the file to the size of its valid records."
        )
        _crash(disk)
        expect(
            disk.size(PATH),
            40,
            "Recovery must sync its truncation. A second crash restored the file's old size.",
        )


def discards_records_after_a_gap(solution: Solution) -> None:
    disk = _disk_with(RECORDS[:20] + bytes(4) + RECORDS[24:40])
    rule = "An unforced record with a wrong checksum begins a torn tail, even if a valid record follows."
    try:
        _, bodies = solution.module("wal").open_wal(disk, PATH)
    except DamagedFile:
        raise Wrong(rule, "no records", "DamagedFile") from None
    expect(bodies, [], rule)


def reports_corruption(solution: Solution) -> None:
    for field, byte in (("body", 20), ("length", 5)):
        disk = _disk_with(RECORDS)
        disk.model.flip(PATH, 8 * byte)
        try:
            solution.module("wal").open_wal(disk, PATH)
        except DamagedFile:
            expect(disk.size(PATH), 61, "open_wal() must not change the size of a corrupted file.")
            continue
        raise Wrong(
            f"The first record's {field} is corrupted, and the third record shows that it had been forced.",
            "DamagedFile",
            "no error",
        )
