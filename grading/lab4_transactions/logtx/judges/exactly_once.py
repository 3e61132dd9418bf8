"""Judges of part 4F3: each committed input record must be processed exactly once, in time and with few transactions."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.check import Verdict, broken, kept, never
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.grade.narrator import counted
from distlab.trace import Kind
from grading.lab4_transactions.logtx.cluster import INPUTS, OUTPUTS
from grading.lab4_transactions.logtx.facts import Facts, facts, is_all_there
from grading.lab4_transactions.logtx.judges.liveness import nothing_hangs
from grading.lab4_transactions.shared import conditions
from labs.lab4_transactions.logtx import COMMIT, ONGOING, processed


def _inputs(found: Facts) -> Iterator[tuple[str, int, str]]:
    """Yield the partition, offset and value of every committed input record."""
    for name in INPUTS:
        for placed in found.placed[name]:
            if placed.fate == COMMIT:
                for offset, value in enumerate(placed.batch.values, placed.batch.offset):
                    yield name, offset, value


def exactly_once(run: Run) -> Verdict:
    """TX-S5: Check that no input record's result is duplicated, skipped or reordered, and that there are no others."""
    if not is_all_there(run):
        return kept()
    found = facts(run)
    made: dict[str, list[tuple[str, int]]] = {}
    for name in OUTPUTS:
        for placed in found.placed[name]:
            if placed.fate == COMMIT:
                for offset, value in enumerate(placed.batch.values, placed.batch.offset):
                    made.setdefault(value, []).append((name, offset))
    read = _committed_offsets(found)
    latest: dict[tuple[str, str], tuple[int, str]] = {}
    for name, offset, value in _inputs(found):
        to, result = processed(value, OUTPUTS)
        there = made.pop(result, [])
        if len(there) > 1:
            return broken(
                f"Input record {value!r} was processed {len(there)} times: its result {result!r} is "
                "committed more than once in the output partitions.",
                *_written(run, result),
                expected=f"one result, in partition {to}",
                got=" and ".join(f"a result in partition {n} at offset {o}" for n, o in there),
            )
        if not there and offset < read.get(name, 0):
            return broken(
                f"Input record {value!r} (partition {name}, offset {offset}) was skipped: its result "
                f"{result!r} was never committed. The processors have already saved offset {read[name]} "
                "as their next read position, so they will never read the record again.",
                *_written(run, result),
            )
        if there:
            place, at = there[0]
            if place != to:
                return broken(
                    f"Result {result!r} was written to partition {place}, but it belongs in partition "
                    f"{to}.",
                )
            before = latest.get((name, to), (-1, ""))
            if at < before[0]:
                return broken(
                    f"Result {result!r} comes before result {before[1]!r} in output partition {to}. Their "
                    f"input records are in the opposite order in partition {name}, and results must keep "
                    "that order.",
                    *_written(run, result),
                )
            latest[name, to] = at, result
    for value in made:
        return broken(
            f"Output record {value!r} is committed, but it is not the result of any committed input "
            "record.",
            *_written(run, value),
        )
    return kept()


def _committed_offsets(found: Facts) -> dict[str, int]:
    read: dict[str, int] = {}
    for placed in found.placed["offsets"]:
        if placed.fate == COMMIT:
            for value in placed.batch.values:
                name, offset = value.split()
                read[name] = max(read.get(name, 0), int(offset))
    return read


def _written(run: Run, value: str) -> list[int]:
    """Return a list with the ID of the last message that wrote this value, or an empty list."""
    sent = [e.id for e in run.trace.of(Kind.SEND) if value in getattr(e.what, "values", ())]
    return sent[-1:]


def processes_all(run: Run) -> Verdict:
    """TX-L5: Check that every input record is processed in time after the faults stop."""
    if not is_all_there(run):
        return kept()
    verdict = nothing_hangs(run)
    return verdict if verdict.is_broken else is_processed(run)


def is_processed(run: Run) -> Verdict:
    """Check that the output partitions contain the result of every committed input record."""
    found = facts(run)
    made = {
        value
        for name in OUTPUTS
        for placed in found.placed[name]
        if placed.fate == COMMIT
        for value in placed.batch.values
    }
    for name, offset, value in _inputs(found):
        result = processed(value, OUTPUTS)[1]
        if result not in made:
            return never(
                f"Committed input record {value!r} (partition {name}, offset {offset}) was never "
                f"processed: no output partition has its committed result {result!r}.",
            )
    return kept()


def processes_cheaply(run: Run) -> Verdict:
    """TX-C2: Check that a fault-free run uses at most one transaction per input batch."""
    if not (stated(run, "fine") or conditions.is_calm(run)):
        return kept()
    found = facts(run)
    names = [n for n in run.cluster.members if run.cluster.role(n) == "processor"]
    begun = {
        logged.record.producer
        for logged in found.logged
        if logged.record.state == ONGOING and logged.record.transactional_id in names
    }
    batches = sum(p.fate == COMMIT for name in INPUTS for p in found.placed[name])
    if len(begun) > batches:
        return broken(
            f"The stream processors used {counted(len(begun), 'transaction')} for {batches} input "
            f"{'batch' if batches == 1 else 'batches'}. They must use at most one transaction per batch.",
            *[logged.event for logged in found.logged[-1:]],
            expected=f"at most {counted(batches, 'transaction')}",
            got=counted(len(begun), "transaction"),
        )
    return kept()
