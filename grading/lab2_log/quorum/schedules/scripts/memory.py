"""Scripted tests of persistence: acknowledged entries, truncations and terms must survive a power failure."""

from __future__ import annotations

from functools import partial

from distlab.core import MS
from distlab.faults import Crash, Doing, FailSync, Fault, Noise, Plan, Survival
from grading.lab2_log.quorum.fakes.scripted_peers import (
    Expect,
    Rest,
    Script,
    Steps,
    append,
    differing,
    entries,
    with_term,
)
from grading.lab2_log.quorum.schedules.scripts.elections import (
    lose_power,
    own_vote,
    vote_after_crash,
)
from grading.lab2_log.quorum.schedules.scripts.kinds import Scripted, into_a_snapshot, teach
from labs.lab2_log.quorum import AppendEntries, AppendReply, PreVote, RequestVote

SLOW_SYNC = Noise(sync=(20 * MS, 20 * MS))
"""Makes each sync take 20 ms, so a reply that does not wait for the sync is sent before the data is durable."""


def power_fails(unsynced: Survival = Survival.NOTHING) -> Plan:
    """Return a plan in which s1 loses power when s3 sends a PreVote."""
    return Plan((Fault(Doing("s3", "send", "PreVote"), Crash("s1", 5 * MS, unsynced)),))


def _signal(script: Script) -> Steps:
    """Trigger the power failure, and wait for s1 to restart."""
    script.say("s3", PreVote(0, 0, 0), to="s2")
    yield Rest(12 * MS)


def _has(script: Script, term: int, log: tuple, code: str, text: str):
    for _ in range(3):
        script.say("s2", append(term, log, len(log)))
        reply = yield Expect("s2", AppendReply, within=100 * MS)
        if reply is not None:
            if not reply.success:
                script.complain(
                    code,
                    text,
                    expected="an acknowledgement of the next AppendEntries, showing that s1 "
                    "still has the entries",
                    got=reply,
                )
            return


def entries_survive(script: Script) -> Steps:
    """Server s1 acknowledges entries and loses power. It must still have them after the restart."""
    log = entries(1, 1, 1)
    yield from teach(script, "s2", 1, log)
    yield from _signal(script)
    yield from _has(
        script,
        1,
        log,
        "RF-S8",
        "Server s1 acknowledged log entries but lost them in a crash. It must sync entries to disk before it "
        "acknowledges them.",
    )


def entries_survive_twice(script: Script) -> Steps:
    """Entries that s1 acknowledges after a restart must survive a second power failure."""
    log = entries(1, 1, 1, 1, 1)
    yield from teach(script, "s2", 1, log[:2])
    yield from _signal(script)
    yield from teach(script, "s2", 1, log)
    script.say("s3", RequestVote(0, 0, 0), to="s2")
    yield Rest(12 * MS)
    yield from _has(
        script,
        1,
        log,
        "RF-S8",
        "Server s1 restarted, acknowledged more entries, and lost entries in a second crash.",
    )


def sync_fails(script: Script) -> Steps:
    """A sync fails. If s1 keeps running and acknowledges more entries, they must survive a crash."""
    log = entries(1, 1, 1, 1)
    yield from teach(script, "s2", 1, log[:1])
    yield Rest(5 * MS)
    script.say("s3", RequestVote(0, 0, 0), to="s2")  # this message makes the next sync fail
    managed = yield from teach(script, "s2", 1, log[:2], tries=3)
    managed = (yield from teach(script, "s2", 1, log, tries=3)) or managed
    yield from _signal(script)
    if managed:
        text = (
            "Server s1 kept acknowledging log entries after a disk sync had failed, and then lost entries in "
            "a crash. After a failed sync, it must not assume that the data is on disk."
        )
        yield from _has(script, 1, log, "RF-S8", text)


def never_told(script: Script) -> Steps:
    """After a restart, s1 must not treat entries as committed if no leader has reported them as committed."""
    yield from teach(script, "s2", 1, entries(1, 1, 1))
    yield from _signal(script)
    status = script.look()
    if status is not None and (status.commit or status.applied):
        text = (
            "After a restart, server s1 treated entries on its disk as committed, although no leader had committed "
            "them."
        )
        script.complain(
            "RF-S5", text, expected="commit index 0", got=f"commit index {status.commit}"
        )


def in_the_midst(script: Script) -> Steps:
    """A power failure leaves a partial write on disk. After the restart, s1 must accept the same entries again."""
    log = entries(1, 1, 1)
    yield from teach(script, "s2", 1, log[:1])
    script.say("s2", append(1, log, 1))
    yield Rest(6 * MS)
    yield from _signal(script)
    managed = yield from teach(script, "s2", 1, log, tries=6)
    if not managed:
        text = "Server s1 lost power during a disk write and did not accept the leader's entries after it restarted."
        script.complain("RF-L1", text, expected="an acknowledgement", got="no acknowledgement")


def cut_survives(script: Script) -> Steps:
    """The leader of term 2 truncates entries from term 1. They must not reappear after a restart."""
    yield from teach(script, "s2", 1, entries(1, 1, 1, 1))
    log = entries(1, 2)
    yield from teach(script, "s2", 2, log)
    yield from _signal(script)
    yield from _has(
        script,
        2,
        log,
        "RF-S8",
        "Server s1 replaced conflicting entries and acknowledged the new ones, but lost them in a crash.",
    )
    claim = yield Expect("", PreVote, within=800 * MS)
    if claim is not None and (claim.last_term, claim.last_index) != (2, 2):
        text = (
            "Server s1 replaced its four log entries with the new leader's two entries and restarted. "
            "Its log then no longer ended with the leader's last entry. Deleted entries must not come "
            "back from disk."
        )
        got = f"a log that ends with entry {claim.last_index} of term {claim.last_term}"
        script.complain("RF-S8", text, expected="a log that ends with entry 2 of term 2", got=got)


def longer_again(script: Script) -> Steps:
    """The log is truncated and then extended. After a restart, each index must hold the entry that was written last."""
    yield from teach(script, "s2", 1, entries(1, 1, 1, 1))
    log = entries(1, 1, 2, 2, 2)
    yield from teach(script, "s2", 2, log)
    yield from _signal(script)
    log = (*log, *entries(3, start=6))
    yield from teach(script, "s2", 3, log, commit=6)
    script.say("s2", append(3, log, 6, commit=6))
    yield Rest(40 * MS)
    status = script.look()
    want = {f"k{n}": f"{term}.{n}" for n, term in enumerate((1, 1, 2, 2, 2, 3), 1)}
    if status is not None and status.applied == 6 and status.state.items != want:
        text = (
            "After a restart, server s1 applied its log and reached a state that its acknowledged entries do "
            "not produce. The log on disk must hold exactly those entries."
        )
        script.complain(
            "RF-S8",
            text,
            expected=differing(want, status.state.items),
            got=differing(status.state.items, want),
        )


def term_survives(script: Script) -> Steps:
    """Server s1 replies in term 5 and loses power. After the restart, it must reject a leader from term 3."""
    script.say("s2", AppendEntries(5, 0, 0, (), 0))
    yield Expect("s2", AppendReply, within=100 * MS)
    yield from _signal(script)
    script.say("s3", AppendEntries(3, 0, 0, (), 0))
    reply = yield Expect("s3", AppendReply, within=150 * MS)
    if reply is not None and (reply.success or reply.term < 5):
        text = (
            "Server s1 was in term 5, restarted, and received an AppendEntries from term 3. It must "
            "reject that message and reply with term 5, but it did not. The current term must be stored "
            "on disk."
        )
        script.complain("RF-S6", text, expected="a rejection, in term 5", got=with_term(reply))


def another_attempt(after: int, script: Script) -> Steps:
    """Server s1 loses power while it writes a snapshot. It restarts, takes another snapshot and loses power again."""
    log = yield from into_a_snapshot(script)
    yield Rest(after)
    yield from _signal(script)
    yield from teach(script, "s2", 1, log, commit=4)
    script.say("s2", append(1, log, 4, commit=4))
    yield Rest(100 * MS)
    script.say(
        "s3", RequestVote(0, 0, 0), to="s2"
    )  # this message triggers the second power failure
    yield Rest(12 * MS)
    managed = yield from teach(script, "s2", 1, log, tries=3)
    if not managed:
        text = (
            "Server s1 crashed while writing a snapshot, later wrote another snapshot, and crashed "
            "again. After that restart, it did not accept the leader's log entries."
        )
        script.complain("RF-S8", text, expected="an acknowledgement", got="no acknowledgement")
    text = (
        "Server s1 crashed while writing a snapshot, later wrote another snapshot, and crashed again. "
        "After that restart, log entries that it had acknowledged were missing."
    )
    yield from _has(script, 1, log, "RF-S8", text)


def stays_quiet_at_start(script: Script) -> Steps:
    """A server that starts with an empty disk must report an empty log and no committed entries."""
    status = script.look()
    if status is not None and (status.commit or status.applied or status.last_index):
        script.complain(
            "RF-S8",
            "Server s1 started with an empty disk but reported a nonzero last index, commit index or applied index.",
            expected="0 for all three",
            got=f"last index {status.last_index}, commit index {status.commit}, applied index {status.applied}",
        )
    yield Rest(MS)


SCRIPTS = (
    Scripted(
        "a server loses power after it votes",
        "D3",
        "the vote must be synced before the reply is sent",
        vote_after_crash,
        700 * MS,
        plan=lose_power(),
        noise=SLOW_SYNC,
    ),
    Scripted(
        "a candidate loses power",
        "D3",
        "its vote for itself must be synced before it sends RequestVote",
        own_vote,
        plan=lose_power(),
        noise=SLOW_SYNC,
    ),
    *(
        Scripted(
            f"a follower loses power after it acknowledges ({kept.value} kept)",
            "D3",
            "acknowledged entries must be on disk",
            entries_survive,
            500 * MS,
            plan=power_fails(kept),
            noise=SLOW_SYNC,
        )
        for kept in (Survival.NOTHING, Survival.TORN, Survival.ALL)
    ),
    Scripted(
        "a follower loses power twice",
        "D3",
        "entries acknowledged between the two crashes must survive",
        entries_survive_twice,
        700 * MS,
        plan=Plan(
            (
                Fault(Doing("s3", "send", "PreVote"), Crash("s1", 5 * MS, Survival.TORN)),
                Fault(Doing("s3", "send", "RequestVote"), Crash("s1", 5 * MS, Survival.NOTHING)),
            )
        ),
    ),
    Scripted(
        "a follower loses power with uncommitted entries",
        "D3",
        "an entry on disk is not necessarily committed",
        never_told,
        300 * MS,
        plan=power_fails(),
    ),
    Scripted(
        "a follower loses power during a write",
        "D3",
        "recovery must tolerate a torn write",
        in_the_midst,
        1_600 * MS,
        plan=power_fails(Survival.TORN),
        noise=SLOW_SYNC,
    ),
    Scripted(
        "a sync fails",
        "D3",
        "a later successful sync does not make the earlier data durable",
        sync_fails,
        3_000 * MS,
        plan=Plan(
            (
                Fault(Doing("s3", "send", "RequestVote"), FailSync("s1")),
                Fault(Doing("s3", "send", "PreVote"), Crash("s1", 5 * MS, Survival.NOTHING)),
            )
        ),
    ),
    Scripted(
        "a follower loses power after it truncates its log",
        "D3",
        "truncated entries must not be recovered",
        cut_survives,
        1_200 * MS,
        plan=power_fails(),
        noise=SLOW_SYNC,
    ),
    Scripted(
        "a follower loses power after it truncates and appends",
        "D3",
        "each index must hold the entry that was written last",
        longer_again,
        700 * MS,
        plan=power_fails(),
    ),
    Scripted(
        "a server adopts a newer term and crashes",
        "D1",
        "a term learned from a leader must be persisted",
        term_survives,
        500 * MS,
        plan=power_fails(),
    ),
    Scripted(
        "a server adopts a newer term and loses power",
        "D3",
        "the term must be synced before the reply is sent",
        term_survives,
        500 * MS,
        plan=power_fails(),
        noise=SLOW_SYNC,
    ),
    *(
        Scripted(
            f"a second snapshot follows an interrupted one ({kept.value} kept, {after} ms, seed {seed})",
            "D3",
            "leftovers of the first snapshot must not corrupt the second",
            partial(another_attempt, after * MS),
            2_500 * MS,
            shape={"snapshot_after": 2},
            plan=Plan(
                (
                    Fault(Doing("s3", "send", "PreVote"), Crash("s1", 5 * MS, kept)),
                    Fault(
                        Doing("s3", "send", "RequestVote"), Crash("s1", 5 * MS, Survival.NOTHING)
                    ),
                )
            ),
            noise=Noise(seed=seed, sync=(20 * MS, 20 * MS)),
        )
        for kept, after, seed in ((Survival.TORN, 30, 0), (Survival.SOME, 30, 0))
    ),
    Scripted(
        "a server starts for the first time",
        "D3",
        "its disk is empty",
        stays_quiet_at_start,
        100 * MS,
    ),
)
