"""When the master starts a job that has a dependency, and which IDs the tasks of a script take."""

# ruff: noqa: E402

import pytest

from distlab.batch.client import Rejected
from distlab.batch.protocol import State, Submit, SubmitScript, TaskInfo
from distlab.batch.slurm.values import parse_dependency
from tests.jobs.kept_labs import load_reference

load_reference("3")

from grading.lab3_scheduler.playground.dispatcher import Dispatcher
from grading.lab3_scheduler.playground.settings import Settings

SETTINGS = Settings(2, 2, "1G")
STATES = {"c": State.COMPLETED, "f": State.FAILED, "x": State.CANCELLED}


@pytest.fixture
def dispatcher(tmp_path):
    return Dispatcher(SETTINGS, tmp_path)


def submit(dispatcher, dependency="", **options):
    job = SubmitScript(
        ("job",), script="#!/bin/sh", dependency=parse_dependency(dependency), **options
    )
    return dispatcher.jobs[dispatcher.submit(job)]


def advance(job, letters):
    """Each letter is a task's state: pending, running, completed, failed, or x for canceled."""
    for task, letter in zip(job.tasks, letters, strict=True):
        if letter == "r":
            job.running.add(task)
        elif letter != "p":
            job.end(job.files.record(TaskInfo(task, STATES[letter])))


def fates(dispatcher, job):
    list(dispatcher.applications_to_start())
    return " ".join(
        "starts" if task in job.dispatched else "canceled" if task in job.results else "waits"
        for task in job.tasks
    )


@pytest.mark.parametrize(
    ("dependency", "states", "fate"),
    [
        ("after:1", "rp", "waits"),
        ("after:1", "rx", "starts"),
        ("afterany:1", "fr", "waits"),
        ("afterany:1", "fx", "starts"),
        ("afterok:1", "cr", "waits"),
        ("afterok:1", "cc", "starts"),
        ("afterok:1", "cx", "canceled"),
        ("afterok:1_0", "cf", "starts"),
        ("afterok:2", "cf", "starts"),
        ("afternotok:1", "cf", "starts"),
        ("afternotok:1", "cc", "canceled"),
        ("afterok:1_0:1_1", "fr", "canceled"),
        ("afterok:1_0,afterok:1_1", "cr", "waits"),
        ("afterok:1_0?afterok:1_1", "fr", "waits"),
        ("afterok:1_0?afterok:1_1", "rc", "starts"),
        ("afterok:1_0?afterok:1_1", "ff", "canceled"),
        ("singleton", "cr", "waits"),
        ("singleton", "cf", "starts"),
    ],
)
def test_a_dependency_on_an_array_follows_slurms_rules(dispatcher, dependency, states, fate):
    first = submit(dispatcher, array=(0, 1))
    second = submit(dispatcher, dependency)
    assert fates(dispatcher, second) == "waits"
    advance(first, states)
    assert fates(dispatcher, second) == fate


def test_a_singleton_ignores_other_names(dispatcher):
    submit(dispatcher, name="a")
    assert fates(dispatcher, submit(dispatcher, "singleton", name="b")) == "starts"


def test_aftercorr_decides_each_task_by_itself(dispatcher):
    first = submit(dispatcher, array=(0, 1, 2))
    second = submit(dispatcher, "aftercorr:1", array=(0, 1, 2, 3))
    advance(first, "cfr")
    assert fates(dispatcher, second) == "starts canceled waits waits"
    advance(first, "cfc")
    assert fates(dispatcher, second) == "starts canceled starts canceled"


def test_a_failure_cancels_a_chain_and_its_reason_survives_a_restart(dispatcher, tmp_path):
    advance(submit(dispatcher), "f")
    submit(dispatcher, "afterok:1")
    assert fates(dispatcher, submit(dispatcher, "afterok:2")) == "canceled"
    result = Dispatcher(SETTINGS, tmp_path).jobs[3].results[0]
    assert result.reason == "its dependency afterok:2 can never be satisfied"


def test_a_canceled_job_does_not_start_when_its_dependency_is_met(dispatcher):
    first, second = submit(dispatcher), submit(dispatcher, "afterok:1")
    dispatcher.cancel(second.number, None)
    advance(first, "c")
    assert fates(dispatcher, second) == "canceled"


@pytest.mark.parametrize("dependency", ["afterok:2", "afterok:1_5"])
def test_a_dependency_on_an_unknown_job_is_refused(dispatcher, dependency):
    submit(dispatcher)
    with pytest.raises(Rejected, match=f"--dependency={dependency}: "):
        submit(dispatcher, dependency)


def test_a_repeated_index_is_refused(dispatcher):
    with pytest.raises(Rejected, match="an index twice"):
        submit(dispatcher, array=(1, 1))


def test_no_later_job_gets_the_id_of_a_task(dispatcher, tmp_path):
    job = submit(dispatcher, array=(4, 6, 8))
    assert [dispatcher.resolve(number, None) for number in (2, 3)] == [(job, 4), (job, 6)]
    assert Dispatcher(SETTINGS, tmp_path).submit(Submit(("true",))) == 4
