"""Unit tests of part 4F1, which compare the index and the reader with the oracle on each test log and its prefixes.

The tests also offer late and duplicate batches and markers, and read the logs with several fetch sizes.
"""

from __future__ import annotations

from collections.abc import Iterator
from random import Random
from typing import Any

from distlab.grade.narrator import offsets
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, require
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
    Record,
)


def _log(log: oracle.Log) -> str:
    return f"The fetched data: {oracle.listed(log, is_brief=True)}."


def _fetch(position: int, batches: list[Batch], told: list[Aborted]) -> str:
    return (
        f"to a consumer at offset {position}. The consumer had fetched "
        f"{offsets(batches[0].offset, batches[-1].next_offset)}. Known to be aborted: "
        f"{_aborted(told)}." + (f" {_log(batches)}" if len(batches) > 1 else "")
    )


def _misreported(log: oracle.Log, start: int, stop: int, got: list[Any]) -> str:
    wanted = oracle.aborted(log, start, stop)
    rule = f"aborted() must list the aborted transactions that overlap {offsets(start, stop)}"
    if missing := [a for a in wanted if a not in got]:
        first = missing[0]
        end = next(
            b.offset
            for b in log
            if b.control
            and b.offset > first.first_offset
            and b.producer
            and b.producer.id == first.producer_id
        )
        return f"{rule}. It left out {_aborted([first])}, which was aborted at offset {end}."
    if extra := [a for a in got if a not in wanted]:
        return f"{rule}, and no others. It also listed {_aborted(extra[:1])}."
    return f"{rule}, each once and sorted by starting offset. It listed them in another order or twice."


def _limit(stable: int, replicated: int) -> str:
    opened = (
        f"the oldest open transaction starts at offset {stable}"
        if stable < replicated
        else "none of them is in an open transaction"
    )
    return f"Here, the records below offset {replicated} are replicated, and {opened}."


def _aborted(found: list[Any]) -> str:
    names = (
        f"producer {a.producer_id}'s transaction from offset {a.first_offset}"
        if isinstance(a, Aborted)
        else repr(a)
        for a in found
    )
    return ", ".join(names) or "no transactions"


def _records(found: list[Any]) -> str:
    names = (
        f"record {r.value!r} at offset {r.offset}" if isinstance(r, Record) else repr(r)
        for r in found
    )
    return ", ".join(names) or "no records"


_REJECTED = {
    DUPLICATE: "as a duplicate",
    INVALID_PRODUCER_EPOCH: "as coming from an outdated producer",
    "OUT_OF_ORDER_SEQUENCE": "as out of order",
}


def _action(error: object) -> str:
    if error == NONE:
        return "append the data"
    return f"reject the data {_REJECTED.get(str(error), f'with {error!r}')}"


def _verdict(error: object) -> str:
    return "no error (NONE)" if error == NONE else f"the error {error}"


def filled(solution: Solution, log: oracle.Log) -> Any:
    """Return the student's index after applying every batch of this log to it."""
    index = solution.module("txn_index").TransactionIndex()
    for batch in log:
        index.apply(batch)
    return index


# -- reading ----------------------------------------------------------------------------------------------------------


def fetched_from(log: oracle.Log, start: int, size: int) -> list[Batch]:
    """Return up to ``size`` whole batches below the last stable offset, starting with the one that holds ``start``."""
    lso = oracle.stable(log, oracle.end_of(log))
    return [b for b in log if b.next_offset > start and b.next_offset <= lso][:size]


def reads_rightly(solution: Solution) -> None:
    """Check that the reader returns exactly the committed records and advances its position, for several fetch
    sizes.
    """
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
                    if behind != batches[-1].next_offset:
                        where = _fetch(position, batches, told)
                        raise Wrong(
                            "read_committed() returned the wrong offset for the consumer's next read. "
                            "The consumer had just fetched "
                            f"{offsets(batches[0].offset, batches[-1].next_offset)}, so it must continue "
                            "directly after that.",
                            f"offset {batches[-1].next_offset}",
                            f"offset {behind}",
                        )
                    wanted = oracle.committed(log, position, behind)
                    if (returned := list(records)) != wanted:
                        where = _fetch(position, batches, told)
                        raise Wrong(
                            f"read_committed() did not return exactly the committed records {where}",
                            _records(wanted),
                            _records(returned),
                        )
                    got += records
                    position = behind
                records, behind = read_committed(Fetched(1, lso), position)
                if list(records) or behind != position:
                    raise Wrong(
                        "read_committed() returned records or moved the consumer's read position, "
                        "although the fetch contained no data.",
                        f"no records, and position {position}",
                        f"{_records(list(records))}, and position {behind}",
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
                    _misreported(log, start, stop, got),
                    _aborted(wanted),
                    _aborted(got),
                )


def lists_all_aborted(solution: Solution) -> None:
    """Check that an aborted transaction stays listed, however many transactions end after it."""
    log = oracle.long_log()
    index, end = filled(solution, log), oracle.end_of(log)
    for start, stop in ((0, 4), (end // 2, end // 2 + 4), (0, end)):
        got, wanted = list(index.aborted(start, stop)), oracle.aborted(log, start, stop)
        if got != wanted:
            raise Wrong(
                f"aborted({start}, {stop}) did not list exactly the aborted transactions that overlap "
                f"{offsets(start, stop)}, ordered by first offset. The log has {end} offsets, and an "
                "aborted transaction must stay listed however many others end after it.",
                _aborted(wanted),
                _aborted(got),
            )


# -- appending --------------------------------------------------------------------------------------------------------


def offers(log: oracle.Log, random: Random) -> Iterator[Batch]:
    """Yield batches and markers that could arrive next, including outdated ones and ones from an unknown producer."""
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
    """Check ``verdict`` for every batch that could arrive after each prefix of each log. It must have no side
    effect.
    """
    for log in oracle.every_log():
        index = solution.module("txn_index").TransactionIndex()
        random = Random(1)
        for at in range(len(log) + 1):
            now = log[:at]
            batches = [batch for batch in offers(now, random) if not is_impossible(now, batch)]
            for batch, wanted in zip(batches, oracle.verdicts(now, batches), strict=True):
                got = index.verdict(batch)
                if got != wanted:
                    raise Wrong(
                        f"verdict() chose to {_action(got)}, but it must {_action(wanted)}. "
                        + oracle.explained(now, batch, wanted),
                        _verdict(wanted),
                        _verdict(got),
                    )
            if at < len(log):
                index.apply(log[at])


def is_impossible(log: oracle.Log, batch: Batch) -> bool:
    """Return whether the batch would start a transaction while an older one of the same producer is open.

    The coordinator prevents this case, so the tests skip it.
    """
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
    """Check that ``expire`` forgets only idle producers with no open transaction. Markers are activity (KAFKA-9144)."""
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
    told = "Producer 2 last wrote at time 100, and its transaction is still open."
    cases = (
        (
            oracle.data(log, 1, 0, 0),
            INVALID_PRODUCER_EPOCH,
            "remember producer 1, whose last commit was at time 500, and reject its batch with an "
            "outdated epoch (version number)",
        ),
        (
            oracle.data(log, 2, 0, 0),
            DUPLICATE,
            "remember producer 2, whose transaction is still open, and reject a duplicate of its batch",
        ),
        (
            oracle.data(log, 3, 0, 0),
            NONE,
            "forget producer 3, which was last active at time 110, and accept its next batch as if it were "
            "new",
        ),
        (
            oracle.data(log, 4, 5, 0),
            INVALID_PRODUCER_EPOCH,
            "remember producer 4, whose last abort was at time 500, and reject its batch with an "
            "outdated epoch (version number)",
        ),
    )
    for batch, wanted, why in cases:
        got = index.verdict(batch)
        if got != wanted:
            raise Wrong(
                f"verdict() chose to {_action(got)} after expire(300), which forgets the producers that have "
                f"been inactive since time 300. The partition must {why}.",
                _verdict(wanted),
                _verdict(got),
            )
    limit = index.last_stable_offset(oracle.end_of(log))
    require(
        limit == 1,
        "After expire(300), last_stable_offset() was not at the start of producer 2's open transaction. "
        f"{told}",
        "offset 1",
        f"offset {limit}",
    )


def still_told(solution: Solution) -> None:
    """Check that an aborted transaction stays listed after its producer has expired."""
    log = oracle.written("1.0 a", "1.1 ABORT", "2.0 b", "2.1 COMMIT")
    index = filled(solution, log)
    index.expire(10**9)
    got, wanted = list(index.aborted(0, 4)), [Aborted(1, 0)]
    require(
        got == wanted,
        "The partition forgot an inactive producer (expire()), and then aborted() no longer listed "
        "exactly that producer's aborted transaction. Consumers still need this entry to skip the "
        "aborted records.",
        _aborted(wanted),
        _aborted(got),
    )


# -- the LSO ----------------------------------------------------------------------------------------------------------


def is_stable(solution: Solution) -> None:
    """Check the last stable offset after each prefix of each log, for several high watermarks."""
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
                        "last_stable_offset() returned the wrong limit for consumers. They must read "
                        "only below the start of the oldest open transaction, and only replicated "
                        f"records. {_limit(wanted, high_watermark)}",
                        f"offset {wanted}",
                        f"offset {got}",
                    )
            if at < len(log):
                index.apply(log[at])


def lags(solution: Solution) -> None:
    """Check that the lag counts offsets rather than records, and ends at the last stable offset."""
    lag = solution.module("txn_reader").lag
    log = oracle.written("1.0 a b", "1.1 COMMIT", "1.1 c", "1.2 ABORT", "2.0 d")
    for size in (0, 1, 4):
        fetched = Fetched(1, 5, tuple(log[:size]), (Aborted(1, 3),))
        for at, wanted in ((0, 5), (1, 4), (5, 0), (6, 0)):
            got = lag(fetched, at)
            require(
                got == wanted,
                "lag() miscounted how many offsets a consumer has left to read. The consumer is at "
                f"offset {at}, and the readable part of the log ends just before offset 5.",
                f"a lag of {wanted}",
                f"a lag of {got!r}",
            )
