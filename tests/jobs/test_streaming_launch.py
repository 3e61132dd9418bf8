"""A streaming job that cannot run is refused before its cluster starts."""

import gzip
from dataclasses import replace

import pytest

from distlab.jobs import UnusableJob
from distlab.jobs.named_inputs import Input
from distlab.jobs.output import mark_followed
from tests.jobs.job_files import (
    OUT,
    directory_fixture,
    raises,
    reference_fixture,
    request_for,
    streaming,
)

reference = reference_fixture("5")
directory = directory_fixture()
START = "from distlab.streams import *\nkeyed = read_jsonl(time='at').key_by(len)\n"
COMPRESSED = gzip.compress(b"{}\n")


def prepare(line="job = keyed.reduce(max)", inputs=(b"",), **options):
    return streaming("launch").prepare(request_for(START + line, *inputs, **options))


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("stream = keyed", "the file must put a stream in the variable job"),
        ("job = keyed.window(tumbling(1)).count", "the file must put a stream in the variable job"),
        ("job = keyed.window(tumbling(1))", "the job ends with window(...): add count"),
        ("job = keyed.connect(keyed)", "the job ends with connect(...): add process"),
    ],
)
def test_the_job_must_be_a_stream(line, message):
    with raises(UnusableJob, message):
        prepare(line)


@pytest.mark.parametrize("inputs", [[b"", b""], [COMPRESSED]], ids=["two files", "compressed"])
def test_only_one_plain_file_can_be_followed(inputs):
    with raises(UnusableJob, "FOLLOW=1 needs a single file that is not compressed"):
        prepare(inputs=inputs, follow=True)


@pytest.mark.parametrize(("inputs", "follow"), [([b""], True), ([COMPRESSED, b""], False)])
def test_other_input_is_accepted(inputs, follow):
    assert prepare(inputs=inputs, follow=follow).about == ["source x1 -> state1 x2 -> sink x1"]


def test_a_job_with_65_tasks_is_refused():
    with raises(UnusableJob, "the job needs 65 tasks, and the limit is 64"):
        prepare(parallelism=63)


def test_a_job_may_have_64_tasks():
    assert prepare(parallelism=62).about == ["source x1 -> state1 x62 -> sink x1"]


@pytest.mark.parametrize(
    ("line", "parts"),
    [
        ("job = keyed.window(tumbling(1)).count()", ""),
        ("job = keyed.connect(keyed).process(print, print)", "C1"),
        ("job = keyed.interval_join(keyed, 0, 1)", "C1 C2"),
    ],
)
def test_a_job_needs_only_the_parts_that_its_steps_use(line, parts):
    assert [part for part in prepare(line).parts if part.startswith("C")] == parts.split()


def test_each_different_header_is_shown():
    inputs = [b"Sales\nn;day\n1;2", b"n;day\n", b"", b"day,n"]
    assert prepare("job = read_csv(types={'n': int})", inputs).about[1:] == [
        "header of input-0, line 2: 'n, day'",
        "header of input-3, line 1: 'day, n'",
    ]


def test_a_job_that_has_followed_its_input_cannot_be_checked():
    (OUT / "_state").mkdir(parents=True)
    mark_followed(OUT)
    with raises(UnusableJob, "CHECK=1 cannot repeat a job that has followed"):
        prepare(check=True)


def test_hours_are_refused_before_the_job_starts():
    with raises(UnusableJob, "may be a date with an hour"):
        prepare(inputs=[b'{"at": 2020010112}'])


@pytest.mark.parametrize(
    ("source", "options", "message"),
    [
        ("read_jsonl()", {"check": True}, "CHECK=1 needs input that cannot change"),
        ("read_jsonl()", {"topic": "orders"}, "the job would read its own results"),
        ("read_csv()", {}, "a topic has no header"),
        ("read_csv(name='rides')", {}, "an input called rides, which is not given"),
    ],
)
def test_a_job_that_cannot_read_its_topic_is_refused(source, options, message):
    request = request_for(f"{START}job = {source}", **options)
    with raises(UnusableJob, message):
        streaming("launch").prepare(replace(request, inputs=[Input("", topics=["orders"])]))
