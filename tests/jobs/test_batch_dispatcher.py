"""The master stores only jobs that can run, and neither repeats a task nor loses its result."""

# ruff: noqa: E402

import pytest

from distlab.batch.client import Rejected
from distlab.batch.protocol import MASTER, State, Submit, TaskInfo
from distlab.core import Fail, Ok
from distlab.core import effects as fx
from distlab.core.solo import Solo
from tests.jobs.kept_labs import load_reference

load_reference("3")

from grading.lab3_scheduler.playground.dispatcher import BATCH, MAX_COMMAND_BYTES, Dispatcher
from grading.lab3_scheduler.playground.extension import MANAGER, KeptReport, KeptTick, RunningTask
from grading.lab3_scheduler.playground.master import KeptMaster, KeptMasterConfig
from grading.lab3_scheduler.playground.settings import QueueSettings, Settings
from labs.lab3_scheduler.cluster import AppSpec, KillApp, MasterFinished, RunApp

SETTINGS = Settings(2, 2, "1G", {"default": QueueSettings(), "small": QueueSettings(max_cpus=1)})
TRUE = ("true",)
LONGEST_WORD = "x" * (MAX_COMMAND_BYTES - len(" /"))
COMPLETED = TaskInfo(0, State.COMPLETED)


@pytest.fixture
def dispatcher(tmp_path):
    return Dispatcher(SETTINGS, tmp_path)


@pytest.fixture
def job(dispatcher):
    return dispatcher.find(dispatcher.submit(Submit(TRUE, array=(0, 1))), None)


@pytest.fixture
def master(tmp_path):
    config = KeptMasterConfig(
        MANAGER, has_failover=True, spool=str(tmp_path), settings=SETTINGS, policy=""
    )
    return Solo(KeptMaster, config, MASTER)


def start_tasks(dispatcher):
    names = []
    for application in dispatcher.applications_to_start():
        names += [task.name for task in application.tasks]
    return names


def begun_applications(effects):
    return [effect.operation.spec.name for effect in effects if isinstance(effect, fx.Began)]


@pytest.mark.parametrize(
    ("submission", "message"),
    [
        (Submit(TRUE, queue="large"), "no queue 'large'; there are default, small"),
        (Submit(TRUE, cpus=3), "each node has 2 CPUs and 1G"),
        (Submit(TRUE, memory=1025), "each node has 2 CPUs and 1G"),
        (Submit(TRUE, queue="small", cpus=2), "queue small has max_cpus = 1"),
        (Submit((LONGEST_WORD + "x",)), "may have 1 MiB"),
        (Submit(TRUE, environment=(LONGEST_WORD,)), "may have 1 MiB"),
        (Submit(("a\0",)), "null character"),
        (Submit(TRUE, directory=(255, 0)), "null character"),
        (Submit(TRUE, environment=("A=\0",)), "null character"),
    ],
)
def test_a_job_that_can_never_run_is_not_stored(dispatcher, tmp_path, submission, message):
    with pytest.raises(Rejected, match=message):
        dispatcher.submit(submission)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    "submission",
    [Submit(TRUE, cpus=2, memory=1024), Submit(TRUE, queue="small"), Submit((LONGEST_WORD,))],
)
def test_a_job_at_a_limit_is_accepted(dispatcher, submission):
    assert dispatcher.submit(submission) == 1


@pytest.mark.parametrize(("first", "second", "number"), [("a", "a", 1), ("a", "b", 2), ("", "", 2)])
def test_a_token_identifies_a_submission_across_restarts(
    dispatcher, tmp_path, first, second, number
):
    dispatcher.submit(Submit(TRUE, token=first))
    assert Dispatcher(SETTINGS, tmp_path).submit(Submit(TRUE, token=second)) == number


def test_a_new_job_does_not_inherit_the_results_of_a_deleted_one(job, tmp_path):
    (tmp_path / "1.json").unlink()
    assert Dispatcher(SETTINGS, tmp_path).submit(Submit(TRUE)) == 2


@pytest.mark.parametrize(
    ("number", "task", "message"), [(2, None, "there is no job 2"), (1, 0, "job 1 has no task 0")]
)
def test_an_unknown_job_or_task_cannot_be_canceled(dispatcher, tmp_path, number, task, message):
    dispatcher.submit(Submit(TRUE, array=(1,)))
    with pytest.raises(Rejected, match=message):
        dispatcher.cancel(number, task)
    assert list(tmp_path.rglob("*.cancel")) == []


def test_reports_about_a_deleted_job_are_ignored(dispatcher):
    dispatcher.report("node-1", KeptReport((RunningTask("old", 1, 1),), (1, COMPLETED)))
    assert dispatcher.running == {"node-1": ()}


def test_finished_and_canceled_tasks_do_not_run_after_a_restart(dispatcher, tmp_path):
    dispatcher.submit(Submit(TRUE, array=(0, 1, 2)))
    dispatcher.find(1, 0).files.record(COMPLETED)
    dispatcher.cancel(1, 1)
    assert start_tasks(Dispatcher(SETTINGS, tmp_path)) == ["1_2"]


def test_a_job_that_no_longer_fits_after_a_restart_does_not_start(dispatcher, tmp_path):
    dispatcher.submit(Submit(TRUE, cpus=2))
    assert start_tasks(Dispatcher(Settings(cpus=1), tmp_path)) == []


def test_nothing_starts_while_a_task_of_an_earlier_master_runs(dispatcher, job):
    dispatcher.report("node-1", KeptReport((RunningTask("old", 1, 0),)))
    assert start_tasks(dispatcher) == []
    dispatcher.report("node-1", KeptReport())
    assert start_tasks(dispatcher) == ["1_0", "1_1"]


def test_a_canceled_task_keeps_its_container_until_its_command_ends(dispatcher, job):
    (application,) = dispatcher.applications_to_start()
    dispatcher.report("node-1", KeptReport((RunningTask(application.name, 1, 0),)))
    dispatcher.cancel(1, None)
    assert job.describe(0).state is State.RUNNING
    assert list(dispatcher.applications_to_kill()) == []
    dispatcher.report("node-1", KeptReport())
    assert list(dispatcher.applications_to_kill()) == [application.name]


def test_canceling_keeps_both_stored_and_reported_results(dispatcher, job):
    job.files.record(COMPLETED)
    dispatcher.report("node-1", KeptReport(ended=(1, TaskInfo(1, State.FAILED))))
    dispatcher.cancel(1, None)
    assert [job.describe(task).state for task in job.tasks] == [State.COMPLETED, State.FAILED]


def test_a_task_that_completes_despite_its_cancellation_counts_once(dispatcher, job):
    dispatcher.cancel(1, 0)
    dispatcher.report("node-1", KeptReport(ended=(1, COMPLETED)))
    assert list(job.ended.elements()) == [State.COMPLETED]


def test_the_success_of_an_application_does_not_complete_a_task_without_a_result(dispatcher, job):
    (application,) = dispatcher.applications_to_start()
    job.files.record(COMPLETED)
    dispatcher.application_ended(application.name, Ok())
    assert [job.describe(task).state for task in job.tasks] == [State.COMPLETED, State.LOST]


def test_the_first_result_of_a_task_counts(job):
    job.files.record(COMPLETED)
    assert job.files.record(TaskInfo(0, State.FAILED)) == job.files.result(0) == COMPLETED


@pytest.mark.parametrize(
    ("operation", "reason"),
    [
        (RunApp(AppSpec("app", ())), "this cluster runs only commands: use Submit"),
        (KillApp("app"), "this cluster runs only commands: use Cancel"),
        (Submit(TRUE, queue="large"), "there is no queue 'large'; there are default, small"),
    ],
)
def test_an_invalid_operation_fails_without_other_effects(master, operation, reason):
    ticket, effects = master.call(operation)
    assert effects == [fx.Done(ticket, Fail(reason))]


def test_a_job_that_cannot_be_stored_is_not_accepted(master, tmp_path):
    tmp_path.rmdir()
    _, (done,) = master.call(Submit(TRUE))
    assert f"the cluster cannot use {tmp_path}" in done.outcome.reason


def test_a_restarted_master_ends_its_old_applications_before_it_starts_new_ones(master):
    (old,) = begun_applications(master.call(Submit(TRUE))[1])
    master.crash()
    master.start()
    assert begun_applications(master.fire(KeptTick())) == []
    master.deliver(MasterFinished(old), MANAGER)
    assert len(begun_applications(master.fire(KeptTick()))) == 1


def test_a_large_array_is_dispatched_one_batch_at_a_time(dispatcher):
    dispatcher.submit(Submit(TRUE, array=tuple(range(BATCH + 1))))
    assert len(start_tasks(dispatcher)) == BATCH
    assert start_tasks(dispatcher) == []


def test_an_application_whose_tasks_have_completed_is_not_killed(dispatcher):
    dispatcher.submit(Submit(TRUE))
    start_tasks(dispatcher)
    dispatcher.report("node-1", KeptReport(ended=(1, COMPLETED)))
    assert list(dispatcher.applications_to_kill()) == []


def test_the_end_of_a_killed_application_leaves_its_tasks_canceled(dispatcher, job):
    start_tasks(dispatcher)
    dispatcher.cancel(1, None)
    (name,) = dispatcher.applications_to_kill()
    dispatcher.application_ended(name, Fail("killed"))
    assert job.ended == {State.CANCELLED: 2}
