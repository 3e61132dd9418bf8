"""The checks of the coordinator: assignments, fencing, committed offsets, member removal and the number of
rebalances.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Any

from distlab.check import Verdict, broken, kept
from distlab.core import MS
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.grade.stability import is_fault_free
from distlab.trace import Event, Kind
from grading.lab2_log.groups.facts import Answer, Facts, facts, is_cooperative, settings
from labs.lab2_log.group_log import Appended
from labs.lab2_log.groups import (
    INCONSISTENT_PROTOCOL,
    LOADING,
    NO_GENERATION,
    NONE,
    NOT_COORDINATOR,
    REBALANCE_IN_PROGRESS,
    HeartbeatAnswer,
    Joined,
    JoinGroup,
    LeaveGroup,
    OffsetCommit,
    OffsetCommitted,
    OffsetsFetched,
    Owned,
    Synced,
    SyncGroup,
)

SLACK = 100 * MS
"""Tolerance for timers of coordinators and members, and for the messages between them."""


def names(parts: Owned) -> str:
    return ", ".join(map(str, parts)) or "nothing"


def one_owner(run: Run) -> Verdict:
    """Check CG-S1: within a generation, each member must have one assignment, and each partition at most one owner."""
    found = facts(run)
    shares: dict[tuple[int, str], Answer] = {}
    owners: dict[tuple[int, Any], Answer] = {}
    for told in found.by_kind[Synced]:
        answer, member = told.answer, told.question.member
        if answer.error != NONE:
            continue
        if answer.generation != told.question.generation:
            return broken(
                f"Consumer {member} asked for its partitions in generation {told.question.generation}, "
                "but the coordinator replied with an assignment from another generation.",
                told.asked.id,
                told.event.id,
                expected=f"an assignment of generation {told.question.generation}",
                got=f"an assignment of generation {answer.generation}",
            )
        before = shares.setdefault((answer.generation, member), told)
        if before.answer.partitions != answer.partitions:
            return broken(
                f"Consumer {member} was given two different sets of partitions in the same round "
                f"of partition assignment (generation {answer.generation}). Its set may change "
                "only in the next round.",
                before.event.id,
                told.event.id,
                expected=f"the same set as the first time: {names(before.answer.partitions)}",
                got=f"another set: {names(answer.partitions)}",
            )
        for part in answer.partitions:
            other = owners.setdefault((answer.generation, part), told)
            if other.question.member != member:
                return broken(
                    f"Partition {part} was assigned to two members in generation {answer.generation}.",
                    other.event.id,
                    told.event.id,
                    expected=f"one owner, consumer {other.question.member}",
                    got=f"two owners, consumers {other.question.member} and {member}",
                )
    return kept()


def logged_first(run: Run) -> Verdict:
    """Check CG-S1: the log must have stored something between a generation's first SyncGroup and its first Synced."""
    if not run.scenario.plan.faults:  # the order matters only if the coordinator can fail
        return kept()
    writes = [event.id for event in run.trace.sent(Appended)]
    asked: dict[int, int] = {}
    for event in run.trace.delivered(SyncGroup):
        if event.what.assignment:
            asked.setdefault(event.what.generation, event.id)
    for told in facts(run).by_kind[Synced]:
        since = asked.pop(told.answer.generation, None) if told.answer.error == NONE else None
        if since is not None and not any(since < write < told.event.id for write in writes):
            return broken(
                f"Coordinator {told.life[0]} sent the assignment of generation {told.answer.generation} "
                "before it was in the log. After a failover, that generation could get another assignment.",
                since,
                told.event.id,
                expected="a reply after the log has confirmed the assignment",
                got="a reply before that",
            )
    return kept()


def fenced(run: Run) -> Verdict:
    """Check CG-S2: the coordinator must accept commits only from members of its newest generation."""
    found = facts(run)
    for told in found.by_kind[OffsetCommitted]:
        ask = told.question
        if told.answer.error != NONE or ask.generation == NO_GENERATION:
            continue
        newest = _newest(found, told.life, told.asked.id)
        if newest is None:
            continue
        generation, members, event = newest
        if ask.generation < generation:
            return broken(
                f"Coordinator {told.life[0]} accepted an offset commit that consumer {ask.member} sent "
                f"for generation {ask.generation}. It had already started generation {generation}, in "
                "which the partition may have another owner.",
                event,
                told.asked.id,
                told.event.id,
                expected="the error ILLEGAL_GENERATION or UNKNOWN_MEMBER_ID",
                got="no error",
            )
        if ask.generation == generation and members and ask.member not in members:
            return broken(
                f"Coordinator {told.life[0]} accepted an offset commit from consumer {ask.member}, which "
                f"is not a member of the group in generation {generation}.",
                event,
                told.asked.id,
                told.event.id,
                expected="the error UNKNOWN_MEMBER_ID",
                got="no error",
            )
    return kept()


def _newest(found: Facts, life: tuple[str, int], at: int) -> tuple[int, Any, int] | None:
    """Return the number, members and start event of the coordinator's newest generation at event ``at``, or None."""
    newest: tuple[int, Any, int] | None = None
    since = found.term(life, at)
    for told in found.by_kind[Joined]:
        if told.event.id >= at:
            break
        if told.life != life or told.event.id <= since or told.answer.error != NONE:
            continue
        members = {m.member for m in told.answer.members}
        if newest is None or told.answer.generation > newest[0]:
            newest = told.answer.generation, members, told.event.id
        elif told.answer.generation == newest[0]:
            newest = newest[0], members | newest[1], told.event.id
    return newest


def remembered(run: Run) -> Verdict:
    """Check CG-S3: the current coordinator must report every acknowledged commit, and no offset that was never
    committed.
    """
    found = facts(run)
    asked = {p for event in run.trace.sent(OffsetCommit) for p in event.what.positions}
    acked: dict[Any, tuple[int, Answer]] = {}
    done = list(found.by_kind[OffsetCommitted])
    for told in _fetches(found):
        if told.answer.error != NONE:
            continue
        while done and done[0].event.id < told.asked.id:
            ack = done.pop(0)
            if ack.answer.error == NONE:
                for position in ack.question.positions:
                    before = acked.get(position.partition)
                    if before is None or position.offset > before[0]:
                        acked[position.partition] = position.offset, ack
        if found.coordinator_at(told.asked.id)[1] != told.life[0]:
            continue
        for position in told.answer.positions:
            if position.offset is not None and position not in asked:
                return broken(
                    f"Coordinator {told.asked.node} reported {position.offset} as the committed offset of "
                    f"partition {position.partition}, but no member of this group had committed that "
                    "offset.",
                    told.asked.id,
                    told.event.id,
                    expected="an offset that a member of this group committed",
                    got=f"offset {position.offset}",
                )
            known = acked.get(position.partition)
            if known is not None and (position.offset is None or position.offset < known[0]):
                if any(position in commit.positions for commit in _later(run, known[1], told)):
                    continue
                return broken(
                    f"The coordinator acknowledged that consumer {known[1].question.member} had committed "
                    f"offset {known[0]} for partition {position.partition}. A later request for that "
                    "partition's committed offset showed that this commit had been lost.",
                    known[1].event.id,
                    told.event.id,
                    expected=f"offset {known[0]} or later",
                    got="no offset" if position.offset is None else f"offset {position.offset}",
                )
    return kept()


def _later(run: Run, ack: Answer, fetch: Answer) -> list[OffsetCommit]:
    """Return the commits that may replace an acknowledged one before the fetch, even with a lower offset."""
    return [
        event.what
        for event in run.trace.delivered(OffsetCommit)
        if ack.asked.id < event.id < fetch.event.id
        and event.what.generation >= ack.question.generation
        and (event.what.member != ack.question.member or event.what.id > ack.question.id)
    ]


def _fetches(found: Facts) -> list[Answer]:
    """Return the replies to OffsetFetch, sorted by the arrival of their requests."""
    return sorted(found.by_kind[OffsetsFetched], key=lambda told: told.asked.id)


def nobody_in_time_is_out(run: Run) -> Verdict:
    """Check CG-L4: a new generation may omit only members that left, timed out or did not rejoin in time."""
    found = facts(run)
    last: dict[tuple[str, int, int], Answer] = {}
    """The Joined reply with the member list of the latest generation, by coordinator incarnation and epoch."""
    for told in found.by_kind[Joined]:
        if told.answer.error != NONE or not told.answer.members:
            continue
        term = (*told.life, found.term(told.life, told.event.id))
        before = last.get(term)
        if before is not None and _is_told_again(before, told):
            continue
        last[term] = told
        if before is None or before.answer.generation > told.answer.generation:
            continue
        if _disturbed(run, told.life[0], before.event.time, told.event.time):
            continue
        now = {m.member for m in told.answer.members}
        for subscription in before.answer.members:
            if subscription.member not in now and _was_in_time(
                found, told, before, subscription.member
            ):
                return broken(
                    f"The coordinator left consumer {subscription.member} out of the group when "
                    f"partitions were reassigned (generation {told.answer.generation}), although that "
                    "consumer had neither left nor timed out.",
                    before.event.id,
                    found.requests[told.life, subscription.member][-1].id,
                    told.event.id,
                    expected="a group with that consumer",
                    got="a group without that consumer",
                )
    return kept()


def _is_told_again(before: Answer, told: Answer) -> bool:
    """Return whether ``told`` only repeats ``before``. Sessions are measured from the first reply of a generation."""
    return before.answer.generation == told.answer.generation


def _was_in_time(found: Facts, told: Answer, before: Answer, member: str) -> bool:
    received = [
        e for e in found.requests[told.life, member] if before.event.id < e.id <= told.event.id
    ]
    joins = [e for e in found.joins if e.what.member == member and e.id < told.event.id]
    if not joins or any(isinstance(e.what, LeaveGroup) for e in received):
        return False
    received = _signs_of_life(received, before.answer.generation)
    patience = min(join.what.session_timeout for join in joins)
    times = [before.event.time, *(e.time for e in received), told.event.time]
    if any(later - earlier >= patience - SLACK // 2 for earlier, later in pairwise(times)):
        return False
    begins = [
        e.time
        for e in found.joins
        if e.node == told.life[0] and before.event.id < e.id <= told.event.id
    ]
    begins += [
        a.event.time
        for a in found.by_kind[HeartbeatAnswer]
        if a.life == told.life
        and a.answer.error == REBALANCE_IN_PROGRESS
        and before.event.id < a.event.id <= told.event.id
    ]
    limit = max(join.what.rebalance_timeout for join in joins)
    return bool(begins) and told.event.time - min(begins) < limit - SLACK


def _signs_of_life(received: list[Event], generation: int) -> list[Event]:
    """Return the requests that renew a member's session, which excludes reordered ones and those of other
    generations.
    """
    newest = 0
    signs = []
    for event in received:
        if event.what.id >= newest and getattr(event.what, "generation", generation) == generation:
            newest = event.what.id
            signs.append(event)
    return signs


def _disturbed(run: Run, node: str, start: int, end: int) -> bool:
    """Return whether a fault affected the node between ``start`` and ``end``."""
    return any(
        event.node == node
        and event.time <= end
        and event.time + (getattr(event.what, "duration", 0) or 0) >= start
        for event in run.trace.of(Kind.FAULT)
    )


def change_times(run: Run) -> list[int]:
    """Return the times, in milliseconds, at which the group's members or partitions changed."""
    members = run.scenario.shape.get("members", ({}, {}))
    starts = {member.get("at", 60) for member in members}
    stops = [member["stop"] for member in members if "stop" in member]
    grown = [call.at // MS for call in run.scenario.calls if call.operation == "AddPartitions"]
    return sorted([*starts, *stops, *grown])


def changes(run: Run) -> int:
    """Return the number of rebalances that the run may have with an eager assignor."""
    return len(change_times(run)) + _begun_anew(run) + _crossed(run)


def _begun_anew(run: Run) -> int:
    """Return the number of extra rebalances that are allowed for failovers during a rebalance.

    The new coordinator does not know about the interrupted rebalance. Known members rejoin, and new members join
    one at a time as they retry.
    """
    again = 0
    for call in run.scenario.calls:
        if call.operation == "ElectCoordinator":
            near = sum(-50 < call.at // MS - time < 250 for time in change_times(run))
            again += near + 1 if near else 0
    return again


def _crossed(run: Run) -> int:
    """Return how often a retried JoinGroup crossed its reply in the network and was counted as a new join."""
    told: dict[tuple[str, int], set[int]] = {}
    for answer in facts(run).by_kind[Joined]:
        if answer.answer.error == NONE:
            join = answer.question
            told.setdefault((join.member, join.id), set()).add(answer.answer.generation)
    return sum(len(generations) - 1 for generations in told.values())


def few_rebalances(run: Run) -> Verdict:
    """Check CG-L2: without faults, a change may cause one rebalance (two if cooperative), and a failover none."""
    if not is_fault_free(run, allow_stragglers=True) or any(
        call.operation == "Stall" for call in run.scenario.calls
    ):
        return kept()
    allowed = changes(run) * (2 if is_cooperative(run) else 1)
    found = facts(run)
    begun = [told for told in found.by_kind[Joined] if told.answer.error == NONE]
    generations = sorted({told.answer.generation for told in begun})
    if len(generations) > allowed:
        first = next(t for t in begun if t.answer.generation == generations[allowed])
        return broken(
            f"The group rebalanced {len(generations)} times in a fault-free run, although its "
            "members or partitions changed at most "
            f"{'once' if changes(run) == 1 else f'{changes(run)} times'}. Each rebalance "
            "(reassignment of partitions) interrupts the consumers.",
            first.event.id,
            expected=f"at most {allowed} {'rebalance' if allowed == 1 else 'rebalances'}",
            got=f"{len(generations)} rebalances",
        )
    return kept()


def joins_once(run: Run) -> Verdict:
    """Check CG-L2 for members: without faults, a member may join only once per allowed rebalance, unless it is
    rejected.
    """
    is_fine = is_fault_free(run, allow_stragglers=True) or stated(run, "fine")
    if not is_fine or any(call.operation == "Stall" for call in run.scenario.calls):
        return kept()
    allowed = changes(run) * (2 if is_cooperative(run) else 1)
    refused = {
        (told.question.member, told.question.id)
        for told in facts(run).by_kind[Joined]
        if told.answer.error in (INCONSISTENT_PROTOCOL, NOT_COORDINATOR, LOADING)
    }
    asked: dict[str, set[int]] = {}
    last: dict[str, int] = {}
    for event in run.trace.sent(JoinGroup):
        pause = event.time - last.get(event.node, -SLACK)
        last[event.node] = event.time
        if (event.what.member, event.what.id) in refused and 2 * pause >= settings(
            run, event.node
        ).retry:
            continue
        ids = asked.setdefault(event.what.member, set())
        ids.add(event.what.id)
        if len(ids) > allowed:
            return broken(
                f"Consumer {event.node} asked to join its group {len(ids)} times, although the "
                "group's members or partitions changed at most "
                f"{'once' if changes(run) == 1 else f'{changes(run)} times'}. Each extra join "
                "forces the group to reassign its partitions.",
                event.id,
                expected=f"at most {allowed} {'join' if allowed == 1 else 'joins'}",
                got=f"{len(ids)} joins",
            )
    return kept()
