"""How the batch client, and the commands that use it, handle invalid requests and failures."""

import click
import pytest

from distlab.batch.client import Client, Rejected, Unavailable
from distlab.batch.job_array import _run_task, run_as_array
from distlab.batch.protocol import MASTER, JobInfo, State, Submit, TaskInfo, log_file
from distlab.cli.jobs_tool.jobs import jobs
from distlab.cli.program import FAILED, PASSED
from distlab.core import Fail, Info, Job, Ok
from distlab.jobs import JobFailed
from distlab.live.supervision.control_socket import Refused
from tests.jobs.scripted_cluster import STOP, cluster_fixture

cluster = cluster_fixture("lab3_scheduler", [MASTER])


class EmptyJob(Job, frozen=True):
    def run(self, io):
        yield None


def run(*arguments):
    return jobs.main(arguments, standalone_mode=False)


def job_reply(directory, *states):
    """Describe job 7, which has a task in each state, and has the first of these states itself."""
    tasks = tuple(TaskInfo(task, state, attempt=1) for task, state in enumerate(states))
    info = JobInfo(
        job=7,
        name="job",
        queue="default",
        state=states[0],
        reason="",
        counts={state.value: 1 for state in states},
        is_array=True,
        cpus=1,
        memory=0,
        log_directory=str(directory),
        tasks=tasks,
    )
    return Ok(info)


@pytest.mark.parametrize(
    ("reply", "error", "message"),
    [
        (Fail("there is no queue"), Rejected, "there is no queue"),
        (Refused("out of range"), Rejected, "out of range"),
        (Fail("am was down"), Unavailable, "the application master is down or stuck"),
        (STOP, Unavailable, "the cluster has stopped"),
    ],
)
def test_a_request_that_cannot_succeed_is_not_repeated(cluster, reply, error, message):
    cluster.states[MASTER] = "failed"
    cluster.replies["Submit"] = [reply, Ok(7)]
    with pytest.raises(error, match=message):
        Client().submit(Submit(("true",)))


@pytest.mark.parametrize("reply", [Fail("am was down"), Info("am crashed")])
def test_a_request_is_repeated_while_the_master_restarts(cluster, reply):
    cluster.replies["Submit"] = [reply, Ok(7)]
    assert Client().submit(Submit(("true",))) == 7


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("cancel 7 7_", "'7_' is neither a job's ID"),
        ("cancel 7-9", "'7-9' is neither a job's ID"),
        ("cancel 1000000000", "'1000000000' is neither a job's ID"),
        ("submit --array 1-9999,0,10000 true", "at most 10,000 tasks"),
        ("submit", "either a command or --wrap"),
        ("submit --wrap true true", "either a command or --wrap"),
        ("logs 7 --follow --attempt 1", "--follow prints the current attempt"),
    ],
)
def test_invalid_arguments_send_no_request(cluster, line, message):
    with pytest.raises(click.UsageError, match=message):
        run(*line.split())
    assert cluster.requests == []


@pytest.mark.parametrize(
    "arguments", [["true"], ["--wrap", "true"], ["--array", "1-10000", "true"]]
)
def test_valid_arguments_submit_a_job(cluster, arguments):
    cluster.replies["Submit"] = [Ok(7)]
    assert run("submit", *arguments) == PASSED


def test_a_deleted_working_directory_is_reported(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    tmp_path.rmdir()
    with pytest.raises(click.UsageError, match="the current directory has been deleted"):
        run("submit", "true")


def test_one_unknown_id_prevents_all_cancellations(cluster, tmp_path):
    cluster.replies["ShowJob"] = [job_reply(tmp_path, State.RUNNING), Fail("there is no job 8")]
    with pytest.raises(Rejected, match="there is no job 8"):
        run("cancel", "7_0", "8")
    assert "Cancel" not in cluster.operations


def test_a_requested_attempt_must_exist_for_some_task(cluster, tmp_path, capsys):
    cluster.replies["ShowJob"] = [job_reply(tmp_path, State.FAILED, State.COMPLETED)]
    log_file(tmp_path, 1, 2).write_text("output")
    run("logs", "7", "--attempt", "2")
    assert capsys.readouterr().out == "output"
    with pytest.raises(Rejected, match="there is no attempt 3"):
        run("logs", "7", "--attempt", "3")


@pytest.mark.parametrize("options", [[], ["--follow"]])
def test_a_job_that_never_started_has_empty_logs(cluster, tmp_path, capsys, options):
    cluster.replies["ShowJob"] = [job_reply(tmp_path, State.CANCELLED)]
    run("logs", "7", *options)
    assert capsys.readouterr().out == ""


@pytest.mark.parametrize(("state", "code"), [(State.COMPLETED, PASSED), (State.CANCELLED, FAILED)])
def test_waiting_succeeds_only_for_a_completed_job(cluster, tmp_path, state, code):
    cluster.replies["ShowJob"] = [job_reply(tmp_path, state)]
    assert run("wait", "7") == code


def start_array(cluster, folder, *replies):
    cluster.replies |= {"Submit": [Ok(7)], "ShowJob": list(replies)}
    return run_as_array(Client(), [EmptyJob()], folder, name="job", queue="")


@pytest.mark.parametrize("states", [(State.RUNNING, State.FAILED), (State.LOST,)])
def test_an_array_fails_as_soon_as_one_task_is_unsuccessful(cluster, tmp_path, states):
    array = start_array(
        cluster, tmp_path, job_reply(tmp_path, *states), job_reply(tmp_path, states[-1])
    )
    with pytest.raises(JobFailed, match="distlab jobs status 7"):
        next(array)
    assert "Cancel" in cluster.operations


def test_an_abandoned_array_is_canceled_and_awaited(cluster, tmp_path):
    running = job_reply(tmp_path, State.RUNNING, State.PENDING, State.COMPLETED)
    array = start_array(cluster, tmp_path, running, job_reply(tmp_path, State.CANCELLED))
    next(array)
    array.close()
    assert cluster.operations[-2:] == ["Cancel", "ShowJob"]


def test_a_task_whose_array_was_deleted_does_not_run(tmp_path):
    with pytest.raises(SystemExit, match="the command that submitted this task has ended"):
        _run_task(tmp_path / "array", 0)
