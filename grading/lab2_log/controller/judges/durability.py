"""Judges for ISR changes (RL-S9), acknowledgements (RL-S10) and durability across leader changes (RL-S1)."""

from __future__ import annotations

from itertools import pairwise

from distlab.check import Verdict, broken, kept
from distlab.grade.lab import Run
from grading.lab2_log.controller import model
from grading.lab2_log.controller.cluster import newest
from grading.lab2_log.controller.facts import facts, is_model, isr_of, leaders_facts
from grading.lab2_log.replication.facts import views
from grading.lab2_log.replication.judges import commits
from labs.lab2_log.brokers import ALL, crc_of


def changed_by_asking(run: Run) -> Verdict:
    """Check RL-S9: a follower may join the ISR only at a leader's request, and commits must wait for proposed
    members too.
    """
    if is_model(run):
        return model.judge(run)
    found = facts(run)
    for before, after in pairwise(found.versions):
        old, new = before.state, after.state
        for member in new.isr:
            is_new = member not in old.isr
            if is_new and member != new.leader and not found.was_asked(before, after, member):
                return broken(
                    f"The controller added broker {member} to the in-sync replicas, but no leader had "
                    f"requested that for the current version ({old.version}) of the partition state. Only "
                    "the leader knows whether a follower has caught up.",
                    before.event.id,
                    after.event.id,
                    expected=f"in-sync replicas {isr_of(old)}, or fewer",
                    got=f"in-sync replicas {isr_of(new)}",
                )
    return commits.high_watermark(run, leaders_facts(run))


def acknowledged(run: Run) -> Verdict:
    """Check RL-S10: an ``acks=all`` reply requires an ISR of ``min_insync`` or more, and the batch on all current
    and proposed members.
    """
    if is_model(run):
        return kept()
    return commits.replicated_when_acknowledged(run, leaders_facts(run))


def nothing_lost(run: Run) -> Verdict:
    """Check RL-S1: each batch that was acknowledged with ``acks=all`` must be in the log of every member of the ISR
    and the ELR.
    """
    state = newest(run.probes.values())
    if is_model(run) or state is None:
        return kept()
    found = leaders_facts(run)
    shown = views(run)
    for name in (*state.isr, *state.elr):
        view = shown.get(name)
        if view is None or view.leader_epoch != state.leader_epoch:
            continue  # The broker is down or has not learned of the current epoch.
        there = {batch.base_offset: batch.crc for batch in view.batches}
        for done, _ in found.acknowledged(ALL):
            known = found.known(done.life, done.at)
            if known is not None and known.leader_epoch < state.unclean:
                continue  # A later unclean election may have lost this batch.
            base = done.answer.base_offset
            if there.get(base) != crc_of(done.question.records):
                role = "is now the leader" if name == state.leader else "may be elected leader"
                return broken(
                    f"Broker {done.life[0]} acknowledged a batch at offset {base} with acks=all. Broker "
                    f"{name} {role}, but it has {'a different batch' if base in there else 'no batch'} at "
                    "that offset.",
                    done.asked.id,
                    done.event.id,
                    expected=f"the acknowledged batch at offset {base}",
                    got=f"no batch at offset {base} (the log's next free offset is {view.end})"
                    if base not in there
                    else f"a different batch at offset {base}",
                )
    return kept()
