"""Judges of liveness and cost of part 4F2: no transaction stays open, and few records and markers are written."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.grade.narrator import counted
from distlab.trace import Kind
from grading.lab4_transactions.logtx.cluster import IN_TIME, READER, writes_end_at
from grading.lab4_transactions.logtx.facts import facts, is_all_there
from grading.lab4_transactions.logtx.judges.safety import end_of, shown
from grading.lab4_transactions.twophase.judges.expected import expected, late
from labs.lab4_transactions.logtx import (
    ONGOING,
    PREPARE_ABORT,
    PREPARE_COMMIT,
    Identity,
    InitDone,
    Transact,
    WriteMarker,
)


def nothing_hangs(run: Run) -> Verdict:
    """TX-L1: once all is well, every transaction has an answer in time, and none is open."""
    deadline = writes_end_at(run.scenario) + IN_TIME
    by = f"by {deadline // MS} ms"
    crashes = {str(e.node): e.id for e in run.trace.of(Kind.CRASH)}
    for entry in run.history.of_type(Transact):
        if entry.ended is None and crashes.get(entry.client, 0) > entry.call:
            continue  # the client crashed, and its operation with it
        is_late = entry.client != READER and (entry.ended or run.time) > deadline
        if entry.ended is None or is_late:
            return late(
                "A client's transaction did not finish in time, although the system was stable.",
                entry,
                deadline,
            )
        if entry.client == expected(run, "replaced") and entry.is_ok:
            return broken(
                f"{entry.client}'s open transaction committed after a new producer had taken over its "
                "transactional ID. The new producer's InitProducer request must abort that transaction.",
                entry.call,
                end_of(entry),
                expected="an abort",
                got=entry.outcome,
            )
        if entry.client == expected(run, "overdue") and entry.is_ok:
            return broken(
                f"{entry.client}'s transaction committed, although it had been open for much longer than "
                "its timeout.",
                entry.call,
                end_of(entry),
                expected="an abort when the timeout expires, even if partitions were added",
                got=entry.outcome,
            )
        op: Transact = entry.operation
        if stated(run, "fine") and op.commit and not entry.is_ok:
            return broken(
                "A transaction did not commit, although its producer requested the commit in time and no "
                "fault prevented it.",
                end_of(entry),
                expected="Ok",
                got=entry.outcome,
            )
    if not is_all_there(run):
        return kept()
    found = facts(run)
    for name, end in found.ends.items():
        first = found.opening(name)
        if first < end:
            return never(
                f"Partition {name} never received a commit or abort marker for the transaction at offset "
                f"{first}, so consumers cannot read past it.",
                expected=f"records readable up to offset {end}, {by}",
                got=f"records readable up to offset {first}",
            )
        if found.stable[name] < end:
            return never(
                f"Partition {name} has no open transaction, but its last stable offset stayed at "
                f"{found.stable[name]} instead of reaching the end of the log.",
                expected=f"{end}",
                got="never",
            )
    last = {logged.record.transactional_id: logged.record for logged in found.logged}
    for record in last.values():
        if record.state in (ONGOING, PREPARE_COMMIT, PREPARE_ABORT):
            return never(
                f"The transaction of producer {record.transactional_id!r} never finished. Its last state "
                f"in the coordinator's log is {record.state}, but it must reach CompleteCommit or "
                "CompleteAbort.",
                expected=f"CompleteCommit or CompleteAbort, {by}",
                got="never",
            )
    return kept()


def costs_little(run: Run) -> Verdict:
    """TX-C1: where nothing goes wrong, there are at most two records for an end, one for added partitions and one for
    InitProducer, and one marker for each partition."""
    if not stated(run, "fine"):
        return kept()
    found = facts(run)
    records: dict[str, int] = {}
    begun: set[Identity] = set()
    added: set[tuple[Identity, tuple[str, ...]]] = set()
    for logged in found.logged:
        name = logged.record.transactional_id
        records[name] = records.get(name, 0) + 1
        if logged.record.state == ONGOING:
            begun.add(logged.record.producer)
            added.add((logged.record.producer, logged.record.partitions))
    inits = [e for e in run.trace.sent(InitDone) if not e.what.error]
    bound = 2 * len(begun) + len(added) + len(inits)
    if sum(records.values()) > bound:
        return broken(
            f"The coordinator wrote {sum(records.values())} log records, but "
            f"{counted(len(begun), 'transaction')} and {counted(len(inits), 'InitProducer request')} need "
            f"at most {bound}.",
            *[logged.event for logged in found.logged[-1:]],
            expected=f"at most {bound}",
            got=sum(records.values()),
        )
    sent: dict[tuple[Identity, str], list[int]] = {}
    for event in run.trace.sent(WriteMarker):
        sent.setdefault((event.what.producer, str(event.peer)), []).append(event.id)
    for (identity, partition), events in sent.items():
        if len(events) > 1:
            return broken(
                f"The coordinator sent the same transaction marker ({shown(identity)}) {len(events)} "
                f"times to partition {partition}, although no message was lost.",
                *events[-1:],
                expected="1",
                got=len(events),
            )
    return kept()
