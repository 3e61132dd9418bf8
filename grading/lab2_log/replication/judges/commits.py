"""Judges for commits (RL-S5), acknowledgements (RL-S10), durability (RL-S1), catching up (RL-L1) and fetch cost
(RL-C1).
"""

from __future__ import annotations

from collections import Counter, defaultdict
from itertools import pairwise

from distlab.check import Entry, Verdict, broken, kept
from distlab.core import MS, Address
from distlab.faults import Pause
from distlab.grade.lab import Run
from distlab.trace import Kind
from grading.lab2_log.replication.cluster import IN_TIME, brokers
from grading.lab2_log.replication.facts import Facts, Life, facts, min_insync
from grading.lab2_log.shared.healing import faults_end
from grading.lab2_log.storage.cluster import log_config
from grading.lab2_log.storage.facts import FRAME
from grading.lab2_log.storage.fakes import codec
from grading.lab2_log.storage.judges import outcome_text
from labs.lab2_log.brokers import (
    ALL,
    NONE,
    NOT_ENOUGH_REPLICAS,
    NOT_LEADER,
    REFUSED,
    BrokerConfig,
    BrokerProbe,
    Fetch,
    Fetched,
    PartitionState,
    Produce,
    Produced,
    Replica,
    crc_of,
)


def high_watermark(run: Run, known: Facts | None = None) -> Verdict:
    """Check RL-S5: each high watermark that a leader reports must be justified by the messages that it had received.

    A caller may pass ``known`` to restrict the check to a subset of those messages.
    """
    found = known or facts(run)
    rises: dict[tuple[Life, int], list[tuple[int, int]]] = defaultdict(lambda: [(0, 0)])
    """For each incarnation and epoch, each new highest high watermark and the ID of the event that reported it."""
    announced = 0
    """The highest high watermark reported so far. It was valid when it was reported, so all records below it stay
    committed.
    """
    for served in found.served():
        answer, event = served.answer, served.event.id
        state = found.known(served.life, served.at)
        mark, epoch = answer.high_watermark, answer.leader_epoch
        reported = rises[served.life, epoch]
        # A reply may be sent some time after it was built, but it cannot be older than its request.
        before, since = next(rise for rise in reversed(reported) if rise[1] < served.asked.id)
        if mark < before:
            return broken(
                f"Leader {served.life[0]} moved its high watermark back from {before} to {mark} within "
                f"one leader epoch (term {epoch}). Records that were committed must stay committed.",
                since,
                event,
                expected=f"high watermark {before} or higher",
                got=f"high watermark {mark}",
            )
        if mark > reported[-1][0]:
            reported.append((mark, event))
        if mark > announced and state is not None:
            lacking = found.lacking(served.life, state, mark, served.at)
            if lacking and not found.was_committed(served.life[0], mark, served.at):
                return broken(
                    f"Leader {served.life[0]} committed the records below offset {mark} before follower "
                    f"{lacking[0]} had confirmed that it has them. The leader must wait for every in-sync "
                    "replica, including those that it has asked the controller to list as in sync.",
                    served.asked.id,
                    event,
                    expected=(
                        f"a high watermark (commit point) below {mark} until {lacking[0]} confirms the "
                        "records"
                    ),
                    got=f"high watermark {mark}",
                )
        announced = max(announced, mark)
        if not served.question.replica:
            for blob in codec.split(answer.records):
                if codec.is_sound(blob) and codec.opened(blob).next_offset > mark:
                    return broken(
                        f"Broker {served.life[0]} returned an uncommitted record to a consumer. Its high "
                        f"watermark (commit point) was {mark}, so the records at offset {mark} and later "
                        "were not committed yet.",
                        event,
                        expected=f"no record at offset {mark} or later",
                        got=f"the record at offset {codec.opened(blob).last_offset}",
                    )
    for address, probe in run.probes.items():
        for replica in probe.replicas if isinstance(probe, BrokerProbe) else ():
            if replica.high_watermark > replica.end:
                return broken(
                    f"Broker {address} has a high watermark beyond the end of its own log, so it treats "
                    "records that it does not have as committed.",
                    expected=f"a high watermark of at most {replica.end}",
                    got=f"high watermark {replica.high_watermark}",
                )
    return kept()


def acknowledged(run: Run) -> Verdict:
    """Check RL-S10: a leader may acknowledge ``acks=all`` only after at least ``min_insync`` replicas, and all in
    the ISR, have the batch.
    """
    found = facts(run)
    for look in (replicated_when_acknowledged, _on_its_own_disk, _refused_is_refused):
        if (verdict := look(run, found)).is_broken:
            return verdict
    return _committed_by_too_few(found, min_insync(run))


def replicated_when_acknowledged(run: Run, found: Facts) -> Verdict:
    """Check that a large enough ISR had each batch at some time between its request and its acknowledgement."""
    least = min_insync(run)
    for done, end in found.acknowledged(ALL):
        broker, event = done.life[0], done.event.id
        state = found.known(done.life, done.at)
        if state is None or found.was_enough(done.life, end, least, done.at, done.asked.id):
            continue
        if len(state.isr) < least:
            return broken(
                f"Leader {broker} acknowledged a batch with acks=all while too few replicas were in sync. "
                f"The configured minimum (min_insync) is {least}.",
                done.asked.id,
                event,
                expected=f"at least {least} in-sync replicas, or the error NOT_ENOUGH_REPLICAS",
                got=f"a successful reply with only {' and '.join(state.isr)} in sync",
            )
        lacking = found.lacking(done.life, state, end, done.at)
        return broken(
            f"Leader {broker} acknowledged the record at offset {end - 1} with acks=all before follower "
            f"{lacking[0]} had confirmed that it has the record. The leader must wait for every in-sync "
            "replica, including those that it has asked the controller to list as in sync.",
            done.asked.id,
            event,
            expected=(
                f"an acknowledgement after {lacking[0]} confirms the record (by fetching at offset {end})"
            ),
            got="an acknowledgement before that confirmation",
        )
    return kept()


def _on_its_own_disk(run: Run, found: Facts) -> Verdict:
    """Check that a leader syncs a batch before acknowledging it, and that a follower syncs a batch before fetching
    past it.
    """
    came: dict[tuple[Life, int], int] = {}
    """Maps (incarnation, a batch's end offset) to the ID of the event that first delivered the batch."""
    wanted: dict[tuple[Life, str, int], int] = {}
    """Maps (incarnation, producer, request ID) to the ID of the event that first delivered the request."""
    synced: dict[Life, int] = defaultdict(int)
    """For each incarnation, the ID of the event that started its latest completed sync. All earlier writes are on
    disk.
    """
    fetched_from: dict[tuple[Life, str], int] = {}
    """The offset of each incarnation's latest fetch of a partition. A late reply may repeat earlier batches."""
    models = run.cluster.with_role("model")  # They have no disks.
    for event in run.trace.events:
        if event.node in models:
            continue
        life = (event.node, event.incarnation)
        what = event.what
        if event.kind == Kind.SYNCED:
            synced[life] = max(synced[life], event.cause)
        elif event.kind == Kind.DELIVER and isinstance(what, Produce) and what.acks == ALL:
            wanted.setdefault((life, event.peer, what.id), event.id)
        elif event.kind == Kind.DELIVER and isinstance(what, Fetched):
            for blob in filter(codec.is_sound, codec.split(what.records)):
                end = codec.opened(blob).next_offset
                if end > fetched_from.get((life, what.partition), end):
                    came.setdefault((life, end), event.id)
        elif event.kind == Kind.SEND and isinstance(what, Produced):
            since = wanted.get((life, event.peer, what.id), 0)
            if what.error == NONE and what.base_offset >= 0 and since > synced[life]:
                return broken(
                    f"Leader {event.node} acknowledged a batch with acks=all before syncing the batch to "
                    "its own disk. A power failure could lose the acknowledged batch.",
                    since,
                    event.id,
                    expected="a disk sync between the append and the reply",
                    got="no disk sync",
                )
        elif event.kind == Kind.SEND and isinstance(what, Fetch) and what.replica:
            fetched_from[life, what.partition] = what.offset
            since = came.get((life, what.offset), 0)
            if since > synced[life]:
                return broken(
                    f"Follower {event.node} sent a fetch for offset {what.offset} before syncing the "
                    "earlier records to its disk. The leader treats such a fetch as proof that those "
                    "records are on the follower's disk.",
                    since,
                    event.id,
                    expected="a disk sync between the append and the next fetch",
                    got="no disk sync",
                )
    return kept()


def _refused_is_refused(run: Run, found: Facts) -> Verdict:
    """Check that a rejected batch is in no replica's log. Duplicated requests are exempt, since another copy may
    have succeeded.
    """
    there = {
        batch.crc: (name, batch.base_offset)
        for name, probe in run.probes.items()
        if isinstance(probe, BrokerProbe)
        for replica in probe.replicas
        for batch in replica.batches
    }
    copies = Counter(crc_of(event.what.records) for event in run.trace.delivered(Produce))
    for given in found.answers:
        if isinstance(given.answer, Produced) and given.answer.error in REFUSED:
            crc = crc_of(given.question.records)
            if crc in there and copies[crc] == 1:
                name, offset = there[crc]
                return broken(
                    f"Broker {given.life[0]} rejected a batch with the error {given.answer.error}, which "
                    "tells the producer that the batch was not appended. However, the batch is in the "
                    f"log of broker {name}.",
                    given.asked.id,
                    given.event.id,
                    expected="the rejected batch in no log",
                    got=f"the rejected batch in {name}'s log at offset {offset}",
                )
    return kept()


def _committed_by_too_few(found: Facts, least: int) -> Verdict:
    """Check that the high watermark does not advance while the ISR is smaller than ``min_insync``."""
    first: dict[tuple[Life, int], tuple[int, int]] = {}
    for served in found.served():
        state, mark = found.known(served.life, served.at), served.answer.high_watermark
        if state is None or len(state.isr) >= least:
            continue
        before, since = first.setdefault((served.life, state.version), (mark, served.event.id))
        if mark > before and not found.was_enough(served.life, mark, least, served.at):
            return broken(
                f"Leader {served.life[0]} committed new records (advanced its high watermark) with only "
                f"{' and '.join(state.isr)} in sync. It must not commit while fewer than {least} replicas "
                "(min_insync) are in sync.",
                since,
                served.event.id,
                expected=f"high watermark {before}",
                got=f"high watermark {mark}",
            )
    return kept()


def all_in_sync(run: Run) -> Verdict:
    """Check RL-L1: at the end of the run, every replica must be in the ISR, have all records, and know that they are
    committed.
    """
    state = run.probes.get(Address("controller"))
    if not isinstance(state, PartitionState):
        return kept()
    names = brokers(run.scenario.shape)
    healed = faults_end(run, run.well_from)
    if run.time < healed + IN_TIME:
        return kept()
    views = {
        name: probe.of(state.partition)
        for name in names
        if (probe := run.probes.get(Address(name))) is not None
    }
    leader = views.get(state.leader)
    when = f"{IN_TIME // MS} ms after the last fault ended"
    if leader is None:
        return broken(
            f"The partition had no running leader {when}.",
            expected="a running leader",
            got=f"leader {state.leader}, which is not running" if state.leader else "no leader",
        )
    if set(state.isr) != set(names):
        missing = sorted(set(names) - set(state.isr))
        return broken(
            f"Broker {missing[0]} was still not one of the in-sync replicas {when}. By then, it must have "
            "caught up and been added back.",
            expected=f"in-sync replicas {', '.join(names)}",
            got=f"in-sync replicas {', '.join(state.isr)}",
        )
    for name, view in views.items():
        if view is None or (view.end, view.high_watermark) != (leader.end, leader.end):
            return broken(
                f"Broker {name} was still behind {when}. By then, it must have every record of leader "
                f"{state.leader}, and its high watermark must mark them all as committed.",
                expected=f"log end offset {leader.end}, high watermark {leader.end}",
                got="no replica of the partition"
                if view is None
                else f"log end offset {view.end}, high watermark {view.high_watermark}",
            )
    for entry in run.history:
        is_valid = getattr(entry.operation, "damage", -1) < 0
        is_last = is_valid and entry.began > healed + 850 * MS
        if not is_last or entry.is_ok or _never_reached(run, entry, state.leader):
            continue
        if not _is_too_slow_to_stay_in_sync(run, entry):
            return broken(
                f"A client's {type(entry.operation).__name__} operation did not succeed, although it "
                "started more than 850 ms after the last fault ended. By then, the brokers must serve "
                "clients again.",
                entry.call,
                expected="success",
                got=outcome_text(entry.outcome),
            )
    return kept()


def _never_reached(run: Run, entry: Entry, leader: str) -> bool:
    """Return whether the client gave up on a write without having sent it to the leader.

    Its operations share one guess, which each refusal advances. Three that take turns can each skip the leader forever.
    """
    values = getattr(entry.operation, "values", ())
    if not values or getattr(entry.outcome, "reason", "") != NOT_LEADER:
        return False
    for event in run.trace.sent(Produce):
        is_during = entry.call < event.id < entry.ret and event.node == entry.client
        if is_during and event.peer == leader and values[0].encode() in event.what.records:
            return False
    return True


def _is_too_slow_to_stay_in_sync(run: Run, entry: Entry) -> bool:
    """Return whether a write failed with NOT_ENOUGH_REPLICAS in a network so slow that healthy followers can leave
    the ISR.

    A follower may need two fetches to show that it has caught up. They take two round trips, one long poll, and
    one sync each on the leader and the follower, which together can exceed ``lag_time``.
    """
    config = run.cluster.members[Address("b1")].config
    assert isinstance(config, BrokerConfig)
    noise = run.scenario.noise
    longest = config.fetch_wait + 4 * noise.delay[1] + 2 * noise.sync[1]
    lacked = getattr(entry.outcome, "reason", "").startswith(NOT_ENOUGH_REPLICAS)
    return lacked and longest >= config.lag_time


def nothing_lost(run: Run) -> Verdict:
    """Check RL-S1: each batch that was acknowledged with ``acks=all`` must be in the final leader's log, at its
    offset.
    """
    state = run.probes.get(Address("controller"))
    if not isinstance(state, PartitionState) or Address(state.leader) not in run.probes:
        return kept()
    view = run.probes[Address(state.leader)].of(state.partition)
    if view is None:
        return kept()
    there = {batch.base_offset: batch.crc for batch in view.batches}
    for done, end in facts(run).acknowledged(ALL):
        base = done.answer.base_offset
        if end <= view.log_start and _was_enough_left(run, view):
            continue
        if there.get(base) != crc_of(done.question.records):
            return broken(
                f"Broker {done.life[0]} acknowledged a batch at offset {base} with acks=all, but that "
                f"batch is lost. The current leader, {state.leader}, has "
                f"{'a different batch' if base in there else 'no batch'} at that offset.",
                done.asked.id,
                done.event.id,
                expected=f"the acknowledged batch at offset {base}",
                got=(
                    f"no batch at offset {base} (the log starts at offset {view.log_start}, and its next "
                    f"free offset is {view.end})"
                )
                if base not in there
                else f"a different batch at offset {base}",
            )
    return kept()


def _was_enough_left(run: Run, view: Replica) -> bool:
    """Return whether retention was allowed to delete all records below the log start offset.

    At least ``retention_bytes`` must have remained. Unacknowledged batches count too, because they may have been
    in the log at that time and been truncated later.
    """
    config = log_config(run.scenario.shape)
    if config.retention_bytes is None:
        return config.retention_time is not None
    gone = {
        crc_of(done.question.records)
        for done, end in facts(run).acknowledged(ALL)
        if end <= view.log_start
    }
    sent = [event.what.records for event in run.trace.delivered(Produce)]
    left = sum(len(blob) + FRAME for blob in sent if crc_of(blob) not in gone)
    return left >= config.retention_bytes


def few_fetches(run: Run) -> Verdict:
    """Check RL-C1: a follower must not send too many fetches or receive the same batch too often."""
    config = BrokerConfig()
    found = facts(run)
    kinds = ("loss", "drop", "delay", "partition", "cut", "clog", "duplicate", "straggler")
    faults = sum(run.tally.get(kind, 0) for kind in kinds)
    for event in run.trace.of(Kind.FAULT):
        if isinstance(event.what, Pause):  # Each retry during a pause gets its own reply.
            faults += 1 + event.what.duration // config.retry
    late = run.scenario.noise.delay[1] + run.scenario.noise.sync[1]
    asked: Counter[tuple[str, str]] = Counter()
    sent: dict[tuple[str, str, int], list[int]] = defaultdict(list)
    for event in run.trace.sent(Fetch):
        if event.what.replica:
            asked[event.node, event.peer] += 1
    batches = len(run.trace.delivered(Produce))
    for (follower, leader), times in asked.items():
        limit = 3 * (run.time // config.fetch_wait) + 4 * batches + 2 * faults + 20
        if times > limit:
            return broken(
                f"Follower {follower} sent {times} fetch requests to leader {leader} in {run.time // MS} "
                f"ms, although producers sent {batches or 'no'} {'batch' if batches == 1 else 'batches'} "
                "in that time. A follower must wait for new records instead of polling rapidly.",
                expected=f"at most {limit} fetch requests",
                got=f"{times} fetch requests",
            )
    if late > 60 * MS:
        return kept()
    for served in found.served():
        if served.question.replica:
            for blob in codec.split(served.answer.records):
                base = int.from_bytes(blob[:8], "big")
                copies = sent[served.question.replica, served.life[0], base]
                copies.append(served.event.id)
                if len(copies) > 3 + faults:
                    return broken(
                        f"Leader {served.life[0]} sent the batch at offset {base} to follower "
                        f"{served.question.replica} {len(copies)} times, but a follower should need it "
                        "only once.",
                        *copies[-3:],
                        expected=f"at most {3 + faults} times",
                        got=f"{len(copies)} times",
                    )
    return kept()


# -- situations that the runs must reach -------------------------------------------------------------------------------


def isr_shrank(run: Run) -> bool:
    """Return whether a broker received a state with a smaller ISR than the one before."""
    sizes = [len(state.isr) for told in facts(run).states.values() for _, state in told]
    return any(after < before for before, after in pairwise(sizes))


def refused_for_lack(run: Run) -> bool:
    """Return whether a produce request failed because the ISR was too small, before or after its batch was appended."""
    return any(
        isinstance(a.answer, Produced) and a.answer.error.startswith("NOT_ENOUGH")
        for a in facts(run).answers
    )
