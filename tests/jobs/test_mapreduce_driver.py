"""The driver publishes a job's output only if every task is accounted for and every requested check passes."""

from itertools import count
from types import SimpleNamespace

import pytest

from distlab.core import Fail
from distlab.jobs import JobFailed, UnusableJob
from tests.jobs.job_files import (
    OUT,
    directory_fixture,
    mapreduce,
    published,
    raises,
    reference_fixture,
    request_for,
    run_mapreduce,
)

reference = reference_fixture("1")
directory = directory_fixture()
COUNT = "def map(line): yield line, 1\ndef reduce(key, values): return sum(values)"
NUMBERS = "def map(line): yield int(line)"
LOST = "has lost or repeated a task's output"

# The first output has the manifests of the map task and of reduce task 0. The second has that of reduce task 1.
FAULTS = {
    "lost map": (lambda first, second: [first.splitlines()[1], second], LOST),
    "lost reduce": (lambda first, second: [first], LOST),
    "repeated map": (lambda first, second: [first, second + first.splitlines()[0]], LOST),
    "repeated reduce": (lambda first, second: [first, second * 2], LOST),
    "replaced reduce": (lambda first, second: [first, first.splitlines()[1]], LOST),
    "truncated": (lambda first, second: [first, second[:-5]], "has damaged an output"),
    "other JSON": (lambda first, second: [first, b"[1]"], "has damaged an output"),
}


@pytest.mark.parametrize(("fault", "message"), FAULTS.values(), ids=FAULTS)
def test_each_task_must_have_exactly_one_manifest(fault, message):
    with raises(JobFailed, f"the MapReduce runtime {message}"):
        run_mapreduce(COUNT, fault=lambda outputs: fault(*outputs), reduces=2)
    assert not published()


def test_the_order_of_the_manifests_does_not_matter():
    assert run_mapreduce(COUNT, b"a\nd\na\n", fault=reversed, reduces=2) == "a\t2\nd\t1\n"


@pytest.mark.parametrize(
    ("runs", "message"),
    [
        ([[1, 2], [1, 3]], "missing lines: 1, such as '3'"),
        ([[1, 2], [2, 1]], "the same lines in another order"),
        ([[1, 1], [1]], "wrong or repeated lines: 1, such as '1'"),
        ([[1], [1, 2]], "missing lines: 1, such as '2'"),
    ],
)
def test_check_fails_if_a_sequential_run_has_other_output(runs, message):
    with raises(JobFailed, message):
        run_mapreduce(f"runs = {runs}\ndef map(line): return runs.pop(0)", check=True)
    assert not published()


def test_check_accepts_a_result_for_each_task():
    code = "mapper = 'cat'\nreducer = 'wc -l'"
    assert run_mapreduce(code, b"a\nd\na\n", check=True, reduces=2).split() == ["1", "2"]


def test_check_notices_a_partitioner_that_divides_a_key(monkeypatch):
    tasks = count()
    monkeypatch.setattr(mapreduce("adapter").partition, "partition_of", lambda *_: next(tasks) % 2)
    with raises(JobFailed, "differs from that of a sequential run"):
        run_mapreduce(COUNT, (b"a" * 999 + b"\n") * 500, check=True, reduces=2)


def test_check_accepts_a_deterministic_job():
    assert run_mapreduce(COUNT, check=True) == "a\t1\n"


@pytest.mark.parametrize(
    ("text", "skip", "message"),
    [
        (b"1\na\n", 0, "input-0, line 2: 'a'\nSKIP=10 would skip"),
        (b"1\na\nb\n", 1, "input-0, line 3: 'b'\nthere are more bad records than SKIP=1"),
        (b"a\nb\n", 2, "every record is bad. The first is input-0, line 1: ValueError"),
    ],
)
def test_too_many_bad_records_fail_the_job(text, skip, message):
    with raises(JobFailed, message):
        run_mapreduce(NUMBERS, text, skip=skip)
    assert not published()


def test_the_limit_on_bad_records_applies_to_all_tasks_together():
    split = b"a\n" + (b"1".ljust(1023) + b"\n") * 400
    with raises(JobFailed, "than SKIP=1 allows. The first is input-0, line 1:"):
        run_mapreduce(NUMBERS, split + b"b\n", skip=1)
    assert not published()


def test_a_skipped_record_is_listed_instead_of_its_results():
    job = "def map(line): yield line; yield -int(line)"
    assert run_mapreduce(job, b"1\na\n", skip=1) == "1\n-1\n"
    assert published()["_skipped.txt"].startswith(b"input-0, line 2: ValueError")


def test_an_empty_input_is_not_reported_as_bad():
    assert run_mapreduce(NUMBERS, b"") == ""


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"reduces": 257}, "at most 256 reduce tasks"),
        ({"reduces": -1}, "at most 256 reduce tasks"),
        ({"args": "'a"}, "ARGS cannot be divided into words"),
        ({"args": "a"}, "plain functions take no ARGS"),
    ],
)
def test_wrong_options_are_refused_before_anything_is_written(options, message):
    with raises(UnusableJob, message):
        run_mapreduce(COUNT, **options)
    assert not OUT.exists()


def test_a_job_may_have_256_reduce_tasks():
    driver = mapreduce("driver").Driver(request_for(COUNT, reduces=256), workers=1)
    assert driver.kind == "plain functions"


def test_a_failed_write_is_reported():
    OUT.touch()
    with raises(UnusableJob, "the job's files cannot be written"):
        run_mapreduce(COUNT)


def test_a_job_that_the_master_aborts_fails_with_its_reason():
    call = SimpleNamespace(outcome=Fail("map 3 has failed four times"))
    cluster = SimpleNamespace(call=lambda *_: call, wait=lambda is_done, timeout: is_done())
    with raises(JobFailed, "the job was aborted: map 3 has failed four times"):
        list(mapreduce("driver")._on_workers(cluster, None, None))
