"""Writes a user's job, and runs it in the test's own process."""

import importlib
import io
import os
import re
import sys
from pathlib import Path
from unittest.mock import patch

import pytest

import labs  # noqa: F401  # before any load_lab, as in tests/labs/conftest.py
from distlab.core.objects import Objects
from distlab.core.solo import Solo
from distlab.jobs import JobFile, JobOptions, JobRequest
from distlab.jobs.mapreduce.commands import end_commands
from tests.labs.solutions import modules

OUT = Path("out")


def raises(error, text):
    """Expect an error whose message contains this literal text."""
    return pytest.raises(error, match=re.escape(text))


def reference_fixture(lab):
    """Return a fixture that loads the lab's reference solution, which its ``own_job`` package imports."""

    @pytest.fixture(scope="module", autouse=True)
    def reference():
        return modules(lab, "reference")

    return reference


def directory_fixture():
    """Return a fixture that runs each test in an empty directory, and then unloads the test's job."""

    @pytest.fixture(autouse=True)
    def directory(tmp_path, monkeypatch):
        monkeypatch.chdir(tmp_path)
        monkeypatch.setattr(sys, "path", [str(tmp_path), *sys.path])
        with patch.dict(os.environ):  # Hadoop Streaming describes each task in the environment
            yield
        end_commands()
        sys.modules.pop("users_job", None)
        sys.path_importer_cache.pop(str(tmp_path), None)

    return directory


def mapreduce(module):
    return importlib.import_module(f"grading.lab1_mapreduce.own_job.{module}")


def streaming(module):
    return importlib.import_module(f"grading.lab5_streaming.own_job.{module}")


def merged_input(source, names, open_file, positions=None):
    """Return a reader of these files. Iterating over it yields events, whose last item is the record."""
    splits = [streaming("reading.files").FileSplit(source, name, open_file) for name in names]
    return streaming("reading.merged").MergedInput(
        splits, positions or [(0, 0)] * len(names), float
    )


def records_in(stream, content):
    """Return the records and the bad lines that the stream's source reads from a file called ``input``."""
    merged = merged_input(stream.source, ["input"], lambda name: io.BytesIO(content))
    return [event[-1] for event in merged]


def deployed(prepared, address):
    """Start one task of a prepared job, and return its operator and that operator's context."""
    from labs.lab5_streaming.checkpoints import Deploy

    member = prepared.cluster.members[address]
    task = Solo(member.program, member.config, address)
    task.open_session("coordinator")
    task.deliver(Deploy(0), "coordinator")
    return task.node.operator, task.node.context(address)


def write_job(code):
    """Write and import the job's module. A test can have only one job."""
    Path("users_job.py").write_text(code)
    return JobFile.of(importlib.import_module("users_job"), earlier=sys.modules)


def request_for(code, *inputs, **options):
    """Write the job and the files ``input-0``, ``input-1`` and so on."""
    files = [Path(f"input-{n}") for n in range(len(inputs))]
    for file, content in zip(files, inputs, strict=True):
        file.write_bytes(content)
    job = write_job(code)
    return JobRequest(
        job=job, files=files, out=OUT, options=JobOptions(**options), cores=1, unwritten=[]
    )


def run_mapreduce(code, text=b"a\n", fault=list, **options):
    """Return a job's output on the sequential runtime. ``fault`` may change the list of its reduce outputs."""
    from labs.lab1_mapreduce.protocol import part_key
    from labs.lab1_mapreduce.sequential import run_sequentially

    def runtime(store, spec):
        outputs, _ = run_sequentially(store, spec)
        for part, output in enumerate(fault(outputs)):
            store.append(part_key(spec.name, part), output)
        yield ""

    driver = mapreduce("driver").Driver(request_for(code, text, **options), workers=1)
    list(driver.run(runtime, Objects()))
    return (OUT / "part-00000").read_text()


def published():
    """Return the content of each output file, by name."""
    return {file.name: file.read_bytes() for file in OUT.glob("*") if file.is_file()}
