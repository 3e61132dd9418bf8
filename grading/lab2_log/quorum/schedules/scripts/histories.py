"""Scripted tests of log replication and commitment, including delayed messages and Figures 7 and 8 of the Raft
paper.
"""

from __future__ import annotations

from functools import partial

from distlab.core import MS
from distlab.faults import Duplicate, Fault, Nth, Plan
from grading.lab2_log.quorum.fakes.scripted_peers import (
    Expect,
    Follower,
    Rest,
    Script,
    Steps,
    append,
    entries,
    entry,
    value_words,
    with_term,
)
from grading.lab2_log.quorum.judges.liveness import CAUGHT_UP
from grading.lab2_log.quorum.schedules.calls import append as append_to
from grading.lab2_log.quorum.schedules.calls import get, put
from grading.lab2_log.quorum.schedules.scripts.elections import FIGURE_7
from grading.lab2_log.quorum.schedules.scripts.kinds import Scripted, teach, to_leader
from labs.lab2_log.quorum import AppendEntries, AppendReply, Entry, Reply, Request


def figure_7(name: str, script: Script) -> Steps:
    """Server s1 has the log ``name`` from Figure 7. The leader of term 8 must be able to repair it and append a
    no-op.
    """
    log = FIGURE_7[name]
    yield from teach(script, "s3", log[-1], entries(*log))
    leader = (*entries(*FIGURE_7["leader"]), Entry(8))
    managed = yield from teach(script, "s2", 8, leader)
    if not managed:
        script.complain(
            "RF-S3",
            "The leader sent server s1 AppendEntries messages repeatedly, but s1 never "
            f"acknowledged the whole log. The test is case ({name}) of Figure 7 in the Raft "
            "paper.",
        )
        return
    script.say("s2", append(8, leader, 11, commit=11))
    reply = yield Expect("s2", AppendReply, within=100 * MS)
    if reply is None or not reply.success or reply.match != 11:
        text = (
            "Server s1 received all 11 entries of the leader's log but did not acknowledge them "
            f"in reply to the next heartbeat. The test is case ({name}) of Figure 7 in the Raft "
            "paper."
        )
        script.complain("RF-S3", text, expected="an acknowledgement up to entry 11", got=reply)
    yield Rest(20 * MS)
    status = script.look()
    if status is not None and (status.last_index, status.last_term) != (11, 8):
        text = (
            "Server s1 acknowledged the leader's whole log, but its own log does not end with "
            "the leader's last entry. A follower must replace entries that conflict with the "
            f"leader's. The test is case ({name}) of Figure 7 in the Raft paper."
        )
        got = f"{status.last_index} entries, the last one of term {status.last_term}"
        script.complain("RF-S3", text, expected="11 entries, the last one of term 8", got=got)
    status = yield from _announce_commit(script, 8, leader)
    if status is not None and status.commit != 11:
        text = "Server s1 has the leader's whole log but did not advance its commit index to the leader's."
        script.complain(
            "RF-L3", text, expected="commit index 11", got=f"commit index {status.commit}"
        )


def _announce_commit(script: Script, term: int, log: tuple[Entry, ...]) -> Steps:
    """Send heartbeats until s1 has applied ``log``, for as long as RF-L3 allows. Return the status of s1."""
    interval = 50 * MS
    for _ in range(CAUGHT_UP // interval):
        status = script.look()
        if status is None or status.applied >= len(log):
            break
        script.say("s2", append(term, log, len(log), commit=len(log)))
        yield Rest(interval)
    return script.look()


def commit_table(script: Script) -> Steps:
    """Leader s1 of term 3 has entries from terms 1, 2 and 3. It must not commit until a follower has stored all
    three.
    """
    yield from teach(script, "s2", 2, entries(1, 2))
    follower = Follower(max_index=0)
    first = yield from to_leader(script, "s2", follower)
    if first is None:
        return
    for has in (0, 1, 2):
        follower.max_index = has
        for _ in range(8):
            yield Rest(25 * MS)
            if follower.last_commit or _commit(script):
                text = (
                    "The leader of term 3 committed an entry from an earlier term, although a majority "
                    f"had stored no entry of term 3 (only the entries up to index {has}). It must wait "
                    "until a majority stores an entry of term 3 (§5.4.2 of the Raft paper)."
                )
                got = f"commit index {_commit(script) or follower.last_commit}"
                expected = "commit index 0"
                script.complain("RF-S4", text, expected=expected, got=got)
                return
    follower.max_index = None
    yield Rest(400 * MS)
    status = script.look()
    if status is not None and status.commit != status.last_index:
        text = (
            "The leader did not commit an entry of its own term, although a majority has stored it."
        )
        script.complain(
            "RF-L3",
            text,
            expected=f"commit index {status.last_index}",
            got=f"commit index {status.commit}",
        )


def _commit(script: Script) -> int:
    status = script.look()
    return status.commit if status is not None else 0


def figure_8(script: Script) -> Steps:
    """Reproduce Figure 8 of the Raft paper: an entry from an old term reaches a majority and is still overwritten.

    Server s1 is S1 in the figure. Peer s2 represents S2 and S3, and peer s3 represents S4 and S5.
    """
    s2 = Follower(max_index=1)
    first = yield from to_leader(
        script, "s2", s2
    )  # (a) s1 is leader; c1's write reaches no follower
    if first is None or not (yield from _grows_to(script, 2)):
        return
    while not s2.log:
        yield Rest(10 * MS)
    begun = tuple(s2.log[:1])
    s2.votes = False
    later = s2.term + 1  # (b) s2 elects s3, which appends an entry and crashes
    script.say("s2", AppendReply(later, False, 0))
    yield Rest(10 * MS)
    status = script.look()
    s2 = Follower(later, begun, max_index=1)
    again = yield from to_leader(
        script, "s2", s2
    )  # (c) s1 is elected again and replicates its old entry
    if again is None:
        return
    s2.max_index = (
        status.last_index if status is not None else 0
    )  # s2 gets no entry from the new term
    yield Rest(260 * MS)
    last = s2.term + 1  # (d) s2 votes for s3, whose last entry has a higher term
    log = (*begun, entry(later, 2), Entry(last))
    s2 = Follower(last, log, votes=False)
    script.behaviours["s2"] = s2
    yield from teach(script, "s3", last, log)
    script.say("s3", append(last, log, 3, commit=3))
    yield from to_leader(script, "s2", s2)  # finally, s1 is elected again and c1 reads
    s2.votes = True
    yield Rest(500 * MS)


def _grows_to(script: Script, length: int):
    """Wait up to one second for the log of s1 to reach ``length`` entries, and return whether it did."""
    for _ in range(100):
        status = script.look()
        if status is not None and status.last_index >= length:
            return True
        yield Rest(10 * MS)
    return False


def overtaken(script: Script) -> Steps:
    """A message with one entry arrives after a newer message with three entries. It must not truncate the log."""
    log = entries(1, 1, 1)
    yield from teach(script, "s2", 1, log)
    script.say("s2", append(1, log, 0, 1))
    yield Expect("s2", AppendReply, within=50 * MS)
    yield from _still_there(script, 1, log)
    script.say("s2", append(1, log, 1, 1))  # an old heartbeat
    yield Expect("s2", AppendReply, within=50 * MS)
    yield from _still_there(script, 1, log)


def _still_there(script: Script, term: int, log: tuple[Entry, ...], code: str = "RF-S3"):
    """Check that s1 still has the acknowledged entries in ``log``."""
    script.say("s2", append(term, log, len(log)))
    reply = yield Expect("s2", AppendReply, within=80 * MS)
    if reply is not None and not reply.success:
        text = (
            f"Server s1 acknowledged {len(log)} entries, but a stale AppendEntries then removed some of them from "
            "its log."
        )
        script.complain(
            code,
            text,
            expected="an acknowledgement of the next AppendEntries, showing that s1 still has "
            "the entries",
            got=reply,
        )


def matches_what_was_sent(script: Script) -> Steps:
    """The log of s1 is longer than the part that an AppendEntries covers. Server s1 must acknowledge only that part."""
    yield from teach(script, "s3", 2, entries(1, 1, 2, 2))
    leader = (*entries(1, 1), entry(3, 3), entry(3, 4))
    script.say("s2", append(3, leader, 2, 2))
    yield Expect("s2", AppendReply, within=80 * MS)


def commit_bound(script: Script) -> Steps:
    """The leader has committed four entries, but only the first two match the log of s1. Server s1 may commit only
    those two.
    """
    yield from teach(script, "s3", 2, entries(1, 1, 2, 2))
    leader = (*entries(1, 1), entry(3, 3), entry(3, 4))
    script.say("s2", append(3, leader, 2, 2, commit=4))
    yield Rest(20 * MS)
    status = script.look()
    if status is not None and status.commit > 2:
        text = (
            "Server s1 marked log entries after entry 2 as committed. Only its first 2 entries are known to "
            "match the leader's log, so the later ones may still be overwritten."
        )
        script.complain(
            "RF-S5", text, expected="commit index 2", got=f"commit index {status.commit}"
        )
    yield from teach(script, "s2", 3, leader, commit=4)
    script.say("s2", append(3, leader, 4, commit=4))
    yield Rest(20 * MS)


def commit_does_not_go_back(script: Script) -> Steps:
    """A delayed message with an old commit index must not lower the commit index of s1."""
    log = entries(1, 1, 1)
    yield from teach(script, "s2", 1, log)
    before = yield from _announce_commit(script, 1, log)
    if before is None or before.applied < 3:
        return  # RF-L3 reports a follower that does not catch up
    script.say("s2", append(1, log, 3, commit=1))
    yield Rest(15 * MS)
    status = script.look()
    if status is not None and (status.commit < 3 or status.applied < 3):
        text = (
            "Server s1 learned that 3 log entries are committed, and then a delayed AppendEntries with "
            "an older commit index arrived. Afterward, s1 counted fewer than 3 entries as committed or "
            "applied."
        )
        script.complain(
            "RF-S5",
            text,
            expected="3 entries committed and 3 applied",
            got=f"{status.commit} committed and {status.applied} applied",
        )


def same_index_other_term(script: Script) -> Steps:
    """Server s1 must reject an AppendEntries if its entry at ``prev_index`` has a different term."""
    yield from teach(script, "s3", 1, entries(1, 1))
    leader = entries(1, 2, 2)
    script.say("s2", append(2, leader, 2))
    reply = yield Expect("s2", AppendReply, within=80 * MS)
    if reply is not None and reply.success:
        text = (
            "Server s1 accepted an AppendEntries, although the entry before the new ones (at prev_index) "
            "has a different term in its log than in the leader's."
        )
        script.complain("RF-S3", text, expected="a rejection", got=reply)
    yield from teach(script, "s2", 2, leader)


def names_an_earlier_place(script: Script) -> Steps:
    """When the entry at ``prev_index`` conflicts, the rejection must name an earlier index, or the leader makes no
    progress.
    """
    yield from teach(script, "s3", 2, entries(1, 2))
    script.say("s2", append(3, entries(1, 3, 3), 2))
    reply = yield Expect("s2", AppendReply, within=80 * MS)
    if reply is not None and not reply.success and reply.match >= 2:
        text = (
            "Server s1 rejected an AppendEntries because its log entry 2 conflicts with the leader's. "
            "The rejection must name an earlier entry to continue from, or the leader's retry fails in "
            "the same way."
        )
        script.complain(
            "RF-L3",
            text,
            expected="a rejection that names entry 1 or 0 in its `match` field",
            got=f"a rejection that names entry {reply.match}",
        )


def a_gap(script: Script) -> Steps:
    """The first AppendEntries is lost. Server s1 must reject the next one, which would leave a gap in its log."""
    log = entries(1, 1, 1, 1)
    script.say("s2", append(1, log, 2))
    reply = yield Expect("s2", AppendReply, within=80 * MS)
    if reply is not None and reply.success:
        script.complain(
            "RF-S3",
            "Server s1 accepted an AppendEntries, although it lacks the entry before the new ones (at "
            "prev_index). That leaves a gap in its log.",
            expected="a rejection",
            got=reply,
        )
    if reply is not None and not reply.success and reply.match >= 2:
        text = (
            "Server s1 has an empty log, but its rejection of an AppendEntries told the leader to "
            "continue after an entry that s1 lacks."
        )
        script.complain(
            "RF-L3",
            text,
            expected="a rejection whose `match` field is below 2, the rejected prev_index",
            got=f"a rejection that names entry {reply.match}",
        )
    yield from teach(script, "s2", 1, log)


def a_leader_of_the_past(script: Script) -> Steps:
    """Server s1 is in term 2. It must reject an AppendEntries from the leader of term 1, and reply with its own
    term.
    """
    log = entries(2, 2)
    yield from teach(script, "s2", 2, log)
    script.say("s3", append(1, entries(1, 1, 1), 0))
    reply = yield Expect("s3", AppendReply, within=80 * MS)
    if reply is not None and reply.success:
        script.complain(
            "RF-S3",
            "Server s1 has seen term 2 but accepted an AppendEntries from the stale leader of term 1.",
            expected="a rejection",
            got=reply,
        )
    if reply is None or reply.term != 2:
        text = "Server s1 did not reply to a stale leader with its own newer term, so that leader cannot step down."
        script.complain("RF-L1", text, expected="a rejection, in term 2", got=with_term(reply))
    yield from _still_there(script, 2, log)


def early_reply(script: Script) -> Steps:
    """Leader s1 cannot replicate a write from c1, so it must not acknowledge it. The next leader overwrites the
    entry.
    """
    yield from _overwritten(script)


def _overwritten(script: Script) -> Steps:
    """Make s1 append a write as leader, lose it to another leader and win again. Return whether all steps happened."""
    follower = Follower(max_index=0)
    first = yield from to_leader(script, "s2", follower)
    if first is None or not (yield from _grows_to(script, 2)):
        return False
    yield Rest(20 * MS)
    follower.votes = False
    later = follower.term + 1
    log = (Entry(later),)
    yield from teach(script, "s3", later, log)
    script.say("s3", append(later, log, 1, commit=1))
    follower = Follower(later, log)
    yield from to_leader(script, "s2", follower)
    yield Rest(400 * MS)
    return True


def overwritten_and_asked_again(script: Script) -> Steps:
    """Client c1 retries a write whose log entry was overwritten. The leader must apply the retry."""
    if not (yield from _overwritten(script)):
        return
    status = script.look()
    if status is not None and status.role == "leader" and status.state.items.get("k1") != "v1":
        text = (
            "A client's write to key 'k1' was overwritten in the log before it was committed, so the "
            "client sent it again. The leader must apply the retried write, but it never did."
        )
        script.complain(
            "RF-L1", text, expected="the value 'v1'", got=value_words(status.state.items.get("k1"))
        )


def answer_of_old(script: Script) -> Steps:
    """An acknowledgement from the first term of s1 arrives in a later term, after the acknowledged entries were
    truncated.
    """
    s2, s3 = Follower(max_index=0), Follower(max_index=0)
    script.behaviours["s3"] = s3
    first = yield from to_leader(script, "s2", s2)
    if first is None or not (yield from _grows_to(script, 4)):
        return
    status = script.look()
    if status is None:
        return
    late = AppendReply(s2.term, True, status.last_index)  # this reply from s2 is delayed
    s2.votes = s3.votes = False
    log = (Entry(s2.term + 1),)
    yield from teach(script, "s4", s2.term + 1, log)  # s3, s4 and s5 elected s4
    s2, s3 = Follower(s2.term + 1, log, max_index=1), Follower(s2.term + 1, log)
    script.behaviours["s3"] = s3
    again = yield from to_leader(script, "s2", s2)
    if again is None:
        return
    yield Rest(60 * MS)  # only two of five servers (s1 and s3) have the new entries
    script.say("s2", late)
    yield Rest(60 * MS)
    if _commit(script) > 1:
        text = (
            "The leader committed entries that only two of five servers have. It counted a delayed "
            "acknowledgement from an earlier term toward the majority."
        )
        script.complain(
            "RF-S4", text, expected="commit index 1 at most", got=f"commit index {_commit(script)}"
        )


def refusals(script: Script) -> Steps:
    """Follower s2 has conflicting entries and rejects every message. Leader s1 must not count rejections as
    acknowledgements.
    """
    yield from teach(script, "s3", 2, entries(2))
    s2 = Follower(2, entries(1, 1, 1, 1, 1, 1), max_index=0)
    first = yield from to_leader(script, "s2", s2)
    if first is None or not (yield from _grows_to(script, 5)):
        return
    yield Rest(250 * MS)
    if _commit(script):
        text = (
            "The leader committed entries that are not stored on a majority. It treated a follower's "
            "rejection of an AppendEntries as an acknowledgement."
        )
        script.complain(
            "RF-S4", text, expected="commit index 0", got=f"commit index {_commit(script)}"
        )


def one_refusal(script: Script) -> Steps:
    """Follower s2 rejects one message, and its other replies are lost. Then s3 acknowledges one more entry."""
    yield from teach(script, "s3", 2, entries(2))
    s3 = Follower(2, entries(2), max_index=1)
    first = yield from to_leader(script, "s3", s3)
    if first is None or not (yield from _grows_to(script, 5)):
        return
    sent = yield Expect("s2", AppendEntries, where=lambda m: m.prev_index >= 4, within=200 * MS)
    if sent is None:
        return
    script.say("s2", AppendReply(sent.term, False, sent.prev_index - 1, sent.round))
    yield Rest(20 * MS)
    s3.max_index = 2
    yield Rest(250 * MS)
    if _commit(script) > 2:
        text = (
            "The leader committed entries that are not stored on a majority. A follower's "
            "rejection of an AppendEntries named a log index to retry from. The leader wrongly "
            "counted the entries up to that index as stored on that follower."
        )
        script.complain(
            "RF-S4", text, expected="commit index 2 at most", got=f"commit index {_commit(script)}"
        )


def asked_twice(script: Script) -> Steps:
    """Leader s2 appends a command from c1 and crashes. The client retries at the new leader, s1, before the entry
    commits.
    """
    request = yield Expect("s2", Request, sender="c1", within=800 * MS)
    if request is None:
        return
    log = (Entry(1), Entry(1, request.command))
    yield from teach(script, "s2", 1, log)
    s2 = Follower(1, log, max_index=2)
    yield from to_leader(script, "s2", s2)
    yield from _grows_to(script, 4)  # s1 is allowed to append the command again
    s2.max_index = None
    yield Rest(300 * MS)


def old_copy(script: Script) -> Steps:
    """Leader s2 executes two commands of a session and crashes. A duplicate of the first then reaches the new
    leader, s1.
    """
    log: tuple[Entry, ...] = (Entry(1),)
    for _ in range(2):
        before = log[-1].command
        seq = before.seq if before is not None else 0
        request = yield Expect(
            "s2",
            Request,
            where=lambda m, seq=seq: m.command.seq > seq,  # type: ignore[misc]
            within=800 * MS,
            sender="c1",
        )
        if request is None:
            return
        log = (*log, Entry(1, request.command))
        yield from teach(script, "s2", 1, log)
        script.say("s2", Reply(request.command.session, request.command.seq, None), to="c1")
    s2 = Follower(1, log, max_index=3)
    yield from to_leader(script, "s2", s2)
    yield Rest(400 * MS)  # duplicates arrive; any entries for them are committed later
    s2.max_index = None
    yield Rest(300 * MS)


def counts_itself_once(script: Script) -> Steps:
    """In a cluster of five, one follower acknowledges an entry repeatedly. The leader must count that follower only
    once.
    """
    follower = Follower(max_index=None)

    def helps(message: object) -> object:
        return follower(message) if not isinstance(message, AppendEntries) else None  # type: ignore[arg-type]

    script.behaviours["s3"] = helps  # type: ignore[assignment]
    first = yield from to_leader(script, "s2", follower)
    if first is None:
        return
    tip = first.prev_index + len(first.entries)
    for _ in range(4):
        script.say("s2", AppendReply(first.term, True, tip, first.round))
        yield Rest(15 * MS)
    if _commit(script):
        text = (
            "The leader committed an entry that only two of five servers have, after one follower "
            "acknowledged it several times."
        )
        script.complain(
            "RF-S4", text, expected="commit index 0", got=f"commit index {_commit(script)}"
        )


SCRIPTS = (
    *(
        Scripted(
            f"figure 7, follower {name}",
            "D2",
            f"the log of follower {name} must become equal to the leader's, without needless truncation",
            partial(figure_7, name),
            700 * MS + CAUGHT_UP,
        )
        for name in "abcdef"
    ),
    Scripted(
        "figure 8",
        "D2",
        "an entry from an old term is on a majority but is still overwritten",
        figure_8,
        4_500 * MS,
        shape={"batch": 1, "clients": 1},
        calls=(put(340 * MS, "k1", "by S1"), get(2_600 * MS, "k1")),
    ),
    Scripted(
        "entries of three terms reach a majority one by one",
        "D2",
        "the leader of term 3 may commit entries of terms 1 and 2 only together with its own",
        commit_table,
        3_000 * MS,
        shape={"batch": 1},
    ),
    Scripted(
        "two AppendEntries arrive out of order",
        "D2",
        "the shorter message must not truncate the log",
        overtaken,
        300 * MS,
    ),
    Scripted(
        "a follower has more entries than the leader sent",
        "D2",
        "the match index must cover only the entries that were sent",
        matches_what_was_sent,
        300 * MS,
    ),
    Scripted(
        "the leader's commit index is beyond the matching entries",
        "D2",
        "a follower may commit only entries that are known to match",
        commit_bound,
        300 * MS,
    ),
    Scripted(
        "a stale commit index arrives",
        "D2",
        "the commit index must not decrease",
        commit_does_not_go_back,
        300 * MS + CAUGHT_UP,
    ),
    Scripted(
        "the entry at prev_index has another term",
        "D2",
        "the follower must reject the AppendEntries",
        same_index_other_term,
        300 * MS,
    ),
    Scripted(
        "a follower rejects a conflicting AppendEntries",
        "D2",
        "the rejection must suggest a lower index",
        names_an_earlier_place,
        300 * MS,
    ),
    Scripted(
        "an AppendEntries would leave a gap", "D2", "the follower must reject it", a_gap, 300 * MS
    ),
    Scripted(
        "a stale leader sends AppendEntries",
        "D2",
        "the follower must reject it and reply with the newer term",
        a_leader_of_the_past,
        300 * MS,
    ),
    Scripted(
        "a leader's entries reach no follower",
        "D2",
        "the leader must not acknowledge an uncommitted write",
        early_reply,
        3_500 * MS,
        shape={"clients": 1},
        calls=(put(340 * MS, "k1", "v1"), get(1_800 * MS, "k1")),
    ),
    Scripted(
        "a client retries an overwritten command",
        "D2",
        "the leader must append the command again",
        overwritten_and_asked_again,
        3_500 * MS,
        shape={"clients": 1, "servers_of": {"c1": ["s1"]}},
        calls=(put(340 * MS, "k1", "v1"),),
    ),
    Scripted(
        "an acknowledgement arrives two terms late",
        "D2",
        "the acknowledged entries may have been truncated since",
        answer_of_old,
        2_500 * MS,
        shape={"servers": 5, "clients": 1},
        calls=tuple(put((330 + n) * MS, f"k{n}", f"v{n}") for n in range(4)),
    ),
    Scripted(
        "a follower rejects every AppendEntries",
        "D2",
        "the retry index in a rejection is not a match index",
        refusals,
        2_500 * MS,
        shape={"clients": 1},
        calls=tuple(put((350 + n) * MS, f"k{n}", f"v{n}") for n in range(4)),
    ),
    Scripted(
        "one follower rejects and another acknowledges",
        "D2",
        "the rejection must not count toward a later commit",
        one_refusal,
        2_500 * MS,
        shape={"clients": 1, "batch": 1},
        calls=tuple(put((350 + n) * MS, f"k{n}", f"v{n}") for n in range(4)),
    ),
    Scripted(
        "a client retries a command at a new leader",
        "D2",
        "a command that is in the log twice must be applied once",
        asked_twice,
        3_500 * MS,
        shape={"clients": 1},
        calls=(append_to(10 * MS, "l1", "a0"), get(2_900 * MS, "l1")),
    ),
    Scripted(
        "a duplicate of an old request arrives",
        "D2",
        "it must be detected even after a later command of its session",
        old_copy,
        3_500 * MS,
        shape={"clients": 1},
        plan=Plan(
            tuple(
                Fault(Nth("c1", "s1", 1, "Request"), Duplicate(after))
                for after in range(250 * MS, 700 * MS, 50 * MS)
            )
        ),
        calls=(
            append_to(10 * MS, "l1", "a0"),
            append_to(110 * MS, "l1", "a1"),
            get(2_900 * MS, "l1"),
        ),
    ),
    Scripted(
        "one of five servers acknowledges four times",
        "D2",
        "each follower must be counted once",
        counts_itself_once,
        1_200 * MS,
        shape={"servers": 5},
    ),
)
