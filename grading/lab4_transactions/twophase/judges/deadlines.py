"""Judges of the time limits of one node. They use only what that node sent and received, so they apply in any run."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from distlab.check import Verdict, broken
from distlab.core import MS
from distlab.faults import FailSync, FillDisk, Pause, SlowDisk, SlowNode
from distlab.grade.facts import for_each, once_per_run
from distlab.grade.lab import Run
from distlab.grade.uptime import end_of
from distlab.trace import Event, Kind
from grading.lab4_transactions.shared.conditions import NEVER
from grading.lab4_transactions.twophase.cluster import CLEAN_IN
from grading.lab4_transactions.twophase.judges.expected import named
from labs.lab4_transactions import twophase as m

ABORTED_IN = 700 * MS
"""The time limit for aborting a transaction whose participant is down."""
SENT_IN = 350 * MS
"""The time limit for resending a request or announcing an abort."""
VOTED_IN = 200 * MS
"""The time limit for repeating a yes vote."""


@once_per_run
def _delays(run: Run) -> dict[str, list[tuple[int, int, bool]]]:
    """Return the start and end of each node's syncs and slow periods, and whether it is a sync."""
    delays: dict[str, list[tuple[int, int, bool]]] = defaultdict(list)
    ends = {event.cause: event.time for event in run.trace.of(Kind.SYNCED)}
    for e in run.trace.of(Kind.SYNC, Kind.FAULT):
        if e.kind == Kind.SYNC:
            end = ends.get(e.id) or end_of(run, (e.node, e.incarnation))
            delays[e.node].append((e.time, end, True))
        elif isinstance(e.what, Pause | SlowNode | SlowDisk):
            # A slow handler that has begun outlasts the fault.
            end = e.time + e.what.duration + getattr(e.what, "cost", 0)
            delays[e.node].append((e.time, end, False))
        elif isinstance(e.what, FillDisk | FailSync):
            delays[e.node].append((e.time, NEVER, False))
    return delays


def deadline(run: Run, event: Event, duration: int, since: int = 0) -> int:
    """Return when ``duration`` has passed at the event's node, counted from the event or from a later ``since``.

    Syncs do not count, because they hold messages back. Return ``NEVER`` if the node is slowed or ends before then.
    """
    since = max(since, event.time)
    due = since + duration
    for start, end, is_sync in _delays(run)[event.node]:
        if start <= due and since <= end:
            if not is_sync:
                return NEVER
            due += end - max(start, since)
    return due if due < end_of(run, (event.node, event.incarnation)) else NEVER


class Exchange:
    """The messages of one transaction that one node sent and received."""

    def __init__(self) -> None:
        self.sent: list[Event] = []
        self.received: list[Event] = []


@once_per_run
def _exchanges(run: Run) -> list[Exchange]:
    found: dict[tuple[str, m.Txn], Exchange] = defaultdict(Exchange)
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        if isinstance(txn := getattr(event.what, "txn", None), m.Txn):
            one = found[event.node, txn]
            (one.sent if event.kind == Kind.SEND else one.received).append(event)
    return list(found.values())


@once_per_run
def _has_own_messages(run: Run) -> bool:
    """Return whether the program defines a message, which may carry a batch of acknowledgements."""
    return any(type(e.what).__module__ != m.__name__ for e in run.trace.of(Kind.SEND))


def _of(events: list[Event], *kinds: type, peer: str = "", after: int = 0) -> list[Event]:
    return [e for e in events if type(e.what) in kinds and e.id > after and peer in ("", e.peer)]


def _with_repeats(events: list[Event]) -> list[tuple[Event, list[Event]]]:
    """Pair each event with the next one of its type and peer, if there is one."""
    following: dict[tuple[type, str], list[Event]] = {}
    pairs = []
    for event in reversed(events):
        key = type(event.what), event.peer
        pairs.append((event, following.get(key, [])))
        following[key] = [event]
    return pairs[::-1]


def _owes(run: Run, event: Event, limit: int, ends: list[Event], duty: str) -> Iterator[Verdict]:
    """Yield a violation unless one of ``ends`` occurs before ``limit`` has passed since the event."""
    first = min((end.time for end in ends), default=NEVER)
    if first > event.time + limit and first > deadline(run, event, limit):
        verb = "sent" if event.kind == Kind.SEND else "received"
        yield broken(
            f"After {named(event.node)} {verb} {type(event.what).__name__} for transaction "
            f"{event.what.txn}, it kept running for {limit // MS} ms, but did not {duty}.",
            event.id,
        )


@for_each(_exchanges)
def coordinator_acts(run: Run, one: Exchange) -> Iterator[Verdict]:
    """TX2-L1: Check that a coordinator decides in time, resends unanswered requests, and announces an abort."""
    sent, got = one.sent, one.received
    refusals = _of(got, m.Refused) + [e for e in _of(got, m.Vote) if e.what.vote == "no"]
    # After a refusal, the coordinator may have no node to notify until the client's next retry.
    decided, works = _of(sent, m.Decision, m.Outcome) + refusals, _of(sent, m.Work)
    for work in works[:1]:  # a silent participant may be down, whatever it has sent before
        yield from _owes(run, work, ABORTED_IN, decided, "commit or abort the transaction")
    for e, again in _with_repeats(_of(sent, m.Work, m.Prepare, m.Decision)):
        duty = f"resend it to {e.peer}"
        if not isinstance(e.what, m.Decision):
            replies = (m.Worked,) if isinstance(e.what, m.Work) else (m.Vote, m.Inquiry)
            ends = again + decided + _of(got, *replies, peer=e.peer)
            yield from _owes(run, e, SENT_IN, ends, f"{duty}, which had not replied")
        elif e.what.commit and not _has_own_messages(run):
            votes = [vote for vote in _of(got, m.Vote, peer=e.peer) if vote.what.vote == "read"]
            ends = again + votes + _of(got, m.Ack, peer=e.peer)
            yield from _owes(run, e, CLEAN_IN, ends, f"{duty}, which had not sent Ack")
    for abort in [e for e in _of(sent, m.Outcome) if not e.what.committed][:1]:
        left = refusals + [e for e in _of(got, m.Vote) if e.what.vote == "read"]
        asked = {e.peer for e in works if e.incarnation == abort.incarnation and e.id < abort.id}
        for peer in sorted(asked):
            ends = [e for e in _of(sent, m.Decision) + left if e.peer == peer]
            yield from _owes(run, abort, SENT_IN, ends, f"send its Decision to {peer}")


@for_each(_exchanges)
def votes_again(run: Run, one: Exchange) -> Iterator[Verdict]:
    """TX2-L1: Check that a participant that is in doubt replies to each Prepare, because a vote may be lost."""
    for yes in [e for e in _of(one.sent, m.Vote) if e.what.vote == "yes"][:1]:
        for prepare in _of(one.received, m.Prepare, after=yes.id):
            ends = _of(one.sent, m.Vote, after=prepare.id) + _of(one.received, m.Decision)
            yield from _owes(run, prepare, VOTED_IN, ends, "repeat its yes vote")


@for_each(_exchanges)
def keeps_asking(run: Run, one: Exchange) -> Iterator[Verdict]:
    """TX2-L1: Check that a participant that is in doubt resends Inquiry until the decision arrives."""
    for yes in [e for e in _of(one.sent, m.Vote) if e.what.vote == "yes"][:1]:
        inquiries, decisions = _of(one.sent, m.Inquiry, after=yes.id), _of(one.received, m.Decision)
        for number, event in enumerate((yes, *inquiries)):
            ends = inquiries[number : number + 1] + decisions
            yield from _owes(
                run, event, CLEAN_IN, ends, "send an Inquiry, although it was in doubt"
            )
