"""The liveness and cost checks of part 2G: recovery, stalled applications, and needless revocations or redeliveries."""

from __future__ import annotations

from itertools import pairwise

from distlab.check import Entry, Verdict, broken, kept, never
from distlab.core import MS
from distlab.grade.lab import Run
from distlab.grade.stability import healed_at, is_fault_free
from distlab.trace import Event, Kind
from grading.lab2_log.groups.facts import Facts, ends_of, facts, is_down, settings
from grading.lab2_log.groups.fakes import Ends
from grading.lab2_log.groups.judges.absences import absences
from grading.lab2_log.groups.judges.coordinators import SLACK, change_times, names
from grading.lab2_log.shared.healing import faults_end
from labs.lab2_log.group_log import Lead
from labs.lab2_log.groups import (
    COOPERATIVE,
    NONE,
    STICKY,
    CommitNow,
    Heartbeat,
    Joined,
    Poll,
    TopicPartition,
)

WHOLE_AGAIN = 1_000 * MS
"""The time after the last fault or change within which all partitions must be owned and their existing records
processed.
"""


def over_at(run: Run) -> int:
    """Return the time by which all faults have ended and the last change to the group has happened."""
    shape = run.scenario.shape
    times = [m.get("at", 60) * MS for m in shape.get("members", ({}, {}))]
    times += [m["stop"] * MS for m in shape.get("members", ({}, {})) if "stop" in m]
    for call in run.scenario.calls:
        times.append(call.at + call.arguments.get("duration", 0))
    plan = run.scenario.plan
    times.append(faults_end(run, healed_at(run.scenario)))
    for event in run.trace.of(Kind.FAULT):
        action = event.what
        length = getattr(action, "duration", None) or getattr(action, "restart_after", None) or 0
        times.append(min(event.time + length, plan.heal_at or event.time + length))
    times += [event.time for event in run.trace.of(Kind.START)]
    for work in facts(run).works:
        ended = work.ended.time if work.ended is not None else run.time
        if ended - work.began.time > SLACK and not is_down(run, work.life, run.trace.events[-1].id):
            times.append(ended)
    return max(times)


def is_whole(run: Run) -> Verdict:
    """Check CG-L1: after the recovery time, each partition must have one stable owner and be processed and
    committed.
    """
    if run.time < over_at(run) + WHOLE_AGAIN or _programs_failed(run):
        return kept()
    found = facts(run)
    running = {n: p for n, p in run.probes.items() if n.startswith("m") and _is_running(run, n)}
    if not running:
        return kept()
    excused = absences(run, over_at(run), WHOLE_AGAIN)
    late = [
        told
        for told in found.by_kind[Joined]
        if told.answer.error == NONE
        and told.event.time > over_at(run) + WHOLE_AGAIN
        and not any(absence.covers(told.event.time) for absence in excused)
    ]
    if late:
        return never(
            f"The group was still rebalancing more than {WHOLE_AGAIN // MS} ms after the last fault or "
            "group change.",
            late[-1].event.id,
            expected=f"no rebalance after {WHOLE_AGAIN // MS} ms",
            got=f"a rebalance after {(late[-1].event.time - over_at(run)) // MS} ms",
        )
    shares = {name: _share(found, name) for name in running}
    unsettled = {
        part for absence in excused if absence.covers(run.time) for part in absence.partitions
    }
    ends = [end for end in ends_of(run) if end.partition not in unsettled]
    missing = [
        end
        for end in ends
        if sum(end.partition in share for share in shares.values()) != 1
        and any(end.partition.topic in settings(run, name).topics for name in running)
    ]
    if missing:
        lacking = missing[0].partition
        who = [name for name, share in shares.items() if lacking in share]
        return never(
            f"Partition {lacking} was owned by {'no consumer' if not who else 'several consumers'} "
            f"{WHOLE_AGAIN // MS} ms after the last fault or change to the group.",
            expected=f"one owner of {lacking}",
            got=f"the owners {', '.join(who)}" if who else "no owner",
        )
    for tenure in found.tenures if not excused else ():
        told = found.shares[tenure.life]
        is_surplus = tenure.ended is None and tenure.part not in told.what.partitions
        if is_surplus and told.node in running and run.time > told.time + WHOLE_AGAIN:
            return never(
                f"Partition {tenure.part} is no longer assigned to consumer {told.node}, but that "
                "consumer did not rejoin the group to give it up. Until it does, no other consumer can "
                "take over the partition.",
                told.id,
                expected="a JoinGroup request that gives up the partition",
                got=f"no such request in {(run.time - told.time) // MS} ms",
            )
    return _all_read(run, found, ends)


def carries_on(run: Run) -> Verdict:
    """Check CG-L1: after the recovery time, commits must have finished, and owners must know the coordinator."""
    over, found = over_at(run), facts(run)
    if run.time < over + WHOLE_AGAIN or _programs_failed(run):
        return kept()
    calls = {e.client: e for e in run.history if isinstance(e.operation, Poll | CommitNow)}
    for name, last in calls.items():
        is_old = run.time - last.began > WHOLE_AGAIN and name in run.probes
        if isinstance(last.operation, CommitNow) and last.ended is None and is_old:
            return never(
                f"The application of consumer {name} called CommitNow, but the call had not finished "
                f"{WHOLE_AGAIN // MS} ms after the last fault. The application cannot poll until it does.",
                last.call,
                expected="Ok or Fail",
                got="no outcome",
            )
    elected, _, coordinator = found.elections[-1]
    heard = {
        event.peer
        for (life, _), events in found.requests.items()
        for event in events
        if life[0] == coordinator and event.id > elected
    }
    is_settled = all(e.time <= over for e in run.trace.sent(Lead) if e.id == elected)
    for name in calls if is_settled else ():
        if name not in heard and _is_running(run, name) and _share(found, name):
            return never(
                f"Consumer {name} still had partitions {WHOLE_AGAIN // MS} ms after the last fault, but had "
                f"never contacted the new coordinator, {coordinator}. It must find that coordinator.",
                elected,
                expected=f"requests to {coordinator}",
                got="no such request",
            )
    return kept()


def _share(found: Facts, name: str) -> set[TopicPartition]:
    last = max((t.life[1] for t in found.tenures if t.life[0] == name), default=0)
    return {t.part for t in found.tenures if t.life == (name, last) and t.ended is None}


def _all_read(run: Run, found: Facts, ends: list[Ends]) -> Verdict:
    if settings(run, "m1").reset != "earliest":
        return kept()
    read: dict[TopicPartition, int] = {}
    for work in found.works:
        if work.ended is not None:
            for want in work.records:
                read[want.partition] = max(read.get(want.partition, 0), want.offset + 1)
    commits = settings(run, "m1").auto_commit
    for end in ends:
        due = _end_then(run, end)
        if end.start >= max(due, 1):
            continue  # Retention has deleted the records.
        if _is_at_work(run, found, end.partition) or not any(
            end.partition.topic in settings(run, m).topics
            for m in run.probes
            if m.startswith("m") and _is_running(run, m)
        ):
            continue
        if read.get(end.partition, 0) < due:
            return never(
                f"Some records of partition {end.partition} were never processed by any consumer, "
                "although all faults had ended.",
                expected=f"records processed up to offset {due}",
                got=f"records processed up to offset {read.get(end.partition, 0)}",
            )
        if commits and found.committed.get(end.partition, 0) < due:
            return never(
                f"The consumers processed the records of partition {end.partition} but did not commit all "
                "of their offsets, although auto-commit is on and all faults had ended.",
                expected=f"committed offset {due} or higher",
                got=f"committed offset {found.committed.get(end.partition, 0)}",
            )
    return kept()


def _is_at_work(run: Run, found: Facts, part: TopicPartition) -> bool:
    """Return whether the partition's owner is still processing records and has spent less than half of its time in
    polls.

    Such an owner is slow but correct. For example, it may hand out and commit one record at a time.
    """
    tenure = next((t for t in reversed(found.tenures) if t.part == part), None)
    if tenure is None:
        return False
    life, since = tenure.life, max(over_at(run), tenure.told.time)
    waited = sum(
        ended - max(since, began) for began, ended in _polls(run, life[0]) if ended > since
    )
    goes_on = any(
        w.life == life and w.began.time > run.time - WHOLE_AGAIN // 4 for w in found.works
    )
    return goes_on and 2 * waited < run.time - since


def _polls(run: Run, node: str) -> list[tuple[int, int]]:
    """Return the start and end time of each poll on ``node``, except for polls that a crash interrupted."""
    polls = [poll for poll in run.history.of_type(Poll) if poll.client == node]
    return [
        (poll.began, _end_of(run, poll))
        for poll in polls
        if poll.ended is not None or poll is polls[-1]
    ]


def _end_of(run: Run, poll: Entry) -> int:
    """Return the time at which the poll returned, or the end of the run if it never did."""
    return run.time if poll.ended is None else poll.ended


def _end_then(run: Run, end: Ends) -> int:
    """Return the partition's end offset at the time of the last fault or change, underestimated by up to two
    records.
    """
    shape = run.scenario.shape
    feed, until = shape.get("feed", 0) * MS, shape.get("feed_until", 10**9) * MS
    late = max(0, min(until, run.time) - over_at(run))
    return max(0, end.end - (late // (feed * len(ends_of(run))) + 2 if feed and late else 0))


def _is_running(run: Run, name: str) -> bool:
    return settings(run, name).stop_at is None


def _programs_failed(run: Run) -> bool:
    return any(isinstance(entry.operation, Poll) and entry.is_failed for entry in run.history)


def stuck_is_out(run: Run) -> Verdict:
    """Check CG-L3: a member must stop sending heartbeats if its application has not polled for
    ``max_poll_interval``.
    """
    last: dict[tuple[str, int], Event | None] = {}
    """For each member incarnation, the return event of its last poll, or None while a poll is pending."""
    polls: set[int] = set()
    for event in run.trace.events:
        life = (event.node, event.incarnation)
        if event.kind == Kind.CALL:
            if isinstance(event.what[1], Poll):
                polls.add(event.what[0])
            if type(event.what[1]).__name__ in ("Poll", "Close"):
                last[life] = None
        elif event.kind == Kind.RETURN and event.what[0] in polls:
            last[life] = event
        elif event.kind == Kind.SEND and isinstance(event.what, Heartbeat):
            since = last.get(life)
            limit = settings(run, event.node).max_poll_interval
            if since is not None and event.time > since.time + limit + SLACK:
                if _was_stalled(run, event.node, since.time):
                    continue
                return broken(
                    f"Consumer {event.node} kept sending heartbeats, although its application had not "
                    f"polled for {(event.time - since.time) // MS} ms. After {limit // MS} ms "
                    "(max_poll_interval), it must leave the group so that others can take over its "
                    "partitions.",
                    since.id,
                    event.id,
                    expected=f"no heartbeats after {limit // MS} ms",
                    got=f"a heartbeat after {(event.time - since.time) // MS} ms",
                )
    return kept()


def _was_stalled(run: Run, node: str, since: int) -> bool:
    return any(
        e.node == node and e.time + (getattr(e.what, "duration", 0) or 0) >= since
        for e in run.trace.of(Kind.FAULT)
    )


def polls_end(run: Run) -> Verdict:
    """Check CG-L1: without faults, a poll must return once its ``wait`` has passed."""
    for poll in run.history.of_type(Poll) if is_fault_free(run, allow_stragglers=True) else ():
        wait = poll.operation.wait
        lasted = _end_of(run, poll) - poll.began
        if lasted > wait + SLACK:
            return never(
                f"The application of consumer {poll.client} polled for records with a timeout of "
                f"{wait // MS} ms, but the call did not return in that time.",
                poll.call,
                expected=f"a wait of at most {wait // MS} ms",
                got=f"a wait of {lasted // MS} ms",
            )
    return kept()


def _was_stuck(run: Run, join: Event) -> bool:
    """Return whether the application exceeded ``max_poll_interval`` between the member's previous JoinGroup and
    ``join``.

    The check uses polls, because a member that knows no coordinator leaves without sending LeaveGroup.
    """
    joins = (event for event, _, _ in facts(run).claims if event.node == join.node)
    since = max((event.time for event in joins if event.id < join.id), default=0)
    polls = [poll for poll in _polls(run, join.node) if poll[0] < join.time]
    return any(
        began > since and began - ended >= settings(run, join.node).max_poll_interval
        for (_, ended), (began, _) in pairwise([*polls, (join.time, join.time)])
    )


def keeps_its_share(run: Run) -> Verdict:
    """Check CG-L2: a sticky or cooperative member that rejoins must claim the partitions that are still assigned to
    it.
    """
    for event, _, gone in facts(run).claims:
        if event.what.assignor in (STICKY, COOPERATIVE) and gone and not _was_stuck(run, event):
            return broken(
                f"Consumer {event.node} rejoined the group without reporting that it owns "
                f"{names(gone)}. Without that information, the next assignment cannot leave "
                "partitions with their current owners.",
                event.id,
                expected=f"a list of owned partitions that includes {names(gone)}",
                got=f"a list with {names(event.what.owned)}"
                if event.what.owned
                else "an empty list",
            )
    return kept()


def commits_on_the_way(run: Run) -> Verdict:
    """Check CG-L5: without faults, a rebalance must not cause any record to be delivered twice."""
    config = settings(run, "m1")
    times = change_times(run)
    is_eventful = any(later - earlier < 200 for earlier, later in pairwise(times))
    if is_eventful or any(call.operation == "ElectCoordinator" for call in run.scenario.calls):
        return kept()
    if (
        not is_fault_free(run, allow_stragglers=True)
        or not (config.auto_commit or config.commits)
        or any(call.operation == "Stall" for call in run.scenario.calls)
    ):
        return kept()
    seen: dict[tuple[TopicPartition, int], Event] = {}
    for tenure in facts(run).tenures:
        for offset, event in tenure.handed:
            before = seen.setdefault((tenure.part, offset), event)
            if before is not event:
                return broken(
                    f"Consumer {before.node} delivered the record at offset {offset} of partition "
                    f"{tenure.part} to its application, and later "
                    f"{'it' if event.node == before.node else f'consumer {event.node}'} delivered that "
                    "record again. No fault occurred. A consumer must commit its offset before it gives "
                    "up a partition.",
                    before.id,
                    event.id,
                    expected="one delivery",
                    got="two deliveries",
                )
    return kept()
