"""The judges of part 4F accept unusual but correct implementations, and report what they observed."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from msgspec import structs

from distlab.core import Address
from distlab.grade.lab import Lab, Part
from distlab.grade.runs.perform import perform
from distlab.grade.solution import load_solution
from distlab.grader.failures.explain import judge
from distlab.grader.reports.result import State
from tests.labs.variants import graded
from tests.sizes import size

# -- unusual, and right -----------------------------------------------------------------------------------------------


def an_id_for_each_beginning(base: Any) -> Any:
    """Assign a new producer ID on every InitProducer. The old ID has no open transaction and is fenced."""
    from labs.lab4_transactions.logtx import InitProducer

    class Coordinator(base):  # type: ignore[misc]
        is_beginning: bool

        def forget(self) -> None:
            super().forget()
            self.is_beginning = False

        def on_init_producer(self, ask: InitProducer, sender: Address) -> None:
            self.is_beginning = True
            super().on_init_producer(ask, sender)
            self.is_beginning = False

        def next_identity(self, identity: Any) -> Any:
            return self.new_identity() if self.is_beginning else super().next_identity(identity)

    return Coordinator


def silent_when_busy(base: Any) -> Any:
    """Send no reply instead of CONCURRENT_TRANSACTIONS, because the producer will retry."""
    from labs.lab4_transactions.logtx import CONCURRENT_TRANSACTIONS

    class Coordinator(base):  # type: ignore[misc]
        def send(self, to: Address, message: Any) -> None:
            if getattr(message, "error", "") != CONCURRENT_TRANSACTIONS:
                super().send(to, message)

    return Coordinator


def answers_at_the_end(base: Any) -> Any:
    """Answers EndTxn when every marker is written."""
    from labs.lab4_transactions.logtx import COMPLETE_ABORT, COMPLETE_COMMIT, TxnEnded

    class Coordinator(base):  # type: ignore[misc]
        late: dict[str, Any]

        def forget(self) -> None:
            super().forget()
            self.late = {}

        def write(self, record: Any, reply: Any = None) -> None:
            if reply is not None and isinstance(reply[1], TxnEnded):
                self.late[record.transactional_id] = reply
                reply = None
            super().write(record, reply)

        def act_on_record(self, record: Any) -> None:
            if record.state in (COMPLETE_COMMIT, COMPLETE_ABORT):
                reply = self.late.pop(record.transactional_id, None)
                if reply is not None:
                    self.send(*reply)
            super().act_on_record(record)

    return Coordinator


def skips_epochs(base: Any) -> Any:
    """Skip every second epoch while enough epochs remain."""
    from labs.lab4_transactions.logtx import Identity

    class Coordinator(base):  # type: ignore[misc]
        def next_identity(self, identity: Any) -> Any:
            if identity.epoch + 2 < self.config.max_epoch:
                return Identity(identity.id, identity.epoch + 2)
            return super().next_identity(identity)

    return Coordinator


def one_marker_after_the_other(base: Any) -> Any:
    """Sends the next marker when the one before is answered."""
    from labs.lab4_transactions.logtx import PREPARE_COMMIT, MarkerWritten, WriteMarker
    from labs.lab4_transactions.txn_coordinator import SayMarkers

    class Coordinator(base):  # type: ignore[misc]
        def send_markers(self, record: Any) -> None:
            left = sorted(self.markers[record.transactional_id])
            is_commit = record.state == PREPARE_COMMIT
            for partition in left[:1]:
                marker = WriteMarker(record.transactional_id, self.marker_of(record), is_commit)
                self.send(Address(partition), marker)
            self.set_timer(SayMarkers(record.transactional_id), self.config.retry)

        def on_marker_written(self, answer: MarkerWritten, sender: Address) -> None:
            before = set(self.markers.get(answer.transactional_id, ()))
            super().on_marker_written(answer, sender)
            record = self.latest_records.get(answer.transactional_id)
            after = self.markers.get(answer.transactional_id)
            if record is not None and after and after != before:
                self.send_markers(record)

    return Coordinator


def asks_the_group_each_time(base: Any) -> Any:
    """Forgets its positions after every transaction, also a committed one."""

    class Processor(base):  # type: ignore[misc]
        def transacted(self, outcome: str) -> None:
            self.positions = {}
            super().transacted(outcome)

    return Processor


def commits_all_its_places(base: Any) -> Any:
    """Commit the offsets of all inputs, not only of the input that was read."""

    class Processor(base):  # type: ignore[misc]
        def transact(self, writes: Any, offsets: Any = None, **options: Any) -> None:
            if offsets is not None:
                offsets.positions = {**self.positions, **offsets.positions}
            super().transact(writes, offsets, **options)

    return Processor


def begins_anew_each_time(base: Any) -> Any:
    """Begins as a new producer with every transaction."""

    class Processor(base):  # type: ignore[misc]
        def transact(self, writes: Any, offsets: Any = None, **options: Any) -> None:
            super().transact(writes, offsets, **{**options, "init": True})

    return Processor


def fetches_much(base: Any) -> Any:
    """Fetches as much as there is."""
    from labs.lab4_transactions.logtx import Fetch

    class Processor(base):  # type: ignore[misc]
        def send(self, to: Address, message: Any) -> None:
            if isinstance(message, Fetch):
                message = structs.replace(message, max_batches=1000)
            super().send(to, message)

    return Processor


COORDINATORS: list[Callable[[Any], Any]] = [
    an_id_for_each_beginning,
    silent_when_busy,
    answers_at_the_end,
    skips_epochs,
    one_marker_after_the_other,
]
PROCESSORS: list[Callable[[Any], Any]] = [
    asks_the_group_each_time,
    commits_all_its_places,
    begins_anew_each_time,
    fetches_much,
]


def passes(lab: Lab, part: Part, module: str, name: str, make: Callable[[Any], Any]) -> None:
    result = graded(lab, part.code, f"{module}:{name}", make, runs=size(15, 60))
    fine = (State.PASSED, State.UNKNOWN)
    assert not {p.code: (p.state, p.broken) for p in result.promises if p.state not in fine}


@pytest.mark.parametrize("make", COORDINATORS, ids=lambda make: make.__name__)
def test_an_unusual_coordinator_passes(lab: Lab, make: Callable[[Any], Any]) -> None:
    passes(lab, lab.part("F2"), "txn_coordinator", "Coordinator", make)


@pytest.mark.parametrize("make", PROCESSORS, ids=lambda make: make.__name__)
def test_an_unusual_processor_passes(lab: Lab, make: Callable[[Any], Any]) -> None:
    passes(lab, lab.part("F3"), "txn_processor", "Processor", make)


# -- what is said -----------------------------------------------------------------------------------------------------


def verdict(lab: Lab, code: str, promise: str, solution: str, schedule: str) -> Any:
    part = lab.part(code)
    loaded = load_solution(lab, part, solution)
    scenario = next(d.scenario for d in part.schedules if d.name == schedule)
    performance = perform(part, loaded, scenario)
    return judge(next(p for p in part.promises if p.code == promise), performance)


def test_half_a_committed_transaction_may_be_seen(lab: Lab) -> None:
    name = "a transaction starts in the middle of another one and outlasts it"
    assert verdict(lab, "F2", "TX-G1", "reference", name).is_kept


def test_the_half_that_is_committed_is_named(lab: Lab) -> None:
    name = "a duplicate EndTxn arrives during the next transaction"
    found = verdict(lab, "F2", "TX-S1", "mutant:any-epoch-ends", name)
    assert found.is_broken
    assert (
        "failed, but the transaction's record 'p' in partition out-0 is committed" in found.reason
    )


def test_a_record_that_is_processed_twice_is_named(lab: Lab) -> None:
    name = "the marker for the group is delayed, and another processor takes over"
    found = verdict(lab, "F3", "TX-S5", "mutant:takes-unstable-offsets", name)
    assert found.is_broken
    assert "was processed 2 times" in found.reason


def test_a_hanging_transaction_is_reported_with_its_partition(lab: Lab) -> None:
    name = "the client crashes during its transaction"
    found = verdict(lab, "F2", "TX-L1", "mutant:endless-transactions", name)
    assert found.is_broken
    assert found.is_absence
    assert (
        "starts at offset 0 of partition out-0 was never committed or aborted there."
        in found.reason
    )
