"""A task notices when a student's runtime gives it the wrong lines or values."""

import json
from pathlib import Path
from random import Random

import msgspec
import pytest

from distlab.jobs import JobFailed
from distlab.jobs.mapreduce.program import Settings
from tests.jobs.job_files import directory_fixture, mapreduce, raises, reference_fixture, write_job

reference = reference_fixture("1")
directory = directory_fixture()
HEADER = b'[0, [["input", 1, 2]]]'
LOST = "has lost, repeated or changed values"
UNORDERED = "has delivered keys out of order"


@pytest.fixture
def adapter():
    job = write_job("def map(line): yield line, 1\ndef reduce(key, values): return sum(values)")
    settings = Settings(job, (), 0, work=".", maps=2)
    adapter = mapreduce("adapter").Adapter([msgspec.msgpack.encode(settings)], Random(0))
    yield adapter
    if adapter._values:  # a failed attempt leaves this file open, because its process exits
        adapter._values.close()


@pytest.fixture
def groups(adapter):
    """The groups of the keys a and b, and of the last key. The second map task has no input."""
    values = {}
    for split in [HEADER, b"a", b"b"], [b"[1, []]"]:
        for key, value in adapter.map_batch(split, "split"):
            values.setdefault(key, []).append(value)
    return sorted(values.items())


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ([b"a", b"b"], "the wrong lines"),
        ([b"1", b"2"], "the wrong lines"),
        ([HEADER, b"a", b"b", b"b"], "too many lines"),
    ],
)
def test_a_map_task_must_get_the_lines_of_its_split(adapter, lines, message):
    with raises(JobFailed, f"the MapReduce runtime has read {message} of a split"):
        adapter.map_batch(lines, "split")


def test_a_map_task_emits_nothing_before_its_last_line(adapter):
    for lines in [], [HEADER], [b"a"]:
        assert not adapter.map_batch(lines, "split")
    assert adapter.map_batch([b"b"], "split")


FAULTS = {
    "swapped keys": (lambda a, b, last: [b, a, last], UNORDERED),
    "repeated key": (lambda a, b, last: [a, a, b, last], UNORDERED),
    "lost key": (lambda a, b, last: [a, last], LOST),
    "repeated value": (lambda a, b, last: [a, (b[0], b[1] * 2), last], LOST),
    "changed value": (lambda a, b, last: [a, (b[0], a[1]), last], LOST),
    "lost task": (lambda a, b, last: [(last[0], last[1][1:])], LOST),
    "repeated task": (lambda a, b, last: [a, b, (last[0], last[1] + last[1][1:])], LOST),
}


@pytest.mark.parametrize(("fault", "message"), FAULTS.values(), ids=FAULTS)
def test_a_reduce_task_must_get_each_value_once_and_in_order(adapter, groups, fault, message):
    with raises(JobFailed, f"the MapReduce runtime {message}"):
        adapter.reduce_batch(fault(*groups))


def test_the_map_tasks_may_arrive_in_any_order(adapter, groups):
    lines = adapter.reduce_batch([(key, values[::-1]) for key, values in groups])
    manifest = mapreduce("adapter").Manifest(*json.loads(lines[-1]))
    assert Path(manifest.file).read_text() == "a\t1\nb\t1\n"
