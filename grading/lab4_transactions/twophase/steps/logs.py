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
    expect(
        len(record),
        21,
        f"The record has the wrong size in bytes. It must have a 16-byte header, and then its body. {test}",
    )
    for got, wanted, fault in (
        (record[4:8], "05 00 00 00", "Bytes 4 to 7 of the record do not hold the body's length"),
        (
            record[8:16],
            "28 00 00 00 00 00 00 00",
            "Bytes 8 to 15 of the record do not hold the right forced field",
        ),
        (record[16:], "65 6e 64 65 64", "The bytes after the record's header are not its body"),
        (
            record[:4],
            "fb a4 9c 43",
            "Bytes 0 to 3 do not hold the CRC-32 of the rest of the record",
        ),
    ):
        expect(got.hex(" "), wanted, f"{fault}. {test}")
    expect(getattr(wal, "end", 61), 61, f"Wal.end is not the log's new size in bytes. {test}")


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
            "The log's file is missing after force() and a crash. "
            "A new file survives only if its directory is synced too.",
            "the log's file",
            "no file",
        )
        wal, bodies = open_wal(disk, PATH)
        expect(
            bodies,
            written,
            "After a crash, open_wal() did not return exactly the bodies of the forced records.",
        )


def truncates_a_torn_tail(solution: Solution) -> None:
    for damage, data in (
        ("an incomplete header", RECORDS[:50]),
        ("an incomplete body", RECORDS[:58]),
    ):
        disk = _disk_with(data)
        _, bodies = solution.module("wal").open_wal(disk, PATH)
        expect(
            bodies,
            [b"prepared", b""],
            f"open_wal() returned the wrong bodies. It must stop at a record with {damage}.",
        )
        expect(
            disk.size(PATH),
            40,
            "After recovery, the file has the wrong size in bytes. open_wal() must truncate it to its "
            "valid records.",
        )
        _crash(disk)
        expect(
            disk.size(PATH),
            40,
            "After recovery and a second crash, the file has the wrong size in bytes. open_wal() must "
            "sync its truncation.",
        )


def discards_records_after_a_gap(solution: Solution) -> None:
    disk = _disk_with(RECORDS[:20] + bytes(4) + RECORDS[24:40])
    rule = "An unforced record with a wrong checksum begins a torn tail, even if a valid record follows."
    try:
        _, bodies = solution.module("wal").open_wal(disk, PATH)
    except DamagedFile:
        raise Wrong(f"open_wal() raised DamagedFile. {rule}", "no records", "DamagedFile") from None
    expect(bodies, [], f"open_wal() returned the wrong bodies. {rule}")


def reports_corruption(solution: Solution) -> None:
    for field, byte in (("body", 20), ("length", 5)):
        disk = _disk_with(RECORDS)
        disk.model.flip(PATH, 8 * byte)
        try:
            solution.module("wal").open_wal(disk, PATH)
        except DamagedFile:
            expect(
                disk.size(PATH),
                61,
                "open_wal() changed the size of a corrupted file, which is shown in bytes.",
            )
            continue
        raise Wrong(
            f"open_wal() raised no error, although the first record's {field} is corrupted. "
            "The third record shows that the first had been forced.",
            "DamagedFile",
            "no error",
        )
