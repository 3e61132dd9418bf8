"""A job never replaces output, and continues only from its own checkpoints."""

import pytest
from msgspec.structs import replace

from distlab.jobs import UnusableJob, publish
from distlab.jobs.output import Identity, claimed
from tests.jobs.job_files import OUT, directory_fixture, published, raises

directory = directory_fixture()
JOB = Identity("lab5", ["code-1"], ["a", "b"], {"sinks": "sink-1"})


@pytest.fixture
def checkpoint():
    """The checkpoint of an earlier run of ``JOB``, which has also published a line."""
    with claimed(OUT, JOB) as cluster:
        cluster.mkdir()
        (cluster / "checkpoint").touch()
        publish(OUT, {"results": [b"a\n"]})
    return cluster / "checkpoint"


@pytest.mark.parametrize(
    ("identity", "reason"),
    [
        (replace(JOB, lab="lab1"), "it belongs to another lab or to a newer release"),
        (replace(JOB, format=2), "it belongs to another lab or to a newer release"),
        (replace(JOB, code=["code-2"]), "the job's code has changed"),
        (replace(JOB, files=["a"]), "the list of input files has changed (b)"),
        (replace(JOB, files=["a", "b", "c"]), "the list of input files has changed (c)"),
        (replace(JOB, stored_by={"sinks": "sink-2"}), "another version of sinks.py wrote"),
        (replace(JOB, stored_by={"state": "state-1"}), "another version of state.py wrote"),
        (None, "this job never replaces output"),
    ],
)
def test_another_job_cannot_continue_an_earlier_run(checkpoint, identity, reason):
    with raises(UnusableJob, f"an earlier run, and {reason}"), claimed(OUT, identity):
        pass
    with claimed(OUT, JOB):
        assert checkpoint.exists()
        assert published() == {"results": b"a\n"}


@pytest.mark.parametrize("content", [None, "{", "{}"])
def test_a_run_of_an_unknown_job_is_not_continued(checkpoint, content):
    file = OUT / "_state/job.json"
    file.unlink()
    if content:
        file.write_text(content)
    with raises(UnusableJob, "job.json is missing or damaged"), claimed(OUT, JOB):
        pass
    assert checkpoint.exists()


def test_a_changed_job_discards_the_checkpoints_if_nothing_was_published(checkpoint):
    (OUT / "results").unlink()
    with claimed(OUT, replace(JOB, code=["code-2"])):
        assert not checkpoint.exists()


@pytest.mark.parametrize("name", ["notes", "_state/notes.log"])
def test_a_directory_with_the_users_files_is_left_unchanged(name):
    (OUT / name).parent.mkdir(parents=True)
    (OUT / name).touch()
    before = set(OUT.rglob("*"))
    with raises(UnusableJob, "out is not empty"), claimed(OUT, JOB):
        pass
    assert set(OUT.rglob("*")) == before


@pytest.mark.parametrize("name", [".", "_state"])
def test_an_empty_directory_is_accepted(name):
    (OUT / name).mkdir(parents=True)
    with claimed(OUT, JOB):
        assert (OUT / "_state/job.json").exists()


def test_a_file_cannot_be_the_output_directory():
    OUT.touch()
    with raises(UnusableJob, "out cannot be the output directory"), claimed(OUT, JOB):
        pass


def test_two_running_jobs_cannot_share_a_directory():
    with claimed(OUT, JOB), raises(UnusableJob, "a running job writes to out"), claimed(OUT, JOB):
        pass


def test_publishing_never_replaces_a_file(checkpoint):
    with raises(UnusableJob, "another program has created out/results"):
        publish(OUT, {"results": [b"b\n"]})
    assert published() == {"results": b"a\n"}


def test_no_file_is_published_before_all_are_complete(checkpoint):
    def blocks():
        yield b"c\n"
        raise OSError("the disk is full")

    with raises(OSError, "the disk is full"):
        publish(OUT, {"first": [b"b\n"], "second": blocks()})
    assert published() == {"results": b"a\n"}
