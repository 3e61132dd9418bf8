"""Mutants of part 1D: no backups, too many, the wrong ones."""

from __future__ import annotations

from statistics import median

from distlab.core import MS, Address
from distlab.grade.mutants import Mutants
from grading.lab1_mapreduce.jobs.cluster import LEASE
from labs.lab1_mapreduce import backup
from labs.lab1_mapreduce.tasks import JobTable, Task

mutant = Mutants("D")

# Functions that mutants replace, and call themselves.
backup_straggler = backup.straggler


@mutant(
    "MR-L2",
    replaces="backup:straggler",
    name="no-backups",
    source="paper §5.4: 44 % longer without backup tasks",
)
def nobody(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master never starts a backup, so the job waits for its slowest task."""
    return None


@mutant("MR-L2", replaces="backup:straggler", name="backs-up-all", kind="cost")
def everybody(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master starts a backup of any running task, whether or not it is slow."""
    tasks = table.reduces if table.all_maps_completed else table.maps
    return next((t for t in tasks if len(t.running) == 1), None)


@mutant("MR-L2", replaces="backup:straggler", kind="cost")
def backs_up_without_end(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master keeps starting more backups of the slowest task, one on every idle worker."""
    tasks = table.reduces if table.all_maps_completed else table.maps
    took = sorted(task.took for task in tasks if task.took is not None)
    for task in tasks:
        ages = [now - running.since for running in task.running.values()]
        if took and ages and max(ages) > factor * took[len(took) // 2]:
            return task
    return None


@mutant("MR-L2", replaces="backup:straggler")
def backs_up_maps_only(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master backs up only map tasks, so the job waits for slow reduce tasks."""
    return None if table.all_maps_completed else backup_straggler(table, worker, now, factor)


@mutant("MR-L2", replaces="backup:straggler")
def backs_up_too_late(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master backs up a task only after it has run ten times as long as the others, which is too late to help."""
    return backup_straggler(table, worker, now, 10 * factor)


@mutant("MR-L2", replaces="backup:straggler")
def waits_for_the_slowest(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master compares a running task with the slowest one so far, so one straggler hides the next."""
    tasks = table.reduces if table.all_maps_completed else table.maps
    took = [task.took for task in tasks if task.took is not None]
    alone = [t for t in tasks if len(t.running) == 1]
    if not took or not alone:
        return None
    oldest = min(alone, key=lambda t: min(r.since for r in t.running.values()))
    age = now - min(r.since for r in oldest.running.values())
    return oldest if age > factor * 4 * max(took) else None


@mutant("MR-L2", replaces="backup:straggler", kind="cost")
def slow_by_the_clock(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master treats a task as slow after a fixed time, so it backs up every task in a job of long tasks."""
    for task in table.tasks:
        ages = [now - running.since for running in task.running.values()]
        if len(ages) == 1 and ages[0] > 90 * MS:
            return task
    return None


@mutant("MR-L2", replaces="backup:straggler")
def one_backup_at_a_time(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master runs only one backup at a time, so it handles several stragglers one after another."""
    if any(len(task.running) > 1 for task in table.tasks):
        return None
    return backup_straggler(table, worker, now, factor)


@mutant("MR-S7", replaces="backup:straggler", source="SPARK-24677", fails_with="StatisticsError")
def median_of_nothing(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master computes the median task duration when no duration is known yet, and crashes."""
    if any(task.accepted for task in table.maps) and any(task.running for task in table.maps):
        median(task.took for task in table.maps if task.took is not None)
    return backup_straggler(table, worker, now, factor)


@mutant("MR-L4", replaces="backup:straggler")
def waits_out_the_lease(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The master never backs up an attempt younger than a lease, so a job of short tasks waits that long for a
    failed worker.
    """
    task = backup_straggler(table, worker, now, factor)
    is_young = task is not None and any(now - r.since < LEASE for r in task.running.values())
    return None if is_young else task


@mutant("MR-S7", replaces="backup:straggler")
def backs_up_past_the_barrier(
    table: JobTable, worker: Address, now: int, factor: float
) -> Task | None:
    """The master backs up a reduce task while a lost map output is being re-created, so the backup lacks an input."""
    for tasks in (table.maps, table.reduces):
        took = [task.took for task in tasks if task.took is not None]
        for task in tasks:
            ages = [now - running.since for running in task.running.values()]
            if took and len(ages) == 1 and ages[0] > factor * median(took):
                return task
    return None


@mutant("MR-S7", replaces="backup:straggler")
def sorts_the_table(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """The backup policy sorts the master's task list in place, so reports are then applied to the wrong tasks."""
    tasks = table.reduces if table.all_maps_completed else table.maps
    tasks.sort(key=lambda task: min((r.since for r in task.running.values()), default=now))
    return backup_straggler(table, worker, now, factor)
