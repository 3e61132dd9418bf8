"""Flink's exercises and Nexmark's queries give the answers of plain Python, also while processes are killed."""

import json
from collections import Counter
from pathlib import Path

import pytest

from distlab.testing import run_job
from tests.cli.kept_log import Project
from tests.cli.stream_exercise_answers import answer, write_inputs
from tests.command_line import output_of
from tests.programs import stream_exercises

INPUTS = {
    "ride_cleansing": ["rides"],
    "rides_and_fares": ["rides", "fares"],
    "hourly_tips": ["fares"],
    "long_rides": ["rides"],
    "fraud": ["transactions"],
    **{f"q{number}": ["nexmark"] for number in range(9)},
}


@pytest.mark.parametrize("name", INPUTS)
def test_without_a_cluster(tmp_path, name):
    write_inputs(tmp_path, 3000)
    files = [f"{each}={tmp_path / each}" for each in INPUTS[name]]
    results = run_job(getattr(stream_exercises, name), files=files)
    assert Counter(map(json.dumps, results)) == answer(name, 3000) != Counter()
    assert not results.late


@pytest.mark.system
@pytest.mark.parametrize("name", INPUTS)
def test_with_crashes(tmp_path, name):
    Project(tmp_path)
    write_inputs(tmp_path, 60_000)
    (tmp_path / "job.py").write_text(
        f"{Path(stream_exercises.__file__).read_text()}\njob = {name}\n"
    )
    inputs = ",".join(f"{each}={each}" for each in INPUTS[name])
    words = "LAB=5 SOLUTION=reference JOB=job.py OUT=out CRASH=1"
    shown = output_of(tmp_path, "from-make", "live", *words.split(), f"INPUT={inputs}")
    assert "kill -9" in shown
    lines = (tmp_path / "out/results.jsonl").read_text().splitlines()
    assert Counter(json.dumps(json.loads(line)) for line in lines) == answer(name, 60_000)
