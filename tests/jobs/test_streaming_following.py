"""A followed log loses and repeats no line when it is rotated, and followed inputs wait for each other."""

import gzip
import os
import shutil
from contextlib import ExitStack
from copy import copy
from itertools import takewhile
from pathlib import Path

import pytest

from distlab.jobs import UnusableJob
from distlab.streams import read_csv, read_lines
from tests.jobs.job_files import directory_fixture, raises, reference_fixture, streaming

reference = reference_fixture("5")
directory = directory_fixture()
LOG = Path("app.log")


@pytest.fixture
def opened():
    """Return a function that opens logs, and continues where an earlier reader is."""
    with ExitStack() as stack:

        def opened(earlier=None, follow=True, stream=None, names=(LOG,), clock=float):
            source = (stream or read_lines()).source
            logs = streaming("reading.logs")
            memory = copy(earlier.splits[0].memory) if earlier else logs.LogMemory()
            splits = [logs.LogSplit(source, str(name), follow, copy(memory)) for name in names]
            positions = earlier.positions if earlier else [(0, 0)] * len(names)
            merged = streaming("reading.merged").MergedInput(splits, positions, clock)
            stack.callback(merged.close)
            return merged

        yield opened


def news(merged):
    """Return the records that are there now. Noticing a rotation may take the reader a few looks."""
    return [event[-1] for _ in range(3) for event in takewhile(bool, merged)]


def append(path, text, time=None):
    with Path(path).open("a") as file:
        file.write(text)
    if time:
        os.utime(path, (time, time))


def compress(name):
    Path(name).write_bytes(gzip.compress(LOG.read_bytes()))
    LOG.unlink()


def copy_and_truncate():
    shutil.copy(LOG, "app.log.1")
    LOG.write_text("")


ROTATIONS = {
    "renamed": lambda: LOG.rename("app.log.1"),
    "dated": lambda: LOG.rename("app.log-20300101"),
    "dated before the suffix": lambda: LOG.rename("app.2030-01-01.log"),
    "compressed": lambda: compress("app.log.1.gz"),
    "copied and truncated": copy_and_truncate,
}


@pytest.mark.parametrize("rotation", ROTATIONS)
@pytest.mark.parametrize("then", ["keeps running", "follows again", "finishes"])
def test_a_log_continues_across_its_rotation(opened, rotation, then):
    append(LOG, "1\n2\n")
    reader = opened()
    assert news(reader) == ["1", "2"]
    append(LOG, "3\n")
    ROTATIONS[rotation]()
    if then != "keeps running":
        assert news(opened(reader, follow=then != "finishes")) == ["3"]
    append(LOG, "4\n5\n6\n")
    if then != "keeps running":
        reader = opened(reader, follow=then != "finishes")
    assert news(reader) == ["3", "4", "5", "6"]
    assert reader.has_ended == (then == "finishes")
    append(LOG, "7\n")
    assert news(opened(reader)) == ["7"]


def test_a_renamed_log_is_followed_until_its_writer_begins_the_new_one(opened):
    append(LOG, "1\n")
    news(reader := opened())
    LOG.rename("app.log.1")
    LOG.touch()
    assert news(reader) == []
    append("app.log.1", "2\n")
    assert news(reader) == ["2"]
    append("app.log.1", "3\n")
    append(LOG, "4\n")
    assert news(reader) == ["3", "4"]


def test_several_rotations_are_read_in_order_without_other_logs(opened):
    append(LOG, "n\n1\n")
    news(reader := opened(stream=read_csv()))
    append(LOG.rename("app.log.3"), "2\n", time=200)
    for name, number in (
        ("app.log.4", 1),
        ("app.log.2", 3),
        ("app.log.1", 4),
        ("app-2.log", 9),
        (LOG, 5),
    ):
        append(name, f"n\n{number * 11}\n", time=number * 100)
    later = opened(reader, follow=False, stream=read_csv())
    assert [record["n"] for record in news(later)] == ["2", "33", "44", "55"]
    assert later.splits[0].note.startswith(
        "app.log was rotated; the job reads the rest of app.log.3"
    )


@pytest.mark.parametrize("rotation", ROTATIONS)
@pytest.mark.parametrize(
    ("stream", "start"),
    [(read_csv(), "n\n"), (read_lines(), "started\n"), (read_csv(types={"n": str}), "Title\nn\n")],
    ids=["only a header", "a constant first line", "a title"],
)
@pytest.mark.parametrize("read", ["", "1\n"])
def test_a_new_file_may_begin_like_the_old_one(opened, rotation, stream, start, read):
    append("app.log.7", start + "0\n")
    append(LOG, start + read)
    news(reader := opened(stream=stream))
    append(LOG, "2\n")
    ROTATIONS[rotation]()
    append(LOG, start + "3\n")
    later = news(opened(reader, follow=False, stream=stream))
    assert later == (["2", "started", "3"] if start == "started\n" else [{"n": "2"}, {"n": "3"}])


def test_a_copy_of_the_log_is_no_rotation(opened):
    append(LOG, "1\n")
    news(reader := opened())
    append(LOG, "2\n")
    shutil.copy(LOG, "app.log.1")
    append(LOG, "3\n")
    assert news(opened(reader)) == ["2", "3"]


def test_a_rotation_while_the_job_catches_up_skips_no_file(opened):
    append(LOG, "1\n")
    news(reader := opened())
    append(LOG, "2\n3\n")
    append("app.log.1", "4\n", time=100)  # the names decide the order, and not the times
    compress("app.log.2.gz")
    append(LOG, "5\n")
    later = opened(reader, follow=False)
    assert next(iter(later))[-1] == "2"
    for old, new in (
        ("app.log.2.gz", "app.log.3.gz"),
        ("app.log.1", "app.log.2"),
        (LOG, "app.log.1"),
    ):
        Path(old).rename(new)
    append(LOG, "6\n")
    assert news(later) == ["3", "4", "5", "6"]


@pytest.mark.parametrize("text", ["", "4\n5\n6\n7\n"])
def test_a_log_whose_old_file_is_gone_can_only_be_finished(opened, text):
    append(LOG, "1\n2\n3\n")
    news(reader := opened())
    LOG.write_text(text)
    with raises(UnusableJob, "remove FOLLOW to close the windows"):
        news(opened(reader))
    last = opened(reader, follow=False)
    assert (news(last), last.has_ended) == ([], True)
    assert last.splits[0].note.startswith("warning: app.log was rotated or rewritten")


@pytest.mark.parametrize("backup", ["app.log.1", "elsewhere"])
def test_an_edit_is_not_taken_for_a_rotation(opened, backup):
    append(LOG, "1\n2\n3\n")
    news(reader := opened())
    LOG.rename(backup)
    append(LOG, "1\n2\nthree\n")
    with raises(UnusableJob, "app.log has changed within the 3 lines"):
        news(opened(reader, follow=False))


@pytest.mark.parametrize("text", ['k,v\n1,Zoë\n3,"a\nb"\n', 'k\tv\n1\tZoë\n3\t"a\nb"\n'])
def test_a_followed_table_gives_only_whole_records(opened, text):
    LOG.touch()
    reader, seen = opened(stream=read_csv()), []
    for byte in text.encode():
        with LOG.open("ab") as file:
            file.write(bytes([byte]))
        seen += news(reader)
    assert seen == [{"k": "1", "v": "Zoë"}, {"k": "3", "v": "a\nb"}]


def test_followed_inputs_wait_for_each_other_until_one_is_idle(opened):
    now = 0
    append("a", "1\n4\n6\n")
    append("b", "2\n")
    reader = opened(stream=read_lines(time=int, unit="s"), names="ab", clock=lambda: now)
    assert news(reader) == ["1", "2"]
    now = 4
    append("b", "3\n5\n")
    assert news(reader) == ["3", "4", "5"]
    now = 8
    assert news(reader) == []
    now = 10
    assert news(reader) == ["6"]


@pytest.mark.parametrize("silence", [4.5, 60])
def test_after_a_common_silence_the_first_input_waits_for_the_others(opened, silence):
    now = 0
    append("a", "")
    append("b", "")
    reader = opened(stream=read_lines(time=int, unit="s"), names="ab", clock=lambda: now)
    assert news(reader) == []
    now = silence
    append("a", "1\n3\n")
    assert news(reader) == []
    now += 1
    assert news(reader) == []
    append("b", "2\n4\n")
    assert news(reader) == ["1", "2", "3"]


def test_an_input_without_times_delays_no_other(opened):
    append("a", "1\n2\n")
    append("b", "")
    assert news(opened(names="ab")) == ["1", "2"]
