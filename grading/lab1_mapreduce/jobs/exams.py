"""Exams of part 1A's functions: published check values, laws, and the price in memory."""

from __future__ import annotations

import zlib
from random import Random
from typing import Any

from msgspec import structs

from distlab.check import equal_outputs
from distlab.core import Node
from distlab.core.codec import crossed
from distlab.core.solo import Solo
from distlab.grade.exams import Wrong, exam, expect, require
from distlab.grade.solution import Solution
from grading.lab1_mapreduce.jobs import cluster
from labs.lab1_mapreduce.apps import find
from labs.lab1_mapreduce.attempts import MapAttempt, ReduceAttempt
from labs.lab1_mapreduce.blocks import write_run
from labs.lab1_mapreduce.protocol import Attempt, JobSpec, Limits, RunMap, Split, part_key
from labs.lab1_mapreduce.sequential import lines_of, run_sequentially

CRC_CHECK = 0xCBF43926
"""CRC-32 of ``123456789``: the check value of the polynomial in Ethernet, gzip and PNG (Williams, 1993)."""


def partition_values(solution: Solution) -> None:
    """Known values of the hash, and its range."""
    partition_of = solution.module("partition").partition_of
    cases = [(b"123456789", 1 << 20, CRC_CHECK % (1 << 20)), (b"", 7, 0)]
    cases += [(b"key %d" % n, parts, -1) for n in range(200) for parts in (1, 3, 16)]
    for key, parts, expected in cases:
        expected = zlib.crc32(key) % parts if expected < 0 else expected
        expect(
            partition_of(key, parts),
            expected,
            f"partition_of({key!r}, {parts}) is not CRC-32 of the key, modulo {parts}",
        )


def mean_of_means(solution: Solution) -> None:
    """The mean of unequal groups, however they are combined."""
    mean = solution.module("my_app").Mean((), Random(0))
    pairs = [pair for tenths in (10, 20, 90) for pair in mean.map(b"x;%d" % tenths, "in/0")]
    values = [value for _, value in pairs]
    ways = {
        "none": values,
        "all at once": mean.combine(b"x", list(values)),
        "two and one": [*mean.combine(b"x", values[:2]), *values[2:]],
        "twice": mean.combine(b"x", [*mean.combine(b"x", values[:2]), *values[2:]]),
    }
    for how, combined in ways.items():
        expect(
            list(mean.reduce(b"x", list(combined))),
            [b"x\t40"],
            f"the mean of 10, 20 and 90 comes out wrong when they are combined like this: {how}",
        )


def run_alone(spec: JobSpec, texts: dict[str, bytes], limits: Limits) -> tuple[list[bytes], Solo]:
    """The outputs of a job whose attempts run one after the other, on one machine; and that machine."""
    solo = Solo(Node)
    for key, text in texts.items():
        solo.objects.put_if_absent(key, text)
    spec = structs.replace(spec, params=find(spec.app).prepare(solo.store, spec))
    maps: list[Attempt] = []
    for key in spec.inputs:
        for start in range(0, len(texts[key]), spec.split_size):
            length = min(spec.split_size, len(texts[key]) - start)
            attempt = Attempt(spec.name, "map", len(maps), "master-1", 1, len(maps) + 1)
            order = RunMap((1, len(maps)), attempt, spec, Split(key, start, length))
            _finish(MapAttempt(order, limits), solo)
            maps.append(attempt)
    for part in range(spec.reduces):
        attempt = Attempt(spec.name, "reduce", part, "master-1", 1, 1000 + part)
        files = tuple(f"{a.path}/{part}" for a in maps)
        _finish(ReduceAttempt(attempt, spec, files, limits), solo)
    return [solo.objects.get(part_key(spec.name, part)) for part in range(spec.reduces)], solo


def _finish(job: Any, solo: Any) -> None:
    """Run a job to its end. Its exception is not made a ``Failed``, so that the report has the line that raised it."""
    steps = job.run(solo)
    try:
        while True:
            next(steps)
    except StopIteration as end:
        crossed(end.value, type(job).Result)


def every_line_in_one_split(solution: Solution) -> None:
    """Each line belongs to one map task, however a text is cut into splits: down to single bytes."""
    random = Random(1)
    found: list[tuple[int, Wrong]] = []
    for _ in range(60):
        lines = [random.choice([*_ODD, b"a", b"bb"]) for _ in range(random.randrange(1, 12))]
        text = b"\n".join(lines) + random.choice([b"", b"\n"])
        spec = JobSpec("job", "Sort", ("in/0",), 1, random.choice([1, 2, 3, 7, 20, 64]))
        limits = Limits(batch=random.choice([1, 3, 16, 1000]), memory=100_000, ways=8)
        (got,), _ = run_alone(spec, {"in/0": text}, limits)
        expected = sorted(lines_of(text))
        if got != b"".join(line + b"\n" for line in expected):
            how = f"cut every {spec.split_size} bytes and read {limits.batch} at a time"
            found.append((len(text), Wrong(f"{text!r}, {how}", expected, lines_of(got))))
    if found:
        raise min(found, key=lambda each: each[0])[1]


def lines_longer_than_a_read(solution: Solution) -> None:
    """Lines may be longer than a split, and than a block that is read to find their end."""
    lines = [b"short", b"x" * 150_000, b"", b"y" * 70_000, b"last"]
    spec = JobSpec("job", "Sort", ("in/0",), 1, 20_000)
    limits = Limits(batch=5_000, memory=1_000_000, ways=8)
    (got,), _ = run_alone(spec, {"in/0": b"\n".join(lines)}, limits)
    sizes = sorted(map(len, lines_of(got)))
    expect(sizes, sorted(map(len, lines)), "lines of up to 150,000 bytes, cut every 20,000")


_ODD = [line if len(line) < 20 else line[:12] for line in cluster.ODD]


def merge_of_many_runs(solution: Solution) -> None:
    """Outputs are those of the sequential run with any size of memory, also in the order of a key's values.

    A map task spills more than ten times, and a job has more than ten map tasks: as text, 10 comes before 2.
    """
    random = Random(2)
    for app in ("WordCount", "InvertedIndex", "Sort", "Chronicle"):
        for memory, ways, split_size in ((100, 2, 1000), (700, 3, 300), (5000, 2, 100)):
            texts = cluster.documents({"docs": [80, 15, 25], "text": random.randrange(100)})
            spec = JobSpec("job", app, tuple(texts), 2, split_size)
            got, solo = run_alone(spec, texts, Limits(batch=50, memory=memory, ways=ways))
            answer, _ = run_sequentially(solo.objects, spec)
            keys = [part_key("job", part) for part in range(2)]
            verdict = equal_outputs(
                dict(zip(keys, answer, strict=True)), dict(zip(keys, got, strict=True))
            )
            if verdict.is_broken:
                how = f"{app} with {memory} bytes of memory, {ways} runs at a time"
                raise Wrong(f"{how}: {verdict.reason}", verdict.expected, verdict.got)


def reported_is_durable(solution: Solution) -> None:
    """The files of a map attempt that has ended survive a power cut."""
    texts = cluster.documents({"docs": [60], "text": 3})
    for memory in (300, 100_000):
        solo = Solo(Node)
        solo.objects.put_if_absent("in/0", texts["in/0"])
        spec = JobSpec("job", "WordCount", ("in/0",), 3, 100_000)
        attempt = Attempt("job", "map", 0, "master-1", 1, 1)
        order = RunMap((1, 1), attempt, spec, Split("in/0", 0, len(texts["in/0"])))
        _finish(MapAttempt(order, Limits(100, memory, 4)), solo)
        paths = [f"{attempt.path}/{part}" for part in range(3)]
        made = [solo.disk.read(path) if solo.disk.exists(path) else None for path in paths]
        solo.crash()
        for path, text in zip(paths, made, strict=True):
            left = solo.disk.read(path) if solo.disk.exists(path) else None
            if text is None or left != text:
                raise Wrong(
                    f"a map attempt had ended, then the power was cut, and {path} is not what it was",
                    f"{len(text or b'')} bytes: the file synced, and the folder that holds its name",
                    "no such file" if left is None else f"{len(left)} bytes",
                )


# -- memory ----------------------------------------------------------------------------------------------------------

_LIMITS = Limits(batch=8_192, memory=32_768, ways=8)
_MOST = 8 * _LIMITS.memory
"""Bytes that an attempt may hold: room for programs that buffer more than they must."""


def mapped_in_little_memory(solution: Solution) -> None:
    """Map 1 MB of distinct lines with 32 kB of memory. ``Sort`` cannot combine them; ``WordCount`` saves nothing.

    Careful attempts and rows that are spread take other paths. They are slow, and get just more than may be held.
    """
    lines = _distinct_lines()
    for app, count, careful in (
        ("Sort", len(lines), False),
        ("WordCount", len(lines), False),
        ("Repartition", 3_000, True),
    ):
        text = b"\n".join(lines[:count])
        solo = Solo(Node)
        solo.objects.put_if_absent("in/0", text)
        spec = JobSpec("job", app, ("in/0",), 1, 10_000_000)
        attempt = Attempt("job", "map", 0, "master-1", 1, 1)
        order = RunMap((1, 1), attempt, spec, Split("in/0", 0, len(text)), careful)
        what = f"a {'careful ' if careful else ''}map attempt of {app}"
        _run_metered(MapAttempt(order, _LIMITS), solo, what, len(text))


def reduced_in_little_memory(solution: Solution) -> None:
    """Reduce the same 1 MB, from a hundred sorted runs, with 32 kB of memory."""
    lines = _distinct_lines()
    solo = Solo(Node)
    files = tuple(f"job/map-{number}" for number in range(100))
    for number, path in enumerate(files):
        groups = [(line, [1]) for line in sorted(lines[number::100])]
        for _ in write_run(solo.disk, path, groups, _LIMITS.block):
            pass
    spec = JobSpec("job", "Sort", ("in/0",), 1, 10_000_000)
    attempt = Attempt("job", "reduce", 0, "master-1", 1, 1)
    weight = sum(map(solo.disk.size, files))
    _run_metered(
        ReduceAttempt(attempt, spec, files, _LIMITS), solo, "a reduce attempt of Sort", weight
    )


def _distinct_lines() -> list[bytes]:
    random = Random(3)
    return [b"%0100d" % random.getrandbits(200) for _ in range(10_000)]


def _run_metered(job: Any, solo: Solo, what: str, weight: int) -> None:
    """Run the attempt. Raises ``Wrong`` where it held more than ``_MOST`` bytes, or had too many files open."""
    meter = Meter(solo)
    _finish(job, meter)
    if meter.widest > _LIMITS.ways:
        raise Wrong(
            f"{what} had {meter.widest} files open at once",
            f"at most {_LIMITS.ways}, as limits.ways says",
            meter.widest,
        )
    if meter.most > _MOST:
        raise Wrong(
            f"{what} that may hold {_LIMITS.memory:,} bytes held {meter.most:,}",
            f"at most {_MOST:,}: what does not fit is written away, or has been",
            f"{meter.most:,} of {weight:,} bytes at once",
        )


class Meter:
    """The context of a job, which counts bytes read and not yet written, and files read in part."""

    def __init__(self, solo: Solo) -> None:
        self.address, self.random, self.log = solo.address, solo.random, solo.log
        self.held = self.most = self.widest = 0
        self.open: set[str] = set()
        self.disk = _Metered(solo.disk, self)
        self.store = _Metered(solo.store, self)

    def took(self, data: bytes) -> bytes:
        self.held += len(data)
        self.most = max(self.most, self.held)
        return data

    def gave(self, data: bytes) -> None:
        self.held = max(0, self.held - len(data))

    def is_at(self, path: str, is_end: bool) -> None:
        (self.open.discard if is_end else self.open.add)(path)
        self.widest = max(self.widest, len(self.open))


class _Metered:
    """A disk or a store that tells the meter what is read and written."""

    def __init__(self, device: Any, meter: Meter) -> None:
        self._device = device
        self._meter = meter

    def __getattr__(self, name: str) -> Any:
        return getattr(self._device, name)

    def read(self, path: str, start: int = 0, length: int | None = None) -> bytes:
        data: bytes = self._device.read(path, start, length)
        self._meter.is_at(path, start + len(data) >= self._device.size(path))
        return self._meter.took(data)

    def get(self, key: str, start: int = 0, length: int | None = None) -> bytes:
        return self._meter.took(self._device.get(key, start, length))

    def append(self, path: str, data: bytes) -> None:
        self._meter.gave(data)
        self._device.append(path, data)

    def delete(self, path: str) -> None:
        self._meter.is_at(path, is_end=True)
        self._device.delete(path)

    def put_if_absent(self, key: str, data: bytes) -> bool:
        self._meter.gave(data)
        return bool(self._device.put_if_absent(key, data))


def rows_dealt_twice(solution: Solution) -> None:
    """Outputs fetched from two executions of a map task hold every row once: SPARK-23207 with 10,000 rows."""
    rows = [b"%d" % n for n in range(10_000)]
    spec = JobSpec("job", "Repartition", ("in/0",), 5, 1_000_000)
    solo = Solo(Node)
    solo.objects.put_if_absent("in/0", b"\n".join(rows))
    executions = []
    for number, batch in ((1, 4_000), (2, 10_000)):
        attempt = Attempt("job", "map", 0, "master-1", 1, number)
        order = RunMap((1, number), attempt, spec, Split("in/0", 0, 1_000_000))
        _finish(MapAttempt(order, Limits(batch, 65_536, 8)), solo)
        executions.append(attempt)
    got: list[bytes] = []
    for part in range(5):
        source = executions[part % 2]
        attempt = Attempt("job", "reduce", part, "master-1", 1, 10 + part)
        _finish(
            ReduceAttempt(attempt, spec, (f"{source.path}/{part}",), Limits(10_000, 65_536, 8)),
            solo,
        )
        got += lines_of(solo.objects.get(part_key("job", part)))
    if sorted(got) != sorted(rows):
        raise Wrong(
            "half of the outputs came from one execution of the map task, half from another",
            f"{len(rows):,} distinct rows",
            f"{len(set(got)):,}",
        )


def rows_are_dealt(solution: Solution) -> None:
    """Rows without keys go to each output in turn, copies too."""
    rows = [b"same"] * 30 + [b"%d" % n for n in range(30)]
    spec = JobSpec("job", "Repartition", ("in/0",), 3, 100_000)
    for memory in (300, 100_000):
        outputs, _ = run_alone(spec, {"in/0": b"\n".join(rows)}, Limits(50, memory, 4))
        dealt = [lines_of(output) for output in outputs]
        how = f"Repartition of 60 rows, half of them equal, with {memory} bytes of memory"
        expect([len(hand) for hand in dealt], [20, 20, 20], f"{how}: rows in each output")
        expect(sorted(row for hand in dealt for row in hand), sorted(rows), how)


def few_words_are_combined(solution: Solution) -> None:
    """A text of five words leaves little to shuffle. It is read line by line: ``WordCount`` adds up each batch."""
    text = b"a b c d e\n" * 8_000
    solo = Solo(Node)
    solo.objects.put_if_absent("in/0", text)
    spec = JobSpec("job", "WordCount", ("in/0",), 1, len(text))
    attempt = Attempt("job", "map", 0, "master-1", 1, 1)
    order = RunMap((1, 1), attempt, spec, Split("in/0", 0, len(text)))
    _finish(MapAttempt(order, structs.replace(_LIMITS, batch=10)), solo)
    size = solo.disk.size(f"{attempt.path}/0")
    require(
        size <= len(text) // 4,
        f"a map attempt of WordCount reads {len(text):,} bytes with five distinct words",
        f"an output of at most {len(text) // 4:,} bytes: the program has a combiner",
        f"{size:,}",
    )


DURABLE = exam("a power cut after the report", reported_is_durable, "map_side")

EXAMS_S1 = (
    exam("every line in one split", every_line_in_one_split, "records"),
    exam("lines longer than a read", lines_longer_than_a_read, "records"),
    exam("many runs merged", merge_of_many_runs, "runs"),
    exam("the mean, combined in any way", mean_of_means, "my_app"),
    DURABLE,
)
EXAMS_S5 = (DURABLE,)
EXAMS_S6 = (
    exam("check values of the partition", partition_values, "partition"),
    exam("rows without keys", rows_are_dealt, "map_side"),
)
EXAMS_C1 = (
    exam("1 MB through 32 kB, mapped", mapped_in_little_memory, "map_side"),
    exam("1 MB through 32 kB, reduced", reduced_in_little_memory, "reduce_side"),
    exam("five words, many times", few_words_are_combined, "map_side"),
)
EXAMS_S9 = (exam("SPARK-23207, a hundredth of it", rows_dealt_twice, "spreading"),)
