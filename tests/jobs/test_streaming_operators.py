"""An operator ends the job instead of losing records or state."""

import pickle
from contextlib import closing
from pathlib import Path

import pytest

from distlab.core.solo import Solo
from distlab.jobs import JobFailed, UnusableJob
from tests.jobs.job_files import (
    directory_fixture,
    raises,
    reference_fixture,
    request_for,
    streaming,
)

reference = reference_fixture("5")
directory = directory_fixture()
START = "from distlab.streams import *\njob = read_jsonl(time='at', unit='s').key_by(len)"
LINE = b'{"at": 1}\n'


@pytest.fixture
def deploy(reference):
    """Return a function that starts one task of a job, and returns its operator and that operator's context."""

    def deploy(address, steps=""):
        prepared = streaming("launch").prepare(request_for(START + steps, LINE, parallelism=1))
        member = prepared.cluster.members[address]
        task = Solo(member.program, member.config, address)
        task.open_session("coordinator")
        task.deliver(reference.checkpoints.Deploy(0), "coordinator")
        return task.node.operator, task.node.context(address)

    return deploy


@pytest.fixture
def record(reference):
    """A batch with the value 7 for the key 'a' at time 0."""
    return reference.stream.records_of([("'a'", 0, (pickle.dumps(("a", 7)), None))])


def test_a_file_must_not_grow_after_the_job_has_reached_its_end(deploy):
    source, context = deploy("source-0")
    source.poll(context)
    snapshot = source.snapshot(context)
    source.restore(context, snapshot)
    Path("input-0").write_bytes(LINE * 2)
    with raises(UnusableJob, "input-0 has grown since the job reached its end"):
        source.restore(context, snapshot)
    source.input.close()


def test_a_file_may_grow_before_the_job_has_reached_its_end(deploy):
    source, context = deploy("source-0")
    with closing(source.input):
        snapshot = source.snapshot(context)
    Path("input-0").write_bytes(LINE * 2)
    source.restore(context, snapshot)
    source.poll(context)
    assert source.count == 2


def test_the_input_may_end_only_after_every_window_has_fired(reference, deploy, record):
    windows, context = deploy("window1-0", ".window(tumbling(1)).count()")
    windows.on_records(context, record, 0)
    with raises(reference.window_recovery.WrongWindows, "no window has emitted 1 record"):
        windows.on_end(context)
    windows.on_watermark(context, 10**6)
    windows.on_end(context)


def test_a_failed_window_function_is_reported_with_its_window(deploy, record):
    windows, context = deploy("window1-0", ".window(tumbling(1)).apply(int)")
    windows.on_records(context, record, 0)
    with raises(JobFailed, "record: [7]\n  key: 'a'\n  window: 1970-01-01 00:00:00"):
        windows.on_watermark(context, 10**6)


def test_a_failed_process_function_is_reported_with_its_state(deploy, record):
    function, context = deploy("state1-0", ".process(lambda n, state: [n / state.value], 0)")
    with raises(JobFailed, "record: 7\n  key: 'a'\n  state: 0"):
        function.on_records(context, record, 0)


def test_state_that_cannot_be_saved_fails_the_checkpoint(deploy, record):
    function, context = deploy("state1-0", ".process(lambda n, state: [], initial=lambda: 0)")
    function.on_records(context, record, 0)
    with pytest.raises(JobFailed, match=r"(?s)this value cannot be saved.*key: 'a'"):
        function.snapshot(context)


@pytest.mark.parametrize(("step", "held"), [("map", 1), ("key_by", 0)])
def test_a_record_behind_the_watermark_joins_a_window_only_if_it_arrives_in_input_order(
    reference, deploy, step, held
):
    windows, context = deploy("window2-0", f".reduce(max).{step}(str).window(tumbling(1)).count()")
    watermark = 5
    behind = reference.stream.records_of([("'a'", 0, (pickle.dumps(("a", 7)), watermark))])
    windows.on_records(context, behind, 0)
    assert len(windows.held) == held
