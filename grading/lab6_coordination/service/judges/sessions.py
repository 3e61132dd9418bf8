"""Judges for sessions: their connections, their expiration, and the deletion of their ephemeral znodes."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise, zip_longest

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS, SECOND, SessionMessage
from distlab.grade.lab import Judge, Run
from distlab.grade.unit_tests import MOMENT
from distlab.grade.uptime import after, end_of
from distlab.trace import Event, Kind
from grading.lab6_coordination.service.cluster import SERVER, server_config
from grading.lab6_coordination.service.facts import Facts, facts, ms
from grading.lab6_coordination.service.facts.connections import Stay
from grading.lab6_coordination.service.facts.log import Step, why_stale
from grading.lab6_coordination.service.fakes.caller import Move
from grading.lab6_coordination.service.judges.answers import differences, first, open_until
from grading.lab6_coordination.tree.facts import owned_in
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.client import CONNECTED, SUSPENDED, Became
from labs.lab6_coordination.replica import Attach, Close, Expire, Lead, Write
from labs.lab6_coordination.service import Touch

EXPIRED_IN = 350 * MS
"""The time allowed from the end of a session's timeout until its ``Expire`` is in the log, in microseconds.

A correct server needs at most 310 ms: two ticks for a ``Touch``, two ticks at the leader, 20 ms of tolerance,
three messages of 10 ms each, and one resent proposal.
"""
CONNECTED_IN = 1 * SECOND
"""The time in which a client must connect once the system is stable. It allows for one failed attempt."""


# -- stale log entries must not change the tree -------------------------------------------------------


def trees_agree(*ignored: type) -> Judge:
    """Return a judge that reports the first difference from the log if a stale entry of these types explains it.

    If no types are given, the judge reports the difference only if no stale entry explains it. One bug therefore
    fails only one promise.
    """

    def judge(run: Run) -> Verdict:
        for difference in differences(run)[:1]:
            steps = facts(run).log[1 : difference.zxid + 1]
            causes = [s for s in steps if not s.has_effect and difference.path in _paths_of(s)]
            if not causes and not ignored:
                return difference.verdict
            if causes and isinstance(causes[-1].change, ignored):
                found = difference.verdict
                why = (
                    f"{found.reason} Log entry {causes[-1].zxid} must have no effect, because "
                    f"{why_stale(causes[-1])}."
                )
                return broken(
                    why, causes[-1].commit, *found.events, expected=found.expected, got=found.got
                )
        return kept()

    return judge


def _paths_of(step: Step) -> set[str]:
    """Return the paths that would change if a server wrongly applied this stale entry."""
    paths = [] if isinstance(step.change, Attach) else owned_in(step.nodes, step.session)
    if isinstance(step.change, Write):
        operation = step.change.operation
        paths = [] if isinstance(operation, p.Sync) else [operation.path]
        if isinstance(operation, p.Create) and operation.sequential:
            paths += (f"{operation.path}{n:0{p.DIGITS}}" for n in range(step.zxid))
    return {*paths, *(p.split(path)[0] for path in paths)}


# -- one connection at a time -------------------------------------------------------------------------


def one_connection(run: Run) -> Verdict:
    """Check that a server accepts only connections that the log records, and stops serving them when they end."""
    return first(_wrong_connections(facts(run)))


def _wrong_connections(known: Facts) -> Iterator[Verdict]:
    for stay in known.stays:
        welcomes = (
            f"Server {stay.server} accepted connection {stay.number} of session {stay.session}"
        )
        if stay.began is None or stay.began.server != stay.server:
            why = (
                f"{welcomes}, but the replicated log does not record that connection for this server. "
                "Before it accepts a connection, a server must commit a log entry (of type Attach) "
                "that assigns the client's session to that connection."
            )
            yield broken(why, stay.welcome.id)
        elif (zxid := known.fetched_before(stay.welcome)[0]) < stay.began.zxid:
            why = (
                f"{welcomes} before catching up with the replicated log, so the client could read stale "
                "data. It must first apply the log up to the entry that records this connection."
            )
            yield broken(
                why,
                stay.welcome.id,
                expected=f"the log applied up to position {stay.began.zxid}",
                got=f"the log applied up to position {zxid}",
            )
        if stay.ended is None or (applied := known.applied(stay.life, stay.ended.zxid)) is None:
            continue
        has_moved = isinstance(stay.ended.change, Attach)
        ending = "moved the session to a newer connection" if has_moved else "ended the session"
        for event in stay.of(p.Reply, p.Event, p.Pong):
            if event.time > after(known.run, stay.server, applied.time, MOMENT):
                why = (
                    f"Server {stay.server} kept sending messages to client {stay.client} on a connection "
                    f"that had ended. The server had already applied log entry {stay.ended.zxid}, which "
                    f"{ending}."
                )
                yield broken(why, applied.id, event.id)


# -- expiry -------------------------------------------------------------------------------------------


def not_too_early(run: Run) -> Verdict:
    """Check that only the leader expires a session, after a full timeout, and that followers report pings to it."""
    known = facts(run)
    return first(
        verdict for look in (_early_ends, _early_expiries, _unreported) for verdict in look(known)
    )


def _timeout_of(known: Facts, session: int) -> int:
    change = known.log[session].change
    assert isinstance(change, Attach)
    return change.timeout


def _early_ends(known: Facts) -> Iterator[Verdict]:
    for event in known.run.trace.sent(p.Ended):
        if event.what.session in known.log[known.committed_before(event.id)].sessions:
            why = (
                f"Server {event.node} told client {event.peer} that session {event.what.session} had "
                "ended, but the session is still alive according to the replicated log."
            )
            yield broken(why, event.id)
    goodbyes = {(stay.session, stay.number) for stay in known.stays if stay.of(p.Goodbye)}
    for change, event in known.proposals:
        if isinstance(change, Close) and (change.session, change.connection) not in goodbyes:
            yield broken(
                f"Server {event.node} proposed a log entry that closes session {change.session}, but the "
                f"client had not asked for that on connection {change.connection}. Only a client's "
                "Goodbye message may close its session.",
                event.id,
            )


def _early_expiries(known: Facts) -> Iterator[Verdict]:
    for change, event in known.proposals:
        if not isinstance(change, Expire):
            continue
        step, life = known.log[known.fetched_before(event)[0]], (event.node, event.incarnation)
        expires = f"Server {event.node} proposed to expire session {change.session}"
        if change.session not in step.sessions or change.epoch < step.epoch:
            continue  # the proposal is already stale
        if (step.leader, step.epoch) != (event.node, change.epoch):
            why = (
                f"{expires}, but it is not the leader of the epoch (period of leadership) that its "
                "proposal names. Only the current leader may expire a session."
            )
            yield broken(
                why,
                event.id,
                expected=f"a proposal from the leader, {step.leader}, for epoch {step.epoch}",
                got=f"a proposal from {event.node} for epoch {change.epoch}",
            )
            continue
        timeout = _timeout_of(known, change.session)
        for what, sign, grace in _signs_of_life(known, life, step, change.session):
            if (
                sign.id < event.id
                and after(known.run, event.node, sign.time, grace)
                <= event.time
                < sign.time + timeout
            ):
                why = (
                    f"{expires} only {ms(event.time - sign.time)} after {what}. It must wait for the full "
                    f"session timeout of {ms(timeout)} from that moment."
                )
                yield broken(
                    why,
                    known.log[change.session].commit,
                    sign.id,
                    event.id,
                    expected=f"a proposal at {ms(sign.time + timeout)} or later",
                    got=f"a proposal at {ms(event.time)}",
                )


def _signs_of_life(
    known: Facts, life: tuple[str, int], now: Step, session: int
) -> Iterator[tuple[str, Event, int]]:
    """Yield a description, the event and a tolerance for each event that restarts the session's timeout.

    During the tolerance, the leader may still send an ``Expire`` that it decided on before the event.
    """
    for step in known.log[now.epoch : now.zxid + 1]:
        if (applied := known.applied(life, step.zxid)) is None:
            continue
        if isinstance(step.change, Lead):
            yield "becoming the leader", applied, 0
        elif isinstance(step.change, Attach) and step.has_effect and step.session == session:
            yield "the client connected", applied, MOMENT if step.change.session else 0
    for event in known.run.trace.delivered(Touch):
        if (event.node, event.incarnation) == life and session in event.what.sessions:
            yield f"server {event.peer} reported that the client was alive", event, MOMENT
    for stay in known.stays:
        if (stay.life, stay.session) == (life, session):
            yield from (
                ("receiving a ping from the session's client", ping, MOMENT)
                for ping, _ in _answered_pings(stay)
            )


def _answered_pings(stay: Stay) -> Iterator[tuple[Event, Event]]:
    for ping, pong in pairwise(stay.of(p.Ping, p.Pong)):
        if isinstance(ping.what, p.Ping) and isinstance(pong.what, p.Pong):
            yield ping, pong


def _unreported(known: Facts) -> Iterator[Verdict]:
    touches, tick = known.run.trace.sent(Touch), server_config(known.run.scenario).tick
    for stay in known.stays:
        for ping, pong in _answered_pings(stay):
            due = after(known.run, stay.server, ping.time, 2 * tick)
            step = known.log[known.fetched_before(ping)[0]]
            later = [s for s in known.log[step.zxid :] if s.time <= due]
            if (
                step.leader in ("", stay.server)  # the log may have appointed no leader yet
                or later[-1].epoch != step.epoch
                or due >= open_until(known, stay)
            ):
                continue
            if not any(
                (touch.node, touch.peer) == (stay.server, step.leader)
                and ping.id < touch.id
                and touch.time <= due
                and stay.session in touch.what.sessions
                for touch in touches
            ):
                why = (
                    f"Server {stay.server} answered a ping from client {stay.client}, but did not tell "
                    f"the leader, {step.leader}, within {ms(2 * tick)} (twice config.tick) that the "
                    "client is alive. Without that report (a Touch message), the leader may expire a "
                    "live session."
                )
                yield broken(
                    why,
                    ping.id,
                    pong.id,
                    expected=f"a report to the leader by {ms(due)}",
                    got="no report by then",
                )


def ends_in_time(run: Run) -> Verdict:
    """Check that a session ends soon after its timeout or its ``Goodbye``, and that its client is notified."""
    known = facts(run)
    return first(verdict for look in (_late_expiries, _late_words) for verdict in look(known))


def _late_expiries(known: Facts) -> Iterator[Verdict]:
    received = [
        e
        for e in known.run.trace.delivered(SessionMessage)
        if isinstance(e.what, p.Ping | p.Request)
    ]
    for session in [s.zxid for s in known.log if s.zxid in s.sessions]:
        steps = [step for step in known.log[session:] if session in step.sessions]
        later = known.log[steps[-1].zxid + 1 :]
        end = later[0].time if later else known.run.time
        signs = [
            *(s.time for s in steps if s.has_effect and isinstance(s.change, Lead)),
            *(s.time for s in steps if isinstance(s.change, Attach) and s.session == session),
            *(event.time for event in received if event.what.session == session),
        ]
        timeout = _timeout_of(known, session)
        for since, until in pairwise([*sorted(time for time in signs if time <= end), end]):
            if until > (due := max(since, known.stable_from) + timeout + EXPIRED_IN):
                why = (
                    f"Session {session} did not expire in time. It has been inactive since "
                    f"{ms(since)}, and its timeout is {ms(timeout)}. Once the system is free of faults, "
                    f"an inactive session must expire within its timeout plus {ms(EXPIRED_IN)}."
                )
                yield never(
                    why,
                    known.log[session].commit,
                    expected=f"a session that expires by {ms(due)}",
                    got=f"a session that is still alive at {ms(until)}",
                )


def _late_words(known: Facts) -> Iterator[Verdict]:
    closes = {change: event.time for change, event in reversed(known.proposals)}
    for stay in known.stays:
        end = open_until(known, stay)
        for goodbye in stay.of(p.Goodbye)[:1]:
            due = after(known.run, stay.server, goodbye.time, MOMENT)
            if closes.get(Close(stay.session, stay.number), end) > due < end:
                yield broken(
                    f"Client {stay.client} asked to close its session, but server {stay.server} did not "
                    "immediately propose the log entry (Close) that does so.",
                    goodbye.id,
                    expected=f"a proposal by {ms(due)}",
                    got="no proposal by then",
                )
        if stay.ended is None or isinstance(stay.ended.change, Attach):
            continue
        if (applied := known.applied(stay.life, stay.ended.zxid)) is not None:
            due = after(known.run, stay.server, applied.time, MOMENT)
            is_linked = due < min(end_of(known.run, stay.life), stay.broke or known.run.time)
            if is_linked and not any(event.time <= due for event in stay.of(p.Ended)):
                why = (
                    f"Server {stay.server} ended session {stay.session}, but did not notify the session's "
                    f"client, {stay.client}, immediately."
                )
                yield never(
                    why,
                    applied.id,
                    expected=f"a notification (an Ended message) by {ms(due)}",
                    got="no notification by then",
                )


# -- availability -------------------------------------------------------------------------------------


def served(run: Run) -> Verdict:
    """Check that a server answers pings exactly when it has a quorum, and that clients of a stable system connect."""
    known = facts(run)
    return first(verdict for look in (_wrong_pongs, _unserved) for verdict in look(known))


def _wrong_pongs(known: Facts) -> Iterator[Verdict]:
    for stay in known.stays:
        for ping, then in zip_longest(stay.of(p.Ping), stay.of(p.Ping)[1:]):
            pongs = (e for e in stay.of(p.Pong) if ping.id < e.id and not (then and then.id < e.id))
            pong, word = next(pongs, None), known.fetched_before(ping)[1]
            assert word is not None
            silence, due = ping.time - word.time, after(known.run, stay.server, ping.time, MOMENT)
            if (
                pong
                and silence > SERVER.patience + MOMENT
                and known.fetched_before(pong)[1] is word
            ):
                why = (
                    f"Server {stay.server} replied to a ping from client {stay.client}, although the "
                    f"server had been cut off from the quorum for {ms(silence)}. It must stay silent, so "
                    "that its clients move to another server."
                )
                yield broken(why, word.id, pong.id)
            is_owed = due < word.time + SERVER.patience and due < open_until(known, stay)
            if is_owed and not any(ping.id < e.id and e.time <= due for e in stay.of(p.Pong)):
                why = (
                    f"Server {stay.server} was in contact with a quorum, but did not reply to a ping from "
                    f"client {stay.client} immediately. Without replies, the client drops a working "
                    "connection."
                )
                yield broken(why, ping.id, expected=f"a reply by {ms(due)}", got="no reply by then")


def _unserved(known: Facts) -> Iterator[Verdict]:
    run = known.run
    leads = [step.time for step in known.log[2:] if isinstance(step.change, Lead)]
    moves = {(entry.client, entry.began) for entry in run.history.of_type(Move)}
    changes: dict[tuple[str, int], list[Event]] = {}
    for event in run.trace.of(Kind.START, Kind.CALL):
        if event.what == "client" or (
            event.kind == Kind.CALL and isinstance(event.what[1], Became)
        ):
            changes.setdefault((event.node, event.incarnation), []).append(event)
    for life, events in changes.items():
        for event, until in zip(
            events, [*(e.time for e in events[1:]), end_of(known.run, life)], strict=True
        ):
            status = event.what[1].status if event.kind == Kind.CALL else ""
            stable = max((known.stable_from, *(time for time in leads if time <= until)))
            if status != CONNECTED and until > (due := max(event.time, stable) + CONNECTED_IN):
                why = (
                    f"No server accepted a connection from client {event.node} within a second, although "
                    "the system was free of faults. The client has had no connection since "
                    f"{ms(event.time)}."
                )
                yield never(
                    why,
                    event.id,
                    expected=f"an accepted connection by {ms(due)}",
                    got="no connection by then",
                )
            is_stable = not stable or event.time > stable + CONNECTED_IN
            if status == SUSPENDED and is_stable and (event.node, event.time) not in moves:
                yield never(
                    f"Client {event.node} lost its connection while the system was free of faults. A "
                    "server must answer each of a client's pings, or the client disconnects.",
                    event.id,
                )
