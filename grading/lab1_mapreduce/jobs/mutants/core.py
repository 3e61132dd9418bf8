"""Mutants of part 1A: hashes, cuts, sorts, merges, combiners, memory."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import Any

from msgspec import structs

from distlab.core import JobContext, Steps, Store
from distlab.grade.mutants import Mutants
from grading.lab1_mapreduce.jobs.mutants import unsynced, without_names
from labs.lab1_mapreduce import commit, map_side, records, reduce_side
from labs.lab1_mapreduce.apps import App, find
from labs.lab1_mapreduce.blocks import Group, read_blocks, read_groups, write_run
from labs.lab1_mapreduce.map_side import MapSide
from labs.lab1_mapreduce.my_app import Mean
from labs.lab1_mapreduce.protocol import (
    NO_RECORD,
    Attempt,
    JobSpec,
    Limits,
    MapResult,
    RunMap,
    Split,
    part_key,
)
from labs.lab1_mapreduce.records import line_start
from labs.lab1_mapreduce.runs import Head, merge, merge_all

mutant = Mutants("A")

# Functions that mutants replace, and call themselves.
reduce_run = reduce_side.run
map_run = map_side.run
records_batches = records.batches


@mutant(
    "MR-S6",
    replaces="partition:partition_of",
    code="m9",
    source="Python's PYTHONHASHSEED; PYSPARK refuses to run with hash randomisation on for this reason",
)
def hash_of_the_process(key: bytes, parts: int) -> int:
    """The partitioner uses Python's hash(), which differs between processes, so one key can end up in two outputs."""
    return hash(key) % parts


@mutant("MR-S1", replaces="records:batches")
def skips_first_line(store: Store, split: Split, batch: int) -> Iterator[tuple[int, list[bytes]]]:
    """A map task always skips to the first newline in its split, so a line that starts exactly at the split
    boundary is lost.
    """
    skipped = 1 if split.start else 0
    shorter = Split(split.key, split.start + skipped, split.length - skipped)
    yield from records_batches(store, shorter, batch)


@mutant("MR-S1", replaces="records:line_start")
def reads_ahead_once(store: Store, key: str, at: int, size: int) -> int:
    """The reader searches only 4,096 bytes ahead for a newline, and treats a longer line as the last one."""
    if at == 0:
        return 0
    found = store.get(key, at - 1, 4096).find(b"\n")
    return at + found if found >= 0 else size


@mutant("MR-S1", replaces="records:batches")
def numbers_each_batch(store: Store, split: Split, batch: int) -> Iterator[tuple[int, list[bytes]]]:
    """The map task numbers records within each batch instead of within the split, so it skips the wrong record."""
    for _, lines in records_batches(store, split, batch):
        yield 0, lines


@mutant("MR-S1", replaces="records:line_start")
def cuts_lines(store: Store, key: str, at: int, size: int) -> int:
    """A map task reads exactly the bytes of its split, which cuts lines in two."""
    return min(at, size)


@mutant("MR-S1", replaces="records:batches", name="splitlines")
def splits_like_text(store: Store, split: Split, batch: int) -> Iterator[tuple[int, list[bytes]]]:
    """The reader uses splitlines(), so a carriage return or form feed splits a record in two."""
    size = store.size(split.key)
    at = line_start(store, split.key, split.start, size)
    end = line_start(store, split.key, split.start + split.length, size)
    lines = store.get(split.key, at, end - at).splitlines()
    if lines:
        yield 0, lines


@mutant("MR-S1", replaces="records:batches")
def forgets_the_rest(store: Store, split: Split, batch: int) -> Iterator[tuple[int, list[bytes]]]:
    """When a read ends in the middle of a line, the reader drops the first part of that line."""
    size = store.size(split.key)
    at = line_start(store, split.key, split.start, size)
    end = line_start(store, split.key, split.start + split.length, size)
    number = 0
    while at < end:
        block = store.get(split.key, at, min(batch, end - at))
        at += len(block)
        *lines, rest = block.split(b"\n")
        if rest and at == end:
            lines.append(rest)
        yield number, lines
        number += len(lines)


@mutant("MR-S6", replaces="runs:merge", code="m11")
def groups_neighbours(disk: Any, paths: list[str]) -> Iterator[list[Group]]:
    """The merge concatenates the runs and groups adjacent equal keys, which is correct only for a single run."""
    for path in paths:
        for block in read_blocks(disk, path):
            yield list(zip(block.keys, block.values, strict=True))


@mutant("MR-S6", replaces="runs:merge")
def merges_too_far(disk: Any, paths: list[str]) -> Iterator[list[Group]]:
    """The merge outputs all current blocks in full, although later blocks may have smaller keys, so keys are
    repeated and out of order.
    """
    heads = [Head(read_blocks(disk, path)) for path in paths]
    while heads := [head for head in heads if head.keys]:
        bound = max(head.keys[-1] for head in heads)
        merged: dict[bytes, list[object]] = {}
        for head in heads:
            for key, values in head.take(bound):
                merged.setdefault(key, []).extend(values)
            head.refill()
        yield sorted(merged.items(), key=lambda group: group[0])


@mutant("MR-S1", replaces="runs:merge_all")
def forgets_runs(
    disk: Any, paths: list[str], ways: int, block_size: int, folder: str
) -> Iterator[list[Group] | None]:
    """The merge opens as many runs as it is allowed to, and ignores the rest."""
    yield from merge(disk, paths[:ways])


@mutant("MR-S1", replaces="runs:merge")
def last_run_first(disk: Any, paths: list[str]) -> Iterator[list[Group]]:
    """The merge reads the runs in reverse, so each key's values are in the wrong order."""
    yield from merge(disk, paths[::-1])


@mutant("MR-S1", replaces="runs:merge_all")
def passes_in_front(
    disk: Any, paths: list[str], ways: int, block_size: int, folder: str
) -> Iterator[list[Group] | None]:
    """A multi-pass merge puts each merged run before the earlier ones, which changes the order of a key's values."""
    made: list[str] = []
    while len(paths) > ways:
        longer: list[str] = []
        for first in range(0, len(paths), ways):
            made.append(f"{folder}/pass-{len(made)}")
            longer.insert(0, made[-1])
            groups = (g for some in merge(disk, paths[first : first + ways]) for g in some)
            yield from write_run(disk, made[-1], groups, block_size)
        paths = longer
    yield from merge(disk, paths)
    for path in made:
        disk.delete(path)


@mutant("MR-C1", replaces="runs:merge_all")
def opens_all_runs(
    disk: Any, paths: list[str], ways: int, block_size: int, folder: str
) -> Iterator[list[Group] | None]:
    """The merge opens all runs at once, regardless of limits.ways."""
    yield from merge(disk, paths)


@mutant("MR-S1", code="m12", source="paper §4.3: combiners must be commutative and associative")
class MeanOfMeans(Mean):
    """The combiner replaces values with their mean, so the reducer computes a mean of means."""

    def combine(self, key: bytes, values: list[Any]) -> list[Any]:
        total, count = super().combine(key, values)[0]
        return [[total // count, 1]]


@mutant("MR-C1")
class NeverSpills(MapSide):
    """The map task keeps all its output in memory and never spills."""

    @property
    def is_full(self) -> bool:
        return False


@mutant("MR-C1")
class CombinesAndHopes(MapSide):
    """The map task never spills if the program has a combiner, but combining saves nothing when all keys differ."""

    @property
    def is_full(self) -> bool:
        is_full = super().is_full
        return is_full and not self.app.combines


@mutant("MR-S1", source="Pillai et al., All file systems are not created equal, OSDI 2014")
class SyncsNoName(MapSide):
    """The map task syncs its output files but not their directory, so a power failure loses them."""

    def finish(self, task: int) -> Iterator[int]:
        disk, self.disk = self.disk, without_names(self.disk)
        yield from super().finish(task)
        self.disk = disk


@mutant("MR-S1")
class ForgetsSpills(MapSide):
    """The map task leaves its spills out of its final output."""

    def merge_into(self, path: str, runs: list[str]) -> Iterator[int]:
        yield from super().merge_into(path, runs[-1:])


@mutant("MR-S1", replaces="map_side:run", source="paper §4.6: skipping bad records")
def leaves_nothing_out(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """The map task ignores the list of records to skip, so it keeps crashing on the same record."""
    result = yield from map_run(structs.replace(order, careful=False, skip=()), limits, io)
    return result


@mutant("MR-S7", replaces="map_side:run", source="paper §4.9: counters")
def forgets_own_counters(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """The map task reports the number of records that it read, but not the program's own counters."""
    result = yield from map_run(order, limits, io)
    ours = tuple(pair for pair in result.counters if pair[0] in ("records", "skipped"))
    return MapResult(result.sizes, ours)


@mutant("MR-S1", replaces="map_side:run")
def sizes_of_memory(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """The map task caps the reported size of each partition at the memory limit, so reducers fetch truncated files
    and crash.
    """
    result = yield from map_run(order, limits, io)
    return MapResult(tuple(min(size, limits.memory) for size in result.sizes), result.counters)


@mutant("MR-S1", replaces="reduce_side:run")
def no_empty_output(attempt: Any, spec: Any, files: Collection[str], limits: Any, io: Any) -> Steps:
    """The reduce task creates no output object if its partition is empty."""
    if any(io.disk.size(path) for path in files):
        yield from reduce_run(attempt, spec, files, limits, io)  # type: ignore[arg-type]
    yield NO_RECORD


@mutant("MR-C1", replaces="reduce_side:run")
def reduces_at_once(attempt: Any, spec: Any, files: Collection[str], limits: Any, io: Any) -> Steps:
    """The reduce task reads all its input into memory before it writes any output."""
    groups: list[Group] = []
    for some in merge(io.disk, list(files)):
        groups += some
        yield NO_RECORD
    app = find(spec.app)(spec.params, io.random)
    commit.write(io.store, attempt, b"\n".join([*app.reduce_batch(groups), b""]))
    commit.commit(io.store, attempt)


@mutant("MR-S1", replaces="reduce_side:run")
def joins_pieces(attempt: Any, spec: Any, files: Collection[str], limits: Any, io: Any) -> Steps:
    """The reduce task omits the newline after the last line of each batch, so two lines are joined."""
    app = find(spec.app)(spec.params, io.random)
    commit.write(io.store, attempt, b"")
    pieces = 0
    for groups in merge(io.disk, list(files)):
        commit.write(io.store, attempt, b"\n".join(app.reduce_batch(groups)))
        pieces += 1
        yield NO_RECORD
    commit.write(io.store, attempt, b"\n" if pieces else b"")
    commit.commit(io.store, attempt)


@mutant("MR-C1")
class NeverCombines(MapSide):
    """The map task never calls the combiner, so every mapped pair is sent over the network."""

    def __init__(self, io: JobContext, app: App, folder: str, parts: int, limits: Limits) -> None:
        super().__init__(io, app, folder, parts, limits)
        vars(app)["combines"] = False


@mutant("MR-S6")
class DealsNothing(MapSide):
    """The map task partitions rows without keys by hash, so all copies of a row go to the same output."""

    def __init__(self, io: JobContext, app: App, folder: str, parts: int, limits: Limits) -> None:
        super().__init__(io, app, folder, parts, limits)
        vars(app)["spreads"] = False


@mutant("MR-S1")
class SpillsByName(MapSide):
    """The map task merges its spills in name order, so the values of spill 10 come before those of spill 2."""

    def merge_into(self, path: str, runs: list[str]) -> Iterator[int]:
        return super().merge_into(path, sorted(runs))


@mutant("MR-C1")
class HoldsAllRows(MapSide):
    """The map task keeps all rows without keys in memory and never spills them."""

    @property
    def is_full(self) -> bool:
        return not self.app.spreads and super().is_full


@mutant("MR-C1", replaces="map_side:run")
def careful_reads_all(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """A careful map attempt reads its whole split into memory before it maps the first record."""
    if order.careful:
        limits = structs.replace(limits, batch=order.split.length)
    return map_run(order, limits, io)


@mutant(
    "MR-S1",
    replaces="reduce_side:run",
    code="m1",
    source="paper §3.3: atomic commits of map and reduce task outputs",
)
def final_name(
    attempt: Attempt, spec: JobSpec, files: Sequence[str], limits: Limits, io: JobContext
) -> Steps:
    """The reduce task writes directly to the output's final key, so partial output is visible."""
    app = find(spec.app)(spec.params, io.random)
    target = part_key(attempt.job, attempt.task)
    for groups in merge_all(io.disk, list(files), limits.ways, limits.block, attempt.path):
        yield NO_RECORD
        io.store.append(target, b"".join(line + b"\n" for line in app.reduce_batch(groups or [])))
    if not io.store.exists(target):
        io.store.append(target, b"")


@mutant("MR-S1")
class NeverSyncs(MapSide):
    """The map task does not sync its output, so a power failure can lose output that it has reported."""

    def finish(self, task: int) -> Iterator[int]:
        disk, self.disk = self.disk, unsynced(self.disk)
        yield from super().finish(task)
        self.disk = disk


@mutant("MR-S1", replaces="map_side:run")
def blames_the_last(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """The map task does not yield NO_RECORD after its last record, so a crash while writing is blamed on that
    record.
    """
    steps = map_run(order, limits, io)
    while True:
        try:
            reported = next(steps)
        except StopIteration as end:
            return end.value
        yield None if reported == NO_RECORD else reported


@mutant("MR-S1", source="SPARK-7829")
class SpillsOfTheTask(MapSide):
    """Spill files are named after the task instead of the attempt, so a retry appends to the files of an earlier
    attempt.
    """

    has_appended = False

    def new_runs(self, count: int) -> list[str]:
        paths = super().new_runs(count)
        of_task = self.folder.rpartition("/")[0]
        paths[:] = [path.replace(self.folder, of_task) for path in paths]
        self.has_appended |= any(map(self.disk.exists, paths))
        return paths

    def merged(self, runs: list[str]) -> Iterator[list[Group]]:
        if not self.has_appended:
            return super().merged(runs)
        # The reference's merge would loop forever on a run that is no longer sorted.
        groups: dict[bytes, list[object]] = {}
        for path in runs:
            for key, values in read_groups(self.disk, path):
                groups.setdefault(key, []).extend(values)
        return iter([sorted(groups.items())])


@mutant("MR-S1", replaces="records:line_start")
def first_split_takes_all(store: Store, key: str, at: int, size: int) -> int:
    """The first map task reads the whole input, and the other map tasks read nothing."""
    return size if at else 0


@mutant("MR-C1")
class WeighsKeysOnly(MapSide):
    """The map task counts only keys toward its memory limit, so it never spills when a few keys have many values."""

    def add(self, lines: list[bytes], source: str) -> None:
        super().add(lines, source)
        self.uncombined_bytes = 0


@mutant("MR-S6", fails_with="NoSuchFile")
class NeedsARow(MapSide):
    """The map task writes no output files if its split contains no rows, so the reduce task crashes on a missing
    file.
    """

    def finish(self, task: int) -> Iterator[int]:
        if self.app.spreads and not self.pairs and not self.spills:
            self.paths = []
        return super().finish(task)
