"""Scripted tests for edge cases of parts D1 and D2: clusters of four servers, crashes and snapshots."""

from __future__ import annotations

from distlab.core import MS, Message
from grading.lab2_log.quorum.fakes.scripted_peers import (
    Expect,
    Follower,
    Rest,
    Script,
    Steps,
    append,
    entries,
    value_words,
)
from grading.lab2_log.quorum.schedules.scripts.kinds import (
    Scripted,
    teach,
    to_candidate,
    to_leader,
)
from grading.lab2_log.quorum.schedules.scripts.memory import power_fails
from labs.lab2_log.quorum import (
    Append,
    AppendEntries,
    AppendReply,
    Command,
    Entry,
    PreVote,
    PreVoteReply,
    Put,
    VoteReply,
)


def _still_agrees(script: Script, upto: int, text: str) -> Steps:
    """Resend the whole log to s1, and check that s1 acknowledges all of it."""
    yield Rest(20 * MS)  # let duplicates of earlier replies arrive first
    for _ in range(3):
        script.say("s2", append(1, entries(*(1,) * upto), 0, upto, commit=upto))
        reply = yield Expect("s2", AppendReply, within=100 * MS)
        if reply is not None:
            if not reply.success or reply.match != upto:
                script.complain(
                    "RF-S3", text, expected=f"an acknowledgement up to entry {upto}", got=reply
                )
            return
    script.complain(
        "RF-S3", text, expected=f"an acknowledgement up to entry {upto}", got="no reply"
    )


def taken_and_saved(script: Script) -> Steps:
    """Server s1 acknowledges three entries and loses power. It must still have them after the restart."""
    log = entries(1, 1, 1)
    yield from teach(script, "s2", 1, log)
    script.say("s3", PreVote(0, 0, 0), to="s2")  # this message triggers the power failure
    yield Rest(12 * MS)
    for _ in range(3):
        script.say("s2", append(1, log, 3))
        reply = yield Expect("s2", AppendReply, within=100 * MS)
        if reply is not None:
            if not reply.success:
                text = (
                    "Server s1 acknowledged three entries but lost them in a crash. A follower must persist entries "
                    "before it acknowledges them."
                )
                script.complain(
                    "RF-S3",
                    text,
                    expected="an acknowledgement of the next AppendEntries, showing that s1 "
                    "still has the entries",
                    got=reply,
                )
            return


def older_than_the_snapshot(script: Script) -> Steps:
    """Server s1 has applied and compacted six entries. It must acknowledge a delayed message that contains all six."""
    log = entries(1, 1, 1, 1, 1, 1)
    for upto in range(1, 7):
        script.say("s2", append(1, log, upto - 1, upto, commit=upto))
        yield Expect("s2", AppendReply, within=60 * MS)
    text = (
        "Server s1 did not acknowledge a delayed AppendEntries with entries that it had already applied. "
        "Entries that its snapshot covers must count as matching the leader's log."
    )
    yield from _still_agrees(script, 6, text)
    status = script.look()
    if status is not None and status.last_index != 6:
        text = (
            "Server s1 received a delayed AppendEntries with only entries that it had already "
            "applied. Its log must stay the same, but the number of entries changed."
        )
        script.complain("RF-S3", text, expected="6 entries", got=f"{status.last_index} entries")


def after_a_crowd(script: Script) -> Steps:
    """A command is in the log twice, with commands from 1,100 other sessions in between. It must be executed only
    once.
    """
    twice = Entry(1, Command("c9/1", 1, Append("l9", "once ")))
    others = (Entry(1, Command(f"c8/{n}", 1, Put("k", "v"))) for n in range(1_100))
    log = (twice, *others, twice)
    for prev in range(0, len(log), 64):
        upto = min(prev + 64, len(log))
        script.say("s2", append(1, log, prev, upto, commit=upto))
        yield Expect("s2", AppendReply, within=60 * MS)
    script.say("s2", append(1, log, len(log), commit=len(log)))
    yield Rest(30 * MS)
    status = script.look()
    if status is not None and (text := status.state.items.get("l9", "once ")) != "once ":
        reason = (
            "A client retried an Append command, and server s1 applied it twice. In between, 1,100 other "
            "clients had sent commands. A server must remember the last command of every client."
        )
        script.complain("RF-S5", reason, expected="the value 'once '", got=value_words(text))


def would_vote(message: Message) -> Message | None:
    """Grant every pre-vote, and ignore all other messages."""
    if isinstance(message, PreVote):
        return PreVoteReply(message.term - 1, message.term, granted=True)
    return None


def two_votes_of_four(script: Script) -> Steps:
    """In a cluster of four, s1 gets three pre-votes but only two votes. It must not become leader."""
    script.behaviours["s3"] = would_vote
    request = yield from to_candidate(script, "s2")
    if request is None:
        return
    script.say("s2", VoteReply(request.term, granted=True))
    leads = yield Expect("", AppendEntries, within=100 * MS)
    if leads is not None:
        text = "Server s1 acted as leader with votes from only two of four servers, which is not a majority."
        script.complain(
            "RF-S1", text, expected="no AppendEntries until it has three votes", got=leads
        )


def two_logs_of_four(script: Script) -> Steps:
    """Server s1 leads a cluster of four, and only one follower stores its entry. It must not commit that entry."""
    script.behaviours["s3"] = Follower(max_index=0)
    first = yield from to_leader(script, "s2", Follower())
    if first is None:
        return
    yield Rest(200 * MS)
    status = script.look()
    if status is not None and status.commit:
        text = "The leader committed an entry that only two of four servers have, which is not a majority."
        script.complain(
            "RF-S4", text, expected="commit index 0", got=f"commit index {status.commit}"
        )


SCRIPTS = (
    Scripted(
        "a candidate gets two of four votes",
        "D1",
        "half of the votes is not a majority",
        two_votes_of_four,
        2_500 * MS,
        shape={"servers": 4},
    ),
    Scripted(
        "an entry reaches two of four servers",
        "D2",
        "half of the servers is not a majority",
        two_logs_of_four,
        2_500 * MS,
        shape={"servers": 4},
    ),
    Scripted(
        "a duplicate command follows 1,100 other sessions",
        "D2",
        "the state machine must remember every session",
        after_a_crowd,
        700 * MS,
    ),
    Scripted(
        "a follower loses power after it acknowledges entries",
        "D2",
        "entries must be persisted before they are acknowledged",
        taken_and_saved,
        500 * MS,
        plan=power_fails(),
    ),
    Scripted(
        "a delayed AppendEntries starts before the snapshot",
        "D2",
        "entries in the snapshot count as matching",
        older_than_the_snapshot,
        900 * MS,
        shape={"snapshot_after": 2},
    ),
)
