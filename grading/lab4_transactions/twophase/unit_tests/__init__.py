"""Unit tests of the write-ahead log, which check its format, its crash recovery and its detection of corruption.

A script appends records and forces some of them. The power then fails, and each unsynced write is kept, lost or
torn. The test reopens the log, appends more records, and fails the power again.
"""

from __future__ import annotations

from itertools import product
from typing import Any

from distlab.core import DamagedFile
from distlab.grade.narrator import counted
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, require
from grading.lab4_transactions.twophase.fakes import CrashingDisk, crash_results

PATH = "wal"
LOG = (
    "7075f8620800000000000000000000007072657061726564"  # prepared
    "6fc6d57b000000000000000000000000"  # an empty record
    "fba49c43050000002800000000000000656e646564"  # ended; 40 bytes had been forced before it
)
"""The bytes of a log with three records, in hexadecimal."""

Script = tuple[str | None, ...]
"""The records to append, in order. None stands for a call of ``force``."""

SCRIPTS: tuple[Script, ...] = (
    ("aaaa", None, "bbbb", "cccc"),
    ("aaaa", "bbbb", None, "cccc"),
    ("aaaa", "bb", "cccccc", None),
    ("aaaa", None, "bbbb", None, "cccc"),
    ("aaaa", None, "bbbb", "cccc", None, "dddd"),
    (None, "aaaa", None, None, "bbbb"),
    ("aaaa", None, "", "bbbb", None),
)


def _run(wal: Any, disk: CrashingDisk, script: Script) -> list[tuple[int, int]]:
    """Run the script, and return the numbers of syncs and of records after each ``force``."""
    forced, count = [], 0
    for body in script:
        if body is None:
            wal.force(disk)
            forced.append((disk.syncs, count))
        else:
            wal.append(disk, body.encode())
            count += 1
    return forced


def layout(solution: Solution) -> None:
    disk, module = CrashingDisk(), solution.module("wal")
    wal, _ = module.open_wal(disk, PATH)
    wal.append(disk, b"prepared")
    wal.append(disk, b"")
    wal.force(disk)
    wal.append(disk, b"ended")
    wanted = bytes.fromhex(LOG)
    if (got := disk.read(PATH)) != wanted:
        at = next(i for i in range(len(wanted) + 1) if got[i : i + 1] != wanted[i : i + 1])
        raise Wrong(
            "The log file does not follow the record format in the handout. The test appended a record "
            "with the text 'prepared' and an empty record, synced, and appended a record with the text "
            f"'ended'. The file is shown in hexadecimal from byte {at}, the first one that differs.",
            wanted[at : at + 8].hex(" ") or "the end of the file",
            got[at : at + 8].hex(" ") or "the end of the file",
        )


def _lives(module: Any) -> None:
    """Crash each script at every point, reopen the log, and crash again in ways that could undo the recovery."""
    for script in SCRIPTS:
        bodies = [body.encode() for body in script if body is not None]
        probe = CrashingDisk()
        wal, _ = module.open_wal(probe, PATH)
        forced = _run(wal, probe, script)
        for done in range(len(probe.under_way) + 1):
            safe = max((count for syncs, count in forced if syncs <= done), default=0)
            words = (
                f"The test's steps: {'; '.join(map(_shown, script))}; the power fails after "
                f"{counted(done, 'completed disk sync')}"
            )
            for left, names in crash_results(min(len(bodies) - safe, 3)):
                for then, is_forced, is_recovered in SECOND_CRASHES:
                    disk = CrashingDisk()
                    wal, _ = module.open_wal(disk, PATH)
                    _run(wal, disk, script)
                    disk.complete(done)
                    disk.crash(left, names)
                    wal, found = module.open_wal(disk, PATH)
                    _is_prefix(words, found, bodies, safe)
                    if is_recovered:
                        disk.complete(len(disk.under_way))
                    wal.append(disk, b"xxxx")
                    if is_forced:
                        wal.force(disk)
                        disk.complete(len(disk.under_way))
                    wal.append(disk, b"yyyy")
                    disk.crash(then, 9)
                    forces = "; sync" if is_forced else ""
                    after = (
                        f"{words}; reopen the log; append 'xxxx'{forces}; append 'yyyy'; the power fails "
                        "again"
                    )
                    _, again = module.open_wal(disk, PATH)
                    least = len(found) + is_forced
                    _is_prefix(after, again, [*found, b"xxxx", b"yyyy"], least)


WORST = ((0.0, 1.0, 0.0), (0.0, 1.0, 1.0), (0.0, 0.0, 1.0), (1.0, 0.0, 1.0), (1.0, 1.0, 0.6))
"""The fractions of the unsynced writes that survive the second crash: recovery's truncation, if any, and two
records.
"""

SECOND_CRASHES = (
    *product(WORST, (False, True), [False]),
    *product([(0.0, 1.0), (0.6, 1.0)], [False], [True]),
)
"""What survives the second crash, whether its first record was forced, and whether recovery's syncs had completed.

While such a sync is in progress, no later record can survive.
"""


def _repairs(module: Any) -> None:
    """Crash at every point while a torn tail is being truncated. Then force a record and lose all unsynced data."""
    for done, names, left in product(range(4), range(4), (0.0, 0.6, 1.0)):
        disk = CrashingDisk()
        wal, _ = module.open_wal(disk, PATH)
        _run(wal, disk, ("aaaa", None, "bbbb"))
        disk.complete(len(disk.under_way))
        disk.crash((0.6,), 9)
        module.open_wal(disk, PATH)
        disk.complete(min(done, len(disk.under_way)))
        disk.crash((left,), names)
        words = (
            "The test's steps: append 'aaaa'; sync; append 'bbbb'; the power fails with 'bbbb' partly "
            "written; reopen the log; the power fails again"
        )
        wal, found = module.open_wal(disk, PATH)
        _is_prefix(words, found, [b"aaaa"], 1)
        _run(wal, disk, ("xxxx", None))
        disk.complete(len(disk.under_way))
        disk.crash((), 0)
        _, found = module.open_wal(disk, PATH)
        _is_prefix(
            f"{words}; reopen the log; append 'xxxx'; sync; the power fails a third time",
            found,
            [b"aaaa", b"xxxx"],
            2,
        )


def _is_prefix(where: str, found: list[bytes], bodies: list[bytes], safe: int) -> None:
    if found != bodies[: len(found)]:
        raise Wrong(
            "After a power failure, open_wal() returned a wrong record. It may lose unsynced records at "
            f"the end of the log, but must return the others unchanged and in order. {where}.",
            f"{_records(bodies)}, or at least the first {safe} of them",
            _records(found),
        )
    if len(found) < safe:
        raise Wrong(
            "After a power failure, open_wal() did not return a record that had been synced to disk. "
            f"{where}.",
            f"at least {_records(bodies[:safe])}",
            _records(found),
        )


def _shown(body: str | None) -> str:
    return "sync" if body is None else f"append {body!r}"


def _records(bodies: list[bytes]) -> str:
    return (
        f"the records {', '.join(repr(body).removeprefix('b') for body in bodies)}"
        if bodies
        else "no records"
    )


def survives(solution: Solution) -> None:
    try:
        _lives(solution.module("wal"))
        _repairs(solution.module("wal"))
    except DamagedFile as error:
        raise Wrong(
            "open_wal() raised the error DamagedFile after a power failure that had damaged only "
            "unsynced records at the end of the log. It must discard those records and return the "
            "earlier ones.",
            "a log without the damaged records",
            f"the error {error!r}",
        ) from None


def one_sync(solution: Solution) -> None:
    """Check that ``force`` uses one sync for any number of records, and no sync if nothing was appended."""
    disk = CrashingDisk()
    wal, _ = solution.module("wal").open_wal(disk, PATH)
    for number in range(50):
        wal.append(disk, b"%d" % number)
    if disk.syncs > 0:
        raise Wrong(
            "The test opened a new log and called only append(), but the disk was synced. Only force() may "
            "sync a new log.",
            "0 disk syncs",
            f"{counted(disk.syncs, 'disk sync')}",
        )
    wal.force(disk)
    wal.force(disk)
    if disk.syncs != 1:
        raise Wrong(
            f"The write-ahead log synced the disk {counted(disk.syncs, 'time')} when the test appended 50 "
            "records and then called force() twice. The first force() must write all 50 records with one "
            "sync, and the second has nothing left to sync.",
            "1 disk sync",
            counted(disk.syncs, "disk sync"),
        )


ROTTEN: tuple[tuple[Script, ...], ...] = (
    (("aaaa", None, "bbbb", None, "cccc"),),
    (("aaaa", "bbbb", None, "cccc", "dddd"),),
    (("aaaa", None, "bbbb", None, ""),),
    (("aaaa", None, "bbbb", None), ("cccc",)),
)
"""Test cases with one script per incarnation. In each case, the records ``aaaa`` and ``bbbb`` are forced."""


def rot(solution: Solution) -> None:
    """Check that recovery reports corruption when any bit is flipped in a forced record that is not the last."""
    module = solution.module("wal")
    for lives in ROTTEN:
        made = CrashingDisk()
        for script in lives:
            wal, _ = module.open_wal(made, PATH)
            _run(wal, made, script)
            made.complete(len(made.under_way))
        whole = made.read(PATH)
        reached = whole.find(b"bbbb") + 4
        for bit in range(reached * 8):
            disk = CrashingDisk()
            disk.append_bytes(PATH, whole)
            disk.sync(PATH, "/")
            disk.complete(1)
            disk.model.flip(PATH, bit)
            try:
                _, found = module.open_wal(disk, PATH)
            except DamagedFile:
                why = (
                    f"After bit {bit} of the file was flipped, open_wal() raised DamagedFile but also changed "
                    "the file's size. It must leave a corrupted file unchanged."
                )
                require(disk.size(PATH) == len(whole), why)
                continue
            raise Wrong(
                "open_wal() raised no error for a log with a corrupted record in the middle. The test "
                f"had flipped bit {bit} of the file after that record was synced.",
                "the error DamagedFile",
                f"no error, and {_records(found)}",
            )


def nothing_wrong(solution: Solution) -> None:
    """Check that recovery never returns the last record when any of its bits is flipped."""
    module = solution.module("wal")
    made = CrashingDisk()
    wal, _ = module.open_wal(made, PATH)
    _run(wal, made, ("aaaa", None, "bbbb"))
    whole = made.read(PATH)
    for bit in range((whole.find(b"aaaa") + 4) * 8, len(whole) * 8):
        disk = CrashingDisk()
        disk.append_bytes(PATH, whole)
        disk.model.flip(PATH, bit)
        try:
            _, found = module.open_wal(disk, PATH)
        except DamagedFile:
            continue
        require(
            found == [b"aaaa"],
            f"The test flipped bit {bit} of the log file, which corrupts only the last of the records "
            "'aaaa' and 'bbbb'. open_wal() must drop exactly that record or raise the error DamagedFile, "
            "but it did neither.",
            _records([b"aaaa"]),
            _records(found),
        )
