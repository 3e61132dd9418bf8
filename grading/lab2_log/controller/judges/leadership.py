"""Judges for safe elections (RL-S4) and consistent announcements (RL-S7)."""

from __future__ import annotations

from itertools import pairwise

from distlab.check import Verdict, broken, kept
from distlab.core import MS
from distlab.faults import FailRead, FailSync, FillDisk
from distlab.grade.lab import Run
from grading.lab2_log.controller.cluster import IN_TIME, PARTITION, recovers_from
from grading.lab2_log.controller.facts import (
    Facts,
    Lived,
    Said,
    contrast,
    facts,
    is_model,
    isr_of,
    leader_of,
)
from grading.lab2_log.replication.facts import min_insync
from labs.lab2_log.brokers import LeaderAndIsr, PartitionState
from labs.lab2_log.metadata import ControllerProbe

SETTLED = 1_500 * MS
"""The time within which the active controller must act on a heartbeat that reveals a crash."""


def rightful(run: Run) -> Verdict:
    """Check RL-S4: the leader must be in the ISR, and must have been eligible unless its election is marked as
    unclean.
    """
    if is_model(run):
        return kept()
    found = facts(run)
    for said in found.versions:
        state = said.state
        if state.leader and state.leader not in state.isr:
            return broken(
                f"Controller {said.event.node} announced broker {state.leader} as the leader, but did not "
                "list it among the in-sync replicas.",
                said.event.id,
                expected=f"a leader from the in-sync replicas ({isr_of(state)}), or no leader",
                got=leader_of(state),
            )
    for before, after in pairwise(found.versions):
        if after.state.leader_epoch > before.state.leader_epoch and after.state.leader:
            verdict = _elected(run, found, before, after)
            if verdict.is_broken:
                return verdict
    verdict = _honest(found)
    verdict = _trusted(run, found) if verdict.is_kept else verdict
    return _stays_eligible(run, found) if verdict.is_kept else verdict


def _stays_eligible(run: Run, found: Facts) -> Verdict:
    """Check that a broker reports a clean shutdown, and that it joins the ELR if it leaves too small an ISR behind."""
    has_sound_disks = not any(
        isinstance(f.do, FailSync | FillDisk | FailRead) for f in run.scenario.plan.faults
    )
    for old, life in (pair for lives in found.lives.values() for pair in pairwise(lives)):
        if (
            has_sound_disks
            and life.is_clean
            and life.said
            and old.said
            and life.previous != old.number
        ):
            return broken(
                f"Broker {life.broker} shut down cleanly, but did not tell the controller so after "
                "restarting. The controller then treats it as crashed, and can no longer elect it.",
                life.start.id,
                life.said,
                expected=f"previous={old.number} (the incarnation that shut down)",
                got=f"previous={life.previous}",
            )
    for before, after in pairwise(found.versions):
        was, state = before.state, after.state
        if (
            state.version > was.version + 1
            or state.unclean != was.unclean
            or len(state.isr) >= min_insync(run)
        ):
            continue
        for name in was.isr:
            if name not in (*state.isr, *state.elr) and len(found.lives[name]) == 1:
                return broken(
                    f"Broker {name} left the in-sync replicas, and too few remain to commit records. It "
                    "still has every committed record, but the controller no longer lists it as electable.",
                    before.event.id,
                    after.event.id,
                    expected=f"{name} listed as out of sync but safe to elect (ELR)",
                    got=f"{name} not listed",
                )
    return kept()


def _elected(run: Run, found: Facts, before: Said, after: Said) -> Verdict:
    """Check that the new leader came from the ISR or the ELR, or won an unclean election in a run that allows those."""
    old, new = before.state, after.state
    if new.unclean > old.unclean:
        if run.scenario.shape.get("unclean"):
            return kept()
        return broken(
            f"The controller elected broker {new.leader} in an unclean election, whose winner may lack "
            "committed records. Unclean elections are disabled in this run.",
            before.event.id,
            after.event.id,
            expected="no leader until a replica with every committed record returns",
            got=f"leader {new.leader}",
        )
    if new.leader in (*old.isr, *old.elr) or found.was_asked(before, after, new.leader):
        return kept()
    return broken(
        f"The controller elected broker {new.leader}, which may lack committed records, but did not mark "
        "the election as unclean. That broker was neither in sync nor listed as an electable out-of-sync "
        "replica (ELR).",
        before.event.id,
        after.event.id,
        expected=f"a leader from the electable replicas ({', '.join((*old.isr, *old.elr)) or 'none'})",
        got=f"leader {new.leader}",
    )


def _honest(found: Facts) -> Verdict:
    """Check ``Alive.previous``: "After a crash, it must be 0"."""
    for life in found.unclean_lives():
        if life.previous:
            return broken(
                f"Broker {life.broker} crashed, but after restarting it told the controller that it had "
                "shut down cleanly. A crashed broker may have lost records, so it must report the crash "
                "by sending previous=0 in its heartbeat (an Alive message).",
                life.start.id,
                life.said,
                expected="previous=0 (no clean shutdown)",
                got=f"previous={life.previous} (claims a clean shutdown)",
            )
    return kept()


def _trusted(run: Run, found: Facts) -> Verdict:
    """Check that a broker that restarted after a crash is in neither the ISR nor the ELR until a leader has proposed
    it.
    """
    # A broker that is down again may have sent its only heartbeats while no controller was active.
    lives = [life for life in found.unclean_lives() if life.broker in run.probes]
    since: dict[tuple[str, int], int] = {}
    """Maps (controller, controller epoch) to the time of the controller's first announcement in that epoch."""
    for said in found.said:
        event = said.event
        if not isinstance(event.what, LeaderAndIsr):
            continue
        office = event.node, event.what.controller_epoch
        since.setdefault(office, event.time)
        for life in lives:
            told = found.first_heartbeats.get((event.node, life.broker, life.number))
            if told is None or event.time < max(told.time, since[office]) + SETTLED:
                continue
            if (verdict := _without(found, life, said.state, event.id)).is_broken:
                return verdict
    if run.time >= recovers_from(run.scenario) + IN_TIME:
        for address, probe in run.probes.items():
            if not isinstance(probe, ControllerProbe) or not probe.is_active:
                continue
            state = probe.cluster.partitions.get(PARTITION)
            for life in lives:
                told = found.first_heartbeats.get((address, life.broker, life.number))
                at = since.get((address, probe.epoch), run.time)
                if told is None or state is None or run.time < max(told.time, at) + SETTLED:
                    continue
                if (verdict := _without(found, life, state, 0)).is_broken:
                    return verdict
    return kept()


def _without(found: Facts, life: Lived, state: PartitionState, event: int) -> Verdict:
    if life.broker not in (*state.isr, *state.elr) or state.unclean >= 0:
        return kept()
    if found.lives[life.broker][-1] is not life:
        return kept()  # Only the broker's latest incarnation is checked.
    if any(
        asked.id > life.start.id and asked.peer != life.broker and life.broker in request.isr
        for asked, request in found.asked
    ):
        return kept()
    return broken(
        f"Broker {life.broker} crashed and may have lost records, but the controller still lists it as a "
        "replica that may be elected. The controller must drop it until a leader reports that it has "
        "caught up.",
        life.start.id,
        event,
        expected=f"{life.broker} not listed as a replica that may be elected",
        got=f"{life.broker} listed as in sync, so it may be elected"
        if life.broker in state.isr
        else f"{life.broker} listed as out of sync but safe to elect",
    )


def one_decision(run: Run) -> Verdict:
    """Check RL-S7: the controllers' announcements must not conflict.

    Each version must have one state, each leader epoch one leader, and each controller epoch one controller.
    Leader epochs must not decrease.
    """
    if is_model(run):
        return kept()
    found = facts(run)
    versions: dict[int, Said] = {}
    leaders: dict[int, Said] = {}
    controllers: dict[int, Said] = {}
    for said in found.said:
        state, event = said.state, said.event
        first = versions.setdefault(state.version, said)
        if first.state != state:
            wanted, got = contrast(first.state, state)
            return broken(
                f"Controller {first.event.node} announced version {state.version} of the partition state. "
                f"Later, controller {event.node} announced a different state with the same version number.",
                first.event.id,
                event.id,
                expected=wanted,
                got=got,
            )
        first = leaders.setdefault(state.leader_epoch, said)
        if first.state.leader != state.leader:
            return broken(
                "The controllers announced two different leaders for leader epoch (term) "
                f"{state.leader_epoch}. Every change of leader must start a new epoch.",
                first.event.id,
                event.id,
                expected=leader_of(first.state),
                got=leader_of(state),
            )
        if isinstance(event.what, LeaderAndIsr):
            epoch = event.what.controller_epoch
            first = controllers.setdefault(epoch, said)
            if first.event.node != event.node:
                return broken(
                    f"Controllers {first.event.node} and {event.node} both sent announcements "
                    f"(LeaderAndIsr messages) in controller epoch (term) {epoch}. Only one controller may "
                    "be active in each epoch.",
                    first.event.id,
                    event.id,
                    expected=f"announcements from {first.event.node} only",
                    got=f"an announcement from {event.node}",
                )
    for before, after in pairwise(found.versions):
        if after.state.leader_epoch < before.state.leader_epoch:
            return broken(
                f"The leader epoch (term) decreased between versions {before.state.version} and "
                f"{after.state.version} of the partition state. Brokers rely on increasing epochs to "
                "recognize an outdated leader.",
                before.event.id,
                after.event.id,
                expected=f"epoch {before.state.leader_epoch} or later",
                got=f"epoch {after.state.leader_epoch}",
            )
    return kept()
