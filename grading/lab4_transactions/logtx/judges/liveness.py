"""Judges of liveness and cost for part 4F2: transactions must finish, using few log records and markers."""

from __future__ import annotations

from itertools import pairwise

from distlab.check import Entry, Verdict, broken, kept, never
from distlab.core import MS
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.grade.narrator import counted
from distlab.trace import Kind
from grading.lab4_transactions.logtx.cluster import (
    IN_TIME,
    READER,
    TIMEOUT,
    queueing,
    writes_end_at,
)
from grading.lab4_transactions.logtx.facts import facts, is_all_there
from grading.lab4_transactions.logtx.judges.safety import end_of, shown
from grading.lab4_transactions.shared import conditions
from grading.lab4_transactions.twophase.judges.expected import expected, late, reply_to
from labs.lab4_transactions.logtx import (
    ONGOING,
    PREPARE_ABORT,
    PREPARE_COMMIT,
    Identity,
    InitDone,
    Transact,
    WriteMarker,
)


def is_orderly(run: Run) -> bool:
    """Return whether a drawn scenario lets every transaction commit: producers take turns and stay within time."""
    entries = [entry for entry in run.history.of_type(Transact) if entry.client != READER]
    margin = (100 if conditions.is_calm(run) else 300) * MS
    is_brief = all(_overdue_by(run, entry) <= -margin for entry in entries)
    rivals = [
        (a, b) for a, b in pairwise(e for e in entries if e.client != "a3") if a.client != b.client
    ]
    is_in_turn = all(b.operation.init and (a.ended or run.time) < b.began for a, b in rivals)
    return conditions.is_calm(run, losses=1) and is_brief and is_in_turn


def _overdue_by(run: Run, entry: Entry) -> int:
    timeouts = run.scenario.shape.get("timeouts", {})
    return int(entry.operation.think - timeouts.get(entry.client, TIMEOUT))


def _is_cut_short(run: Run, entry: Entry) -> bool:
    """Return whether the final read had less than its usual time, because minimizing has shortened the run."""
    return entry.client == READER and entry.began > writes_end_at(run.scenario) + IN_TIME


def nothing_hangs(run: Run) -> Verdict:
    """TX-L1: Check that, after the faults stop, every transaction gets a reply in time and none stays open."""
    deadline = writes_end_at(run.scenario) + IN_TIME
    by = f"by {deadline // MS} ms"
    is_fine = stated(run, "fine") or is_orderly(run)
    crashes = {str(e.node): e.id for e in run.trace.of(Kind.CRASH)}
    for entry in run.history.of_type(Transact):
        if entry.ended is None and crashes.get(entry.client, 0) > entry.call:
            continue  # the operation was lost when its client crashed
        if entry.ended is None and _is_cut_short(run, entry):
            continue
        is_late = entry.client != READER and (entry.ended or run.time) > deadline
        if entry.ended is None or is_late:
            allowed = IN_TIME + queueing(run.scenario)
            return late(
                f"A client's transaction did not finish within {allowed // MS} ms after the last fault "
                "and the last write request.",
                entry,
                deadline,
            )
        if entry.client == expected(run, "replaced") and entry.is_ok:
            return broken(
                f"Producer {entry.client} committed its open transaction after a new producer with the "
                "same transactional ID had replaced it. The coordinator must abort that transaction when "
                "the new producer registers (its InitProducer request).",
                entry.call,
                end_of(entry),
            )
        op: Transact = entry.operation
        is_overdue = conditions.is_calm(run) and _overdue_by(run, entry) >= 200 * MS
        if (is_overdue or entry.client == expected(run, "overdue")) and entry.is_ok:
            return broken(
                f"Producer {entry.client} committed a transaction that had been open for much longer than "
                "its timeout. The coordinator must abort a transaction when its timeout expires, even if "
                "the producer keeps adding partitions.",
                entry.call,
                end_of(entry),
            )
        if is_fine and op.commit and not entry.is_ok:
            return broken(
                "A transaction did not commit, although its producer requested the commit in time and no "
                "fault prevented it.",
                end_of(entry),
                expected="the reply Ok (committed)",
                got=reply_to(entry),
            )
    if not is_all_there(run):
        return kept()
    found = facts(run)
    for name, end in found.ends.items():
        first = found.opening(name)
        if first < end:
            return never(
                f"The transaction that starts at offset {first} of partition {name} was never committed "
                "or aborted there. Consumers cannot read past an unfinished transaction, so they are "
                "blocked.",
                expected=f"records readable up to offset {end} {by}",
                got=f"records readable up to offset {first}",
            )
        if found.stable[name] < end:
            return never(
                f"Partition {name} has no open transaction, but its limit for readers (last stable "
                f"offset) stayed at offset {found.stable[name]}. The limit must reach the end of the log.",
                expected=f"a limit at offset {end}",
                got=f"a limit at offset {found.stable[name]}",
            )
    last = {logged.record.transactional_id: logged.record for logged in found.logged}
    for record in last.values():
        if record.state in (ONGOING, PREPARE_COMMIT, PREPARE_ABORT):
            return never(
                f"The transaction of producer {record.transactional_id!r} never finished. Its last state "
                f"in the coordinator's log is {record.state}, which means that it is "
                f"{'still open' if record.state == ONGOING else 'decided but not yet completed'}.",
                expected=f"the state CompleteCommit or CompleteAbort {by}",
                got=f"the state {record.state}",
            )
    return kept()


def costs_little(run: Run) -> Verdict:
    """TX-C1: Check the numbers of log records and markers in a fault-free run.

    The coordinator may log one record per InitProducer, one per addition of partitions, and two to end a
    transaction. It may send one marker to each partition.
    """
    if not (stated(run, "fine") or (conditions.is_calm(run) and is_orderly(run))):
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
            f"The coordinator wrote {sum(records.values())} log records for "
            f"{counted(len(begun), 'transaction')} and {counted(len(inits), 'producer registration')}. It "
            "may write one record per registration, one each time a transaction adds partitions, and two "
            "to end a transaction.",
            *[logged.event for logged in found.logged[-1:]],
            expected=f"at most {counted(bound, 'log record')}",
            got=counted(sum(records.values()), "log record"),
        )
    sent: dict[tuple[Identity, str], list[int]] = {}
    for event in run.trace.sent(WriteMarker):
        sent.setdefault((event.what.producer, str(event.peer)), []).append(event.id)
    for (identity, partition), events in sent.items():
        if len(events) > 1:
            return broken(
                f"The coordinator sent partition {partition} the same request to commit or abort a "
                f"transaction {len(events)} times, although no message was lost. The transaction belongs "
                f"to {shown(identity)}.",
                *events[-1:],
                expected="1 request",
                got=f"{len(events)} requests",
            )
    return kept()
