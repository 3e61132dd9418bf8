"""Checks server memory (RPC-C1), retries (RPC-C2) and deadlines (RPC-L2).

The handout states the bounds. They are loose enough for correct solutions that are slightly wasteful.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from itertools import pairwise
from typing import Any

from distlab.check import Entry, Verdict, broken, kept
from distlab.core import MS, SECOND, Address
from distlab.faults import Pause, SlowNode
from distlab.grade.lab import Run
from distlab.grade.stability import stable_from
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind
from grading.lab0_rpc.calls.facts import Requests, asked, change_of, role
from grading.lab0_rpc.calls.judges.effects import each_effect_once
from labs.lab0_rpc.protocol import Add, Call, ClientConfig

MOST_ATTEMPTS = 24
"""The maximum number of attempts per operation.

Doubling the wait from 50 ms to 800 ms gives about eight attempts in two seconds. With full jitter and no replies,
one operation in 80,000 made 17 attempts, and none in three million made more than 18.
"""
SLACK = 20 * MS
"""An outcome may miss its deadline, and a retry wait may exceed its limit, by this many microseconds."""
LAST_WAIT = ClientConfig(Address("")).longest_wait
"""A client may give up this many microseconds before the deadline, because its next attempt might be too late."""
STAMPEDE = 3 * MS
"""At most two thirds of the clients may retry within this many microseconds of each other.

With 24 clients and a first wait between 25 and 50 ms, 13 retried together in one of 10,000 trials. In a million
trials, 17 never did.
"""
MANY_WAITS = 24
"""Backoff is checked only if at least this many operations had four attempts, so that jitter averages out.

With full jitter, the third wait is on average four times as long as the first.
"""
GOOD_NETWORK = 1 * SECOND
"""On a fault-free network, any operation completes within this many microseconds.

The longest wait (800 ms), four messages (30 ms each) and two syncs (20 ms each) add up to 960 ms.
"""


def _time_given(run: Run, entry: Entry) -> int:
    """Return the time from the start of an operation to its deadline, in microseconds."""
    config: Any = run.cluster.members[Address(entry.client)].config
    return int(config.deadline)


def memory_is_bounded(run: Run) -> Verdict:
    """Check RPC-C1: a server's state may grow with the accounts, clients and window size, but not with the number of
    calls.
    """
    if (verdict := _windows_are_kept(run)).is_broken:
        return verdict
    clients = len(run.cluster.with_role("client"))
    window = run.scenario.shape.get("window", 8)
    accounts = len({e.operation.account for e in run.history.of_type(Add)})
    bound = 20 + 6 * accounts + clients * (20 + 16 * max(window, 8))
    for server in run.cluster.with_role("server"):
        view = run.probes.get(server)
        if view is not None and view.entries > bound:
            return broken(
                f"Server {server} uses too much memory: its state holds {view.entries} values (numbers, "
                f"strings and so on) after {len(run.history.of_type(Add))} operations. Its memory must "
                "not grow with the number of operations.",
                expected=f"at most {bound} stored values",
                got=f"{view.entries} stored values",
            )
    return kept()


def _windows_are_kept(run: Run) -> Verdict:
    """Check that a client that has sent call number n never again sends a number up to n - window."""
    window = run.scenario.shape.get("window", 8)
    newest: dict[Any, Event] = {}
    for event in run.trace.sent(Call):
        if role(run, event.node) != "client":
            continue
        id_ = event.what.id
        last = newest.setdefault((id_.client, id_.incarnation), event)
        if id_.number > last.what.id.number:
            newest[id_.client, id_.incarnation] = event
        elif id_.number <= last.what.id.number - window:
            return broken(
                f"Client {id_.client} was still sending its old call {id_.number} after it had sent "
                f"call {last.what.id.number}. A client must finish a call before it starts one whose "
                f"number is at least {window} higher, so that the server can discard old replies.",
                last.id,
                event.id,
                expected=(
                    f"no call numbered {last.what.id.number - window} or lower after call "
                    f"{last.what.id.number}"
                ),
                got=f"call {id_.number} after call {last.what.id.number}",
            )
    return kept()


def _attempts(run: Run) -> dict[Any, list[Event]]:
    """Map each request ID to the events in which the client sent it."""
    attempts: dict[Any, list[Event]] = defaultdict(list)
    for event in run.trace.sent(Call):
        if role(run, event.node) == "client":
            attempts[event.what.id].append(event)
    return attempts


def attempts_do_no_harm(run: Run) -> Verdict:
    """Check RPC-C2: retries are limited in number, stop with the outcome, and use backoff and jitter."""
    attempts = _attempts(run)
    for id_, sends in attempts.items():
        if len(sends) > MOST_ATTEMPTS:
            took = (sends[-1].time - sends[0].time) / SECOND
            return broken(
                f"Client {id_.client} retried too often: it sent the same request (call number "
                f"{id_.number}) {len(sends)} times in {took:.1f} s.",
                sends[0].id,
                sends[-1].id,
                expected=f"at most {MOST_ATTEMPTS} attempts",
                got=f"{len(sends)} attempts",
            )
    for cost in (_none_after_the_end, _no_stampede, _waits_grow):
        if (verdict := cost(run, attempts)).is_broken:
            return verdict
    return kept()


def _none_after_the_end(run: Run, attempts: dict[Any, list[Event]]) -> Verdict:
    alike = Counter(map(asked, run.history.of_type(Add)))
    for entry in run.history.of_type(Add):
        if entry.ended is None or alike[asked(entry)] > 1:
            continue
        for sends in attempts.values():
            last = sends[-1]
            what = (last.node, last.what.account, last.what.amount)
            # Allow a call that was sent before the outcome but was delayed by a sync or a short timer.
            if what == asked(entry) and last.cause > entry.ret and last.time > entry.ended + MOMENT:
                return broken(
                    f"Client {entry.client} kept resending {change_of(entry.operation)} after it had "
                    "reported the operation's outcome to the application. Retries must stop when an "
                    "operation ends.",
                    entry.ret,
                    last.id,
                    expected="no retry after the outcome",
                    got=f"a retry {(last.time - entry.ended) / MS:.0f} ms after the outcome",
                )
    return kept()


def _no_stampede(run: Run, attempts: dict[Any, list[Event]]) -> Verdict:
    """Check that at most two thirds of the clients retry within ``STAMPEDE``, in runs with eight or more clients."""
    many = run.cluster.with_role("client")
    if len(many) < 8:
        return kept()
    retries = sorted((s.time, s.node, s.id) for sends in attempts.values() for s in sends[1:])
    for at, (since, _, _) in enumerate(retries):
        together = [retry for retry in retries[at:] if retry[0] < since + STAMPEDE]
        who = {node for _, node, _ in together}
        if len(who) > len(many) * 2 // 3:
            return broken(
                f"{len(who)} of {len(many)} clients retried within the same {STAMPEDE // MS} ms. Each "
                "client must randomize its wait before a retry (jitter), so that the retries do not "
                "overload the server.",
                *[id_ for _, _, id_ in together[:3]],
                expected=f"at most {len(many) * 2 // 3} clients retrying together",
                got=f"{len(who)} clients retrying together",
            )
    return kept()


def _waits_grow(run: Run, attempts: dict[Any, list[Event]]) -> Verdict:
    """Check that the average third wait between attempts is at least 1.5 times the average first wait."""
    disturbed = _disturbed(run)
    patient = [s for s in attempts.values() if len(s) >= 4 and s[0].node not in disturbed]
    if len(patient) < MANY_WAITS:
        return kept()
    first, third = (sum(s[n + 1].time - s[n].time for s in patient) for n in (0, 2))
    if 2 * third < 3 * first:
        return broken(
            "Too little backoff: the clients' waits between retries grew too slowly. On average, the "
            "third wait must be at least 1.5 times as long as the first.",
            *[send.id for send in patient[0][:4]],
            expected=f"an average third wait of at least {first * 3 / 2 / len(patient) / MS:.0f} ms",
            got=f"an average third wait of {third / len(patient) / MS:.0f} ms",
        )
    return kept()


def _disturbed(run: Run) -> dict[str, list[tuple[int, int]]]:
    """Map each node to the (start, end) intervals during which it was down, paused or slowed."""
    found: dict[str, list[tuple[int, int]]] = defaultdict(list)
    for event in run.trace.of(Kind.CRASH, Kind.STOP):
        restarts = (
            e.time for e in run.trace.of(Kind.START) if e.node == event.node and e.id > event.id
        )
        found[event.node].append((event.time, next(restarts, run.time)))
    for event in run.trace.of(Kind.FAULT):
        if isinstance(event.what, Pause | SlowNode):
            found[event.what.node].append((event.time, event.time + event.what.duration))
    return found


def answered_in_time(run: Run) -> Verdict:
    """Check RPC-L2: every operation ends by its deadline, and gets a reply if the preceding second was free of
    faults.

    A client also must not reject an operation while its window has room, or wait longer between retries than its
    config allows.
    """
    if (verdict := _none_turned_away(run)).is_broken:
        return verdict
    disturbed = _disturbed(run)
    heal = stable_from(run)
    for entry in run.history.of_type(Add):
        deadline = entry.began + _time_given(run, entry)
        limit = deadline + SLACK
        if entry.ended is None or entry.ended > limit:
            limit = _after_syncs(run, entry.client, limit)
        if any(began <= limit and entry.began <= ended for began, ended in disturbed[entry.client]):
            continue
        if entry.outcome is None:
            return broken(
                f"Client {entry.client} never reported an outcome for {change_of(entry.operation)}. Every "
                'operation must end with success, failure or "outcome unknown" by its deadline.',
                entry.call,
                expected=f"an outcome by the deadline, at time {deadline / MS:.0f} ms",
                got="no outcome",
            )
        assert entry.ended is not None
        if entry.ended > limit:
            return broken(
                f"Client {entry.client} reported the outcome of {change_of(entry.operation)} after the "
                "operation's deadline.",
                entry.call,
                entry.ret,
                expected=f"an outcome by the deadline, at time {deadline / MS:.0f} ms",
                got=f"an outcome at time {entry.ended / MS:.0f} ms",
            )
        if entry.is_open and max(heal, entry.began) + GOOD_NETWORK <= deadline:
            return broken(
                f"Client {entry.client} gave up on {change_of(entry.operation)} and reported its outcome "
                "as unknown. The network was fault-free for a full second before the deadline, so a "
                "retry would have been answered.",
                entry.call,
                entry.ret,
                expected="Ok (success) or Fail (failure)",
                got="Info (outcome unknown)",
            )
        if entry.is_open and entry.ended < deadline - LAST_WAIT:
            return broken(
                f"Client {entry.client} gave up on {change_of(entry.operation)}, although there was time "
                "for another attempt before the deadline.",
                entry.call,
                entry.ret,
                expected=f"retries until at least time {(deadline - LAST_WAIT) / MS:.0f} ms",
                got=f"retries only until time {entry.ended / MS:.0f} ms",
            )
    return _waits_keep_their_limits(run, disturbed)


def _after_syncs(run: Run, client: str, time: int) -> int:
    """Return when the syncs end that the client is waiting for at ``time``, or ``time`` if there are none.

    A sync ends when it succeeds or fails, or when the client crashes or stops.
    """
    pending: set[int] = set()
    latest = time
    exits = (Kind.CRASH, Kind.STOP)
    for event in run.trace.of(Kind.SYNC, Kind.SYNCED, Kind.SYNC_FAILED, *exits):
        if event.node != client:
            continue
        if event.kind == Kind.SYNC:
            if event.time <= time:
                pending.add(event.id)
        elif ended := {sync for sync in pending if event.kind in exits or sync == event.cause}:
            pending -= ended
            latest = max(latest, event.time)
    return latest


def _waits_keep_their_limits(run: Run, disturbed: dict[str, list[tuple[int, int]]]) -> Verdict:
    """Check that the first retry waits at most ``first_wait``, and that later retries wait at most ``longest_wait``.

    A wait is skipped if the client crashed, was paused or slowed, or completed a sync during it, because these
    delay attempts.
    """
    for id_, sends in _attempts(run).items():
        client = sends[0].node
        config: Any = run.cluster.members[Address(client)].config
        for n, (before, after) in enumerate(pairwise(sends)):
            name = "longest_wait" if n else "first_wait"
            limit, waited = getattr(config, name), after.time - before.time
            if waited <= limit + SLACK:
                continue
            synced = ((e.time, e.time) for e in run.trace.of(Kind.SYNCED) if e.node == client)
            held = (*disturbed[client], *synced)
            if not any(began <= after.time and before.time < ended for began, ended in held):
                return broken(
                    f"Client {client} waited {waited / MS:.0f} ms before it retried call number "
                    f"{id_.number}, but the setting config.{name} limits this wait to {limit / MS:.0f} ms.",
                    before.id,
                    after.id,
                    expected=f"a wait of at most {limit / MS:.0f} ms",
                    got=f"a wait of {waited / MS:.0f} ms",
                )
    return kept()


def is_transparent(run: Run) -> Verdict:
    """Check RPC-L3 and RPC-L4: with a layer added, operations still end in time, get replies and take effect once."""
    for check in (answered_in_time, _answers_are_handed_on):
        if (verdict := check(run)).is_broken:
            return verdict
    return each_effect_once(run)


def _answers_are_handed_on(run: Run) -> Verdict:
    """Check that no operation ends with an unknown outcome more than ``MOMENT`` after its reply reached the layer."""
    entries = run.history.of_type(Add)
    unknown = [entry for entry in entries if entry.is_open and entry.ended is not None]
    if not unknown:
        return kept()
    requests, disturbed, alike = Requests(run), _disturbed(run), Counter(map(asked, entries))
    for entry in unknown:
        if alike[asked(entry)] > 1 or entry.client in disturbed:
            continue
        for id_ in sorted(requests.sent[asked(entry)]):
            answer = requests.answered_at.get(id_)
            if answer is not None and answer.time + MOMENT < (entry.ended or 0):
                return broken(
                    f"Client {entry.client} reported the outcome of {change_of(entry.operation)} as "
                    "unknown, although the server's reply had already arrived. The code that wraps "
                    "the client must pass every reply on to the client.",
                    answer.id,
                    entry.ret,
                    expected="Ok (success) or Fail (failure)",
                    got="Info (outcome unknown)",
                )
    return kept()


def _none_turned_away(run: Run) -> Verdict:
    """Check that a client rejects an operation without sending it only if its window is full.

    The window starts at the oldest pending operation.
    """
    requests = Requests(run)
    window = run.scenario.shape.get("window", 8)
    started: dict[str, list[int]] = defaultdict(list)
    for event in run.trace.of(Kind.START):
        started[event.node].append(event.id)
    admitted: dict[tuple[str, int], list[Entry]] = defaultdict(list)
    for entry in run.history.of_type(Add):
        life = entry.client, sum(start < entry.call for start in started[entry.client])
        if not entry.is_failed or requests.sent[asked(entry)]:
            admitted[life].append(entry)
            continue
        # The client may treat an operation that ends at this exact time as either pending or finished.
        is_open = [e.ended is None or e.ended >= entry.began for e in admitted[life]]
        under_way = len(is_open) - is_open.index(True) if any(is_open) else 0
        if under_way < window:
            return broken(
                f"Client {entry.client} rejected {change_of(entry.operation)} without sending it. A "
                f"client may do that only if it has already started {window} calls, counting from its "
                f"oldest unfinished call. It had started only {under_way}.",
                entry.call,
                entry.ret,
                expected="a call to the server",
                got="Fail, without any call",
            )
    return kept()
