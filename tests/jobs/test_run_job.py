"""``run_job`` needs no cluster and no course, and lab 5's ``CHECK=1`` compares with it."""

import json
import os
import subprocess
import sys
from pathlib import Path
from random import Random

import pytest

from distlab.jobs import JobFailed, UnusableJob
from distlab.streams import read_csv, read_jsonl, tumbling
from distlab.streams.graph import Graph
from distlab.testing import run_job
from tests.jobs.job_files import (
    OUT,
    directory_fixture,
    raises,
    reference_fixture,
    request_for,
    streaming,
)
from tests.labs import random_jobs

reference = reference_fixture("lab5_streaming")
directory = directory_fixture()
SUMS = """
import collections
counters = collections.Counter()
def map(line):
    counters["lines"] += 1
    yield int(line) % 2, int(line)
def reduce(key, values):
    return sum(values)
"""
COUNTS = (
    read_jsonl(time="t", unit="s").key_by(len).window(tumbling(60)).count().map(lambda w: w.value)
)


def test_random_jobs_have_the_answers_with_which_the_runtime_is_tested():
    for seed in range(300):
        inputs = random_jobs.draw_inputs(Random(seed), seed)
        patterns = []
        for name, files in inputs.items():
            for number, records in enumerate(files):
                Path(f"in{name}{number}").write_text("\n".join(map(json.dumps, records)))
                patterns.append(f"{name}=in{name}{number}".removeprefix("="))
        results = run_job(random_jobs.job(seed), files=patterns)
        answer = random_jobs.as_answer(results, results.late)
        assert answer == random_jobs.plain_answer(seed, inputs), seed


def test_lines_give_lines_with_counters_and_skipped_records():
    Path("job.py").write_text(SUMS)
    results = run_job("job.py", ["1", "2\n", "x", "3"], skip=1)
    assert (results, results.counters) == (["0\t2", "1\t4"], {"lines": 4})
    assert results.skipped[0].startswith("the list, line 3: ValueError")
    assert run_job("job.py", []) == []
    with raises(JobFailed, "job.py, line 6"):
        run_job("job.py", ["x"])


def test_commands_leave_the_environment_as_it_was():
    Path("job.py").write_text("mapper = 'tr a-z A-Z'\nreducer = 'uniq'")
    before = dict(os.environ)
    assert run_job("job.py", ["b", "a", "b"]) == ["A", "B"]
    assert os.environ == before


def test_a_csv_job_takes_lines_or_dicts():
    job = read_csv(types={"n": int}, encoding="cp1252")
    expected = [{"é": "a", "n": 1}]
    assert run_job(job, ["é;n", "a;1"]) == run_job(job, [{"é": "a", "n": "1"}]) == expected
    assert run_job(read_csv(), [{"n": 1}]) == [{"n": "1"}]


def test_a_result_keeps_the_value_that_its_state_had():
    def collect(record, state):
        state.value.append(record["n"])
        yield state.value

    assert run_job(read_jsonl().key_by(len).process(collect, []), [{"n": 1}, {"n": 2}]) == [
        [1],
        [1, 2],
    ]


@pytest.mark.parametrize(
    ("job", "options", "message"),
    [
        (COUNTS, {}, "give either"),
        (COUNTS, {"files": iter(())}, "give either"),
        (COUNTS, {"records": [{"t": 1, "n": {1}}]}, "JSON cannot hold"),
        (COUNTS, {"records": "data.csv"}, "give either"),
        (COUNTS, {"records": [1]}, "must be a line"),
        (COUNTS, {"records": [], "skip": 1}, "neither args nor skip"),
        (COUNTS, {"records": {"t": 1}}, "give either"),
        (COUNTS, {"records": {"rides": []}}, "no source of the job has name='rides'"),
        (COUNTS, {"files": "topic:orders"}, "cannot read a topic"),
        (len, {"records": {"rides": []}}, "only a streaming job has named inputs"),
        ("missing.py", {"records": []}, "there is no Python file"),
        (len, {"records": []}, "a function called map"),
    ],
)
def test_a_wrong_call_says_what_to_do(job, options, message):
    with raises(UnusableJob, message):
        run_job(job, **options)


def test_it_works_from_pytest_outside_a_course():
    Path("sums.py").write_text(SUMS)
    Path("test_it.py").write_text(
        "import sys, sums\nfrom distlab.testing import run_job\nfrom distlab.streams import read_jsonl\n"
        "def test():\n assert run_job(sums, ['1']) == ['1\\t1']\n assert run_job(read_jsonl(), [{}]) == [{}]\n"
        " assert not {'labs', 'grading'} & sys.modules.keys()"
    )
    subprocess.run([sys.executable, "-m", "pytest", "-q", "test_it.py"], check=True)


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("results.jsonl", "1\n"),
        ("results.jsonl", "2\n1\n1\n"),
        ("late.jsonl", "{}\n"),
        ("bad-lines.jsonl", "{"),
    ],
)
def test_check_notices_any_difference_and_removes_the_mark_of_success(file, text):
    request = request_for("", b'{"t": 1}\n{"t": 2}\n{"t": 60}')
    graph = Graph(COUNTS.source, COUNTS.steps)
    (OUT / "_state").mkdir(parents=True)
    (OUT / "_SUCCESS").touch()
    (OUT / "results.jsonl").write_text("1\n2\n")
    assert "the same output" in streaming("checking").check_output(request, graph)
    assert not streaming("checking").needs_check(request)
    (OUT / file).write_text(text)
    with raises(JobFailed, f"{file} differs"):
        streaming("checking").check_output(request, graph)
    assert not (OUT / "_SUCCESS").exists()
    assert streaming("checking").needs_check(request)


@pytest.mark.parametrize("package", ["", "jobs"])
def test_each_job_gets_its_own_helper(package):
    for name in ("first", "second"):
        folder = Path(name, package)
        folder.mkdir(parents=True)
        if package:
            (folder / "__init__.py").touch()
        (folder / "helper.py").write_text(f"def map(line): yield {name!r}")
        (folder / "job.py").write_text(f"from {'.' * bool(package)}helper import map")
        assert run_job(folder / "job.py", ["a"]) == [name]
