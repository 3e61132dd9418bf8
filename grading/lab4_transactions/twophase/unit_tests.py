"""Exams of the log: its format, every crash of a small script, every flipped bit of a small file.

A script appends records and forces some. Then the power fails, and of each unsynced write all, nothing or a part is
left. The log is opened again, takes more records, and the power fails once more.
"""

from __future__ import annotations

from itertools import product
from typing import Any

from distlab.core import DamagedFile
from distlab.grade.narrator import counted
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, expect, require
from grading.lab4_transactions.twophase.fakes import CrashingDisk, crash_results

PATH = "wal"
LOG = (
    "7075f8620800000000000000000000007072657061726564"  # prepared
    "6fc6d57b000000000000000000000000"  # an empty record
    "fba49c43050000002800000000000000656e646564"  # ended; 40 bytes had been forced before it
)
"""The bytes of a log with three records, in hexadecimal."""

LONG = 10_000
"""Bytes of a record that is longer than a page or two."""

Script = tuple[str | None, ...]
"""Records to append, in order. None: force."""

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
    """Run the script. Returns (number of syncs, number of records) at each force."""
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
    if disk.read(PATH) != wanted:
        raise Wrong(
            "The log file does not match the record format in the handout. The test called "
            "append(b'prepared'), append(b''), force() and append(b'ended').",
            wanted.hex(" ", 4),
            disk.read(PATH).hex(" ", 4),
        )


def _lives(module: Any) -> None:
    """Every crash of every script, then a second life, and every crash of that one that might undo its repair."""
    for script in SCRIPTS:
        bodies = [body.encode() for body in script if body is not None]
        probe = CrashingDisk()
        wal, _ = module.open_wal(probe, PATH)
        forced = _run(wal, probe, script)
        for done in range(len(probe.under_way) + 1):
            safe = max((count for syncs, count in forced if syncs <= done), default=0)
            words = (
                f"The test wrote [{', '.join(map(_shown, script))}] to the log, and the power failed "
                f"after {counted(done, 'sync')} had completed"
            )
            for left, names in crash_results(min(len(bodies) - safe, 3)):
                for then, is_forced in product(WORST, (False, True)):
                    disk = CrashingDisk()
                    wal, _ = module.open_wal(disk, PATH)
                    _run(wal, disk, script)
                    disk.complete(done)
                    disk.crash(left, names)
                    wal, found = module.open_wal(disk, PATH)
                    _is_prefix(words, found, bodies, safe)
                    wal.append(disk, b"xxxx")
                    if is_forced:
                        wal.force(disk)
                        disk.complete(len(disk.under_way))
                    wal.append(disk, b"yyyy")
                    disk.crash(then, 9)
                    forces = ", FORCE" if is_forced else ""
                    after = (
                        f"{words}. It then reopened the log and wrote [xxxx{forces}, yyyy], and the power "
                        "failed again"
                    )
                    _, again = module.open_wal(disk, PATH)
                    least = len(found) + is_forced
                    _is_prefix(after, again, [*found, b"xxxx", b"yyyy"], least)


WORST = ((0.0, 1.0, 0.0), (0.0, 1.0, 1.0), (0.0, 0.0, 1.0), (1.0, 0.0, 1.0), (1.0, 1.0, 0.6))
"""Shares that the second crash leaves: of the repair's cut, if there was one, and of two records."""


def _repairs(module: Any) -> None:
    """Every crash of the repair of a torn tail; then a life that forces a record, and loses all that it may."""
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
            "The test wrote [aaaa, FORCE, bbbb] to the log, and a power failure tore the last record. It "
            "reopened the log, and the power failed again"
        )
        wal, found = module.open_wal(disk, PATH)
        _is_prefix(words, found, [b"aaaa"], 1)
        _run(wal, disk, ("xxxx", None))
        disk.complete(len(disk.under_way))
        disk.crash((), 0)
        _, found = module.open_wal(disk, PATH)
        _is_prefix(
            f"{words}. It then reopened the log and wrote [xxxx, FORCE], and the power failed a third time",
            found,
            [b"aaaa", b"xxxx"],
            2,
        )


def _is_prefix(where: str, found: list[bytes], bodies: list[bytes], safe: int) -> None:
    if found != bodies[: len(found)]:
        raise Wrong(
            "After a power failure, open_wal() returned records that are not a prefix of the records "
            f"written. {where}.",
            f"at least the first {safe} of {bodies!r}",
            found,
        )
    if len(found) < safe:
        raise Wrong(
            f"After a power failure, open_wal() lost a record that was already safely on disk. {where}.",
            f"at least {bodies[:safe]!r}",
            found,
        )


def _shown(body: str | None) -> str:
    return "FORCE" if body is None else body


def survives(solution: Solution) -> None:
    try:
        _lives(solution.module("wal"))
        _repairs(solution.module("wal"))
    except DamagedFile as error:
        raise Wrong(
            "open_wal() raised DamagedFile after a power failure, but only records that were not yet "
            "synced were damaged. It must discard those records instead.",
            "truncation of the torn tail",
            error,
        ) from None


def one_sync(solution: Solution) -> None:
    """A force costs one sync, for any number of records, and none where nothing is new."""
    disk = CrashingDisk()
    wal, _ = solution.module("wal").open_wal(disk, PATH)
    for number in range(50):
        wal.append(disk, b"%d" % number)
    if disk.syncs > 0:
        raise Wrong(
            "The test opened a new log and called only append(), but the disk was synced. Only force() may "
            "sync a new log.",
            "0 syncs",
            f"{disk.syncs} syncs",
        )
    wal.force(disk)
    wal.force(disk)
    if disk.syncs != 1:
        raise Wrong(
            "Two calls of force() in a row did not cause exactly one disk sync. The first call must sync "
            "all 50 appended records, and the second has nothing to sync.",
            "1 sync",
            disk.syncs,
        )


ROTTEN: tuple[tuple[Script, ...], ...] = (
    (("aaaa", None, "bbbb", None, "cccc"),),
    (("aaaa", "bbbb", None, "cccc", "dddd"),),
    (("aaaa", None, "bbbb", None, ""),),
    (("aaaa", None, "bbbb", None), ("cccc",)),
)
"""Scripts of one or two lives. Records ``aaaa`` and ``bbbb`` were forced."""


def rot(solution: Solution) -> None:
    """Flip every bit of the forced records that have others behind them: the damage is reported."""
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
                "open_wal() did not report a corrupted record in the middle of the log. The test flipped "
                f"bit {bit} of the file after that record had been synced.",
                "DamagedFile",
                f"a log of {found!r}",
            )


def nothing_wrong(solution: Solution) -> None:
    """Flip every bit of the last record, which may also be torn: it is not read."""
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
        expect(
            found,
            [b"aaaa"],
            "open_wal() mishandled a corrupted last record. It must either drop only that record or "
            f"raise DamagedFile. The test flipped bit {bit} of the file.",
        )


def long(solution: Solution) -> None:
    """A long record is read back; and where it rots, the record that proves it is found, however far away."""
    module, disk = solution.module("wal"), CrashingDisk()
    wal, _ = module.open_wal(disk, PATH)
    _run(wal, disk, ("a" * LONG, None, "bbbb", None))
    disk.complete(len(disk.under_way))
    _, found = module.open_wal(disk, PATH)
    expect(
        [len(body) for body in found],
        [LONG, 4],
        "open_wal() returned records with the wrong lengths. The test had written and synced one long "
        "record and one short record.",
    )
    disk.model.flip(PATH, 100 * 8)
    try:
        _, found = module.open_wal(disk, PATH)
    except DamagedFile:
        return
    raise Wrong(
        "open_wal() did not report a corrupted record. The test synced two records and then flipped a "
        f"bit in the first one, which is {LONG} bytes long.",
        "DamagedFile",
        f"a log of {len(found)} records",
    )
