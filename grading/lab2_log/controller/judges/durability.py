"""Judges of durability across leaders: commits (RL-S9), acknowledgements (RL-S10), nothing lost (RL-S1)."""

from __future__ import annotations

from itertools import pairwise

from distlab.check import Verdict, broken, kept
from distlab.grade.lab import Run
from grading.lab2_log.controller import model
from grading.lab2_log.controller.cluster import newest
from grading.lab2_log.controller.facts import facts, is_model, isr_of, leaders_facts
from grading.lab2_log.replication.facts import min_insync, views
from grading.lab2_log.replication.judges import commits
from labs.lab2_log.brokers import ALL, crc_of


def changed_by_asking(run: Run) -> Verdict:
    """Who comes into the ISR was asked for by a leader that knew; and until it is settled, whoever may be in counts."""
    if is_model(run):
        return model.judge(run)
    found = facts(run)
    for before, after in pairwise(found.versions):
        old, new = before.state, after.state
        for member in new.isr:
            is_new = member not in old.isr
            if is_new and member != new.leader and not found.was_asked(before, after, member):
                return broken(
                    f"The controller added {member} to the ISR, but no leader had requested that in an "
                    f"AlterPartition for the current version, {old.version}.",
                    before.event.id,
                    after.event.id,
                    expected=f"ISR {isr_of(old)}, or a subset",
                    got=f"ISR {isr_of(new)}",
                )
    return commits.high_watermark(run, leaders_facts(run))


def acknowledged(run: Run) -> Verdict:
    """What is acknowledged to all is on all who are, or may be, in the ISR, and they are enough."""
    if is_model(run):
        return kept()
    found, least = leaders_facts(run), min_insync(run)
    for done, end in found.acknowledged(ALL):
        state = found.known(done.life, done.at)
        if state is None:
            continue
        if len(state.isr) < least:
            return broken(
                f"{done.life[0]} acknowledged a batch with acks=all while the ISR had size "
                f"{len(state.isr)}, which is below min_insync.",
                done.asked.id,
                done.event.id,
                expected=f"an ISR of at least {least}, or NOT_ENOUGH_REPLICAS",
                got=f"ISR {isr_of(state)}",
            )
        lacking = found.lacking(done.life, state, end, done.at)
        if lacking:
            return broken(
                f"{done.life[0]} acknowledged offset {end - 1} with acks=all before {lacking[0]} had "
                "replicated it. The leader must wait for every in-sync replica, including any that it "
                "has asked the controller to add.",
                done.asked.id,
                done.event.id,
                expected=f"a fetch by {lacking[0]} at offset {end} before the acknowledgement",
                got="a successful reply",
            )
    return kept()


def nothing_lost(run: Run) -> Verdict:
    """What was acknowledged to all is in the log of each replica that may lead: those in the ISR, and the eligible."""
    state = newest(run.probes.values())
    if is_model(run) or state is None:
        return kept()
    found = leaders_facts(run)
    shown = views(run)
    for name in (*state.isr, *state.elr):
        view = shown.get(name)
        if view is None or view.leader_epoch != state.leader_epoch:
            continue  # down, or it has not heard yet
        there = {batch.base_offset: batch.crc for batch in view.batches}
        for done, end in found.acknowledged(ALL):
            known = found.known(done.life, done.at)
            if known is not None and known.leader_epoch < state.unclean:
                continue  # the state says that it may be lost
            base = done.answer.base_offset
            if there.get(base) != crc_of(done.question.records):
                role = "is the leader" if name == state.leader else "is in the ISR or ELR"
                return broken(
                    f"{done.life[0]} acknowledged a batch at offset {base} with acks=all, but {name}, "
                    f"which {role}, has {'a different batch' if base in there else 'no batch'} at that "
                    "offset.",
                    done.asked.id,
                    done.event.id,
                    expected=f"the acknowledged batch, from offset {base} through {end - 1}",
                    got=f"no such batch; the log's next free offset is {view.end}"
                    if base not in there
                    else "another batch",
                )
    return kept()
