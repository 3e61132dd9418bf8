"""A streaming job that cannot run is refused before its cluster starts."""

import gzip
from collections import Counter
from types import SimpleNamespace

import pytest

from distlab.core.objects import Objects
from distlab.jobs import UnusableJob
from tests.jobs.job_files import (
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


def final_status(records, bad_lines):
    """Poll a job whose tasks report that they have finished without results."""
    launch = streaming("launch")
    request = request_for(START, b"")
    request.out.mkdir(exist_ok=True)
    probes = {
        launch.SOURCE: launch.SourceView(records, 0, True, 0),
        launch.SINK: launch.SinkView(Counter(), Counter({launch.BAD: bad_lines}), 1, 0, True),
    }
    tasks = SimpleNamespace(probes=lambda timeout: probes)
    return launch._Monitor(request, has_times=False).poll(tasks, Objects())


def test_a_job_with_only_bad_lines_fails():
    with raises(UnusableJob, "no line could be read"):
        final_status(records=0, bad_lines=1)


@pytest.mark.parametrize(("records", "bad_lines"), [(0, 0), (1, 1)])
def test_a_job_without_input_or_with_one_good_line_succeeds(records, bad_lines):
    assert final_status(records, bad_lines).is_done
