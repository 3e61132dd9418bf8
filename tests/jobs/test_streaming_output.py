"""Each committed line reaches its output file exactly once, wherever the sink or the publisher was interrupted."""

import struct

import pytest

from distlab.core.objects import Objects
from distlab.jobs import JobFailed
from tests.jobs.job_files import (
    OUT,
    directory_fixture,
    published,
    raises,
    reference_fixture,
    streaming,
)

reference = reference_fixture("5")
directory = directory_fixture()
RESULTS = OUT / "results.jsonl"
TIMEOUT = 1000


@pytest.fixture
def store():
    return Objects()


@pytest.fixture
def publisher():
    OUT.mkdir()
    return streaming("publisher").Publisher(OUT)


def transactions_for(store, offset=0, text=b"1\n"):
    """Return the sink's transactions, in which the ID 1 stands for this chunk of the results."""
    chunk = struct.pack(">BQI", 0, offset, len(text)) + text
    return streaming("sink").ChunkTransactions(store, lambda: 0, {1: chunk})


def commit(store, name, offset, text):
    transactions = transactions_for(store, offset, text)
    assert transactions.begin(name, TIMEOUT)
    assert transactions.write(name, [1])
    assert transactions.prepare(name)
    assert transactions.commit(name)


@pytest.mark.parametrize("written", range(7))
def test_a_repeated_append_adds_only_the_missing_bytes(store, publisher, written):
    commit(store, "0-9", 0, b"1\n2\n")
    commit(store, "0-10", 4, b"3\n")
    RESULTS.write_bytes(b"1\n2\n3\n"[:written])
    publisher.publish(store, has_sink_replied=True)
    assert RESULTS.read_bytes() == b"1\n2\n3\n"


def test_a_file_with_other_lines_is_not_extended(store, publisher):
    commit(store, "0-1", 0, b"1\n2\n")
    RESULTS.write_bytes(b"9\n")
    with raises(JobFailed, "results.jsonl has other lines than the job has written"):
        publisher.publish(store, has_sink_replied=True)
    assert RESULTS.read_bytes() == b"9\n"
    assert store.keys() == ["tx/committed/0-1"]


def test_lines_after_a_gap_wait_while_the_sink_may_be_committing(store, publisher):
    commit(store, "0-2", 2, b"2\n")
    publisher.publish(store, has_sink_replied=True)
    publisher.publish(store, has_sink_replied=False)
    assert not published()
    commit(store, "0-1", 0, b"1\n")
    publisher.publish(store, has_sink_replied=True)
    assert RESULTS.read_bytes() == b"1\n2\n"


def test_a_gap_that_remains_after_the_sink_has_replied_fails_the_job(store, publisher):
    commit(store, "0-2", 1, b"2\n")
    publisher.publish(store, has_sink_replied=False)
    with raises(JobFailed, "results.jsonl lacks lines that the job has written"):
        publisher.publish(store, has_sink_replied=True)
    assert not published()


@pytest.mark.parametrize("size", [1, 3])
def test_a_finished_file_must_have_the_size_that_the_sink_reports(publisher, size):
    RESULTS.write_bytes(b"1\n")
    publisher.require_sizes({"late.jsonl": 0, RESULTS.name: 2})
    with raises(JobFailed, f"results.jsonl has 2 bytes instead of {size}"):
        publisher.require_sizes({"late.jsonl": 0, RESULTS.name: size})


@pytest.mark.parametrize("is_published", [False, True])
def test_a_transaction_stays_committed_for_a_restarted_sink(store, publisher, is_published):
    commit(store, "0-1", 0, b"1\n")
    if is_published:
        publisher.publish(store, has_sink_replied=True)
    assert not transactions_for(store).begin("0-1", TIMEOUT)
    assert transactions_for(store).commit("0-1")


@pytest.mark.parametrize("ids", [[1, 1], [2]])
def test_a_sink_must_not_repeat_or_invent_an_id(store, ids):
    transactions = transactions_for(store)
    transactions.begin("0-1", TIMEOUT)
    with raises(JobFailed, f"wrote the ID {ids[-1]} twice, or never received it"):
        transactions.write("0-1", ids)


def test_a_transaction_that_has_not_begun_stores_nothing(store):
    assert not transactions_for(store).write("0-1", [1])
    assert not transactions_for(store).commit("0-1")
    assert not store.keys()


def test_a_transaction_cannot_begin_again_while_it_is_being_published(publisher):
    class RacingStore(Objects):
        """Lets the publisher run after each of the sink's lookups."""

        def exists(self, key):
            found = super().exists(key)
            publisher.publish(self, has_sink_replied=False)
            return found

    store = RacingStore()
    commit(store, "0-1", 0, b"1\n")
    assert not published()
    assert not transactions_for(store).begin("0-1", TIMEOUT)
