"""The description of a scripted test, and steps that many scripts share."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from msgspec import Struct

from distlab.core import MS
from grading.lab2_log.quorum.fakes.scripted_peers import (
    Expect,
    Follower,
    Script,
    Steps,
    append,
    entries,
)
from labs.lab2_log.quorum import (
    AppendEntries,
    AppendReply,
    Entry,
    PreVote,
    PreVoteReply,
    RequestVote,
    VoteReply,
)

FORGOTTEN = 350 * MS
"""The time without messages from a leader after which a server must be willing to grant pre-votes."""


class Scripted(Struct, frozen=True):
    """A scripted test: its name, its steps and the scenario in which it runs."""

    name: str
    part: str
    about: str
    steps: Callable[[Script], Steps]
    until: int = 1_500 * MS
    shape: dict[str, Any] = {}
    plan: Any = None
    calls: tuple[Any, ...] = ()
    noise: Any = None


def teach(
    script: Script, leader: str, term: int, log: tuple[Entry, ...], commit: int = 0, tries: int = 60
) -> Steps:
    """Make the peer ``leader`` replicate ``log`` to s1 in ``term``, and return whether it succeeded."""
    prev = len(log)
    for _ in range(tries):
        script.say(leader, append(term, log, prev, commit=commit))
        # A reply from an earlier term says nothing about this leader's log.
        reply = yield Expect(leader, AppendReply, lambda reply: reply.term >= term, 200 * MS)
        if reply is None:
            continue
        if reply.term > term:
            return False
        if reply.success:
            if reply.match >= len(log):
                return True
            prev = reply.match
        else:
            prev = max(0, min(reply.match, prev - 1))
    return False


def into_a_snapshot(script: Script) -> Steps:
    """Make s1 apply three of four entries, one at a time, so that it takes a snapshot. Return the log."""
    log = entries(1, 1, 1, 1)
    for upto in (1, 2, 3):
        script.say("s2", append(1, log, upto - 1, upto, commit=upto - 1))
        yield Expect("s2", AppendReply, within=200 * MS)
    script.say("s2", append(1, log, 3, 4, commit=3))
    return log


def ask_vote(script: Script, candidate: str, term: int, last_term: int, last_index: int) -> Steps:
    """Make ``candidate`` request a vote from s1 up to three times. Return the reply, or None if there is none."""
    for _ in range(3):
        script.say(candidate, RequestVote(term, last_index, last_term))
        reply = yield Expect(
            candidate, VoteReply, where=lambda reply: reply.term >= term, within=150 * MS
        )
        if reply is not None:
            return reply
    return None


def to_candidate(script: Script, helper: str) -> Steps:
    """Make ``helper`` grant pre-votes until s1 becomes a candidate. Return the RequestVote of s1, or None."""
    behaviour = script.behaviours.get(helper)

    def would_vote(message: Any) -> Any:
        match message:
            case PreVote(term):
                return PreVoteReply(term - 1, term, granted=True)
        return None

    script.behaviours[helper] = would_vote
    request = yield Expect(helper, RequestVote, within=2_000 * MS)
    if behaviour is None:
        del script.behaviours[helper]
    else:
        script.behaviours[helper] = behaviour
    return request


def to_leader(script: Script, helper: str, follower: Follower) -> Steps:
    """Make ``helper`` elect s1 as leader. Return the first AppendEntries of s1, or None.

    Afterward, ``helper`` has the behavior ``follower``, which has not yet received any message from the leader.
    """
    request = yield from to_candidate(script, helper)
    if request is None:
        return None
    follower.term = request.term
    script.say(helper, VoteReply(request.term, granted=True))
    first = yield Expect(helper, AppendEntries, within=500 * MS)
    script.behaviours[helper] = follower
    return first
