"""Unit tests of part 2B that check a follower's high watermark and its syncs."""

from __future__ import annotations

from distlab.grade.solution import Solution
from grading.lab2_log.replication.judges.waiting import PROMPT
from grading.lab2_log.replication.unit_tests.asking import PARTITION, Broker
from grading.lab2_log.storage.fakes import codec
from labs.lab2_log.brokers import (
    EpochEnd,
    Fetch,
    Fetched,
)


def no_further_than_its_end(solution: Solution) -> None:
    """A follower's high watermark must not exceed its log end offset, even if the leader reports a higher one."""
    broker = Broker(solution, "b2")
    broker.leads("b1", 0, "b1", "b2")
    asked = broker.first_fetch()
    blob = codec.place(codec.seal(codec.batch_of(["a"], [], 1)), 0, 0)
    answer = Fetched(asked.id, PARTITION, high_watermark=5, leader_epoch=0, records=blob)
    broker.receives("b1 answers b2's fetch with one record and high watermark 5", answer, "b1")
    view = broker.view()
    broker.require(
        view.high_watermark <= view.end,
        "Follower b2 set its high watermark (commit point) beyond the end of its own log, so it treats "
        "records that it "
        "does not have as committed.",
        f"a high watermark of at most {view.end}",
        f"high watermark {view.high_watermark}",
    )


def no_further_than_it_heard(solution: Solution) -> None:
    """A follower's high watermark must not exceed the leader's, even if the follower has more records."""
    broker = Broker(solution, "b2")
    broker.leads("b1", 0, "b1", "b2")
    asked = broker.first_fetch()
    blobs = [codec.place(codec.seal(codec.batch_of([v], [], 1)), n, 0) for n, v in enumerate("ab")]
    answer = Fetched(asked.id, PARTITION, high_watermark=1, leader_epoch=0, records=b"".join(blobs))
    broker.receives("b1 answers b2's fetch with two records and high watermark 1", answer, "b1")
    mark = broker.view().high_watermark
    broker.require(
        mark <= 1,
        "Follower b2 set its high watermark (commit point) above the one that leader b1 had sent it, so "
        "it treats an "
        "uncommitted record as committed.",
        "a high watermark of at most 1",
        f"high watermark {mark}",
    )


def has_what_it_says(solution: Solution) -> None:
    """A power failure must not lose any records below the offset of a fetch that the follower has already sent."""
    broker = Broker(solution, "b2")
    broker.leads("b1", 0, "b1", "b2")
    asked = broker.first_fetch()
    blobs = [codec.place(codec.seal(codec.batch_of([v], [], 1)), n, 0) for n, v in enumerate("abc")]
    answer = Fetched(asked.id, PARTITION, high_watermark=0, leader_epoch=0, records=b"".join(blobs))
    since = len(broker.effects)
    broker.receives("b1 answers b2's fetch with the records at offsets 0 to 2", answer, "b1")
    broker.await_fetch(EpochEnd(0, 3), since)
    said = max(fetch.offset for fetch in broker.said(Fetch))
    broker.crash()
    broker.after("the power fails, and b2 restarts", broker.start())
    broker.leads("b1", 0, "b1", "b2")
    broker.wait(PROMPT)
    end = broker.view().end
    why = (
        f"Follower b2 lost records below offset {said} in a power failure, after it had sent a fetch "
        "for that offset. It must sync records before it fetches past them."
    )
    broker.require(end >= said, why, f"log end offset {said}", f"log end offset {end}")


def keeps_offsets_and_epochs(solution: Solution) -> None:
    """A follower must "store each batch with ``partition.log.append_copy(disk, batch)``, and pass its header's
    ``epoch`` and ``base_offset`` to ``record_epoch_start``", even if the batch is from an earlier epoch.
    """
    broker = Broker(solution, "b2")
    broker.leads("b1", 5, "b1", "b2")
    asked = broker.first_fetch()
    wanted = [(0, 1), (2, 1), (4, 3), (6, 5)]
    blob = codec.seal(codec.batch_of(["a", "b"], [], 1))
    records = b"".join(codec.place(blob, base, epoch) for base, epoch in wanted)
    answer = Fetched(asked.id, PARTITION, high_watermark=0, leader_epoch=5, records=records)
    since = len(broker.effects)
    broker.receives("b1 answers b2's fetch with batches of the epochs 1, 1, 3 and 5", answer, "b1")
    fetch = broker.await_fetch(EpochEnd(5, 8), since)
    view = broker.view()
    stored = [(batch.base_offset, batch.epoch) for batch in view.batches]
    broker.require(
        stored == wanted,
        "Follower b2 did not store the leader's batches with their offsets and epochs.",
        f"batches (offset, epoch) {wanted}",
        f"batches (offset, epoch) {stored}",
    )
    if not view.epochs and fetch is not None and fetch.last_epoch == 5:
        return  # The broker reads the epochs from its log, and needs no cache.
    starts = [(1, 0), (3, 4), (5, 6)]
    broker.require(
        {*starts} <= {*view.epochs},
        "Follower b2 did not record where each epoch starts in its log. It must pass each batch's own "
        "epoch and base offset to record_epoch_start.",
        f"the starts (epoch, offset) {starts}",
        f"the starts (epoch, offset) {list(view.epochs)}",
    )
