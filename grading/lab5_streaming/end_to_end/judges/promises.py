"""The checks of part 5E, which compare the committed output with the input."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any

import msgspec

from distlab.check import Verdict, broken, kept
from distlab.core import MS, Address
from distlab.faults import Clog, Delay
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from grading.lab5_streaming.end_to_end.fakes import PERIOD
from labs.lab5_streaming.chain import ChainConfig, Idle, SourceBase
from labs.lab5_streaming.outside import unpacked
from labs.lab5_streaming.stream import Read

IDLE_AFTER = SourceBase.idle_after
SOON = 2 * PERIOD + 25 * MS
"""The maximum delay from a record's arrival to its commit: two checkpoint periods plus 25 ms (EE-L1)."""
REMEMBERED = 5
"""The maximum number of old committed transactions that a snapshot may still list (EE-C1)."""
NOTHING = msgspec.msgpack.encode([None, None])


def transactions(run: Run, state: str) -> dict[str, list[int]]:
    """Return the record IDs of each transaction that is in ``state`` at the end of the run, by transaction name."""
    prefix = f"tx/{state}/"
    return {
        key.removeprefix(prefix): unpacked(blob)[2:]
        for key, blob in sorted(run.store.items())
        if key.startswith(prefix)
    }


def commits(run: Run) -> dict[str, Event]:
    """Return the event that committed each transaction, by transaction name."""
    return {
        event.what[1].removeprefix("tx/committed/"): event
        for event in run.trace.of(Kind.STORE)
        if event.what[0] == "rename" and event.what[1].startswith("tx/committed/") and event.what[2]
    }


def _input_rows(run: Run) -> dict[int, list[Any]]:
    """Return the input row of each record that the sources must read, by record ID.

    For a record in both the history and the log, this is the log's row. Bounded sources do not read the log.
    """
    shape = run.scenario.shape
    shelves = ("history",) if shape["bounded"] else ("history", "log")
    return {row[4]: row for row in shape["rows"] if row[3] is not None and row[1] in shelves}


def visible_once(run: Run) -> Verdict:
    """Check that every record is in exactly one committed transaction (ST-S3)."""
    seen: dict[int, str] = {}
    when, committed = commits(run), transactions(run, "committed")
    for name in sorted(when, key=lambda name: when[name].id):
        for record in committed.get(name, []):
            if record in seen:
                return broken(
                    f"Record {record} appears twice in the committed output: first in transaction "
                    f"{seen[record]!r}, and again in "
                    f"{'the same transaction' if name == seen[record] else f'transaction {name!r}'}.",
                    when[seen[record]].id,
                    when[name].id,
                    expected="1 committed copy",
                    got="2 committed copies",
                )
            seen[record] = name
    missing = sorted(_input_rows(run).keys() - seen.keys())
    if missing:
        what, events = _fate(run, missing[0])
        return broken(
            f"Record {missing[0]} never reached the committed output: {what}.",
            *events,
            expected=f"1 committed copy of record {missing[0]}",
            got="0 committed copies",
        )
    return _lives_long_enough(run)


def _lives_long_enough(run: Run) -> Verdict:
    """Check, in a run with a crash, that every transaction's timeout covers the interval plus the longest downtime.

    The timeouts are checked directly, because few runs keep a chain down long enough for a transaction to expire.
    """
    if not any(run.trace.of(Kind.CRASH)):
        return kept()
    config = run.cluster.members[Address("chain-0")].config
    assert isinstance(config, ChainConfig)
    least = config.interval + config.downtime
    for key, blob in sorted(run.store.items()):
        if key.startswith("tx/") and (timeout := unpacked(blob)[1]) < least:
            return broken(
                f"The sink began transaction {key.split('/', 2)[2]!r} with a timeout of only "
                f"{timeout // MS} ms, so it could expire before a crashed sink restarts and commits it. "
                "The timeout must cover one checkpoint interval plus the longest downtime "
                "(config.interval + config.downtime).",
                expected=f"a timeout of at least {least // MS} ms",
                got=f"a timeout of {timeout // MS} ms",
            )
    return kept()


def _fate(run: Run, record: int) -> tuple[str, list[int]]:
    """Return an explanation of why a record was not committed after its last read, and the IDs of the relevant
    events.
    """
    read, name = None, ""
    fate, events = "no source read it", list[int]()
    opened: dict[str, str] = {}
    robbed: dict[str, tuple[str, int]] = {}
    """An explanation and an event ID for each chain whose transaction was aborted by another chain."""
    for event in run.trace.of(Kind.SEND, Kind.STORE):
        if event.kind == Kind.SEND:
            if isinstance(event.what, Read) and record in event.what.records.values:
                read, name = event, ""
                fate, events = "the source read it, but the sink did not write it", [read.id]
                if event.node in robbed:
                    what, when = robbed[event.node]
                    fate, events = (
                        f"the source read it, but the sink did not write it after {what}",
                        [when, read.id],
                    )
            continue
        verb, key, is_done = event.what
        whose = key.split("/", 2)[-1]
        if verb == "put_if_absent" and key.startswith("tx/open/") and is_done:
            opened[whose] = event.node
            robbed.pop(event.node, None)
        elif verb == "delete" and key.startswith("tx/") and opened.get(whose) != event.node:
            what = f"another task, {event.node}, had aborted the sink's transaction {whose!r}"
            robbed[opened.get(whose, "")] = what, event.id
        if read is None or not is_done:
            continue
        if not name and (event.node, event.time, verb) == (read.node, read.time, "append"):
            name = key.removeprefix("tx/open/")
            fate = f"the sink wrote it in transaction {name!r}, which was left unfinished"
        elif name and verb == "delete" and key in (f"tx/open/{name}", f"tx/prepared/{name}"):
            fate, events = (
                f"the sink wrote it in transaction {name!r}, which was aborted",
                [read.id, event.id],
            )
        elif name and key.startswith(f"tx/expired/{name}@"):
            fate, events = (
                f"the sink wrote it in transaction {name!r}, which timed out",
                [read.id, event.id],
            )
    return fate, events


def read_in_order(run: Run) -> Verdict:
    """Check that sources emit each partition's records in order, and that every record is committed once (ST-S9)."""
    newest: dict[tuple[str, int, Any], tuple[int, int]] = {}
    there = _input_rows(run)
    for event in run.trace.sent(Read):
        records = event.what.records
        rows = zip(records.keys, records.times, records.values, strict=True)
        for partition, time, record in rows:
            if record not in there:
                reason = (
                    f"The source emitted record {record} from the live log, although it was configured to "
                    "read only historical data."
                )
                return broken(reason, event.id)
            whose = (event.node, event.incarnation, partition)
            last, before = newest.get(whose, (-(2**62), 0))
            if time < last:
                reason = (
                    f"The source emitted record {record} (timestamp {time}) after record {before} "
                    f"(timestamp {last}). Both belong to partition {partition}, whose records must be "
                    "emitted in timestamp order."
                )
                return broken(reason, event.id)
            newest[whose] = (time, record)
    verdict = _handed_on_again(run)
    return visible_once(run) if verdict is None else verdict


def _handed_on_again(run: Run) -> Verdict | None:
    """Return a failing verdict if a source emitted a record twice and both copies were committed."""
    times = Counter(r for ids in transactions(run, "committed").values() for r in ids)
    for record in sorted(r for r, count in times.items() if count > 1):
        reads = reads_of(run)[record][-2:]
        if len(reads) == 2:
            first, again = (event.time // MS for event in reads)
            return broken(
                f"The source emitted record {record} at {first} ms and again at {again} ms, and both "
                "copies were committed. A source may emit a record again only after a crash, and only if "
                "no completed checkpoint includes it.",
                *(event.id for event in reads),
            )
    return None


def _quiet_since(run: Run) -> int:
    """Return the time two checkpoint periods after the last fault, or 0 if the run had no faults."""
    troubled = [event.time for event in run.trace.of(Kind.CRASH, Kind.DROP)]
    troubled += [event.time for event in run.trace.of(Kind.START) if event.time]
    troubled += [e.time + e.what.by for e in run.trace.of(Kind.FAULT) if isinstance(e.what, Delay)]
    troubled += [
        e.time + e.what.duration for e in run.trace.of(Kind.FAULT) if isinstance(e.what, Clog)
    ]
    return max(troubled) + 2 * PERIOD if troubled else 0


def visible_soon(run: Run) -> Verdict:
    """Check that, once faults have stopped, each record is committed with the first checkpoint that includes it
    (EE-L1).
    """
    if (verdict := _decided_is_done(run)).is_broken:
        return verdict
    there, when, quiet = _input_rows(run), commits(run), _quiet_since(run)
    for name, ids in transactions(run, "committed").items():
        for record in ids:
            at = there[record][0] * MS if record in there else 0
            late = when[name].time - at
            if at >= quiet and late > SOON + run.scenario.noise.delay[1] * 2:
                return broken(
                    f"Record {record} became available to the source at {at // MS} ms, but the sink did "
                    f"not commit it until {late // MS} ms later. Checkpoints are {PERIOD // MS} ms apart, "
                    "and the sink must commit a record as soon as the first checkpoint that includes it "
                    "completes.",
                    when[name].id,
                    expected=f"a delay of at most {(SOON + run.scenario.noise.delay[1] * 2) // MS} ms (two "
                    "checkpoint periods, 25 ms and the network delay)",
                    got=f"a delay of {late // MS} ms",
                )
    return kept()


def _decided_is_done(run: Run) -> Verdict:
    """Check that a restarted chain commits the restored checkpoint's transactions before it takes another snapshot."""
    complete = 0
    prepared: dict[str, set[str]] = defaultdict(set)
    """For each chain, the transactions that are prepared but neither committed nor aborted."""
    parts: dict[tuple[str, int], set[str]] = {}
    """For each (chain, checkpoint), the transactions that were prepared when the snapshot was stored."""
    owed: dict[str, set[str]] = defaultdict(set)
    """For each restarted chain, the transactions of the restored checkpoint that it still has to commit."""
    for event in run.trace.of(Kind.START, Kind.STORE):
        if event.kind == Kind.START:
            owed[event.node] = parts.get((event.node, complete), set()) & prepared[event.node]
            continue
        verb, key, is_done = event.what
        place, _, name = key.rpartition("/")
        if not is_done:
            continue
        if place == "tx/prepared" and verb == "rename":
            prepared[event.node].add(name)
        elif place in ("tx/committed", "tx/expired") or verb == "delete":
            for names in (*prepared.values(), *owed.values()):
                names.discard(name.partition("@")[0])
        elif place == "checkpoint/complete":
            complete = int(name)
        elif key.startswith("checkpoint/part/") and verb == "put_if_absent":
            if owed[event.node]:
                return broken(
                    f"The sink in task {event.node} restarted from a completed checkpoint that includes "
                    f"the prepared transaction {min(owed[event.node])!r}, but did not commit that "
                    "transaction. It must commit such transactions during recovery, before it takes its "
                    "next snapshot.",
                    event.id,
                )
            parts[event.node, int(key.split("/")[2])] = set(prepared[event.node])
    return kept()


def nothing_left_behind(run: Run) -> Verdict:
    """Check that a sink begins a bounded number of transactions, ends each of them, and forgets old ones (EE-C1)."""
    begun: Counter[str] = Counter()
    allowed: Counter[str] = Counter()
    for event in run.trace.of(Kind.START, Kind.STORE):
        if event.kind == Kind.START:
            # Allow one for this start, and one that the previous incarnation began for a snapshot that it never
            # stored.
            allowed[event.node] += 2
            continue
        verb, key, is_done = event.what
        if key.startswith("tx/expired/"):
            name = key.removeprefix("tx/expired/").partition("@")[0]
            return broken(
                f"Transaction {name!r} timed out because its sink neither committed nor aborted it. A "
                "sink must end every transaction, because an open transaction blocks readers of the "
                "output.",
                event.id,
            )
        begun[event.node] += verb == "put_if_absent" and key.startswith("tx/open/") and is_done
        allowed[event.node] += verb == "put_if_absent" and key.startswith("checkpoint/part/")
        if begun[event.node] > allowed[event.node]:
            return broken(
                f"The sink in task {event.node} began too many transactions. It may begin one per "
                "checkpoint, plus two each time it starts.",
                event.id,
                expected=f"at most {allowed[event.node]} transactions",
                got=f"{begun[event.node]} transactions",
            )
    verdict = _earlier_lives_are_settled(run)
    return verdict if verdict.is_broken else _remembers_few(run)


def _earlier_lives_are_settled(run: Run) -> Verdict:
    """Check that no nonempty transaction of an earlier incarnation is unfinished at the end of the run.

    This catches abandoned transactions whose timeout is too long to expire within the run.
    """
    left = transactions(run, "open") | transactions(run, "prepared")
    written: dict[str, Event] = {}
    lives: dict[str, int] = {}
    """For each chain, the latest incarnation that has stored a snapshot."""
    for event in run.trace.of(Kind.STORE):
        verb, key, _ = event.what
        if verb == "append" and key.startswith("tx/open/"):
            written[key.removeprefix("tx/open/")] = event
        elif verb == "put_if_absent" and key.startswith("checkpoint/part/"):
            lives[event.node] = event.incarnation
    for name, event in written.items():
        if left.get(name) and event.incarnation < lives.get(event.node, 0):
            return broken(
                f"The sink in task {event.node} restarted, but neither committed nor aborted transaction "
                f"{name!r}, which it had begun before the crash. The unfinished transaction blocks "
                "readers of the output until it times out.",
                event.id,
            )
    return kept()


def _remembers_few(run: Run) -> Verdict:
    """Check that no snapshot lists more than ``REMEMBERED`` transactions that were committed long before it."""
    when = commits(run)
    for event in run.trace.of(Kind.STORE):
        verb, key, is_done = event.what
        if verb != "put_if_absent" or not key.startswith("checkpoint/part/") or not is_done:
            continue
        kept_by_sink = msgspec.msgpack.decode(run.store.get(key, NOTHING))[1]
        names = {name for name in _texts(kept_by_sink) if name in when}
        old = sorted(name for name in names if when[name].time < event.time - 2 * PERIOD)
        if len(old) > REMEMBERED:
            return broken(
                f"A snapshot of the sink in task {event.node} still lists transactions that were "
                f"committed long ago, such as {old[0]!r}. The sink must forget committed transactions, or "
                "its snapshots grow without bound.",
                when[old[0]].id,
                event.id,
                expected=f"at most {REMEMBERED} old committed transactions",
                got=f"{len(old)} old committed transactions",
            )
    return kept()


def _texts(value: Any) -> Iterator[str]:
    """Yield all strings in a nested value."""
    if isinstance(value, dict):
        value = [*value, *value.values()]
    if isinstance(value, list):
        for one in value:
            yield from _texts(one)
    elif isinstance(value, str):
        yield value


def idle_when_silent(run: Run) -> Verdict:
    """Check that a source reports itself idle after the idle timeout, and active before it emits more records
    (ST-L2).
    """
    idle: dict[str, bool] = defaultdict(bool)
    started: dict[str, int] = {}
    last_read_at: dict[str, int] = {}
    said: dict[str, int] = defaultdict(int)
    """For each chain, the time at which it last reported itself idle."""
    for event in run.trace.of(Kind.START, Kind.SEND):
        if event.kind == Kind.START:
            idle[event.node], started[event.node] = False, event.time
            last_read_at[event.node] = event.time
        elif isinstance(event.what, Idle):
            idle[event.node] = event.what.is_idle
            if event.what.is_idle:
                said[event.node] = event.time
            silent = event.time - last_read_at[event.node]
            if event.what.is_idle and silent < IDLE_AFTER:
                reason = (
                    f"The source in task {event.node} declared itself idle after only {silent // MS} ms "
                    "without records. It must wait for the idle timeout (idle_after) of "
                    f"{IDLE_AFTER // MS} ms."
                )
                return broken(reason, event.id)
            if event.what.is_idle and (partition := _unread(run, event)) is not None:
                reason = (
                    f"The source in task {event.node} declared itself idle (out of records for now) "
                    f"before it had read all historical data of partition {partition}. It must stay "
                    "active until then, or downstream tasks could treat the remaining records as late."
                )
                return broken(reason, event.id)
        elif isinstance(event.what, Read):
            has_said = said[event.node] > last_read_at[event.node]
            silent = 0 if has_said else _silence_before(run, event, last_read_at[event.node])
            if silent > IDLE_AFTER + 50 * MS:
                reason = (
                    f"The source in task {event.node} had no records for {silent // MS} ms, but did not "
                    f"declare itself idle. It must do so after {IDLE_AFTER // MS} ms, so that downstream "
                    "tasks stop waiting for it."
                )
                return broken(reason, event.id)
            last_read_at[event.node] = event.time
            if idle[event.node]:
                return broken(
                    f"The source in task {event.node} had declared itself idle (out of records for now), "
                    "and then emitted records without declaring itself active. It must do that first, "
                    "because downstream tasks do not wait for an idle source.",
                    event.id,
                )
    if run.scenario.shape["bounded"]:
        return kept()
    for node in sorted(last_read_at):
        silent = run.time - last_read_at[node]
        if node.startswith("chain") and not idle[node] and silent > IDLE_AFTER + 50 * MS:
            reason = (
                f"At the end of the run, the source in task {node} had received no records for "
                f"{silent // MS} ms, but had not declared itself idle. It must do so after "
                f"{IDLE_AFTER // MS} ms, so that downstream tasks stop waiting for it."
            )
            return broken(reason)
    return kept()


def _silence_before(run: Run, read: Event, last_read_at: int) -> int:
    """Return how long the chain's logs had no new records between ``last_read_at`` and the writing of those in
    ``read``.

    Time during which a history was still being written does not count.
    """
    if read.time - last_read_at <= IDLE_AFTER or _unread(run, read) is not None:
        return 0
    rows = [row for row in run.scenario.shape["rows"] if row[0] * MS <= read.time]
    since = max([last_read_at, *(row[0] * MS for row in rows if row[1] == "history")])
    written = (row[0] * MS for row in rows if row[4] in read.what.records.values)
    return int(min(written, default=since) - since)


def _unread(run: Run, event: Event) -> int | None:
    """Return a partition of the event's chain whose history had started but was not closed, or None if there is
    none.
    """
    shape = run.scenario.shape
    history = [row for row in shape["rows"] if row[1] == "history"]
    began = {row[2] for row in history if row[0] * MS < event.time}
    closed = {row[2] for row in history if row[3] is None and row[0] * MS <= event.time}
    mine = [p for p in sorted(began - closed) if event.node == f"chain-{p % shape['chains']}"]
    return mine[0] if mine else None


def reads_of(run: Run) -> dict[int, list[Event]]:
    """Return the events in which sources emitted each record, by record ID."""
    reads: dict[int, list[Event]] = defaultdict(list)
    for event in run.trace.sent(Read):
        for record in event.what.records.values:
            reads[record].append(event)
    return reads
