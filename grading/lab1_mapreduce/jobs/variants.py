"""Right programs for lab 1 that differ from ours in what one can see."""

from __future__ import annotations

import heapq
from collections.abc import Iterator
from itertools import groupby
from operator import itemgetter
from statistics import median, median_low

from distlab.core import MS, Address, Disk, Store, Timer
from distlab.grade.mutants import Variants
from labs.lab1_mapreduce import (
    backup,
    checkpoint,
    commit,
    protocol,
    records,
    runs,
    shuffle,
    skipping,
    spreading,
)
from labs.lab1_mapreduce.blocks import Group, read_groups
from labs.lab1_mapreduce.map_side import MapSide
from labs.lab1_mapreduce.master import Master
from labs.lab1_mapreduce.rows import Rows
from labs.lab1_mapreduce.tasks import JobTable, Task
from labs.lab1_mapreduce.worker import Beat, Worker

core, network, deaths = Variants("A"), Variants("B"), Variants("C")
stragglers, hard = Variants("D"), Variants("E")

# Functions that variants replace, and call themselves.
records_batches = records.batches
runs_merge_all = runs.merge_all
spreading_deal = spreading.deal
skipping_blame = skipping.blame
checkpoint_begin_epoch = checkpoint.begin_epoch
shuffle_wanted = shuffle.wanted
backup_straggler = backup.straggler


@core(replaces="records:batches")
def line_by_line(
    store: Store, split: protocol.Split, batch: int
) -> Iterator[tuple[int, list[bytes]]]:
    """Hands out one line at a time."""
    for first, lines in records_batches(store, split, batch):
        for number, line in enumerate(lines, start=first):
            yield number, [line]


@core(replaces="runs:merge")
def one_key_at_a_time(disk: Disk, paths: list[str]) -> Iterator[list[Group]]:
    """The textbook's merge: a heap, and a step for each group."""
    ordered = heapq.merge(*(read_groups(disk, path) for path in paths), key=itemgetter(0))
    for key, groups in groupby(ordered, key=itemgetter(0)):
        yield [(key, [value for _, values in groups for value in values])]


@core()
class SpillsEarly(MapSide):
    """Spills when half of its memory is full."""

    @property
    def held(self) -> int:
        return 2 * super().held


@core(replaces="runs:merge_all")
def merges_in_pairs(
    disk: Disk, paths: list[str], ways: int, block_size: int, folder: str
) -> Iterator[list[Group] | None]:
    """Merges two runs at a time, in more passes, where there are too many for one."""
    return runs_merge_all(disk, paths, ways if len(paths) <= ways else 2, block_size, folder)


@hard(replaces="spreading:deal")
def begins_elsewhere(rows: Rows, parts: int, first: int) -> Iterator[list[list[Group]]]:
    """Deals the first row to another partition."""
    return spreading_deal(rows, parts, 3 * first + 1)


@hard(replaces="checkpoint:begin_epoch")
def epochs_by_tens(disk: Disk) -> int:
    """Epochs have the numbers 10, 20, 30."""
    return 10 * checkpoint_begin_epoch(disk)


@hard(replaces="skipping:blame")
def skips_in_order(task: Task, record: int | None) -> None:
    """Keeps the records to skip in order."""
    skipping_blame(task, record)
    task.skip = tuple(sorted(task.skip))


@network(replaces="scheduling:next_task")
def last_task_first(table: JobTable) -> Task | None:
    """Hands out tasks from the last one on."""
    tasks = table.reduces if table.maps_are_over else table.maps
    return next((task for task in reversed(tasks) if task.is_idle), None)


@network()
class ReportsTwice(Worker):
    """Says at once, and once more, that an attempt is over."""

    def report(
        self,
        report: protocol.MapDone
        | protocol.ReduceDone
        | protocol.AttemptFailed
        | protocol.OutputLost,
    ) -> None:
        super().report(report)
        self.send(Address(report.attempt.master), report)


@network()
class CountsAttemptsByTens(Master):
    """Attempts have other numbers."""

    def order(
        self, table: JobTable, task: Task, worker: Address, request: protocol.Request
    ) -> protocol.RunMap | protocol.RunReduce:
        self.made += 9
        return super().order(table, task, worker, request)


@deaths(replaces="commit:commit")
def puts_what_it_has_written(store: Store, attempt: protocol.Attempt) -> bool:
    """Puts the output under its final name where none is, in place of a rename."""
    aside = commit.private_name(attempt)
    if not store.exists(aside):  # the job is over
        return False
    is_first = store.put_if_absent(protocol.part_key(attempt.job, attempt.task), store.get(aside))
    store.delete(aside)
    return is_first


@deaths()
class SavesTwice(Master):
    """Writes each checkpoint twice."""

    def save(self) -> None:
        super().save()
        super().save()


@deaths()
class SweepsAtEachStart(Worker):
    """Deletes at each start what an earlier life has left of reduce attempts."""

    def on_start(self) -> None:
        for path in self.disk.files():
            if "/reduce-" in path:
                self.disk.delete(path)
        super().on_start()


@stragglers(replaces="backup:straggler")
def slower_than_twice_the_median(
    table: JobTable, worker: Address, now: int, factor: float
) -> Task | None:
    """Backs up the first task that takes more than twice as long as most."""
    tasks = table.reduces if table.maps_are_over else table.maps
    took = [task.took for task in tasks if task.took is not None]
    took = took or [task.took for task in table.maps if task.took is not None]
    if not took:
        return None
    for task in tasks:
        for running in task.running.values():
            is_slow = now - running.since > 2 * median(took)
            if is_slow and len(task.running) == 1 and running.worker != worker:
                return task
    return None


@stragglers(replaces="backup:straggler")
def once_three_quarters_are_done(
    table: JobTable, worker: Address, now: int, factor: float
) -> Task | None:
    """Spark's rule: no backup before three quarters of a phase are done."""
    tasks = table.reduces if table.maps_are_over else table.maps
    done = sum(task.accepted is not None for task in tasks)
    return backup_straggler(table, worker, now, factor) if 4 * done >= 3 * len(tasks) else None


@stragglers(replaces="backup:straggler")
def last_straggler_first(table: JobTable, worker: Address, now: int, factor: float) -> Task | None:
    """Backs up the last of the slow tasks, not the oldest, and compares with the lower median."""
    tasks = table.reduces if table.maps_are_over else table.maps
    took = [task.took for task in tasks if task.took is not None]
    took = took or [task.took for task in table.maps if task.took is not None]
    for task in reversed(tasks):
        if took and len(task.running) == 1:
            (running,) = task.running.values()
            if running.worker != worker and now - running.since > factor * median_low(took):
                return task
    return None


@deaths()
class BeatsWhenItWorks(Worker):
    """Sends heartbeats only while it works: whoever asks says that it lives."""

    def on_beat(self, _: Beat) -> None:
        if self.config.heartbeat is not None:
            self.set_timer(Beat(), self.config.heartbeat)
            if self.order is not None:
                for master in self.config.masters:
                    self.send(Address(master), protocol.Heartbeat(self.order.attempt))


@deaths(replaces="commit:commit")
def leaves_what_came_second(store: Store, attempt: protocol.Attempt) -> bool:
    """Leaves the private object of an attempt that came too late."""
    return store.rename(commit.private_name(attempt), protocol.part_key(attempt.job, attempt.task))


@network(replaces="shuffle:wanted")
def half_pieces(
    fetching: shuffle.Shuffle, fetches: int, piece: int, retry: int, now: int
) -> list[tuple[Address, protocol.Fetch]]:
    """Fetches half a piece at a time."""
    return shuffle_wanted(fetching, fetches, max(1, piece // 2), retry, now)


class Stop(Timer, frozen=True):
    """Time to stop an attempt that nobody needs."""

    attempt: protocol.Attempt


@deaths()
class StopsInGoodTime(Worker):
    """Stops an attempt three quarters of a lease after it was told to."""

    told: set[protocol.Attempt]

    def on_start(self) -> None:
        self.told = set()
        super().on_start()

    def on_abandon(self, abandon: protocol.Abandon, master: Address) -> None:
        if abandon.attempt not in self.told:
            self.told.add(abandon.attempt)
            self.set_timer(Stop(abandon.attempt), 150 * MS)

    def on_stop(self, stop: Stop) -> None:
        super().on_abandon(protocol.Abandon(stop.attempt), Address(stop.attempt.master))
