"""The judges of part 8C."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.check import Verdict, broken, never
from distlab.core import Address
from distlab.grade.facts import for_each, ids, ms
from distlab.grade.lab import Run, Situation
from grading.lab8_tail.queues.facts import LeafFacts, QueryFacts, Start, leaves
from grading.lab8_tail.workload.fakes import result_of
from grading.lab8_tail.workload.judges import IMMEDIATELY, is_overdue
from labs.lab8_tail.protocol import Cancel, LeafConfig

_MUST_FINISH = " A query that has started must finish even if its twin has started too."


@for_each(leaves)
def schedules_fairly(run: Run, leaf: LeafFacts) -> Iterator[Verdict]:
    for start in leaf.starts:
        if start.running is not None:
            reason = f"{start.event.node} started a slice while its device was running another one."
            yield broken(reason, start.running.id, start.event.id)
    for since, query, until in leaf.idle:
        # A query that never runs is a violation of another promise.
        if until is not None and query.runs_after(since) and is_overdue(run, since, until):
            reason = (
                f"{since.node} left its device idle for {ms(until.time - since.time)} while "
                f"{query.name} was waiting."
            )
            yield never(reason, *ids(*{query.arrival, since, until}))
    yield from _shares(leaf)


def _passed_over(start: Start) -> QueryFacts | None:
    """Return a query of the other priority that was waiting when the slice started, and that ran later."""
    is_batch = start.event.what.query.batch
    others = (query for query in start.waiting if query.query.batch != is_batch)
    return next((query for query in others if query.runs_after(start.event)), None)


def _shares(leaf: LeafFacts) -> Iterator[Verdict]:
    every, starved = leaf.config.batch_every, list[Start]()
    last_overtaking: int | None = None
    for number, start in enumerate(leaf.starts):
        node, waiting = start.event.node, _passed_over(start)
        is_batch = start.event.what.query.batch
        starved = [*starved, start] if waiting is not None and not is_batch else []
        if waiting is None:
            continue
        if len(starved) >= every:
            reason = (
                f"{node} ran {every} interactive slices in a row while batch {waiting.name} was "
                f"waiting, although batch work is guaranteed one slice in {every}."
            )
            yield broken(reason, *ids(waiting.arrival, *(one.event for one in starved)))
        if is_batch and last_overtaking is not None and number - last_overtaking < every:
            reason = (
                f"{node} let batch work overtake waiting interactive work twice within {every} slices. "
                f"The second time, {waiting.name} was waiting."
            )
            shown = (one.event for one in leaf.starts[last_overtaking : number + 1])
            yield broken(reason, *ids(waiting.arrival, *shown))
        last_overtaking = number if is_batch else last_overtaking


@for_each(leaves)
def obeys_cancellations(run: Run, leaf: LeafFacts) -> Iterator[Verdict]:
    for query in leaf.queries.values():
        if query.arrival is None or not query.starts:
            continue
        node, stop, first = query.arrival.node, query.stop, query.starts[0]
        config = run.cluster.members[Address(node)].config
        assert isinstance(config, LeafConfig)
        since = query.arrival.time - config.max_reordering
        if stop is not None and stop.time >= since and query.runs_after(stop):
            why = (
                "the root had canceled it"
                if isinstance(stop.what, Cancel)
                else f"its twin on {stop.peer} had started"
            )
            order = " The cancellation arrived before the query." * (stop.id < query.arrival.id)
            started = next(start for start in query.starts if start.id > stop.id)
            reason = f"{node} started a slice of {query.name} although {why}.{order}"
            yield broken(reason, *ids(query.arrival, stop, started))
        notice = next((n for n in query.notices if n.peer == query.query.twin), None)
        if query.query.twin is not None and is_overdue(run, first, notice):
            reason = f"{node} started {query.name}, but did not immediately send TwinStarted to {query.query.twin}."
            yield never(reason, *ids(query.arrival, first, notice))


@for_each(leaves)
def finishes_queries(run: Run, leaf: LeafFacts) -> Iterator[Verdict]:
    for query in leaf.queries.values():
        for notice in query.notices:
            if not query.starts or query.starts[0].time > notice.time + IMMEDIATELY:
                reason = (
                    f"{notice.node} sent TwinStarted for query {notice.what.search!r} without starting "
                    "it. If both twins do this, neither runs the query."
                )
                if is_overdue(run, notice, next(iter(query.starts), None)):
                    yield broken(reason, *ids(query.arrival, notice))
        for expected, start in enumerate(query.starts):
            name = f"query {start.what.query.search!r}"
            if query.arrival is None or expected >= query.query.slices:
                yield broken(f"{start.node} started a slice that {name} does not have.", start.id)
            if start.what.index != expected:
                reason = f"{start.node} did not run the slices of {name} once each, in order."
                shown = ids(*query.starts[: expected + 1])
                yield broken(
                    reason, *shown, expected=f"slice {expected}", got=f"slice {start.what.index}"
                )
    for since, query, until in leaf.idle:
        if not query.runs_after(since) and is_overdue(run, since, until):
            state = (
                f"stopped after {len(query.starts)} of the {query.query.slices} slices of"
                if query.starts
                else "never started"
            )
            reason = f"{since.node} {state} {query.name}, although no cancellation applied to it."
            reason += _MUST_FINISH * (query.late_notice is not None)
            yield never(
                reason, *ids(*{query.arrival, *query.starts[-1:], query.late_notice, since})
            )
    yield from _replies(run, leaf)


def _replies(run: Run, leaf: LeafFacts) -> Iterator[Verdict]:
    unmatched = list(leaf.replies)
    finished = [q for q in leaf.queries.values() if q.arrival and len(q.ends) >= q.query.slices]
    for query in sorted(finished, key=lambda query: query.ends[-1], reverse=True):
        end, asked = query.ends[-1], query.query
        same = (
            r for r in unmatched if (r.what.search, r.what.shard) == (asked.search, asked.shard)
        )
        reply = next((reply for reply in same if reply.id > end.id), None)
        if query.stop is None and is_overdue(run, end, reply):
            reason = f"{end.node} did not reply immediately when the last slice of {query.name} finished."
            reason += _MUST_FINISH * (query.late_notice is not None)
            yield never(reason, *ids(query.arrival, query.late_notice, end, reply))
        if reply is not None:
            unmatched.remove(reply)
            expected, got = (
                (result_of(asked.text, asked.shard), "root"),
                (reply.what.result, reply.peer),
            )
            if got != expected:
                reason = f"The reply to {query.name} does not carry the last slice's result to the query's sender."
                yield broken(reason, end.id, reply.id, expected=expected, got=got)
    for reply in unmatched:
        reason = f"{reply.node} replied to query {reply.what.search!r} twice, or before its last slice had finished."
        yield broken(reason, reply.cause, reply.id)


def _overtaken(run: Run) -> bool:
    queries = (query for leaf in leaves(run) for query in leaf.queries.values())
    return any(q.arrival and q.stop and q.stop.id < q.arrival.id for q in queries)


CONTENDED = Situation(
    "interactive and batch work waited at the same time",
    lambda run: any(_passed_over(start) for leaf in leaves(run) for start in leaf.starts),
)
OVERTAKEN = Situation("a cancellation overtook its query", _overtaken)
BOTH_STARTED = Situation(
    "both copies of a tied request started",
    lambda run: any(q.late_notice for leaf in leaves(run) for q in leaf.queries.values()),
)
