"""Judges for long polling (LOG-L1): fetches that wait for records, and produce requests that wait for a commit."""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator

from distlab.check import Verdict, broken, kept
from distlab.core import MS
from distlab.grade.lab import Run, all_of
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind
from grading.lab2_log.replication.facts import Answer, Facts, Life, facts, min_insync
from grading.lab2_log.storage.fakes import codec
from labs.lab2_log.brokers import ALL, NONE, Fetch, Produce

PROMPT = 150 * MS
"""The time within which a broker must reply to a waiting request once the request can be completed.

The judges add ``MOMENT``, for which slow syncs of log maintenance may hold a reply that was sent in time.
"""
STEADY = PROMPT
"""How long a batch must stay ready to be committed before a leader that checks periodically has to notice."""


def _asked(
    run: Run, found: Facts, kind: type[Fetch | Produce]
) -> Iterator[tuple[Event, int, Answer | None]]:
    """Yield (first delivery, time of the last delivery before the reply, first reply) for each request of type
    ``kind``.

    If a request is duplicated, the broker may measure its timeout from any of the copies.
    """
    replies: dict[tuple[Life, str, int], Answer] = {}
    for given in found.answers:
        if isinstance(given.question, kind):
            replies.setdefault((given.life, given.event.peer, given.question.id), given)
    copies: dict[tuple[Life, str, int], list[Event]] = defaultdict(list)
    for event in run.trace.delivered(kind):
        if event.node.startswith("b"):
            copies[(event.node, event.incarnation), event.peer, event.what.id].append(event)
    for key, came in copies.items():
        reply = replies.get(key)
        times = [event.time for event in came if reply is None or event.id <= reply.at]
        yield came[0], times[-1], reply


def long_poll(run: Run) -> Verdict:
    """Check LOG-L1 for consumers: a fetch must wait until records are available or ``max_wait`` expires, and no
    longer.
    """
    found = facts(run)
    acks = [(done, end) for done, end in found.acknowledged(ALL)]
    for event, last, reply in _asked(run, found, Fetch):
        request = event.what
        if request.replica:
            continue
        life = (event.node, event.incarnation)
        due = last + request.max_wait
        ended = reply.event.time if reply else run.time
        if reply is not None:
            answer = reply.answer
            waited = reply.event.time - event.time
            is_short = len(answer.records) < request.min_bytes
            if answer.error == NONE and is_short and waited < request.max_wait:
                return broken(
                    f"Broker {event.node} replied to a consumer's fetch too early, after {waited // MS} "
                    f"ms. The consumer had asked it to wait until it has {request.min_bytes} or more "
                    f"bytes (min_bytes), or until {request.max_wait // MS} ms (max_wait) have passed.",
                    event.id,
                    reply.event.id,
                    expected=(
                        f"a reply with {request.min_bytes} or more bytes, or a reply after "
                        f"{request.max_wait // MS} ms"
                    ),
                    got=f"a reply with {len(answer.records)} bytes after {waited // MS} ms",
                )
        if _was_disturbed(found, event.node, event.time, ended):
            continue
        if ended > due + PROMPT + MOMENT:
            return broken(
                f"Broker {event.node} left a consumer's fetch without a reply for "
                f"{(ended - event.time) // MS} ms. The consumer had asked it to wait at most "
                f"{request.max_wait // MS} ms (max_wait) for new records.",
                event.id,
                *([reply.event.id] if reply else []),
                expected=f"a reply within {request.max_wait // MS} ms, plus a tolerance of {PROMPT // MS} ms",
                got=f"a reply after {(ended - event.time) // MS} ms" if reply else "no reply",
            )
        for done, end in acks:
            since = max(done.event.time, event.time)
            is_for_it = done.life == life and end > request.offset and request.min_bytes <= 1
            if is_for_it and since + PROMPT + MOMENT < ended and done.event.time < due:
                return broken(
                    f"Broker {event.node} kept a consumer's fetch at offset {request.offset} waiting for "
                    f"{(ended - since) // MS} ms, although the record at that offset was already "
                    "committed.",
                    event.id,
                    done.event.id,
                    *([reply.event.id] if reply else []),
                    expected=f"a reply within {PROMPT // MS} ms",
                    got=f"a reply after {(ended - since) // MS} ms" if reply else "no reply",
                )
    return kept()


def producers_wait(run: Run) -> Verdict:
    """Check LOG-L1 for producers: the leader must reply promptly once the batch is committed or the timeout expires."""
    found = facts(run)
    for event, last, reply in _asked(run, found, Produce):
        request = event.what
        if request.acks != ALL:
            continue
        life = (event.node, event.incarnation)
        ended = reply.event.time if reply else run.time
        if _was_disturbed(found, event.node, event.time, ended):
            continue
        if ended > last + request.timeout + PROMPT + MOMENT:
            return broken(
                f"Broker {event.node} left a producer's request without a reply for "
                f"{(ended - event.time) // MS} ms. It must reply, with an error if necessary, when the "
                f"request's timeout of {request.timeout // MS} ms expires.",
                event.id,
                *([reply.event.id] if reply else []),
                expected=f"a reply within {request.timeout // MS} ms, plus a tolerance of {PROMPT // MS} ms",
                got=f"a reply after {(ended - event.time) // MS} ms" if reply else "no reply",
            )
        if reply is None or reply.answer.base_offset < 0:
            continue
        end = reply.answer.base_offset + codec.opened(request.records).last_delta + 1
        since = _could_be_committed(run, found, life, event.id, end)
        if since is not None and ended > since + PROMPT + MOMENT:
            return broken(
                f"Leader {event.node} replied to a producer {(ended - since) // MS} ms after all in-sync "
                f"replicas had the producer's batch (offset {reply.answer.base_offset}). It must reply as "
                "soon as they all have the batch.",
                event.id,
                reply.event.id,
                expected=f"a reply within {PROMPT // MS} ms",
                got=f"a reply after {(ended - since) // MS} ms",
            )
    return kept()


def _could_be_committed(run: Run, found: Facts, life: Life, since: int, end: int) -> int | None:
    """Return the time at which the leader could first commit the records below ``end``, or None if it never could.

    The condition must hold for at least ``STEADY``, because the leader may propose another ISR member before it
    evaluates the condition.
    """

    def is_ready(at: int) -> bool:
        state = found.known(life, at)
        if state is None or state.leader != life[0] or len(state.isr) < min_insync(run):
            return False
        return not found.lacking(life, state, end, at)

    events = run.trace.events
    changes = [e.id for e in found.news[life]] + [at + 1 for at, _ in found.proposals[life]]
    """The IDs of the events after which the ISR or its members' progress may have changed."""
    for event in found.news[life]:
        if event.id > since and is_ready(event.id):
            last = events[bisect_right(events, event.time + STEADY, key=lambda e: e.time) - 1].id
            if all(is_ready(at) for at in changes if event.id < at <= last):
                return event.time
    return None


nobody_waits_too_long = all_of(long_poll, producers_wait)
"""The judge of LOG-L1, which checks the requests of both consumers and producers."""


def _was_disturbed(found: Facts, node: str, start: int, end: int) -> bool:
    """Return whether the node crashed, restarted or was affected by a fault, such as a pause, between ``start`` and
    ``end``.
    """
    for event in found.disturbances:
        if event.kind == Kind.FAULT:
            if getattr(event.what, "node", None) == node:
                length = getattr(event.what, "duration", 0) or 0
                if event.time <= end and event.time + length >= start:
                    return True
        elif event.node == node and start <= event.time <= end:
            return True
    return False


def somebody_waited(run: Run) -> bool:
    """Return whether a consumer's fetch waited at the leader and then returned records."""
    return any(
        not served.question.replica
        and served.answer.records
        and served.event.time > served.asked.time + 5 * MS
        for served in facts(run).served()
    )
