"""An operator ends the job instead of losing records or state, and holds no more than it needs."""

import pickle
from contextlib import closing
from pathlib import Path

import msgspec
import pytest

from distlab.jobs import JobFailed, UnusableJob
from tests.jobs.job_files import (
    deployed,
    directory_fixture,
    raises,
    reference_fixture,
    request_for,
    streaming,
)

reference = reference_fixture("5")
directory = directory_fixture()
START = "from distlab.streams import *\nkeyed = read_jsonl(time='at', unit='s').key_by(len)\njob = keyed"
LINE = b'{"at": 1}\n'
SEVEN = pickle.dumps(("a", 7))


def deploy(address, steps="", text=LINE):
    request = request_for(START + steps, text, parallelism=1)
    return deployed(streaming("launch").prepare(request), address)


def send(operator, context, *values, watermark=-1, is_whole=True, key="a"):
    """Pass a round with these times and values for one key."""
    from labs.lab5_streaming.stream import records_of

    rows = [
        (watermark, n, (), repr(key), key, time, value) for n, (time, value) in enumerate(values)
    ]
    parcel = pickle.dumps((len(rows), watermark, False, rows))
    operator.on_records(context, records_of([("0", 0, (parcel, is_whole))]), 0)


def stored(operator, context):
    return msgspec.msgpack.decode(msgspec.msgpack.encode(operator.snapshot(context)))


def read_all(source, context):
    while source.poll(context) is not None:
        pass


def test_a_file_must_not_grow_after_the_job_has_reached_its_end():
    source, context = deploy("source-0")
    read_all(source, context)
    snapshot = stored(source, context)
    source.restore(context, snapshot)
    Path("input-0").write_bytes(LINE * 2)
    with raises(UnusableJob, "input-0 has grown since the job reached its end"):
        source.restore(context, snapshot)


def test_a_file_may_grow_before_the_job_has_reached_its_end():
    source, context = deploy("source-0")
    with closing(source.input):
        source.poll(context)
        snapshot = stored(source, context)
    Path("input-0").write_bytes(LINE * 2)
    source.restore(context, snapshot)
    read_all(source, context)
    assert source.state.count == 2


def test_a_file_that_is_replaced_while_it_is_read_is_refused_as_bad_input():
    source, context = deploy("source-0")
    source.poll(context)
    Path("input-0").rename("moved")
    with closing(source.input), raises(UnusableJob, "was rewritten or replaced") as caught:
        read_all(source, context)
    assert caught.type is UnusableJob


def test_a_topic_must_keep_its_partitions():
    source, context = deploy("source-0")
    with raises(UnusableJob, "no longer has the partitions"):
        source.restore(context, [0, 0, [(0, 0), (0, 0)], False])


def test_the_record_that_makes_the_others_late_is_named():
    times = [1, 5, 4, 6, 4_000_000_000, 7, 8]
    source, context = deploy("source-0", text=b"".join(b'{"at": %d}\n' % each for each in times))
    read_all(source, context)
    why_late = streaming("views").view_of_source(source, True, 0).why_late
    assert why_late.startswith("input-0, line 5 has the time 2096-10-02 07:06:40, and 2 of")


def test_a_job_of_an_earlier_release_continues_after_a_rotation():
    source, context = deploy("source-0", text=LINE * 2)
    with closing(source.input):
        source.poll(context)
        snapshot = stored(source, context)[:4]
    Path("input-0").rename("input-0.1")
    Path("input-0").write_bytes(b'{"at": 2}')
    source.restore(context, snapshot)
    read_all(source, context)
    assert source.state.count == 3


@pytest.mark.parametrize(
    ("steps", "events"),
    [
        (".flat_map(lambda e: ['x' * 100_000] * 11).reduce(max)", 1),
        (".flat_map(lambda e: ['x' * 100_000] * 11)", 1),
        (".flat_map(lambda e: range(100)).reduce(max)", 20),
        (".flat_map(lambda e: range(100)).window(tumbling(1)).count()", 50),
    ],
)
def test_a_round_is_bounded_by_its_rows_and_their_size(steps, events):
    source, _ = deploy("source-0", steps, LINE * 100)
    with closing(source.input):
        assert source._read(50, float("inf")) == events


def test_a_round_is_no_longer_than_the_slowest_task_allows():
    source, context = deploy("source-0", ".reduce(max)", LINE * 100)
    with closing(source.input):
        for _ in range(9):
            source.poll(context)
        assert source.state.count == 9


def test_the_input_may_end_only_after_every_window_has_fired(reference):
    windows, context = deploy("window1-0", ".window(tumbling(1)).count()")
    send(windows, context, (0, [1]))
    with raises(reference.window_recovery.WrongWindows, "no window has emitted 1 record"):
        windows.on_end(context)
    windows.on_watermark(context, 10**6)
    windows.on_end(context)


@pytest.mark.parametrize("shape", ["tumbling(60)", "sliding(60, 20)", "session(20)"])
@pytest.mark.parametrize("watermark", [-1, 5 * 10**6], ids=["in order", "behind"])
def test_a_sum_holds_panes_and_not_records(shape, watermark):
    windows, context = deploy("window1-0", f".window({shape}).sum()")
    send(
        windows, context, *((time * 10**4, [time / 7]) for time in range(5000)), watermark=watermark
    )
    assert len(windows.held) <= 3
    assert len(msgspec.msgpack.encode(windows.snapshot(context))) < 1000


def test_subtasks_with_different_watermarks_continue_as_one(reference):
    snapshots, emitted = [], []
    for key, watermark in (("a", 10**6), ("b", 0)):
        windows, context = deploy("window1-0", ".window(tumbling(1)).count()")
        send(windows, context, (5, [1]), (10**6 + 5, [1]), key=key)
        windows.on_watermark(context, watermark)
        snapshots.append(stored(windows, context))
    windows, context = deploy("window1-0", ".window(tumbling(1)).count()")
    windows.push = lambda key, result: emitted.append((key, result.end.second))
    windows.restore(context, *reference.process.redistributed(snapshots, 1))
    windows.on_watermark(context, 10**7)
    assert sorted(emitted) == [("a", 2), ("b", 1), ("b", 2)]


def test_a_failed_window_function_is_reported_with_its_window():
    windows, context = deploy("window1-0", ".window(tumbling(1)).apply(int)")
    send(windows, context, (0, SEVEN))
    with raises(JobFailed, "record: [7]\n  key: 'a'\n  window: 1970-01-01 00:00:00"):
        windows.on_watermark(context, 10**6)


@pytest.mark.parametrize(
    ("tag", "ids", "message"),
    [("late", (0,), "whose window is still open"), ("", (0, 1, 1), "split a session")],
)
def test_a_window_operator_that_misplaces_a_pane_is_blamed(reference, tag, ids, message):
    windows, context = deploy("window1-0", ".window(session(1)).count()")
    send(windows, context, (5, [1]), (3, [1]))
    windows.inner_context.emit(reference.stream.records_of([("'a'", 0, ids)]), tag)
    with raises(reference.window_recovery.WrongWindows, message):
        windows.pass_on(context)


def test_a_failed_process_function_is_reported_with_its_state():
    function, context = deploy("state1-0", ".process(lambda n, state: [n / state.value], 0)")
    with raises(JobFailed, "record: 7\n  key: 'a'\n  state: 0"):
        send(function, context, (0, 7))


def test_state_that_cannot_be_saved_fails_the_checkpoint():
    function, context = deploy("state1-0", ".process(lambda n, state: [], initial=lambda: 0)")
    send(function, context, (0, 7))
    with pytest.raises(JobFailed, match=r"(?s)this value cannot be saved.*key: 'a'"):
        function.snapshot(context)


def test_a_snapshot_in_the_middle_of_a_round_is_refused():
    function, context = deploy("state1-0", ".reduce(max)")
    send(function, context, (0, 7), is_whole=False)
    with raises(JobFailed, "part 5D1 took a snapshot"):
        function.snapshot(context)


def side(name):
    return pickle.dumps(("a", (name, 7)))


def test_a_join_forgets_the_values_that_nothing_can_match():
    join, context = deploy("join1-0", ".interval_join(keyed, -1, 1)")
    send(join, context, (0, side("left")), (10**6, side("right")))
    assert "job values" in str(stored(join, context)["groups"])
    join.on_watermark(context, 3 * 10**6)
    assert "'a'" not in str(stored(join, context)["groups"])


def test_a_join_does_not_compare_values_that_are_far_apart():
    join, context = deploy("join1-0", ".interval_join(keyed, 0, 1)")
    send(join, context, *((second * 10**6, side("left")) for second in range(200)))
    assert max(map(len, join._held.values())) <= 5


def test_a_join_that_invents_a_pair_is_blamed():
    join, context = deploy("join1-0", ".interval_join(keyed, -1, 1)")
    join._inner.pairs.append((5, 6))
    with raises(JobFailed, "the join of part 5C2 has emitted a pair that does not match"):
        send(join, context, (0, side("left")))
