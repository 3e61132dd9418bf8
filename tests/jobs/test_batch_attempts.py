"""When a container must not start its command, and when it must stop it."""

# ruff: noqa: E402

import multiprocessing
import shutil
from types import SimpleNamespace

import pytest

from distlab.batch.protocol import State, Submit, TaskInfo
from distlab.core.objects import Objects
from distlab.core.solo import run_to_end
from tests.jobs.kept_labs import load_reference

load_reference("3")

from grading.lab3_scheduler.playground.attempt import RunAttempt, preemption_key
from grading.lab3_scheduler.playground.spool import Attempt, JobFiles
from labs.lab3_scheduler.cluster import Lease, Task
from labs.lab3_scheduler.containers import RunContainer
from labs.lab3_scheduler.scheduling import Resources

MIB = 1 << 20
LEASE = Lease(9, "app", 1, "node-1", 1, Resources(0, 1), "", 0, 1)
CONTAINER = RunContainer(LEASE, Task("1_0", command=("1", "0")))


@pytest.fixture
def files(tmp_path):
    return JobFiles(tmp_path, 1)


def run_attempt(files, preempted=()):
    """Return the task's result. The attempt runs in a child, because it kills all descendants of its process."""
    io = SimpleNamespace(store=Objects())
    for container in preempted:
        io.store.put_if_absent(preemption_key("app", container), b"")
    attempt = RunAttempt(CONTAINER, str(files.directory.parent), "this-run")
    context = multiprocessing.get_context("fork")
    reader, writer = context.Pipe(duplex=False)
    child = context.Process(target=lambda: writer.send(run_to_end(attempt, io)))
    with reader:
        with writer:
            child.start()
        child.join()
        return reader.recv().value


def add_lost_attempts(files, count, run="this-run"):
    for number in range(1, count + 1):
        files.claim(0, number, Attempt(run, "app", number, "node-1", 0))


def has_run(files):
    return any(files.directory.glob("*.log"))


def test_a_task_that_has_a_result_does_not_run_again(files):
    files.create(Submit(("true",)))
    result = files.record(TaskInfo(0, State.FAILED))
    assert run_attempt(files) == result
    assert not has_run(files)


@pytest.mark.parametrize("task", [0, None])
def test_a_canceled_task_does_not_start(files, task):
    files.create(Submit(("true",)))
    files.cancel(task)
    assert run_attempt(files).state is State.CANCELLED
    assert not has_run(files)


@pytest.mark.parametrize(
    ("requeue", "losses", "reason"),
    [
        (False, 1, "it was interrupted, and was submitted with --no-requeue"),
        (True, 4, "its container was lost 4 times"),
    ],
)
def test_a_task_that_was_lost_too_often_does_not_run_again(files, requeue, losses, reason):
    files.create(Submit(("true",), requeue=requeue))
    add_lost_attempts(files, losses)
    run_attempt(files)
    assert files.result(0) == TaskInfo(0, State.LOST, reason, None, losses, "node-1")
    assert not has_run(files)


@pytest.mark.parametrize(("run", "preempted"), [("this-run", [1]), ("earlier-run", [])])
def test_preemptions_and_restarts_of_the_cluster_do_not_count_as_losses(files, run, preempted):
    files.create(Submit(("true",)))
    add_lost_attempts(files, 4, run)
    assert run_attempt(files, preempted).state is State.COMPLETED


def test_an_attempt_whose_number_is_taken_does_not_start(files):
    files.create(Submit(("true",)))
    # Like a concurrent claim, a dangling link is absent from the list of attempts, but cannot be replaced.
    (files.directory / "0.1.json").symlink_to("missing")
    assert run_attempt(files) is None
    assert not has_run(files)


def test_a_damaged_submission_fails_the_task_instead_of_its_container(files, tmp_path):
    (tmp_path / "1.json").write_text("{")
    assert "1.json is damaged" in run_attempt(files).reason


def test_a_preempted_command_is_stopped_without_a_result(files):
    files.create(Submit(("tail", "-f", "/dev/null"), time_limit=5))
    assert run_attempt(files, preempted=[LEASE.container]) is None
    assert files.result(0) is None


@pytest.mark.parametrize(
    ("output", "free", "reason"),
    [
        (MIB + 1, 64 * MIB - 1, "the command cannot be run or logged: the disk is almost full"),
        (MIB + 1, 64 * MIB, ""),
        (MIB, 0, ""),
    ],
)
def test_only_a_large_log_must_leave_free_space(files, monkeypatch, output, free, reason):
    monkeypatch.setattr(shutil, "disk_usage", lambda path: SimpleNamespace(free=free))
    files.create(Submit(("head", "-c", str(output), "/dev/zero"), requeue=False))
    assert run_attempt(files).reason == reason


@pytest.mark.parametrize(("file", "state"), [("0.cancel", State.CANCELLED), ("0.result", None)])
def test_a_cancellation_or_the_result_of_another_attempt_stops_a_command(files, file, state):
    line = f"mv draft {file}; exec tail -f /dev/null"
    files.create(Submit(("sh", "-c", line), str(files.directory), time_limit=5))
    (files.directory / "draft").write_text('{"task": 0, "state": "COMPLETED"}')
    result = run_attempt(files)
    assert (result and result.state) is state
