"""Unit tests for the outputs of map and reduce attempts, based on known values and on general properties."""

from __future__ import annotations

import zlib
from random import Random
from typing import Any

from hypothesis import strategies as st

from distlab.check import equal_outputs
from distlab.core import Node
from distlab.core.solo import Solo
from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, next_input, require
from grading.lab1_mapreduce.jobs.cluster import ODD, documents
from grading.lab1_mapreduce.jobs.unit_tests.alone import Meter, finish, run_alone
from labs.lab1_mapreduce.attempts import MapAttempt, ReduceAttempt
from labs.lab1_mapreduce.blocks import write_run
from labs.lab1_mapreduce.protocol import Attempt, JobSpec, Limits, RunMap, Split, part_key
from labs.lab1_mapreduce.sequential import lines_of, run_sequentially

CRC_CHECK = 0xCBF43926
"""CRC-32 of ``123456789``: the check value of the polynomial in Ethernet, gzip and PNG (Williams, 1993)."""


def _expect(label: str, got: object, wanted: object, why: str) -> None:
    """Raise ``Wrong`` unless ``got`` equals ``wanted``. ``label`` is a format string that describes either value."""
    if got != wanted:
        raise Wrong(why, label.format(wanted), label.format(got))


def partition_values(solution: Solution) -> None:
    """Check ``partition_of`` against known CRC-32 values, for several numbers of partitions."""
    partition_of = solution.module("partition").partition_of
    cases = [(b"123456789", 1 << 20, CRC_CHECK % (1 << 20)), (b"", 7, 0)]
    cases += [(b"key %d" % n, parts, -1) for n in range(200) for parts in (1, 3, 16)]
    for key, parts, expected in cases:
        expected = zlib.crc32(key) % parts if expected < 0 else expected
        _expect(
            "partition {}",
            partition_of(key, parts),
            expected,
            f"partition_of({key!r}, {parts}) did not return the key's partition number, which must be its "
            f"CRC-32 hash modulo {parts}.",
        )


def mean_of_means(solution: Solution) -> None:
    """Check that ``Mean`` returns the correct average, no matter which of the values the combiner merges first."""
    mean = solution.module("my_app").Mean((), Random(0))
    pairs = [pair for tenths in (10, 20, 90) for pair in mean.map(b"x;%d" % tenths, "in/0")]
    values = [value for _, value in pairs]
    ways = {
        "the combiner was not used": values,
        "the combiner merged all three values before the reduce step": mean.combine(
            b"x", list(values)
        ),
        "the combiner merged only the first two values before the reduce step": [
            *mean.combine(b"x", values[:2]),
            *values[2:],
        ],
        "the combiner merged the first two values, and then merged the result with the third": mean.combine(
            b"x", [*mean.combine(b"x", values[:2]), *values[2:]]
        ),
    }
    for how, combined in ways.items():
        _expect(
            "the output lines {}",
            list(mean.reduce(b"x", list(combined))),
            [b"x\t40"],
            f"The Mean program did not return 40 as the average of 10, 20 and 90. In this test, {how}.",
        )


def every_line_in_one_split(solution: Solution) -> None:
    """Check that exactly one map task reads each line, for split sizes as small as one byte."""
    random = Random(1)
    found: list[tuple[bytes, JobSpec, Limits, bytes]] = []
    for _ in range(60):
        lines = [random.choice([*_ODD, b"a", b"bb"]) for _ in range(random.randrange(1, 12))]
        text = b"\n".join(lines) + random.choice([b"", b"\n"])
        spec = JobSpec("job", "Sort", ("in/0",), 1, random.choice([1, 2, 3, 7, 20, 64]))
        limits = Limits(batch=random.choice([1, 3, 16, 1000]), memory=100_000, ways=8)
        (got,), _ = run_alone(spec, {"in/0": text}, limits)
        if got != b"".join(line + b"\n" for line in sorted(lines_of(text))):
            found.append((text, spec, limits, got))
    if found:
        text, spec, limits, got = min(found, key=lambda each: len(each[0]))
        next_input()
        run_alone(spec, {"in/0": text}, limits)  # a report shows the program's last call and prints
        raise Wrong(
            "The Sort job did not output each input line exactly once, in sorted order. "
            f"The input was {text!r}, divided among the map tasks in {spec.split_size}-byte ranges "
            f"and read with a {limits.batch}-byte buffer.",
            f"the lines {sorted(lines_of(text))}",
            f"the lines {lines_of(got)}",
        )


def lines_go_by_their_first_byte(solution: Solution) -> None:
    """Check that a map task reads the lines that start in its split. Each task's output is reduced separately."""
    text, begins = b"aa\nbbbbbb\nc\ndd\n", {0: b"aa", 3: b"bbbbbb", 10: b"c", 12: b"dd"}
    spec, limits = JobSpec("job", "Sort", ("in/0",), 1, 3), Limits(100, 100_000, 4)
    for task, start in enumerate(range(0, len(text), 3)):
        solo = Solo(Node)
        solo.objects.put_if_absent("in/0", text)
        mapper = Attempt("job", "map", task, "master-1", 1, 1)
        finish(MapAttempt(RunMap((1, 1), mapper, spec, Split("in/0", start, 3)), limits), solo)
        reducer = Attempt("job", "reduce", 0, "master-1", 1, 2)
        finish(ReduceAttempt(reducer, spec, (f"{mapper.path}/0",), limits), solo)
        key = part_key("job", 0)  # a schedule checks that empty outputs are committed
        _expect(
            "the lines {}",
            lines_of(solo.objects.get(key)) if solo.objects.exists(key) else [],
            [line for at, line in begins.items() if start <= at < start + 3],
            f"The map task for bytes {start} to {start + 2} of the input {text!r} did not read exactly "
            "its own lines. A line belongs to the task whose byte range contains the line's first byte.",
        )


def lines_longer_than_a_read(solution: Solution) -> None:
    """Check that a line is read whole even if it is longer than a split and longer than a single read."""
    lines = [b"short", b"x" * 150_000, b"", b"y" * 70_000, b"last"]
    spec = JobSpec("job", "Sort", ("in/0",), 1, 20_000)
    limits = Limits(batch=5_000, memory=1_000_000, ways=8)
    (got,), _ = run_alone(spec, {"in/0": b"\n".join(lines)}, limits)
    sizes = sorted(map(len, lines_of(got)))
    _expect(
        "line lengths of {} bytes",
        sizes,
        sorted(map(len, lines)),
        "The Sort job lost, duplicated or cut a line: the lengths of its output lines differ from those "
        "of its input lines. Some input lines were longer than a map task's share of the input (20,000 "
        "bytes).",
    )


_ODD = [line if len(line) < 20 else line[:12] for line in ODD]


def merge_of_many_runs(solution: Solution) -> None:
    """Check that the outputs match a sequential run for several memory limits, including the order of a key's
    values.

    Some cases have more than ten spills or map tasks. They expose file names sorted as text, which puts 10 before
    2.
    """
    random = Random(2)
    for app in ("WordCount", "InvertedIndex", "Sort", "Chronicle"):
        for memory, ways, split_size in ((100, 2, 1000), (700, 3, 300), (5000, 2, 100)):
            texts = documents({"docs": [80, 15, 25], "text": random.randrange(100)})
            spec = JobSpec("job", app, tuple(texts), 2, split_size)
            got, solo = run_alone(spec, texts, Limits(batch=50, memory=memory, ways=ways))
            answer, _ = run_sequentially(solo.objects, spec)
            keys = [part_key("job", part) for part in range(2)]
            verdict = equal_outputs(
                dict(zip(keys, answer, strict=True)), dict(zip(keys, got, strict=True))
            )
            if verdict.is_broken:
                how = (
                    f"The test ran the MapReduce program {app!r} with only {memory} bytes of memory, "
                    f"and let it merge at most {ways} temporary files at a time"
                )
                raise Wrong(f"{how}. {verdict.reason}", verdict.expected, verdict.got)


def reported_is_durable(solution: Solution) -> None:
    """Check that the output files of a finished map attempt survive a power failure."""
    texts = documents({"docs": [60], "text": 3})
    for memory in (300, 100_000):
        solo = Solo(Node)
        solo.objects.put_if_absent("in/0", texts["in/0"])
        spec = JobSpec("job", "WordCount", ("in/0",), 3, 100_000)
        attempt = Attempt("job", "map", 0, "master-1", 1, 1)
        order = RunMap((1, 1), attempt, spec, Split("in/0", 0, len(texts["in/0"])))
        finish(MapAttempt(order, Limits(100, memory, 4)), solo)
        paths = [f"{attempt.path}/{part}" for part in range(3)]
        made = [solo.disk.read(path) if solo.disk.exists(path) else None for path in paths]
        solo.crash()
        for path, text in zip(paths, made, strict=True):
            left = solo.disk.read(path) if solo.disk.exists(path) else None
            if text is None or left != text:
                raise Wrong(
                    f"A map task finished, but its output file {path!r} did not survive a power failure. "
                    "Both the file and its directory must be synced to disk.",
                    f"a file of {len(text or b'')} bytes, as before the power failure",
                    "no such file" if left is None else f"a changed file of {len(left)} bytes",
                )


def reduced_more_than_once(solution: Solution) -> None:
    """Check that one interrupted and two finished reduce attempts leave the output of a single attempt."""
    lines = [b"line %03d" % number for number in range(200)]
    spec, limits = JobSpec("job", "Sort", ("in/0",), 1, 100_000), Limits(100, 2_000, 4)
    solo = Solo(Node)
    for number in (1, 2, 3):
        attempt = Attempt("job", "reduce", 0, "master-1", 1, number)
        path = f"{attempt.path}/0"
        for _ in write_run(solo.disk, path, [(line, [1]) for line in lines], limits.block):
            pass
        job: Any = ReduceAttempt(attempt, spec, (path,), limits)
        if number == 1:
            any(solo.objects.keys("") for _ in job.run(solo))  # stop at the first write
        else:
            finish(job, solo)
    got = lines_of(solo.objects.get(part_key("job", 0)))
    require(
        got == lines,
        "A reduce task's output does not contain each input line exactly once, in order. The task ran "
        "three times: one run was interrupted and two finished. The output must come from only one of "
        "those runs.",
        f"{len(lines)} lines, each once and in order",
        f"{len(got)} lines",
    )


def mapped_more_than_once(solution: Solution) -> None:
    """Check that the files left on disk by an interrupted map attempt do not affect the next attempt's output."""
    lines = [b"line %03d" % (number * 37 % 200) for number in range(200)]
    text = b"\n".join(lines)
    spec, limits = JobSpec("job", "Sort", ("in/0",), 1, len(text)), Limits(100, 2_000, 4)
    solo = Solo(Node)
    solo.objects.put_if_absent("in/0", text)
    for number in (1, 2):
        attempt = Attempt("job", "map", 0, "master-1", 1, number)
        order = RunMap((1, number), attempt, spec, Split("in/0", 0, len(text)))
        job: Any = MapAttempt(order, limits)
        if number == 1:
            any(len(solo.disk.files()) > 1 for _ in job.run(solo))  # stop at the first spill
        else:
            finish(job, solo)
    reducer = Attempt("job", "reduce", 0, "master-1", 1, 3)
    finish(ReduceAttempt(reducer, spec, (f"{attempt.path}/0",), limits), solo)
    got = lines_of(solo.objects.get(part_key("job", 0)))
    require(
        got == sorted(lines),
        "A map task ran twice on one worker, and its output does not contain each input line once. The "
        "first attempt was interrupted. Each attempt must use only the files in its own directory "
        "(attempt.path).",
        f"{len(lines)} lines, each once",
        f"{len(got)} lines",
    )


def no_record_is_blamed_for_the_disk(solution: Solution) -> None:
    """Check that a careful attempt stops reporting its last record before it syncs, even if its output is empty."""
    for app, params in (("WordCount", ()), ("Grep", (b"absent",))):
        solo: Any = Solo(Node)
        solo.objects.put_if_absent("in/0", b"a\nb\nc\n")
        spec = JobSpec("job", app, ("in/0",), 1, 100, params)
        attempt = Attempt("job", "map", 0, "master-1", 1, 1)
        order = RunMap((1, 1), attempt, spec, Split("in/0", 0, 6), careful=True)
        io: Any = Meter(solo)
        progress = None
        for reported in MapAttempt(order, Limits(100, 100_000, 4)).run(io):
            if io.has_synced:
                break
            progress = progress if reported is None else reported
        require(
            progress != 2 or not io.has_synced,
            f"A map task of {app} had processed all its input, but still reported that it was working "
            "on the last record while it saved its output. A crash during the save would be blamed on "
            "that record. The task must first report that it is on no record, by yielding NO_RECORD.",
            "NO_RECORD as the last progress report",
            f"record number {progress} as the last progress report",
        )


def rows_dealt_twice(solution: Solution) -> None:
    """Check that no row is lost or duplicated when reducers read two attempts of one map task (SPARK-23207)."""
    rows = [b"%d" % n for n in range(10_000)]
    spec = JobSpec("job", "Repartition", ("in/0",), 5, 1_000_000)
    solo = Solo(Node)
    solo.objects.put_if_absent("in/0", b"\n".join(rows))
    executions = []
    for number, batch in ((1, 4_000), (2, 10_000)):
        attempt = Attempt("job", "map", 0, "master-1", 1, number)
        order = RunMap((1, number), attempt, spec, Split("in/0", 0, 1_000_000))
        finish(MapAttempt(order, Limits(batch, 65_536, 8)), solo)
        executions.append(attempt)
    got: list[bytes] = []
    for part in range(5):
        source = executions[part % 2]
        attempt = Attempt("job", "reduce", part, "master-1", 1, 10 + part)
        finish(
            ReduceAttempt(attempt, spec, (f"{source.path}/{part}",), Limits(10_000, 65_536, 8)),
            solo,
        )
        got += lines_of(solo.objects.get(part_key("job", part)))
    if sorted(got) != sorted(rows):
        raise Wrong(
            "Rows were lost or duplicated when the reducers read from two different attempts of one map "
            "task. Every attempt (run) of a map task must send a given row to the same reducer.",
            f"{len(rows):,} rows, all distinct",
            f"{len(got):,} rows, of which {len(set(got)):,} are distinct",
        )


def rows_are_dealt(solution: Solution) -> None:
    """Check that rows without keys, including identical rows, are distributed round-robin over the outputs."""
    rows = [b"same"] * 30 + [b"%d" % n for n in range(30)]
    spec = JobSpec("job", "Repartition", ("in/0",), 3, 100_000)
    for memory in (300, 100_000):
        outputs, _ = run_alone(spec, {"in/0": b"\n".join(rows)}, Limits(50, memory, 4))
        dealt = [lines_of(output) for output in outputs]
        how = (
            "The job had to spread 60 rows, half of them identical, evenly over 3 outputs, using "
            f"{memory} bytes of memory."
        )
        _expect(
            "row counts of {}",
            [len(hand) for hand in dealt],
            [20, 20, 20],
            f"The output files do not all have the same number of rows. {how}",
        )
        _expect(
            "the rows {}",
            sorted(row for hand in dealt for row in hand),
            sorted(rows),
            f"Rows were lost or duplicated. {how}",
        )
    spec = JobSpec("job", "Repartition", ("in/0",), 1, 4)
    outputs, _ = run_alone(spec, {"in/0": b"one row\n"}, Limits(50, 100_000, 4))
    _expect(
        "the output {!r}",
        b"".join(outputs),
        b"one row\n",
        "A job that only redistributes rows did not output its single input row exactly once. The input "
        "was divided between two map tasks, and one of them had no row.",
    )


def few_rows_of_many_tasks(solution: Solution) -> None:
    """Check that no output is empty when each map task has fewer rows than there are outputs.

    The tasks may choose their first partition in any way that varies between tasks. A fixed step works because 11
    is prime. A hash leaves an output empty in fewer than one in a million jobs.
    """
    tasks, parts = 88, 11
    text = b"".join(b"%03d\n" % row for row in range(2 * tasks))
    spec = JobSpec("job", "Repartition", ("in/0",), parts, len(text) // tasks)
    outputs, _ = run_alone(spec, {"in/0": text}, Limits(100, 100_000, tasks))
    sizes = [len(lines_of(output)) for output in outputs]
    require(
        all(sizes),
        f"Some output files were empty after {tasks} map tasks each distributed two rows over {parts} "
        "files. The tasks must not all send their first row to the same file.",
        "at least one row in every file",
        f"row counts of {sizes}",
    )


def partition_law(solution: Solution) -> None:
    """Check that any key, including one that is not text, goes to the partition that its CRC-32 selects."""
    partition_of = solution.module("partition").partition_of

    @law(st.binary(max_size=40), st.integers(1, 100), examples=30)
    def holds(key: bytes, parts: int) -> None:
        why = (
            f"partition_of({key!r}, {parts}) did not return the key's partition number, which must be its "
            f"CRC-32 hash modulo {parts}."
        )
        _expect("partition {}", partition_of(key, parts), zlib.crc32(key) % parts, why)

    holds()
