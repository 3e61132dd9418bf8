"""The settings, spool directories and job options that lab 3's kept cluster refuses."""

# ruff: noqa: E402

import os

import pytest

from distlab.batch.client import Unavailable
from distlab.grade.live import NotFit
from distlab.jobs import JobOptions, JobRequest, UnusableJob
from tests.jobs.kept_labs import load_reference
from tests.live.emulated_systems import emulate_windows_drive

load_reference("1")
SOLUTION = load_reference("3")

from grading.lab3_scheduler.own_job.launch import prepare
from grading.lab3_scheduler.playground.cluster import playground
from grading.lab3_scheduler.playground.settings import QueueSettings, Settings


@pytest.fixture
def spool(tmp_path):
    """The directory that an earlier start has created."""
    playground(load_reference("3"), tmp_path)  # it imports from whichever solution is loaded now
    return tmp_path / "jobs"


def test_the_minimum_of_a_queue_must_not_exceed_its_maximum():
    QueueSettings(min_cpus=2, max_cpus=2)
    with pytest.raises(ValueError, match="min_cpus must not exceed max_cpus"):
        QueueSettings(min_cpus=3, max_cpus=2)


def test_a_node_needs_enough_memory():
    Settings(memory="256M")
    with pytest.raises(ValueError, match="at least 256M"):
        Settings(memory="255M")


def test_the_minimums_of_all_queues_must_fit_into_the_cluster():
    queues = {"a": QueueSettings(min_cpus=2), "b": QueueSettings(min_cpus=2)}
    Settings(nodes=2, cpus=2, queues=queues)
    with pytest.raises(ValueError, match="must add up to at most 3"):
        Settings(nodes=3, cpus=1, queues=queues)


@pytest.mark.parametrize("mode", [0o720, 0o704])
def test_a_spool_that_others_can_access_is_refused(spool, mode):
    spool.chmod(mode)
    with pytest.raises(NotFit, match="other users have access"):
        playground(SOLUTION, spool.parent)


def test_the_spool_of_another_user_is_refused(spool, monkeypatch):
    monkeypatch.setattr(os, "getuid", lambda: spool.stat().st_uid + 1)  # chown would need root
    with pytest.raises(NotFit, match="other users have access"):
        playground(SOLUTION, spool.parent)


def test_a_drive_without_permissions_links_to_a_private_spool(tmp_path, monkeypatch):
    data = tmp_path / "drive"
    emulate_windows_drive(monkeypatch, data, tmp_path / "home")
    about = playground(load_reference("3"), tmp_path, data).about
    (spool,) = (tmp_path / "home/distlab").iterdir()
    assert f"jobs and logs are in {spool}" in "".join(about)
    spool.rmdir()
    with pytest.raises(NotFit, match=f"cannot be kept in {spool}"):
        playground(SOLUTION, tmp_path, data)


def test_a_damaged_submission_prevents_the_start(spool):
    (spool / "1.json").write_text("{")
    with pytest.raises(NotFit, match=r"1\.json is damaged"):
        playground(SOLUTION, spool.parent)


@pytest.mark.parametrize(
    ("options", "error", "message"),
    [
        (JobOptions(crash=True), UnusableJob, "remove CRASH=1 and PARALLELISM="),
        (JobOptions(parallelism=2), UnusableJob, "remove CRASH=1 and PARALLELISM="),
        (JobOptions(reduces=2), Unavailable, "lab 3's cluster is not running"),
    ],
)
def test_the_options_of_a_job_are_checked_before_it_connects(
    tmp_path, monkeypatch, options, error, message
):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    with pytest.raises(error, match=message):
        prepare(
            JobRequest(job=None, files=[], out=tmp_path, options=options, cores=1, unwritten=[])
        )
