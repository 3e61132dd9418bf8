"""Judges for part E1. The log shows which pod held the lease at each time, and the history shows when apps ran."""

from __future__ import annotations

from contextlib import suppress
from itertools import combinations, pairwise
from typing import NamedTuple

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS, SECOND
from distlab.faults import QUIET, Crash
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run, Situation
from distlab.grade.stability import healed_at
from distlab.grade.unit_tests import MOMENT
from distlab.grade.uptime import after, end_of
from distlab.trace import Event, Kind
from grading.lab6_coordination.patterns.facts import config, life, noted
from grading.lab6_coordination.service.facts import facts, ms
from labs.lab6_coordination import candidate as c
from labs.lab6_coordination.protocol import Request, Welcome

RECOVERY = 700 * MS
"""The time allowed for every pod to have a session again after the last fault ends."""
TAKE_OVER, RELEASE, IN_FLIGHT = 400 * MS, 250 * MS, 50 * MS
LONG_LEASE = 900 * MS
REQUESTS = 60
"""The maximum number of requests that a pod may send per second."""


class Written(NamedTuple):
    """A change to the znode that stores the lease."""

    time: int
    event: int
    """The event ID of the pod's request, or of the log entry if the znode was deleted because a session ended."""
    by: str
    lease: c.Lease


@once_per_run
def writes(run: Run) -> list[Written]:
    pods = {event.what.session: event.peer for event in run.trace.sent(Welcome)}
    asked = {(event.what.session, event.what.xid): event.id for event in run.trace.sent(Request)}
    found = [Written(0, 0, "", c.Lease())]
    for before, step in pairwise(facts(run).log):
        old, new = before.nodes.get(c.LEASE), step.nodes.get(c.LEASE)
        if old != new:
            lease = c.Lease()
            with suppress(ValueError):
                lease = c.from_data(new.data if new else "")
            event = asked.get((step.session, getattr(step.change, "xid", 0)), step.commit)
            found.append(Written(step.time, event, pods.get(step.session, ""), lease))
    return found


@once_per_run
def terms(run: Run) -> list[tuple[Event, int]]:
    """Return the event of each start of an app, with the time at which that app had stopped."""
    stops = noted(run, c.App, state=c.STOPPED)
    return [
        (start, next(later, end_of(run, life(start))))
        for start in noted(run, c.App, state=c.RUNNING)
        for later in [(e.time for e in stops if life(e) == life(start) and e.id > start.id)]
    ]


def _resigned(run: Run, event: Event) -> Event | None:
    return next((e for e in noted(run, c.Resign) if life(e) == life(event)), None)


def _lease_at(run: Run, time: int) -> Written:
    return [write for write in writes(run) if write.time <= time][-1]


def _reachable_from(run: Run) -> int:
    """Return the time from which every pod can reach the service. A run in which only pods crash is stable from 0."""
    faults = (fault.do for fault in run.scenario.plan.faults)
    only_pods = all(isinstance(do, Crash) and do.node.startswith("p") for do in faults)
    return 0 if only_pods and run.scenario.noise == QUIET else healed_at(run.scenario) + RECOVERY


def under_lease(run: Run) -> Verdict:
    """Check that an app runs only while its pod holds an unexpired lease (PT-S4)."""
    for start, end in terms(run):
        pod, last = start.node, _lease_at(run, start.time)
        if last.lease.holder != pod or start.time >= last.time + last.lease.duration:
            got = f"{last.lease.holder}'s lease, valid until {ms(last.time + last.lease.duration)}"
            return broken(
                f"Pod {pod} started its app at {ms(start.time)}, but did not hold an unexpired leader "
                "lease at that time. Only the lease holder may run the app.",
                last.event,
                start.id,
                expected=f"an unexpired lease held by {pod}",
                got=got if last.lease.holder else "a lease without a holder",
            )
        for write in (w for w in writes(run) if last.time < w.time < end):
            due = after(run, pod, last.time, last.lease.duration)
            if write.lease.holder == pod and write.time <= due:
                last = write
            elif write.by == pod and not write.lease.holder:
                text = (
                    f"Pod {pod} released the leader lease at {ms(write.time)}, while its app was still "
                    "running. It must wait until the app has stopped, or two pods could run the app at "
                    "once."
                )
                return broken(
                    text,
                    start.id,
                    write.event,
                    expected=f"a release at {ms(end)} or later",
                    got=f"a release at {ms(write.time)}",
                )
            else:
                break
        if end > (due := after(run, pod, last.time, last.lease.duration)):
            text = (
                f"Pod {pod} was still running its app when its leader lease expired, so another pod could "
                f"run the app at the same time. The lease was last written at {ms(last.time)}."
            )
            return never(
                text,
                start.id,
                last.event,
                expected=f"an app that stops by {ms(due)}",
                got=f"an app that ran until {ms(end)}",
            )
    return kept()


def respected(run: Run) -> Verdict:
    """Check that no pod overwrites another pod's lease before it has expired (PT-S7)."""
    for old, new in pairwise(writes(run)):
        due = old.time + old.lease.duration
        if old.lease.holder not in ("", new.by) and new.time < due:
            text = f"Pod {new.by} overwrote the leader lease of pod {old.by} before it had expired."
            text += f" The lease was written at {ms(old.time)} and was valid for {ms(old.lease.duration)}."
            expected = f"a takeover at {ms(due)} or later"
            return broken(
                text, old.event, new.event, expected=expected, got=f"a takeover at {ms(new.time)}"
            )
    return kept()


def tokens_rise(run: Run) -> Verdict:
    """Check that fencing tokens never decrease, and that they increase when another pod becomes the leader (PT-S8)."""
    for (old, _), (new, _) in combinations(terms(run), 2):
        if new.what.token < (least := old.what.token + (old.node != new.node)):
            text = (
                f"Pod {new.node} became the leader with a fencing token that is too small. An earlier "
                f"leader, pod {old.node}, had already used token {old.what.token}."
            )
            return broken(
                text,
                old.id,
                new.id,
                expected=f"a token of at least {least}",
                got=f"token {new.what.token}",
            )
    return kept()


def steps_down(run: Run) -> Verdict:
    """Check that a pod that resigns stops its app and releases its lease in time (PT-L2)."""
    known = facts(run)
    for resign in noted(run, c.Resign):
        pod, told = resign.node, after(known.run, resign.node, resign.time, MOMENT)
        states = [e for e in noted(run, c.App) if life(e) == life(resign)]
        last = [e for e in states if e.time <= told][-1:]
        late = [
            e
            for e in [*last, *states]
            if e.what.state == c.RUNNING and (e in last or e.time > told)
        ]
        if late and told < end_of(known.run, life(resign)):
            action = "kept its app running" if late[0].id < resign.id else "started its app"
            return broken(
                f"Pod {pod} was asked to resign from the leader election, but then {action}.",
                resign.id,
                late[0].id,
            )
        due = max(told, _reachable_from(run), *(e.time for e in states)) + RELEASE
        held = _lease_at(run, due)
        is_owed = resign.time >= _reachable_from(run) and due < end_of(known.run, life(resign))
        if is_owed and held.lease.holder == pod and due < held.time + held.lease.duration:
            text = (
                f"Pod {pod} was asked to resign as the leader at {ms(resign.time)}, but did not release "
                f"its lease within {ms(RELEASE)} of stopping its app. That delays the next leader."
            )
            return never(
                text,
                held.event,
                resign.id,
                expected=f"a release by {ms(due)}",
                got="no release by then",
            )
    return kept()


def somebody_leads(run: Run) -> Verdict:
    """Check that some pod starts its app in time whenever no app is running (PT-L2)."""
    pods = [event for event in run.trace.of(Kind.START) if event.what == "pod"]
    news = {_reachable_from(run), run.time, *(end for _, end in terms(run))}
    news |= {time for e in pods for time in (e.time, end_of(run, life(e)))}
    news |= {event.time for event in noted(run, c.Resign)}
    news |= {new.time for old, new in pairwise(writes(run)) if old.by and not new.lease.holder}
    for since, until in pairwise(sorted(time for time in news if time >= _reachable_from(run))):
        held = _lease_at(run, since + IN_FLIGHT)
        wait = min(held.lease.duration, config(run, held.by).lease) if held.by else 0
        due = since + TAKE_OVER + (wait if held.lease.holder else 0)
        willing = [
            e.node
            for e in pods
            if e.time <= since < end_of(run, life(e))
            if (resign := _resigned(run, e)) is None or resign.time > since
        ]
        if due < until and willing and not any(s.time <= due and since < t for s, t in terms(run)):
            text = (
                f"No pod became the leader in time, although pod {willing[0]} had been available since "
                f"{ms(since)}. A pod must take over within {ms(TAKE_OVER)}, plus the duration of any "
                "lease that is still held."
            )
            return never(
                text, held.event, expected=f"a leader by {ms(due)}", got="no leader by then"
            )
    return kept()


def steady(run: Run) -> Verdict:
    """Check that a leader keeps its app running while it can renew its lease, unless it resigns (PT-L3)."""
    match [fault.do for fault in run.scenario.plan.faults]:
        case [Crash(node)] if node.startswith("s") and run.scenario.shape["servers"] > 1:
            is_mild = run.scenario.noise == QUIET
        case _:
            is_mild = False
    for stop in noted(run, c.App, state=c.STOPPING):
        resign, lease, well = (
            _resigned(run, stop),
            config(run, stop.node).lease,
            _reachable_from(run),
        )
        is_well = not well or stop.time > well + lease or (is_mild and lease >= LONG_LEASE)
        if is_well and (resign is None or resign.id > stop.id):
            text = (
                f"Pod {stop.node} gave up leadership and stopped its app, although it had not been asked to "
                "resign and could have renewed its lease."
            )
            return broken(text, _lease_at(run, stop.time).event, stop.id)
    return kept()


def frugal(run: Run) -> Verdict:
    """Check that no pod sends more than ``REQUESTS`` requests per second to a stable service (PT-C1)."""
    sent = [event for event in run.trace.sent(Request) if event.time >= _reachable_from(run)]
    for pod in run.cluster.with_role("pod"):
        own = [event for event in sent if event.node == pod]
        crashes = [event.id for event in run.trace.of(Kind.CRASH) if event.node == pod]
        for first, last in zip(own, own[REQUESTS:], strict=False):
            if any(first.id < crash < last.id for crash in crashes):
                continue  # A restarted pod does not know how many requests it has sent.
            # A request that waited for the connection is sent closer to the next one than the pod intended.
            if last.time - first.time < SECOND - MOMENT:
                text = f"Pod {pod} sent too many requests to the coordination service."
                return broken(
                    text,
                    first.id,
                    last.id,
                    expected=f"at most {REQUESTS} requests per second",
                    got=f"{REQUESTS + 1} requests within {ms(last.time - first.time)}",
                )
    return kept()


NEW_LEADER = Situation(
    "leadership passed from one pod to another",
    lambda run: len({start.node for start, _ in terms(run)}) > 1,
)
