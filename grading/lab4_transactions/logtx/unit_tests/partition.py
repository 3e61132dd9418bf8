"""Exams of part 4F1: index and reader are compared with the oracle, on every log and at every moment of it.

Batches and markers also come late, or again; and the log is read in pieces of every size.
"""

from __future__ import annotations

from collections.abc import Iterator
from random import Random
from typing import Any

from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, expect
from grading.lab4_transactions.logtx.unit_tests import oracle
from labs.lab4_transactions.logtx import (
    ABORT,
    COMMIT,
    DUPLICATE,
    INVALID_PRODUCER_EPOCH,
    NONE,
    Aborted,
    Batch,
    Fetched,
)


def filled(solution: Solution, log: oracle.Log) -> Any:
    """The student's index of this log."""
    index = solution.module("txn_index").TransactionIndex()
    for batch in log:
        index.apply(batch)
    return index


# -- reading ----------------------------------------------------------------------------------------------------------


def fetched_from(log: oracle.Log, start: int, size: int) -> list[Batch]:
    """Up to ``size`` batches, as a broker sends them: whole ones, from that with offset ``start`` on, up to the LSO."""
    lso = oracle.stable(log, oracle.end_of(log))
    return [b for b in log if b.next_offset > start and b.next_offset <= lso][:size]


def reads_rightly(solution: Solution) -> None:
    """In pieces of every size: all committed records are read, nothing else, each once; and the position advances."""
    read_committed = solution.module("txn_reader").read_committed
    for log in oracle.every_log():
        lso = oracle.stable(log, oracle.end_of(log))
        starts = range(lso) if log in oracle.LOGS else (0, lso // 2)
        for size in (1, 2, 3, 100):
            for start in starts:
                position, got = start, []
                while batches := fetched_from(log, position, size):
                    told = oracle.aborted(log, batches[0].offset, batches[-1].next_offset)
                    fetched = Fetched(1, lso, tuple(batches), tuple(told))
                    records, behind = read_committed(fetched, position)
                    where = (
                        f"for a fetch at position {position}. The fetch had {len(batches)} "
                        f"{'batch' if len(batches) == 1 else 'batches'} and listed these aborted "
                        f"transactions: {told}. Log: {oracle.listed(log)}."
                    )
                    expect(
                        behind,
                        batches[-1].next_offset,
                        f"read_committed() returned the wrong next position {where}",
                    )
                    wanted = oracle.committed(log, position, behind)
                    expect(
                        list(records),
                        wanted,
                        f"read_committed() did not return exactly the committed records {where}",
                    )
                    got += records
                    position = behind
                records, behind = read_committed(Fetched(1, lso), position)
                if list(records) or behind != position:
                    raise Wrong(
                        "read_committed() returned records or changed the position, although the fetch "
                        "contained no batches.",
                        got=(records, behind),
                    )


def lists_aborted(solution: Solution) -> None:
    for log in oracle.every_log():
        index, end = filled(solution, log), oracle.end_of(log)
        ranges = [(0, end), (end // 2, end), (0, end // 2), (end // 3, end // 2 + 1)]
        if log in oracle.LOGS:
            ranges = [(a, b) for a in range(end) for b in range(a + 1, end + 1)]
        for start, stop in ranges:
            wanted, got = oracle.aborted(log, start, stop), list(index.aborted(start, stop))
            if got != wanted:
                raise Wrong(
                    f"aborted({start}, {stop}) returned the wrong list of aborted transactions. Log: "
                    f"{oracle.listed(log)}.",
                    wanted,
                    got,
                )


def lists_all_aborted(solution: Solution) -> None:
    """However many transactions end later, an aborted one stays in the list."""
    log = oracle.long_log()
    index, end = filled(solution, log), oracle.end_of(log)
    for start, stop in ((0, 4), (end // 2, end // 2 + 4), (0, end)):
        expect(
            list(index.aborted(start, stop)),
            oracle.aborted(log, start, stop),
            f"aborted({start}, {stop}) returned the wrong list of aborted transactions for a log of {end} "
            f"offsets. Start of the log: {oracle.listed(log[:5])}.",
        )


# -- appending --------------------------------------------------------------------------------------------------------


def offers(log: oracle.Log, random: Random) -> Iterator[Batch]:
    """Batches and markers that may arrive now: the next one, old ones, and some of an unknown producer."""
    ids = sorted({b.producer.id for b in log if b.producer}) or [1]
    for pid in [*ids, 99]:
        newest = max(
            (b.producer.epoch for b in log if b.producer and b.producer.id == pid), default=0
        )
        for epoch in (newest - 1, newest, newest + 1):
            if epoch >= 0:
                for sequence in (0, 1, 2, 3):
                    yield oracle.data(log, pid, epoch, sequence)
                yield oracle.marker(log, pid, epoch, random.choice([COMMIT, ABORT]))
    yield oracle.plain(log)


def judges_batches(solution: Solution) -> None:
    """The index's verdict on every batch that may arrive, at every moment of each log. Asking changes nothing."""
    for log in oracle.every_log():
        index = solution.module("txn_index").TransactionIndex()
        random = Random(1)
        for at in range(len(log) + 1):
            now = log[:at]
            for batch in offers(now, random):
                if is_impossible(now, batch):
                    continue
                wanted, got = oracle.verdict(now, batch), index.verdict(batch)
                if got != wanted:
                    raise Wrong(
                        "verdict(), which decides whether a partition appends a batch, returned "
                        f"{got or 'NONE (append it)'} but must return {wanted or 'NONE (append it)'}. "
                        f"Incoming: {oracle.shown(batch)}. Log, by offset: {oracle.listed(now)}.",
                        wanted or "NONE (append it)",
                        got or "NONE (append it)",
                    )
            if at < len(log):
                index.apply(log[at])


def is_impossible(log: oracle.Log, batch: Batch) -> bool:
    """Whether a producer's transaction begins while one of its older epochs is open. Coordinators prevent that."""
    if batch.control or batch.producer is None:
        return False
    return any(
        b.producer
        and b.producer.id == batch.producer.id
        and b.producer.epoch < batch.producer.epoch
        and not b.control
        and not oracle.fate(log, b, oracle.end_of(log))
        for b in log
    )


def forgets_rightly(solution: Solution) -> None:
    """Idle producers are forgotten. Markers count as activity (KAFKA-9144), and open transactions are kept."""
    log: oracle.Log = []
    index = solution.module("txn_index").TransactionIndex()
    for step in (
        lambda: oracle.data(log, 1, 0, 0, "a", at=100),
        lambda: oracle.data(log, 2, 0, 0, "b", at=100),
        lambda: oracle.marker(log, 1, 1, COMMIT, at=500),
        lambda: oracle.data(log, 3, 0, 0, "c", at=100),
        lambda: oracle.marker(log, 3, 1, COMMIT, at=110),
        lambda: oracle.marker(log, 4, 6, ABORT, at=500),
    ):
        log.append(step())
        index.apply(log[-1])
    index.expire(300)
    told = (
        f"Log: {oracle.listed(log)}. The markers of producers 1 and 4 have timestamp 500; all other "
        "timestamps are 100 or 110."
    )
    cases = (
        (oracle.data(log, 1, 0, 0), INVALID_PRODUCER_EPOCH, "be kept because its marker is recent"),
        (oracle.data(log, 2, 0, 0), DUPLICATE, "be kept because its transaction is open"),
        (oracle.data(log, 3, 0, 0), NONE, "be forgotten because it is idle"),
        (oracle.data(log, 4, 5, 0), INVALID_PRODUCER_EPOCH, "be kept because its marker is recent"),
    )
    for batch, wanted, why in cases:
        got = index.verdict(batch)
        if got != wanted:
            raise Wrong(
                "verdict(), which decides whether a partition appends a batch, returned "
                f"{got or 'NONE (append it)'} but must return {wanted or 'NONE (append it)'}. The test "
                "had called expire(300) to remove producers that were idle since before time 300. The "
                f"producer of the incoming batch must {why}. Incoming: {oracle.shown(batch)}. {told}",
                wanted or "NONE (append it)",
                got or "NONE (append it)",
            )
    expect(
        index.last_stable_offset(oracle.end_of(log)),
        1,
        "After expire(300), last_stable_offset() did not return the start of producer 2's open transaction. "
        f"{told}",
    )


def still_told(solution: Solution) -> None:
    """What a producer aborted stays aborted when the producer is forgotten."""
    log = oracle.written("1.0 a", "1.1 ABORT", "2.0 b", "2.1 COMMIT")
    index = filled(solution, log)
    index.expire(10**9)
    expect(
        list(index.aborted(0, 4)),
        [Aborted(1, 0)],
        "aborted(0, 4) no longer lists an aborted transaction after its producer expired. It must stay "
        f"listed while its records are in the log. Log: {oracle.listed(log)}.",
    )


# -- the LSO ----------------------------------------------------------------------------------------------------------


def is_stable(solution: Solution) -> None:
    """The LSO, at every moment of each log, for every high watermark."""
    for log in oracle.every_log():
        index = solution.module("txn_index").TransactionIndex()
        for at in range(len(log) + 1):
            now = log[:at]
            marks = {
                oracle.end_of(now),
                *(b.offset for b in (now if log in oracle.LOGS else now[-3:])),
            }
            for high_watermark in sorted(marks):
                wanted, got = (
                    oracle.stable(now, high_watermark),
                    index.last_stable_offset(high_watermark),
                )
                if got != wanted:
                    raise Wrong(
                        f"last_stable_offset() returned {got} but must return {wanted}. Consumers may "
                        "read only up to the start of the oldest open transaction, and never past the "
                        f"end of the replicated records (the high watermark, here {high_watermark}). Log, "
                        f"by offset: {oracle.listed(now)}.",
                        wanted,
                        got,
                    )
            if at < len(log):
                index.apply(log[at])


def lags(solution: Solution) -> None:
    """The lag is counted in offsets up to the LSO: not to the end of the log, and not in records."""
    lag = solution.module("txn_reader").lag
    log = oracle.written("1.0 a b", "1.1 COMMIT", "1.1 c", "1.2 ABORT", "2.0 d")
    for size in (0, 1, 4):
        fetched = Fetched(1, 5, tuple(log[:size]), (Aborted(1, 3),))
        for at, wanted in ((0, 5), (1, 4), (5, 0), (6, 0)):
            expect(
                lag(fetched, at),
                wanted,
                f"lag() must return {wanted} for a consumer at offset {at} that may read up to offset 5 "
                "(the last stable offset), but it returned a different value. The consumer's fetch had "
                f"returned {size} {'batch' if size == 1 else 'batches'}.",
            )
