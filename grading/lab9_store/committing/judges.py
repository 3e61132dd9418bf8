"""The judges of part 9D. They compare the servers' replies with the rows that the servers stored at any time."""

from __future__ import annotations

from collections import defaultdict
from itertools import pairwise
from typing import Any

from distlab.check import Entry, Verdict, broken, kept, never
from distlab.core import MS
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run, Situation
from distlab.grade.stability import is_fault_free
from distlab.trace import Event
from grading.lab9_store.simulation import facts
from grading.lab9_store.simulation.cluster import SETTLING_TIME, group_of
from grading.lab9_store.simulation.facts import Stored, observed, quoted
from grading.lab9_store.simulation.fakes import Move
from grading.lab9_store.simulation.judges import final_layout, has_settled
from labs.lab9_store.caller import Get, StartMajorMerge, Transact
from labs.lab9_store.entries import Phase
from labs.lab9_store.protocol import ABORTED, Commit, Prepare, ReadAt, Request
from labs.lab9_store.rows import LATEST, partition_of

LINGER = 200 * MS
"""The time after the end of a transaction for which its locks may still cause others to abort."""


@once_per_run
def _stored_by(run: Run) -> dict[int, list[Stored]]:
    found = defaultdict(list)
    for row in (row for rows in facts.rows(run).values() for row in rows if row.txn):
        found[row.txn].append(row)
    return dict(found)


COMMITTED_ACROSS = Situation(
    "a transaction committed in several partitions",
    lambda run: any(
        len({partition_of(r.key) for r in rows}) > 1 for rows in _stored_by(run).values()
    ),
)
BUILT_BASELINE = Situation(
    "a major merge finished", lambda run: bool(observed(run, "built baselines"))
)


def _writer(row: Stored) -> str:
    return f"transaction {row.txn}" if row.txn else "a single-key write"


def reads_see_their_snapshot(run: Run) -> Verdict:
    for request, reply in facts.exchanges(run):
        if not isinstance(request.what, ReadAt) or reply.what.result.error:
            continue
        key, snapshot, got = request.what.row.key, request.what.row.version, reply.what.result.value
        row = facts.newest(facts.rows(run).get(key, ()), snapshot)
        if got != (row and row.value):
            reason = f"Transaction {snapshot} read {quoted(got)} for key {quoted(key)}, but "
            if row is None:
                return broken(f"{reason}the key has no row at or below that snapshot.", reply.id)
            reason += f"{_writer(row)} {'later ' * (row.event > reply.id)}stored {quoted(row.value)} at version "
            reason += f"{row.version}, which is the newest row in that snapshot."
            return broken(reason, *sorted((row.event, reply.id)))
    return kept()


def first_committer_wins(run: Run) -> Verdict:
    for key, rows in facts.rows(run).items():
        for earlier, row in pairwise(rows):
            if row.txn and row.txn == earlier.txn:
                continue  # a violation of atomicity
            if row.txn and earlier.version > row.txn:
                return broken(
                    f"Lost update: transaction {row.txn} committed a write of key {quoted(key)}, although "
                    f"{_writer(earlier)} had written that key at version {earlier.version}, after its snapshot.",
                    earlier.event,
                    row.event,
                )
            if row.version <= earlier.version:
                return broken(
                    f"The versions of key {quoted(key)} did not increase: {_writer(row)} stored version {row.version} "
                    f"after {_writer(earlier)} had stored version {earlier.version}.",
                    earlier.event,
                    row.event,
                )
    for txn, rows in _stored_by(run).items():
        if rows[0].version <= txn:
            reason = f"Transaction {txn} committed at version {rows[0].version}, which is not above its snapshot."
            return broken(reason, rows[0].event)
    return kept()


def _written_keys(request: Any) -> list[bytes]:
    if isinstance(request, Commit):
        return [row.key for row in request.rows]
    return [request.row.key] if isinstance(request, Request) and request.verb != "get" else []


def later_operations_see_commits(run: Run) -> Verdict:
    answered = [(ask, reply) for ask, reply in facts.exchanges(run) if not reply.what.result.error]
    writes = [(keys, reply) for ask, reply in answered if (keys := _written_keys(ask.what))]
    calls = {entry.ticket: entry.call for entry in run.history}
    for begun in observed(run, "began a transaction"):
        txn, call = begun.fields["txn"], calls[begun.fields["ticket"]]
        for keys, reply in writes:
            if reply.id < call and (version := reply.what.result.version) > txn:
                reason = (
                    f"Transaction {txn} began after a write of key {quoted(keys[0])} had been acknowledged, but its "
                    f"snapshot does not include the write's version {version}."
                )
                return broken(reason, reply.id, begun.id)
    for ask, reply in answered:
        if isinstance(ask.what, Request) and ask.what.verb == "get":
            key, got = ask.what.row.key, reply.what.result.value
            floor = max(
                (w for keys, w in writes if key in keys and w.id < ask.id),
                key=_version,
                default=None,
            )
            least = 0 if floor is None else _version(floor)
            possible = [row.value for row in facts.rows(run).get(key, ()) if row.version >= least]
            if got not in possible and (floor is not None or got is not None):
                reason = f"A read of key {quoted(key)} returned {quoted(got)}, which "
                if floor is None:
                    return broken(f"{reason}no write had stored.", reply.id)
                reason += (
                    f"is older than version {least}, whose write had already been acknowledged."
                )
                return broken(reason, floor.id, reply.id)
    return kept()


def _version(reply: Event) -> int:
    return int(reply.what.result.version)


def commits_are_atomic(run: Run) -> Verdict:
    requests = {event.what.txn: event.what for event in run.trace.sent(Commit)}
    for txn, rows in _stored_by(run).items():
        first = min(rows, key=lambda row: row.event)
        for row in rows:
            if row.version != first.version:
                return broken(
                    f"Transaction {txn} stored key {quoted(first.key)} at version {first.version}, but key "
                    f"{quoted(row.key)} at version {row.version}. All of its rows must have one commit version.",
                    first.event,
                    row.event,
                )
        for wanted in requests[txn].rows if txn in requests else ():
            is_stored = (wanted.key, wanted.value) in {(row.key, row.value) for row in rows}
            if not is_stored and _is_resolved(run, txn):
                return never(
                    f"Transaction {txn} stored key {quoted(first.key)}, but never stored its write of key "
                    f"{quoted(wanted.key)} in partition {partition_of(wanted.key)}, and is no longer prepared there.",
                    first.event,
                )
    return kept()


def _is_resolved(run: Run, txn: int) -> bool:
    prepared = (each for view in facts.views(run).values() for each, _ in view.prepared)
    return txn not in prepared and has_settled(run)


def outcomes_are_final(run: Run) -> Verdict:
    for request, reply in facts.exchanges(run):
        if not isinstance(request.what, Commit):
            continue
        txn, result = request.what.txn, reply.what.result
        rows = _stored_by(run).get(txn, [])
        if rows and (result == ABORTED or not (result.error or result.version == rows[0].version)):
            outcome = (
                "had aborted" if result.error else f"had committed at version {result.version}"
            )
            return broken(
                f"{reply.node} replied that transaction {txn} {outcome}, but its write of key {quoted(rows[0].key)} "
                f"was stored at version {rows[0].version}.",
                *sorted((reply.id, rows[0].event)),
            )
        if not rows and not result.error and _is_resolved(run, txn):
            reason = f"{reply.node} replied that transaction {txn} had committed, but none of its rows was ever stored."
            return never(reason, reply.id)
    return kept()


def commits_survive_moves(run: Run) -> Verdict:
    for node, view in facts.views(run).items() if has_settled(run) else ():
        stored = facts.by_key(view.contents)
        for key, rows in facts.rows(run).items():
            row, got = rows[-1], facts.value_at(stored.get(key, ()), LATEST)
            is_owner = view.phases[partition_of(key)][0] == Phase.SERVING
            if is_owner and row.txn and got != row.value and row == facts.newest(rows, LATEST):
                return broken(
                    f"Transaction {row.txn} committed {quoted(row.value)} for key {quoted(key)}, but the partition's "
                    f"final owner {group_of(node)} has {quoted(got)}.",
                    row.event,
                )
    return kept()


def baselines_are_exact(run: Run) -> Verdict:
    for each in observed(run, "built baselines"):
        for partition, version, checksum in each.fields["baselines"]:
            keys = [rows for key, rows in facts.rows(run).items() if partition_of(key) == partition]
            if checksum == facts.checksum_at(keys, version):
                continue
            reason = f"The baseline of partition {partition} that {each.node} built at version {version} "
            for row in (row for rows in keys for row in rows):
                if row.version <= version and row.event > each.id:
                    reason += f"lacks key {quoted(row.key)}, which {_writer(row)} later stored "
                    reason += f"at version {row.version}."
                    return broken(reason, each.id, row.event)
            return broken(
                f"{reason}differs from the rows that were committed at or below it.", each.id
            )
    return kept()


def prepared_transactions_end(run: Run) -> Verdict:
    for node, view in facts.views(run).items():
        for txn, partition in view.prepared:
            arrivals = [
                event
                for event, entry in facts.commits(run).values()
                if isinstance(entry, Prepare) and (entry.txn, entry.partition) == (txn, partition)
            ]
            return never(
                f"Transaction {txn} was still prepared in partition {partition} at {node} at the end of the run, so "
                f"its keys stayed locked. The system had been stable for more than {SETTLING_TIME // MS} ms.",
                *(event.id for event in arrivals[-1:]),
            )
    return kept()


def major_merges_complete(run: Run) -> Verdict:
    version = final_layout(run).merge_version
    for node, view in facts.views(run).items():
        for number, (phase, _) in enumerate(view.phases):
            if phase == Phase.SERVING and view.baselines[number] < version:
                return never(
                    f"{node} never built the baseline of partition {number} at version {version}, although no "
                    "transaction was prepared there at the end of the run."
                )
    return kept()


def _writes_of(entry: Entry) -> set[str]:
    if isinstance(entry.operation, Transact):
        steps = (step.split() for step in entry.operation.steps)
        return {step[1] for step in steps if step[0] not in ("get", "wait")}
    return set() if isinstance(entry.operation, Get) else {getattr(entry.operation, "key", "")}


def only_conflicts_abort(run: Run) -> Verdict:
    if not is_fault_free(run) or any(call.operation == "Appoint" for call in run.scenario.calls):
        return kept()
    if "transaction_timeout" in run.scenario.shape.get("config", {}):
        return kept()  # a short timeout may abort a transaction that is merely slow
    if run.history.of_type(Move) or len(run.history.of_type(StartMajorMerge)) > 1:
        return kept()
    for entry in run.history.of_type(Transact):
        if entry.is_ok or entry.ended is None:
            continue
        rivals = (
            other
            for other in run.history
            if other is not entry and _writes_of(other) & _writes_of(entry)
        )
        if not any(
            o.began <= entry.ended and entry.began <= (o.ended or run.time) + LINGER for o in rivals
        ):
            reason = (
                f"{entry.client}'s {entry.operation!r} did not commit, although there were no faults, and no "
                "concurrent operation wrote any of the same keys."
            )
            return broken(reason, entry.call, entry.ret)
    return kept()
