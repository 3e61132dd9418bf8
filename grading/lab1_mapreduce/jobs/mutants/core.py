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
from labs.lab1_mapreduce.blocks import Group, read_blocks, write_run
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
    """Partitions by Python's hash(), which is another one in every process: a key lands in two outputs."""
    return hash(key) % parts


@mutant("MR-S1", replaces="records:batches")
def skips_first_line(store: Store, split: Split, batch: int) -> Iterator[tuple[int, list[bytes]]]:
    """A split begins behind the first line end in its range, also where its first byte begins a line: that line is
    nobody's."""
    skipped = 1 if split.start else 0
    shorter = Split(split.key, split.start + skipped, split.length - skipped)
    yield from records_batches(store, shorter, batch)


@mutant("MR-S1", replaces="records:line_start")
def reads_ahead_once(store: Store, key: str, at: int, size: int) -> int:
    """Looks for the end of a line in the next 4,096 bytes, and takes a longer line for the last one."""
    if at == 0:
        return 0
    found = store.get(key, at - 1, 4096).find(b"\n")
    return at + found if found >= 0 else size


@mutant("MR-S1", replaces="records:batches")
def numbers_each_batch(store: Store, split: Split, batch: int) -> Iterator[tuple[int, list[bytes]]]:
    """Counts records from 0 in each batch, not within the split: what is left out is another record."""
    for _, lines in records_batches(store, split, batch):
        yield 0, lines


@mutant("MR-S1", replaces="records:line_start")
def cuts_lines(store: Store, key: str, at: int, size: int) -> int:
    """A split begins and ends at its bytes, in the midst of lines."""
    return min(at, size)


@mutant("MR-S1", replaces="records:batches", name="splitlines")
def splits_like_text(store: Store, split: Split, batch: int) -> Iterator[tuple[int, list[bytes]]]:
    """Uses splitlines(): a carriage return or a form feed in a record makes two of it."""
    size = store.size(split.key)
    at = line_start(store, split.key, split.start, size)
    end = line_start(store, split.key, split.start + split.length, size)
    lines = store.get(split.key, at, end - at).splitlines()
    if lines:
        yield 0, lines


@mutant("MR-S1", replaces="records:batches")
def forgets_the_rest(store: Store, split: Split, batch: int) -> Iterator[tuple[int, list[bytes]]]:
    """Where a read ends in the midst of a line, the first half of the line is dropped."""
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
    """Runs are read one after the other, and neighbours with equal keys grouped: right as long as there is one run."""
    for path in paths:
        for block in read_blocks(disk, path):
            yield list(zip(block.keys, block.values, strict=True))


@mutant("MR-S6", replaces="runs:merge")
def merges_too_far(disk: Any, paths: list[str]) -> Iterator[list[Group]]:
    """Takes out all blocks in hand, not only what no other run can add to: keys come twice, and out of order."""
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
    """Opens as many runs as it may, and forgets those that are left."""
    yield from merge(disk, paths[:ways])


@mutant("MR-S1", replaces="runs:merge")
def last_run_first(disk: Any, paths: list[str]) -> Iterator[list[Group]]:
    """Goes through the runs from the last one to the first: the keys are in order, and the values of each are not."""
    yield from merge(disk, paths[::-1])


@mutant("MR-S1", replaces="runs:merge_all")
def passes_in_front(
    disk: Any, paths: list[str], ways: int, block_size: int, folder: str
) -> Iterator[list[Group] | None]:
    """Each longer run goes in front of those that were made before it: values come in another order in each pass."""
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
    """Merges all runs in one pass, however many there are: an open file and a block for each."""
    yield from merge(disk, paths)


@mutant("MR-S1", code="m12", source="paper §4.3: combiners must be commutative and associative")
class MeanOfMeans(Mean):
    """Combines measurements to their mean, and takes the mean of the means."""

    def combine(self, key: bytes, values: list[Any]) -> list[Any]:
        total, count = super().combine(key, values)[0]
        return [[total // count, 1]]


@mutant("MR-C1")
class NeverSpills(MapSide):
    """Holds the whole output of a map task in memory, as one does while all inputs are small."""

    @property
    def is_full(self) -> bool:
        return False


@mutant("MR-C1")
class CombinesAndHopes(MapSide):
    """Spills only what cannot be combined: words that are all different do not get fewer by it."""

    @property
    def is_full(self) -> bool:
        is_full = super().is_full
        return is_full and not self.app.combines


@mutant("MR-S1", source="Pillai et al., All file systems are not created equal, OSDI 2014")
class SyncsNoName(MapSide):
    """Syncs the files of its output, and not the folder: a power cut takes their names, and the bytes with them."""

    def finish(self, task: int) -> Iterator[int]:
        disk, self.disk = self.disk, without_names(self.disk)
        yield from super().finish(task)
        self.disk = disk


@mutant("MR-S1")
class ForgetsSpills(MapSide):
    """What was spilled is left out of the final files; only what was in memory at the end counts."""

    def merge_into(self, path: str, runs: list[str]) -> Iterator[int]:
        yield from super().merge_into(path, runs[-1:])


@mutant("MR-S1", replaces="map_side:run", source="paper §4.6: skipping bad records")
def leaves_nothing_out(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """Does not read what the order says of records: it dies of the same one for ever."""
    result = yield from map_run(structs.replace(order, careful=False, skip=()), limits, io)
    return result


@mutant("MR-S7", replaces="map_side:run", source="paper §4.9: counters")
def forgets_own_counters(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """Reports how many records it read, and not what the program counted."""
    result = yield from map_run(order, limits, io)
    ours = tuple(pair for pair in result.counters if pair[0] in ("records", "skipped"))
    return MapResult(result.sizes, ours)


@mutant("MR-S1", replaces="map_side:run")
def sizes_of_memory(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """Reports no more bytes of a partition than fit into memory: reducers fetch a part of it, and die of that."""
    result = yield from map_run(order, limits, io)
    return MapResult(tuple(min(size, limits.memory) for size in result.sizes), result.counters)


@mutant("MR-S1", replaces="reduce_side:run")
def no_empty_output(attempt: Any, spec: Any, files: Collection[str], limits: Any, io: Any) -> Steps:
    """Writes no object where there is no line to write: the reader of the outputs finds one missing."""
    if any(io.disk.size(path) for path in files):
        yield from reduce_run(attempt, spec, files, limits, io)  # type: ignore[arg-type]
    yield NO_RECORD


@mutant("MR-C1", replaces="reduce_side:run")
def reduces_at_once(attempt: Any, spec: Any, files: Collection[str], limits: Any, io: Any) -> Steps:
    """Reads all of its input, then writes all of its output: memory for everything, which is not there."""
    groups: list[Group] = []
    for some in merge(io.disk, list(files)):
        groups += some
        yield NO_RECORD
    app = find(spec.app)(spec.params, io.random)
    commit.write(io.store, attempt, b"\n".join([*app.reduce_batch(groups), b""]))
    commit.commit(io.store, attempt)


@mutant("MR-S1", replaces="reduce_side:run")
def joins_pieces(attempt: Any, spec: Any, files: Collection[str], limits: Any, io: Any) -> Steps:
    """Joins the lines of a piece by line ends, and so leaves out the last one: the next piece goes on in that line."""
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
    """Leaves all adding up to the reducers: every pair that was mapped crosses the network."""

    def __init__(self, io: JobContext, app: App, folder: str, parts: int, limits: Limits) -> None:
        super().__init__(io, app, folder, parts, limits)
        vars(app)["combines"] = False


@mutant("MR-S6")
class DealsNothing(MapSide):
    """Takes rows without keys for keys, and hashes them: all copies of a row are in one output."""

    def __init__(self, io: JobContext, app: App, folder: str, parts: int, limits: Limits) -> None:
        super().__init__(io, app, folder, parts, limits)
        vars(app)["spreads"] = False


@mutant("MR-S1")
class SpillsByName(MapSide):
    """Merges its spills in the order of their names: the values of spill 10 come before those of spill 2."""

    def merge_into(self, path: str, runs: list[str]) -> Iterator[int]:
        return super().merge_into(path, sorted(runs))


@mutant("MR-C1")
class HoldsAllRows(MapSide):
    """Never spills rows that are to be spread: they wait in memory until all are there."""

    @property
    def is_full(self) -> bool:
        return not self.app.spreads and super().is_full


@mutant("MR-C1", replaces="map_side:run")
def careful_reads_all(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """Reads the whole split when it is to be careful, and then takes record after record."""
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
    """Writes under the final name from the first line on, for all to see."""
    app = find(spec.app)(spec.params, io.random)
    target = part_key(attempt.job, attempt.task)
    for groups in merge_all(io.disk, list(files), limits.ways, limits.block, attempt.path):
        yield NO_RECORD
        io.store.append(target, b"".join(line + b"\n" for line in app.reduce_batch(groups or [])))
    if not io.store.exists(target):
        io.store.append(target, b"")


@mutant("MR-S1")
class NeverSyncs(MapSide):
    """Reports map output that is still in the page cache: a power failure takes it, or parts of it."""

    def finish(self, task: int) -> Iterator[int]:
        disk, self.disk = self.disk, unsynced(self.disk)
        yield from super().finish(task)
        self.disk = disk


@mutant("MR-S1", replaces="map_side:run")
def blames_the_last(order: RunMap, limits: Limits, io: JobContext) -> Steps:
    """Does not say when it has left the program's code: whoever dies while it writes has died of the last record."""
    steps = map_run(order, limits, io)
    while True:
        try:
            reported = next(steps)
        except StopIteration as end:
            return end.value
        yield None if reported == NO_RECORD else reported


@mutant("MR-S1", source="SPARK-7829")
class SpillsOfTheTask(MapSide):
    """Names its spills after the task, not the attempt: it appends to what an attempt before it has left."""

    def new_runs(self, count: int) -> list[str]:
        paths = super().new_runs(count)
        of_task = self.folder.rpartition("/")[0]
        paths[:] = [path.replace(self.folder, of_task) for path in paths]
        return paths


@mutant("MR-S1", replaces="records:line_start")
def first_split_takes_all(store: Store, key: str, at: int, size: int) -> int:
    """Finds no line start but the first: one map task reads the whole input, and the others nothing."""
    return size if at else 0


@mutant("MR-C1")
class WeighsKeysOnly(MapSide):
    """Takes values for weightless: where keys are few and nothing combines, it never spills."""

    def add(self, lines: list[bytes], source: str) -> None:
        super().add(lines, source)
        self.text = 0


@mutant("MR-S6")
class NeedsARow(MapSide):
    """Leaves no files where there is no row to deal: a split may lie within one line."""

    def finish(self, task: int) -> Iterator[int]:
        if self.app.spreads and not self.pairs and not self.spills:
            self.paths = []
        return super().finish(task)
