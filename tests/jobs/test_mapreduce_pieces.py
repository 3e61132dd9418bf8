"""A mapper gets the same pieces of its input as on Hadoop, and a large piece is never in memory as a whole."""

import gzip
import re
import tracemalloc
from pathlib import Path
from random import Random

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from distlab.core.objects import Objects
from distlab.jobs import JobFailed
from distlab.jobs.mapreduce import splits
from distlab.jobs.mapreduce.pieces import Piece, divided
from distlab.jobs.mapreduce.program import Settings
from tests.jobs.job_files import (
    directory_fixture,
    mapreduce,
    raises,
    reference_fixture,
    request_for,
    run_mapreduce,
    write_job,
)

reference = reference_fixture("1")
directory = directory_fixture()
ROWS = 30_000
TABLE = b"city,note\n" + b"".join(b"c%d,%b\n" % (n, b"x" * 30) for n in range(ROWS))
SKIPPERS = {
    "commands": "mapper = 'sed 1d'\nreducer = 'wc -l'",
    "functions": "seen = []\ndef map(line):\n    yield 0, len(seen)\n    seen[:] = [1]\n"
    "def reduce(key, values): yield sum(values)",
}
DESCRIBER = (
    "mapper = 'echo $mapreduce_task_partition/$mapreduce_job_maps "
    "$mapreduce_map_input_start $map_input_length $(wc -l)'"
)


@pytest.fixture
def small_memory(monkeypatch):
    monkeypatch.setattr(splits, "LARGEST", 100_000)
    monkeypatch.setattr(splits, "SHARE", 70_000)


def as_hadoop_reads(data, start, length):
    """Skip the line at the start unless it is the file's first, and read every line that begins up to the end."""
    lines = [
        (found.start(), found[1]) for found in re.finditer(rb"(?!\Z)([^\r\n]*)(\r\n?|\n|\Z)", data)
    ]
    return [line for at, line in lines if at <= start + length and (at > start or not start)]


@given(
    st.lists(st.sampled_from([b"a", b"bcd", b"\n", b"\r", b"\r\n"]), min_size=1),
    st.integers(1, 9),
    st.integers(1, 9),
)
def test_each_line_belongs_to_the_same_piece_as_on_hadoop(parts, size, block):
    data = b"".join(parts)
    text = b"".join(line + b"\n" for line in data.splitlines())
    raw = [data[at : at + block] for at in range(0, len(data), block)]
    lengths = []
    for piece in divided(Piece("file", [text], len(data)), raw, size):
        assert b"".join(piece.blocks).splitlines() == as_hadoop_reads(
            data, piece.start, piece.length
        )
        lengths.append(piece.length)
    assert lengths[:-1] == [size] * (len(lengths) - 1)
    assert sum(lengths) == len(data)
    assert lengths[-1] <= 1.1 * size


@pytest.mark.parametrize("is_spooled", [False, True])
@pytest.mark.parametrize("kind", SKIPPERS)
@pytest.mark.parametrize(
    ("content", "options"),
    [(gzip.compress(TABLE), {}), (gzip.compress(TABLE), {"maps": 4}), (TABLE, {"maps": 1})],
    ids=["gzip", "gzip with MAPS=4", "MAPS=1"],
)
def test_a_mapper_that_skips_a_header_loses_no_row(request, kind, content, options, is_spooled):
    if is_spooled:
        request.getfixturevalue("small_memory")
    assert int(run_mapreduce(SKIPPERS[kind], content, **options)) == ROWS


@pytest.mark.parametrize(
    ("args", "expected"),
    [
        ("-D mapreduce.job.maps=1", ["0/1 0 1000 100"]),
        ("-D mapred.map.tasks=3", ["0/3 0 333 34", "1/3 333 333 33", "2/3 666 334 33"]),
        ("-D mapred.min.split.size=1", ["0/2 0 500 51", "1/2 500 500 49"]),
        (
            "-D mapreduce.job.maps=9 -D mapred.min.split.size=700",
            ["0/2 0 700 71", "1/2 700 300 29"],
        ),
        (
            "-D mapreduce.input.fileinputformat.split.minsize=9223372036854775807",
            ["0/1 0 1000 100"],
        ),
    ],
)
def test_settings_choose_the_pieces_and_variables_describe_them(args, expected):
    assert run_mapreduce(DESCRIBER, b"12345678\r\n" * 100, args=args).splitlines() == expected


def test_without_settings_the_pieces_still_cover_the_file():
    rows = [line.split() for line in run_mapreduce(DESCRIBER, TABLE).splitlines()]
    starts = [int(start) for _, start, _, _ in rows]
    assert len(rows) > 1
    assert [*starts, len(TABLE)] == [0, *(int(row[1]) + int(row[2]) for row in rows)]


def summary_of(code, content, **options):
    from labs.lab1_mapreduce.protocol import part_key
    from labs.lab1_mapreduce.sequential import run_sequentially

    def runtime(store, spec):
        for part, output in enumerate(run_sequentially(store, spec)[0]):
            store.append(part_key(spec.name, part), output)
        yield ""

    driver = mapreduce("driver").Driver(request_for(code, content, **options), workers=1)
    return "\n".join([*driver.notes, *list(driver.run(runtime, Objects()))[-1].lines])


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ({"maps": 3}, "how the input was split"),
        ({"maps": 1, "reduces": 2}, "the number of reducers"),
    ],
)
def test_a_check_names_the_cause_of_a_difference_and_does_not_call_the_output_right(options, cause):
    summary = summary_of(SKIPPERS["commands"], TABLE, check=True, **options)
    assert f"only because of {cause}" in summary
    assert "right" not in summary
    assert ("input-0 was divided into 3 pieces" in summary) == (options["maps"] == 3)


def test_a_check_only_warns_about_a_combiner_that_runs_for_each_share_of_a_spool(small_memory):
    job = "mapper = 'cat'\ncombiner = 'wc -l'\nreducer = 'cat'"
    assert "Does the combiner change the result?" in summary_of(
        job, gzip.compress(TABLE), check=True
    )


def test_a_setting_for_splits_that_hadoop_streaming_ignores_gets_a_note():
    summary = summary_of("mapper = 'cat'", b"a\n", args="-D mapred.max.split.size=1")
    assert "mapred.max.split.size has no effect" in summary


def test_a_spool_keeps_the_order_of_values_and_passes_the_check(small_memory):
    job = "mapper = \"sed 's/^/key\\t/; s/$/\\\\r/'\"\nreducer = 'cut -f2'"
    assert "has the same output" in summary_of(job, gzip.compress(TABLE), check=True)
    assert Path("out/part-00000").read_bytes() == TABLE


@pytest.mark.parametrize("skip", [1, 2])
def test_the_bad_lines_of_a_spool_are_found_after_its_header(small_memory, skip):
    job = """mapper = "awk 'NR == 1 && !/^city/ || /^c(77|25000),/ {exit 1} NR > 1'"\nreducer = 'wc -l'"""
    if skip == 2:
        assert int(run_mapreduce(job, gzip.compress(TABLE), skip=skip)) == ROWS - 2
        return
    with raises(JobFailed, "input-0, line 25002"):
        run_mapreduce(job, gzip.compress(TABLE), skip=skip)


def test_a_task_holds_only_a_share_of_its_spool_and_of_its_output(small_memory):
    blocks = [b"%d\t%b\n" % (n, b"x" * 10_000) for n in range(1000)]
    *_, split = splits.splits_of([Piece("file", blocks, is_whole=True)], 0)
    settings = Settings(write_job("mapper = reducer = 'cat'"), (), 0, work=str(Path.cwd()))
    adapter = mapreduce("adapter").Adapter([msgspec.msgpack.encode(settings)], Random(0))
    tracemalloc.start()
    lines = (line[:-1] for part in ([split], splits.Header.of(split).filler()) for line in part)
    sizes = [len(value) for line in lines for _, value in adapter.map_batch([line], "split")]
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert sum(sizes[:-1]) == sum(map(len, blocks))
    assert peak < sum(sizes) / 3
