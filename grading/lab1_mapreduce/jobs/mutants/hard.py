"""Mutants of part 1E: two masters, checkpoints, poison, rows."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.core import Disk, Failed, Store
from distlab.grade.mutants import Mutants
from grading.lab1_mapreduce.jobs.mutants import unsynced, without_names
from labs.lab1_mapreduce import checkpoint, fencing, skipping, spreading
from labs.lab1_mapreduce import protocol as p
from labs.lab1_mapreduce.blocks import Group
from labs.lab1_mapreduce.rows import Rows
from labs.lab1_mapreduce.tasks import JobTable, Task

mutant = Mutants("E")

# Functions that mutants replace, and call themselves.
checkpoint_save = checkpoint.save
checkpoint_restore = checkpoint.restore
fencing_settle = fencing.settle
skipping_blame = skipping.blame
spreading_deal = spreading.deal


@mutant("MR-S8", replaces="fencing:settle", code="m14", source='MAPREDUCE-4832, "AM split brain"')
def two_masters_end_it(store: Store, record: p.JobRecord) -> p.JobRecord:
    """Ends the job in place of whatever stands there: both masters end it."""
    store.delete(p.outcome_key(record.job))
    store.put_if_absent(p.outcome_key(record.job), record.to_bytes())
    return record


@mutant("MR-S8", replaces="fencing:settle")
def believes_itself(store: Store, record: p.JobRecord) -> p.JobRecord:
    """Does not look whether it was the first: the client hears of an end that the store does not know."""
    store.put_if_absent(p.outcome_key(record.job), record.to_bytes())
    return record


@mutant("MR-S8", replaces="fencing:settle")
def appends_its_end(store: Store, record: p.JobRecord) -> p.JobRecord:
    """Appends to the record instead of putting it there if absent: two ends in one object."""
    store.append(p.outcome_key(record.job), record.to_bytes())
    return record


@mutant(
    "MR-C3",
    replaces="fencing:outcome",
    code="m14b",
    source="MAPREDUCE-4819: a job run again after it has succeeded",
)
def never_over(store: Store, job: str) -> p.JobRecord | None:
    """Does not ask the store whether a job is over: handed in again, it is run again."""
    return None


@mutant("MR-L3", replaces="skipping:blame", kind="safety")
def blames_at_once(task: Task, record: int | None) -> None:
    """Skips a record when an attempt has died at it once: of whatever."""
    task.careful = True
    task.failures += 1
    if record is not None and record not in task.skip:
        task.skip = (*task.skip, record)
        task.failures = 0


@mutant("MR-L3", replaces="skipping:blame", kind="safety")
def any_two_deaths(task: Task, record: int | None) -> None:
    """Counts the deaths of a task, not those at each record: whichever it dies of second is skipped."""
    task.careful = True
    task.failures += 1
    if record is not None and record not in task.skip:
        task.blamed[record] = task.blamed.get(record, 0) + 1
        if sum(task.blamed.values()) == skipping.BLAMED_OFTEN_ENOUGH:
            task.skip = (*task.skip, record)
            task.failures = 0
            task.blamed.clear()


@mutant("MR-L1", replaces="skipping:blame")
def deaths_add_up(task: Task, record: int | None) -> None:
    """Goes on counting deaths when a record has been skipped: a split with many such records ends the job."""
    before = task.failures
    skipping_blame(task, record)
    task.failures = before + 1


@mutant("MR-L1", replaces="skipping:blame")
def counts_no_deaths(task: Task, record: int | None) -> None:
    """Finds and skips records, and does not count failures: a job that cannot be done never ends."""
    skipping_blame(task, record)
    task.failures = 0


@mutant("MR-L1", replaces="skipping:blame")
def never_skips(task: Task, record: int | None) -> None:
    """Tries the task again and again; its records are sacred."""
    task.careful = True
    task.failures += 1


@mutant("MR-L1", replaces="skipping:blame")
def never_careful(task: Task, record: int | None) -> None:
    """Never executes a task carefully: nobody finds out which record it is."""
    task.failures += 1


@mutant("MR-L3", replaces="skipping:last_gasp", kind="safety")
def blames_the_batch(order: p.RunMap, failed: Failed) -> int | None:
    """Takes the first record of the batch for the one that killed."""
    return failed.progress


@mutant("MR-L1", replaces="skipping:last_gasp")
def zero_is_nothing(order: p.RunMap, failed: Failed) -> int | None:
    """Takes the number 0 for none: the first record of a split is never to blame."""
    if not order.careful or not failed.progress or failed.progress == p.NO_RECORD:
        return None
    return failed.progress


@mutant("MR-L3", replaces="skipping:one_by_one", kind="safety")
def miscounts(
    records: Iterator[tuple[int, list[bytes]]], skip: tuple[int, ...]
) -> Iterator[tuple[int, list[bytes]]]:
    """Counts the records that it hands out, not those that there are: after one skip all numbers are too small."""
    skipped = 0
    for first, lines in records:
        for number, line in enumerate(lines, start=first):
            if number in skip:
                skipped += 1
            else:
                yield number - skipped, [line]


@mutant("MR-S9", replaces="spreading:deal", kind="cost")
def copies_stay_together(rows: Rows, parts: int, first: int) -> Iterator[list[list[Group]]]:
    """Deals out groups of equal rows, not rows: a row that is there a thousand times goes to one output."""
    turn = first
    for groups in rows.in_order():
        yield [groups[(part - turn) % parts :: parts] for part in range(parts)]
        turn += len(groups)


@mutant(
    "MR-S9", replaces="spreading:deal", source="SPARK-23207: 931,532 of 1,000,000 rows were left"
)
def deals_as_they_come(rows: Rows, parts: int, first: int) -> Iterator[list[list[Group]]]:
    """Deals rows in the order in which they arrive, which is another one next time."""
    turn = first
    for groups in rows.as_they_came():
        yield [groups[(part - turn) % parts :: parts] for part in range(parts)]
        turn += len(groups)


@mutant("MR-S9", replaces="spreading:deal")
def sorts_by_the_handful(rows: Rows, parts: int, first: int) -> Iterator[list[list[Group]]]:
    """Puts each handful of rows in order before it deals them; which rows make a handful is chance."""
    turn = first
    for groups in rows.as_they_came():
        groups.sort()
        yield [groups[(part - turn) % parts :: parts] for part in range(parts)]
        turn += len(groups)


@mutant("MR-S9", replaces="spreading:deal", kind="cost")
def deals_in_blocks(rows: Rows, parts: int, first: int) -> Iterator[list[list[Group]]]:
    """Deals whole handfuls instead of rows: some outputs get much, some nothing."""
    for turn, groups in enumerate(rows.in_order(), start=first):
        yield [groups if part == turn % parts else [] for part in range(parts)]


@mutant("MR-S9", replaces="spreading:deal", kind="cost", source="SPARK-40407")
def all_begin_alike(rows: Rows, parts: int, first: int) -> Iterator[list[list[Group]]]:
    """Begins with the same partition in every task: where tasks have few rows, most outputs stay empty."""
    return spreading_deal(rows, parts, 0)


@mutant("MR-S10", replaces="checkpoint:save")
def no_checkpoint(disk: Disk, epoch: int, tables: dict[str, JobTable]) -> None:
    """Says that it has noted a completion, and has it in memory."""


@mutant("MR-S10", replaces="checkpoint:save")
def checkpoint_not_synced(disk: Disk, epoch: int, tables: dict[str, JobTable]) -> None:
    """Writes its checkpoint, and does not wait until it is on the platter."""
    checkpoint_save(unsynced(disk), epoch, tables)


@mutant("MR-S10", replaces="checkpoint:save")
def checkpoint_without_name(disk: Disk, epoch: int, tables: dict[str, JobTable]) -> None:
    """Syncs the checkpoint's bytes, and not its name: after a power failure the old one is back, or none."""
    checkpoint_save(without_names(disk), epoch, tables)


@mutant("MR-S10", replaces="checkpoint:save")
def epochs_as_text(disk: Disk, epoch: int, tables: dict[str, JobTable]) -> None:
    """Writes epochs without zeros in front: as text, 9 is greater than 10, and the ninth checkpoint is the newest."""
    checkpoint_save(disk, epoch, tables)
    disk.replace(f"{checkpoint.FOLDER}{epoch:09}", f"{checkpoint.FOLDER}{epoch}")
    disk.sync(checkpoint.FOLDER)


@mutant("MR-S10", replaces="checkpoint:save")
def one_for_all_lives(disk: Disk, epoch: int, tables: dict[str, JobTable]) -> None:
    """Gives all checkpoints one name. A master that was taken for dead writes over its successor's: workers talk to
    that one, so the old one believes that they are gone, and all that they hold."""
    checkpoint_save(disk, 1, tables)


@mutant("MR-S7", replaces="checkpoint:begin_epoch")
def one_epoch_for_ever(disk: Disk) -> int:
    """Does not count its own starts: attempts are named like those of its former life, and write into their files."""
    return 1


@mutant("MR-S10", replaces="checkpoint:begin_epoch")
def epoch_of_the_checkpoint(disk: Disk) -> int:
    """Takes the epoch after that of the newest checkpoint: a life that has saved none is not counted."""
    names = [name.removeprefix(checkpoint.FOLDER) for name in disk.files(checkpoint.FOLDER)]
    return 1 + max((int(name) for name in names if name.isdigit()), default=0)


@mutant("MR-S10", replaces="checkpoint:restore")
def restores_one_job(disk: Disk) -> dict[str, JobTable]:
    """Restores the last job of the checkpoint: the others are handed in again, and begin anew."""
    return dict(list(checkpoint_restore(disk).items())[-1:])


@mutant("MR-S8", replaces="fencing:settle")
def success_beats_failure(store: Store, record: p.JobRecord) -> p.JobRecord:
    """Has done a job that another master has given up, and corrects the record: the client has heard otherwise."""
    before = fencing.outcome(store, record.job)
    if before is not None and before.failure and not record.failure:
        store.delete(p.outcome_key(record.job))
    return fencing_settle(store, record)


@mutant("MR-S10", replaces="checkpoint:save", kind="cost")
def keeps_old_checkpoints(disk: Disk, epoch: int, tables: dict[str, JobTable]) -> None:
    """Keeps a copy of every checkpoint, so disk usage grows with the square of the number of tasks."""
    checkpoint_save(disk, epoch, tables)
    disk.append("old-checkpoints", disk.read(f"{checkpoint.FOLDER}{epoch:09}"))
