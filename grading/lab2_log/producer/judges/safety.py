"""The safety checks of part 2F: no duplicates (PR-S1), correct outcomes (PR-S2), partitioning (PR-S3) and order
(PR-S4).
"""

from __future__ import annotations

from itertools import pairwise

from distlab.check import Entry, Verdict, broken, kept
from distlab.grade.lab import Run
from grading.lab2_log.producer.facts import Facts, Place, Sealed, facts, was_appended
from grading.lab2_log.producer.judges.hashing import partition_of
from labs.lab2_log.producing import MAX_IN_FLIGHT, MAX_SEQUENCE, OUT_OF_ORDER_SEQUENCE, Send

# -- PR-S1 ------------------------------------------------------------------------------------------------------------


def once_and_in_sequence(run: Run) -> Verdict:
    """Check PR-S1: each record must be in the log at most once, and each producer's batches must be in sequence."""
    found = facts(run)
    if not found.config.idempotent:
        return kept()
    for value, places in found.places.items():
        if len(places) > 1:
            one, other = places[0], places[1]
            return broken(
                f"Duplicate: record {value!r} is at offset {one.offset} of partition {one.partition} and "
                f"also at offset {other.offset} of partition {other.partition}.",
                *found.attempts(value),
                expected="1 copy",
                got=f"{len(places)} copies",
            )
    for number, places in found.logs.items():
        if (verdict := _in_sequence(found, number, places)).is_broken:
            return verdict
    verdict = _one_name_each(found)
    verdict = verdict if verdict.is_broken else _few_under_way(found)
    return verdict if verdict.is_broken else _renumbered_safely(found)


def _renumbered_safely(found: Facts) -> Verdict:
    """Check that a batch keeps its numbers if it was sent before its predecessor succeeded."""
    rows: dict[object, list[Sealed]] = {}
    latest: dict[str, Sealed] = {}
    for batch in found.batches.values():
        if batch.origin is not None:
            latest[batch.values[0]] = batch
            key = batch.life, batch.partition, batch.origin.producer_id, batch.origin.epoch
            rows.setdefault(key, []).append(batch)
    for before, batch in (pair for row in rows.values() for pair in pairwise(row)):
        entry, anew = found.by_value.get(before.values[0]), latest[batch.values[0]]
        if anew is batch or latest[before.values[0]] is not before or entry is None:
            continue
        if entry.is_ok and entry.ended is not None and batch.sent[0].time < entry.ended:
            return broken(
                f"The producer renumbered the batch with record {batch.values[0]!r}, which it had sent "
                "while an older batch was unsettled. A duplicate of that request may be in the log, so "
                "the record could be appended twice.",
                batch.sent[0].id,
                entry.ret,
                anew.sent[0].id,
                expected="a retry with the same epoch and sequence number",
                got="the same records with new numbers",
            )
    return kept()


def _one_name_each(found: Facts) -> Verdict:
    """Check that no two different batches have the same partition, producer ID, epoch and sequence number."""
    named: dict[object, Sealed] = {}
    for batch in found.batches.values():
        if batch.origin is None:
            continue
        origin = batch.origin
        key = batch.partition, origin.producer_id, origin.epoch, origin.sequence
        other = named.setdefault(key, batch)
        if other is not batch:
            return broken(
                f"The producer sent two different batches to partition {batch.partition} with the same "
                f"producer ID, epoch and sequence number ({origin.sequence}). The broker identifies a "
                "batch by these numbers, so it can mistake the second batch for a retry.",
                other.sent[0].id,
                batch.sent[0].id,
                expected=f"the same records as in the first batch: {', '.join(other.values)}",
                got=f"the records {', '.join(batch.values)}",
            )
    return kept()


def _in_sequence(found: Facts, number: int, places: list[Place]) -> Verdict:
    newest: dict[int, Sealed] = {}
    for crc in dict.fromkeys(place.crc for place in places):
        batch = found.batches[crc]
        origin = batch.origin
        if origin is None:
            return broken(
                "The producer sent a batch without a sequence number, although idempotence is on. The "
                "broker needs that number to recognize retries.",
                batch.sent[0].id,
                expected="a producer ID, epoch and sequence number",
                got="a batch without them",
            )
        before = newest.get(origin.producer_id)
        newest[origin.producer_id] = batch
        wanted = 0
        if before is not None and before.origin is not None:
            if before.origin.epoch > origin.epoch:
                return broken(
                    f"Partition {number} stores a batch from producer epoch {origin.epoch} after a batch "
                    f"from the newer epoch {before.origin.epoch}. A producer starts a new epoch when it "
                    "restarts its numbering, and the broker must then reject older epochs.",
                    before.sent[0].id,
                    batch.sent[-1].id,
                    expected=f"a batch of epoch {before.origin.epoch} or newer",
                    got=f"a batch of epoch {origin.epoch}",
                )
            if before.origin.epoch == origin.epoch:
                wanted = (before.origin.sequence + before.origin.count) % (MAX_SEQUENCE + 1)
        if origin.sequence != wanted:
            return broken(
                f"In partition {number}, the batch with record {batch.values[0]!r} was appended although "
                "it does not have the producer's next sequence number.",
                *([before.sent[-1].id] if before else []),
                batch.sent[-1].id,
                expected=f"sequence number {wanted}",
                got=f"sequence number {origin.sequence}",
            )
    return kept()


def _few_under_way(found: Facts) -> Verdict:
    """Check that a producer sends at most four batches after its oldest unsettled one, since brokers remember only
    five.
    """
    rows: dict[object, list[Sealed]] = {}
    for batch in found.batches.values():
        rows.setdefault((batch.life, batch.partition), []).append(batch)
    for row in rows.values():
        oldest = 0
        row = [batch for n, batch in enumerate(row) if not _is_numbered_anew(row[:n], batch)]
        for n, batch in enumerate(row):
            while oldest < n and _is_settled(found, row[oldest], batch.sent[0].id):
                oldest += 1
            if n - oldest >= MAX_IN_FLIGHT:
                return broken(
                    f"Producer {batch.life[0]} sent {n - oldest} more batches while the batch with record "
                    f"{row[oldest].values[0]!r} was still unacknowledged. The broker remembers only the "
                    f"last {MAX_IN_FLIGHT} batches, so it could not recognize a retry of that batch.",
                    row[oldest].sent[0].id,
                    *[other.sent[0].id for other in row[n - 2 : n]],
                    batch.sent[0].id,
                    expected=(f"at most {MAX_IN_FLIGHT - 1} later batches"),
                    got=f"{n - oldest} later batches",
                )
    return kept()


def _is_settled(found: Facts, batch: Sealed, at: int) -> bool:
    """Return whether the outcome of the batch's records was reported before event ``at``."""
    entry = found.by_value.get(batch.values[0])
    return entry is None or bool(entry.ret and entry.ret < at)


def _is_numbered_anew(before: list[Sealed], batch: Sealed) -> bool:
    """Return whether ``batch`` is a renumbered copy of a batch in ``before``."""
    return any(other.values[0] == batch.values[0] for other in before)


# -- PR-S2 ------------------------------------------------------------------------------------------------------------


def truly_reported(run: Run) -> Verdict:
    """Check PR-S2: a record reported as Ok must be at the reported offset, and one reported as Fail must be in no
    log.
    """
    found = facts(run)
    if found.garbage is not None:
        return broken(
            f"Producer {found.garbage.node} sent a Produce request whose batch cannot be decoded, fails "
            "its checksum or names a partition that does not exist.",
            found.garbage.id,
        )
    for entry in found.sends:
        value = _value(entry)
        places = [(place.partition, place.offset) for place in found.places[value]]
        if entry.is_ok:
            answer = entry.value
            is_place = isinstance(answer, list | tuple) and len(answer) == 2
            if not is_place or not 0 <= answer[0] < len(found.names):
                return broken(
                    f"The producer reported success for record {value!r}, but the result does not consist "
                    "of an existing partition's number and an offset.",
                    entry.call,
                    entry.ret,
                    expected="[partition number, offset]",
                    got=repr(answer),
                )
            if answer[0] not in found.logs or found.config.acks != -1:
                continue
            if tuple(answer) not in places:
                there = next(
                    (f"record {p.value!r}" for p in found.logs[answer[0]] if p.offset == answer[1]),
                    "no record",
                )
                return broken(
                    f"The producer reported that record {value!r} was written at offset {answer[1]} of "
                    f"partition {answer[0]}, but the log does not have that record there.",
                    entry.call,
                    *found.attempts(value),
                    entry.ret,
                    expected=f"record {value!r} at that offset",
                    got=f"{there} at that offset ({value!r} is at offset {places[0][1]} of partition {places[0][0]})"
                    if places
                    else f"{there} at that offset",
                )
        elif entry.is_failed and places:
            return broken(
                f"The producer reported record {value!r} as certainly not written (Fail), but the record "
                f"is in the log, at offset {places[0][1]} of partition {places[0][0]}.",
                entry.call,
                *found.attempts(value),
                entry.ret,
                expected="Ok (written) or Info (outcome unknown)",
                got="Fail (certainly not written)",
            )
    return kept()


# -- PR-S3 ------------------------------------------------------------------------------------------------------------


def where_it_belongs(run: Run) -> Verdict:
    """Check PR-S3: each record must go to only one partition, which its key or the application selects."""
    found = facts(run)
    for value, homes in found.homes.items():
        entry = found.by_value.get(value)
        if entry is None:
            continue
        if len(homes) > 1:
            return broken(
                f"Record {value!r} was sent to partitions {' and '.join(map(str, sorted(homes)))}, but a "
                "retry must go to the original partition.",
                entry.call,
                *found.attempts(value),
                expected="one partition",
                got=f"{len(homes)} partitions",
            )
        wanted = _home(found, entry)
        if wanted is not None and homes != {wanted}:
            operation = entry.operation
            assert isinstance(operation, Send)
            return broken(
                f"Record {value!r} with key {operation.key!r} was sent to partition {min(homes)}, but it "
                f"belongs in partition {wanted}.",
                entry.call,
                *found.attempts(value),
                expected=f"partition {wanted}",
                got=f"partition {min(homes)}",
            )
    return kept()


def _home(found: Facts, entry: Entry) -> int | None:
    """Return the partition that the record must go to, or None if any partition is allowed."""
    operation = entry.operation
    assert isinstance(operation, Send)
    if operation.partition >= 0:
        return operation.partition
    if operation.key is None:
        return None
    return partition_of(operation.key.encode(), len(found.names))


# -- PR-S4 ------------------------------------------------------------------------------------------------------------


def in_order(run: Run) -> Verdict:
    """Check PR-S4: a partition must store records in the order sent, with no gap that was not reported first."""
    found = facts(run)
    for places in found.logs.values():
        first = {place.value: place for place in reversed(places)}
        ordered = sorted(first.values(), key=lambda place: place.offset)
        by_life: dict[object, list[Entry]] = {}
        for place in ordered:
            if (entry := found.by_value.get(place.value)) is not None:
                by_life.setdefault(found.life_of(entry), []).append(entry)
        for entries in by_life.values():
            for before, after in pairwise(entries):
                if before.call > after.call:
                    early, late = _value(after), _value(before)
                    return broken(
                        f"The application sent record {early!r} before record {late!r}, but the partition "
                        "stores them in the opposite order.",
                        after.call,
                        before.call,
                        *found.attempts(early)[-1:],
                        expected=f"{early!r}, then {late!r}",
                        got=f"{late!r}, then {early!r}",
                    )
    return _no_silent_hole(found) if found.config.idempotent else kept()


def _no_silent_hole(found: Facts) -> Verdict:
    for missing in found.sends:
        value = _value(missing)
        home = next(iter(found.homes.get(value, ())), None)
        home = _home(found, missing) if home is None else home
        if missing.is_ok or found.places[value] or home not in found.logs:
            continue
        for place in found.logs[home]:
            entry = found.by_value.get(place.value)
            if entry is None or entry.call < missing.call:
                continue
            is_reported = bool(missing.ret) and missing.ret < entry.call
            if found.life_of(entry) == found.life_of(missing) and not is_reported:
                return broken(
                    f"The application sent record {value!r} and then {place.value!r}, but only "
                    f"{place.value!r} was written to the log. When a record fails, the producer "
                    "must also fail the later records that the application sent before it "
                    "learned of the failure.",
                    missing.call,
                    entry.call,
                    *found.attempts(place.value)[-1:],
                    expected=f"{place.value!r} not written",
                    got=f"{place.value!r} written at offset {place.offset}",
                )
    return kept()


def _value(entry: Entry) -> str:
    operation = entry.operation
    assert isinstance(operation, Send)
    return operation.value


# -- situations that the runs must reach -------------------------------------------------------------------------------


def came_again(run: Run) -> bool:
    """Return whether a batch that was already in the log was retried."""
    return any(
        sum(map(was_appended, batch.answers)) > 1 and len(batch.sent) > 1
        for batch in facts(run).batches.values()
    )


def moved(run: Run) -> bool:
    """Return whether some batch was sent to more than one broker."""
    return any(len(batch.brokers) > 1 for batch in facts(run).batches.values())


def overtook(run: Run) -> bool:
    """Return whether a broker rejected a batch as out of sequence."""
    return any(
        event.what.error == OUT_OF_ORDER_SEQUENCE
        for batch in facts(run).batches.values()
        for event in batch.answers
    )


def had_a_hole(run: Run) -> bool:
    """Return whether a producer aborted a record and successfully delivered a later one."""
    found = facts(run)
    given_up = [entry for entry in found.sends if entry.outcome is not None and not entry.is_ok]
    return any(
        entry.call > lost.call and entry.client == lost.client
        for lost in given_up
        for entry in found.sends
        if entry.is_ok
    )
