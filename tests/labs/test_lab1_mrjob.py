"""An mrjob program is refused if it needs a feature without which its results would differ."""

from pathlib import Path

import pytest

from distlab.jobs import JobFailed, UnusableJob
from tests.jobs.job_files import directory_fixture, raises, reference_fixture, run_mapreduce

reference = reference_fixture("1")
directory = directory_fixture()
JOB = "from mrjob.job import MRJob\nclass Job(MRJob):\n    "
MAPPER = "def mapper(self, _, line): yield line, 1\n    "


@pytest.fixture(scope="module", autouse=True)
def mrjob():
    pytest.importorskip("mrjob.job")  # this also ignores the warnings of its deprecated imports


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("pass", "Job has no steps"),
        ("def spark(self, source, target): pass", "a spark step is not supported"),
        ("def mapper_raw(self, path, uri): pass", "mapper_raw is not supported"),
        (MAPPER + "PARTITIONER = 'ByField'", "the Java class ByField is not supported"),
        (MAPPER + "JOBCONF = {'stream.map.output': 'x'}", "stream.map.output is not supported"),
        (MAPPER + "JOBCONF = {'mapreduce.job.reduces': 257}", "at most 256 reduce tasks"),
        (MAPPER + "FILES = ['words']", "words, which does not exist"),
    ],
    ids=lambda text: text.removeprefix(MAPPER),
)
def test_a_program_that_cannot_run_is_refused(body, message):
    with raises(UnusableJob, message):
        run_mapreduce(JOB + body)


@pytest.mark.parametrize(
    ("args", "message"),
    [
        ("--unknown", "Job needs other ARGS"),
        ("--output-dir other", "output_dir=other in ARGS is not supported"),
    ],
)
def test_an_argument_that_would_be_ignored_is_refused(args, message):
    with raises(UnusableJob, message):
        run_mapreduce(JOB + MAPPER, args=args)


def test_an_existing_file_and_a_harmless_jobconf_are_accepted():
    Path("words").touch()
    options = "FILES = ['words']; JOBCONF = {'mapreduce.job.name': 'count'}"
    assert run_mapreduce(JOB + MAPPER + options) == '"a"\t1\n'


def test_an_exception_is_reported_with_its_step():
    with raises(JobFailed, "in the mapper of step 1"):
        run_mapreduce(JOB + "def mapper_init(self): raise KeyError", b"")
