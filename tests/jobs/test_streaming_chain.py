"""A stateless step ends the job if its result cannot reach the next stage or the output unchanged."""

import json
from datetime import UTC, datetime

import pytest

from distlab.jobs import JobFailed
from distlab.streams import read_jsonl
from distlab.streams.encoding import late_line
from distlab.streams.graph import Graph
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
TO_OUTPUT = ""
TO_STATE = ".map(lambda value: value).key_by(lambda value: 'all').reduce(max)"
FLATTENED = ".flat_map(lambda value: value)"
MAX_TEXT = (8 << 20) - len('""\n')


def push(steps, value):
    """Return the values that a job's first stage emits for one record."""
    request = request_for(f"from distlab.streams import *\njob = read_jsonl(){steps}", b"")
    _, context = deployed(streaming("launch").prepare(request), "source-0")
    emitted = []
    context.emit = lambda records, tag: emitted.extend(records.values)
    chain = streaming("chain").Chain(context)
    chain.pushes[0](None, value)
    chain.end_round(streaming("rounds").Round(1, 0, False))
    return b"".join(emitted).splitlines(keepends=True)


@pytest.mark.parametrize("result", ["ab", b"ab", {"a": 1}, 1], ids=repr)
def test_flat_map_must_not_return_a_single_result(result):
    with raises(JobFailed, f"or return a list; the function returned {result!r}"):
        push(FLATTENED, result)


@pytest.mark.parametrize(("result", "lines"), [(None, []), ((1, "a"), [b"1\n", b'"a"\n'])])
def test_flat_map_may_return_nothing_or_a_sequence(result, lines):
    assert push(FLATTENED, result) == lines


@pytest.mark.parametrize("stream", [TO_OUTPUT, TO_STATE], ids=["output", "state"])
def test_a_record_must_fit_in_one_message(stream):
    with raises(JobFailed, "a record may have at most 8 MiB"):
        push(stream, "a" * (MAX_TEXT + 1))


def test_a_record_may_have_exactly_8_mib():
    assert list(map(len, push(TO_OUTPUT, "a" * MAX_TEXT))) == [8 << 20]


@pytest.mark.parametrize(
    ("stream", "value", "message"),
    [
        (TO_OUTPUT, 1j, "a complex cannot be written as JSON"),
        (TO_STATE, lambda: 0, "this value cannot be saved"),
        (".key_by(list).reduce(max)", "a", "a list cannot be a key"),
        (".key_by(lambda value: 0).reduce(max)", lambda: 0, "this value cannot be saved"),
    ],
)
def test_a_value_that_cannot_be_encoded_fails_the_job(stream, value, message):
    with raises(JobFailed, message):
        push(stream, value)


def test_a_value_that_cannot_reach_the_next_stage_is_reported_with_its_key():
    with raises(JobFailed, "key: 'all'"):
        push(TO_STATE, lambda: 0)


@pytest.mark.parametrize("step", ["count()", "apply(len)"])
def test_a_value_without_a_time_cannot_enter_a_window(step):
    with raises(JobFailed, "this value has no event time"):
        push(f".union(read_jsonl(time='t')).key_by(len).window(tumbling(1)).{step}", {})


def test_a_failed_term_of_a_sum_is_reported_with_its_key():
    with raises(JobFailed, "record: 'ab'\n  key: 2"):
        push(".union(read_jsonl(time='t')).key_by(len).window(tumbling(1)).sum(int)", "ab")


def test_records_that_may_share_an_object_are_not_sent_together():
    plain, shared = (read_jsonl(types={"n": convert}) for convert in (int, {"1": []}.get))
    assert Graph(plain.source, ()).roots[0].is_fresh
    assert not Graph(shared.source, ()).roots[0].is_fresh


def test_a_late_record_that_json_cannot_hold_is_saved_as_text():
    line = late_line("a", datetime(2030, 1, 1, tzinfo=UTC), 1j)
    assert json.loads(line)["record"] == "1j"
