"""The liveness and cost checks of part 2F: timely outcomes (PR-L1), batching and backoff (PR-C1), and spread
(PR-C2).
"""

from __future__ import annotations

from collections import defaultdict
from itertools import pairwise

from distlab.check import Entry, Verdict, broken, kept
from distlab.core import MS
from distlab.grade.lab import Run
from distlab.grade.stability import is_fault_free
from grading.lab2_log.producer.cluster import RECOVERY_TIME
from grading.lab2_log.producer.facts import Facts, Life, Sealed, facts, outcome_words
from grading.lab2_log.shared.healing import faults_end
from labs.lab2_log.batches import HEADER
from labs.lab2_log.producing import InitProducerId, Metadata, Send, record_size

SLACK = 50 * MS
"""Tolerance for every deadline."""

BEHIND_A_BURST = 240 * MS
"""The time allowed after ``linger`` for a burst of 30 batches. This is three times what our solutions need."""

PROMPT = 60 * MS
"""The time allowed after ``linger`` for delivering a record on a fast network without faults."""

# -- PR-L1 ------------------------------------------------------------------------------------------------------------


def settled_in_time(run: Run) -> Verdict:
    """Check PR-L1: the producer must retry until ``delivery_timeout``, and report outcomes and finish flushes in
    time.
    """
    found = facts(run)
    patience = found.config.delivery_timeout
    healed = run.scenario.plan.heal_at and faults_end(run, run.well_from)
    if healed is None and ("well" in run.scenario.shape or not run.scenario.plan.faults):
        healed = run.scenario.shape.get("well", 0) * MS
    for entry in found.sends:
        value = entry.operation.value
        ended = entry.ended if entry.ended is not None else run.time
        if found.was_disturbed(entry.client, entry.began, ended):
            continue
        took = ended - entry.began
        if took > patience + SLACK:
            return broken(
                f"The producer reported no outcome for record {value!r} for {took // MS} ms. It must "
                "report an outcome (Ok, Fail or Info) within the configured delivery_timeout.",
                entry.call,
                *found.attempts(value),
                entry.ret,
                expected=f"an outcome within {patience // MS} ms",
                got=f"an outcome after {took // MS} ms"
                if entry.ret
                else f"no outcome after {took // MS} ms",
            )
        if entry.outcome is None or entry.is_ok:
            continue
        is_recovered = healed is not None and entry.began >= healed + RECOVERY_TIME - SLACK
        if is_recovered and not _is_progress(found, entry):
            return broken(
                f"The producer failed to deliver record {value!r}, although all faults had ended "
                f"at least {(RECOVERY_TIME - SLACK) // MS} ms before the application sent it. The "
                "producer delivered no other record in the meantime either.",
                entry.call,
                *found.attempts(value),
                entry.ret,
                expected="Ok (written)",
                got=outcome_words(entry.outcome),
            )
        if took < patience - SLACK and not _is_behind_a_hole(found, entry):
            return broken(
                f"The producer aborted record {value!r} after only {took // MS} ms. After temporary "
                "errors, it must keep retrying until the configured delivery_timeout expires.",
                entry.call,
                *found.attempts(value),
                entry.ret,
                expected=f"retries for {patience // MS} ms",
                got=f"a reported failure after {took // MS} ms",
            )
    return _flushes(run, found)


def _is_progress(found: Facts, entry: Entry) -> bool:
    """Return whether the producer delivered another record while ``entry`` was waiting, which suggests a backlog."""
    assert entry.ended is not None
    return any(
        other.is_ok and other.ended is not None and entry.began <= other.ended <= entry.ended
        for other in found.sends
        if other.client == entry.client
    )


def _is_behind_a_hole(found: Facts, entry: Entry) -> bool:
    """Return whether an older record of the same producer had timed out by the time ``entry`` ended."""
    patience = found.config.delivery_timeout
    assert entry.ended is not None
    return any(
        older.outcome is not None
        and not older.is_ok
        and older.ended is not None
        and older.ended <= entry.ended
        and older.ended - older.began >= patience - SLACK
        and older.call <= entry.call
        and found.life_of(older) == found.life_of(entry)
        for older in found.sends
    )


def _flushes(run: Run, found: Facts) -> Verdict:
    for flush in found.flushes:
        ended = flush.ended if flush.ended is not None else run.time
        if found.was_disturbed(flush.client, flush.began, ended):
            continue
        before = [
            entry
            for entry in found.sends
            if entry.call < flush.call and found.life_of(entry) == found.life_of(flush)
        ]
        open_yet = [e for e in before if not e.ret or (flush.ret and e.ret > flush.ret)]
        # A record's outcome may be logged just after the flush's, at the same simulated time.
        open_yet = [e for e in open_yet if e.ended is None or e.ended > ended]
        if flush.ret and open_yet:
            value = open_yet[0].operation.value
            return broken(
                f"The application sent record {value!r} and then called flush. The flush returned too "
                "early: it must wait until every earlier record has succeeded or failed.",
                open_yet[0].call,
                flush.call,
                flush.ret,
                expected=f"a flush that returns after the outcome of {value!r}",
                got="a flush that returned before it",
            )
        last = max((e.ended for e in before if e.ended is not None), default=flush.began)
        if not open_yet and ended > max(last, flush.began) + SLACK:
            return broken(
                f"The application's call to flush had still not returned {(ended - last) // MS} ms after "
                "all earlier records had succeeded or failed.",
                flush.call,
                flush.ret,
                expected=f"a return within {SLACK // MS} ms",
                got="a later return" if flush.ret else "no return",
            )
    return kept()


# -- PR-C1 ------------------------------------------------------------------------------------------------------------


def batched(run: Run) -> Verdict:
    """Check PR-C1: batch sizes, batch counts, backoff, metadata requests, latency and pipelining."""
    found = facts(run)
    for look in (_sizes, _numbers, _patience, _questions, _prompt, _abreast):
        if (verdict := look(run, found)).is_broken:
            return verdict
    return kept()


def _sizes(run: Run, found: Facts) -> Verdict:
    for batch in found.batches.values():
        if len(batch.values) > 1 and batch.size > found.config.batch_size:
            return broken(
                f"The producer sent a batch of {len(batch.values)} records and {batch.size} bytes, which "
                "exceeds the configured batch_size.",
                batch.sent[0].id,
                expected=f"at most {found.config.batch_size} bytes",
                got=f"{batch.size} bytes",
            )
    return kept()


def _numbers(run: Run, found: Facts) -> Verdict:
    """Check that the number of batches is no higher than full batches, linger timeouts and flushes can explain."""
    rooms = found.config.batch_size - HEADER.size
    sizes = {e.operation.value: _size(e) for e in found.sends}
    made: dict[tuple[Life, int], dict[str, int]] = defaultdict(dict)
    """When each batch was first sent, by producer incarnation and partition, and then by the batch's first value."""
    total: dict[tuple[Life, int], int] = defaultdict(int)
    for batch in found.batches.values():
        key = batch.life, batch.partition
        if batch.values[0] not in made[key]:
            made[key][batch.values[0]] = batch.sent[0].time
            total[key] += sum(sizes.get(value, 0) for value in batch.values)
    for key, firsts in made.items():
        flushes = sum(flush.client == key[0][0] for flush in found.flushes)
        # Count the linger periods between the first record and the last batch.
        began = min(
            (found.by_value[value].began for value in firsts if value in found.by_value), default=0
        )
        lingers = (max(firsts.values()) - began) // max(found.config.linger, 1 * MS)
        limit = 3 + lingers + flushes + 2 * total[key] // max(rooms, 1)
        if len(firsts) > limit:
            return broken(
                f"Producer {key[0][0]} sent {len(firsts)} batches to partition {key[1]} for only "
                f"{total[key]} bytes of records. It must fill each batch until it is full, its waiting "
                "time (linger) ends, or the application calls flush.",
                expected=f"at most {limit} batches",
                got=f"{len(firsts)} batches",
            )
    return kept()


def _size(entry: Entry) -> int:
    operation = entry.operation
    assert isinstance(operation, Send)
    key = None if operation.key is None else operation.key.encode()
    return record_size(key, operation.value.encode())


def _patience(run: Run, found: Facts) -> Verdict:
    config = found.config
    for batch in found.batches.values():
        for one, next_one in pairwise(batch.sent):
            if next_one.time - one.time < config.retry_backoff // 2:
                return broken(
                    f"The producer retried the batch with record {batch.values[0]!r} after only "
                    f"{(next_one.time - one.time) / MS:g} ms. It must wait at least half of the "
                    "configured retry_backoff.",
                    one.id,
                    next_one.id,
                    expected=f"at least {config.retry_backoff // 2 // MS} ms",
                    got=f"{(next_one.time - one.time) / MS:g} ms",
                )
        elapsed = batch.sent[-1].time - batch.sent[0].time
        limit = 8 + elapsed // (config.retry_backoff_max // 2)
        if len(batch.sent) > limit:
            return broken(
                f"The producer sent the batch with record {batch.values[0]!r} {len(batch.sent)} times in "
                f"{elapsed // MS} ms. The wait between attempts must grow toward the configured "
                "retry_backoff_max.",
                *[event.id for event in batch.sent[-3:]],
                expected=f"at most {limit} attempts",
                got=f"{len(batch.sent)} attempts",
            )
    return kept()


def _questions(run: Run, found: Facts) -> Verdict:
    asked: dict[str, int] = defaultdict(int)
    for event in run.trace.sent(Metadata, InitProducerId):
        asked[event.node] += 1
    for node, times in asked.items():
        limit = 30 + 6 * run.time // found.config.metadata_retry
        if times > limit:
            return broken(
                f"Producer {node} asked {times} times in {run.time // MS} ms for partition leaders "
                "(Metadata) or a producer ID (InitProducerId). It must pause between such requests.",
                expected=f"at most {limit} requests",
                got=f"{times} requests",
            )
    return kept()


def _prompt(run: Run, found: Facts) -> Verdict:
    """Check that, on a fast network without faults, each record is written soon after ``linger`` has passed."""
    if not _has_fast_reliable_network(run):
        return kept()
    room = BEHIND_A_BURST if run.scenario.shape.get("burst") else PROMPT
    for entry in found.sends:
        took = (entry.ended if entry.ended is not None else run.time) - entry.began
        if entry.began >= 50 * MS and took > found.config.linger + room:
            value = entry.operation.value
            return broken(
                f"The producer reported no result for record {value!r} for {took // MS} ms, which is too "
                "long on a fast, fault-free network. It may hold a record for only "
                f"{found.config.linger / MS:g} ms (linger) to fill a batch.",
                entry.call,
                *found.attempts(value),
                entry.ret,
                expected=f"at most {(found.config.linger + room) / MS:g} ms",
                got=f"{took // MS} ms",
            )
    return kept()


def _abreast(run: Run, found: Facts) -> Verdict:
    """Check that, on a fast network without faults, an idempotent producer has several batches in flight."""
    if not _has_fast_reliable_network(run):
        return kept()
    by_place: dict[tuple[Life, int], list[Sealed]] = defaultdict(list)
    for batch in found.batches.values():
        if batch.origin is not None and batch.answers:
            by_place[batch.life, batch.partition].append(batch)
    for (life, partition), batches in by_place.items():
        could = [
            (before, after)
            for before, after in pairwise(batches)
            if all(found.by_value[value].call < before.sent[0].id for value in after.values)
        ]
        waited = [pair for pair in could if pair[1].sent[0].id > pair[0].answers[0].id]
        if len(could) >= FEW and waited == could:
            return broken(
                f"Producer {life[0]} sent its {len(batches)} batches for partition {partition} one at a "
                "time, even when the next batch was ready. It must send a ready batch without waiting "
                "for the previous reply.",
                *(batch.sent[0].id for batch in batches[:FEW]),
                expected="several batches in flight concurrently",
                got="one batch in flight at a time",
            )
    return kept()


FEW = 3
"""The number of ready batches that must have waited for a reply before the pipelining check fails."""


def _has_fast_reliable_network(run: Run) -> bool:
    return is_fault_free(run, allow_duplicates=True) and run.scenario.noise.delay[1] <= 1 * MS


# -- PR-C2 ------------------------------------------------------------------------------------------------------------

MANY = 150
"""The minimum number of records without a key for which the spread is checked."""

SHARE = 0.6
"""The largest fraction of the records without a key that one of three partitions may get."""


def spread(run: Run) -> Verdict:
    """Check PR-C2: records without a key must be spread over all partitions, even if one has a slow leader."""
    found = facts(run)
    if len(found.names) != 3:
        return kept()
    counts: dict[int, int] = dict.fromkeys(range(3), 0)
    for value, homes in found.homes.items():
        operation = found.by_value[value].operation if value in found.by_value else None
        if isinstance(operation, Send) and operation.key is None and operation.partition < 0:
            counts[min(homes)] += 1
    total = sum(counts.values())
    number = max(counts, key=lambda n: counts[n])
    if total >= MANY and counts[number] > SHARE * total:
        return broken(
            f"Partition {number} received {counts[number]} of the {total} records without a key, which is "
            "too uneven for three partitions.",
            expected=f"at most {SHARE:.0%} of the records in one partition",
            got=f"{counts[number] / total:.0%} in partition {number}",
        )
    return kept()


# -- situations that the runs must reach -------------------------------------------------------------------------------


def tried_in_vain(run: Run) -> bool:
    """Return whether some batch was retried, and some but not all of its attempts got a reply."""
    return any(
        len(batch.sent) > 1 and len(batch.answers) < len(batch.sent) and batch.answers
        for batch in facts(run).batches.values()
    )


def many_at_once(run: Run) -> bool:
    """Return whether some batch held more than three records."""
    return any(len(batch.values) > 3 for batch in facts(run).batches.values())


def many_without_a_key(run: Run) -> bool:
    return sum(e.operation.key is None for e in facts(run).sends) >= MANY
