"""Executable specifications of ``decisions.apply`` and ``insync.wanted_isr``, which follow the handout's rules."""

from __future__ import annotations

from itertools import product

from msgspec import structs

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Wrong, expect
from grading.lab2_log.controller.facts import contrast
from grading.lab2_log.controller.unit_tests.decisions import command_text, led_by, moved_on
from labs.lab2_log.brokers import PartitionState
from labs.lab2_log.metadata import Alter, Cluster, Command, Fence, Prefer, Register, Rules
from labs.lab2_log.replicas import Progress


def _decided(before: Cluster, name: str, command: Command, rules: Rules) -> PartitionState:
    """Return a partition's state after a command. All brokers are registered, and incarnation IDs increase.

    The version and the epoch increase by one where the handout requires an increase.
    """
    old, brokers = before.partitions[name], before.brokers
    live = {broker for broker, known in brokers.items() if not known.is_fenced}
    leader, isr, eligible = old.leader, {*old.isr}, {*old.isr, *old.elr}
    is_accepted = is_unclean = False
    match command:
        case Register(broker, life, previous) if life >= brokers[broker].life:
            live.add(broker)
            if life > brokers[broker].life:
                leader = "" if leader == broker else leader
                if previous != brokers[broker].life:
                    isr, eligible = isr - {broker}, eligible - {broker}
        case Fence(broker, life) if life == brokers[broker].life:
            live, isr = live - {broker}, isr - {broker}
            leader = "" if leader == broker else leader
        case Alter(broker, request) if (broker, request.partition) == (leader, name):
            if (request.leader_epoch, request.version) == (old.leader_epoch, old.version):
                is_accepted, isr = True, live.intersection(request.isr)
        case Prefer(partition) if partition == name:
            leader = next((b for b in old.replicas if b in isr & live), leader)
        case _:
            pass
    is_new_epoch = leader != old.leader
    if len(isr) >= rules.min_insync:
        eligible = set()
    for group in (isr, eligible, live if rules.unclean else set[str]()):
        if not leader and (leader := next((b for b in old.replicas if b in group & live), "")):
            is_new_epoch, is_unclean = True, group is live
            isr = isr if group is isr else {leader}
    if is_unclean or len(isr) >= rules.min_insync:
        eligible = set()
    new = structs.replace(
        old,
        leader=leader,
        leader_epoch=old.leader_epoch + is_new_epoch,
        isr=tuple(b for b in old.replicas if b in isr),
        elr=tuple(b for b in old.replicas if b in eligible - isr),
        unclean=old.leader_epoch + 1 if is_unclean else old.unclean,
    )
    return structs.replace(new, version=old.version + (is_accepted or new != old))


def check_decision(before: Cluster, command: Command, rules: Rules, after: Cluster) -> None:
    """Check every partition of ``after``, which ``apply`` returned. Versions and epochs may skip numbers."""
    for name, old in before.partitions.items():
        new, wanted = after.partitions[name], _decided(before, name, command, rules)
        moved_on("", old, new)
        if wanted.leader_epoch > old.leader_epoch:
            epoch = max(wanted.leader_epoch, new.leader_epoch)
            unclean = old.unclean if wanted.unclean == old.unclean else epoch
            wanted = structs.replace(wanted, leader_epoch=epoch, unclean=unclean)
        if wanted.version > old.version or not isinstance(command, Alter):
            wanted = structs.replace(wanted, version=max(wanted.version, new.version))
        if _is_clean_restart_of(old.leader, before, command):
            # The handout does not say whether this broker stays in the ISR.
            wanted = structs.replace(new, leader_epoch=wanted.leader_epoch)
        if new != wanted:
            required, returned = contrast(wanted, new)
            raise Wrong(
                f"decisions.apply returned the wrong state for partition {name}, whose assignment is "
                f"[{', '.join(old.replicas)}]. In the last step, {command_text(command)}. In this test, "
                f"min_insync is {rules.min_insync}, and unclean elections are "
                f"{'allowed' if rules.unclean else 'disabled'}.",
                required,
                returned,
            )


def _is_clean_restart_of(broker: str, before: Cluster, command: Command) -> bool:
    return (
        isinstance(command, Register)
        and command.broker == broker
        and command.previous == before.brokers[broker].life
    )


def _check_wanted_isr(solution: Solution, *, is_member: bool) -> None:
    """Try every combination of values at and around the limits, for follower b2."""
    insync = solution.module("insync")
    now, lag, needed = 1_000 * MS, 300 * MS, 10
    state = led_by("1", "123" if is_member else "13")
    ages = (0, lag - MS, lag, lag + 1)
    followers = [
        Progress(end, now - caught_up, max(end, leader_end), now - fetched)
        for end, leader_end, caught_up, fetched in product((0, 9, 10, 12), (10, 10_000), ages, ages)
        if fetched == caught_up or (fetched < caught_up and end < leader_end)
        # The handout does not say whether "within lag_time" includes the limit.
        if is_member or fetched != lag
        # A leader may also keep out a follower that would have to leave again at once.
        if is_member or not fetched < lag <= caught_up
    ]
    rule = (
        "is in the ISR, and must stay unless it has not been caught up for more than lag_time"
        if is_member
        else "is not in the ISR, and must join if, and only if, it has fetched within lag_time and has "
        f"reached offset {needed}"
    )
    for b2 in (*followers, Progress()):
        belongs = (
            now - b2.caught_up <= lag
            if is_member
            else now - b2.fetched_at <= lag and b2.end >= needed
        )
        progress = {"b2": b2, "b3": Progress(12, now, 12, now)}
        expect(
            list(insync.wanted_isr(state, progress, needed, now, lag)),
            ["b1", "b2", "b3"] if belongs else ["b1", "b3"],
            f"wanted_isr returned the wrong replicas for now={now} and lag_time={lag}. Follower b2 {rule}. "
            f"Its progress is {b2}.",
        )


def leaving(solution: Solution) -> None:
    """Only the time since a follower was caught up decides whether it leaves the ISR."""
    _check_wanted_isr(solution, is_member=True)


def joining(solution: Solution) -> None:
    """Only a follower's offset and the time since its last fetch decide whether it joins the ISR."""
    _check_wanted_isr(solution, is_member=False)
