"""Runs of correct programs that the lab 2 judges must not reject."""

from __future__ import annotations

from typing import Any

import pytest

from grading.lab2_log.groups import facts as groups
from grading.lab2_log.groups.judges import coordinators, liveness
from grading.lab2_log.replication import facts as log
from grading.lab2_log.replication.judges import commits, elections, waiting
from grading.lab2_log.storage import facts as storage
from tests.labs.acquittal import assert_acquitted

_rosters = groups.Facts.members_of
_learn = groups.Facts._learn
_heeded = log.Facts.heeded
_exchange = log._exchange
_asked = waiting._asked
_fetches = coordinators._fetches


def as_one(found: groups.Facts, generation: int, before: int) -> list[tuple[Any, dict[str, Any]]]:
    """Merge the members of all generations with the same number, regardless of the coordinator."""
    rosters = _rosters(found, generation, before)
    all_members = {name: member for _, members in rosters for name, member in members.items()}
    return [(rosters[0][0], all_members)] if rosters else []


def last_answers(run: Any, found: log.Facts, kind: type) -> Any:
    """Each request with its first delivery and its last answer."""
    for first, _, _ in _asked(run, found, kind):
        replies = [given for given in found.answers if given.asked is first]
        yield first, first.time, replies[-1] if replies else None


def learn_beyond_doubt(found: groups.Facts, answer: Any, asked: list[Any]) -> None:
    """Count only replies that can be matched to their request."""
    if all(each.what == asked[0].what for each in asked):
        _learn(found, answer, asked)


BEYOND_DOUBT = (groups.Facts, "_learn", learn_beyond_doubt)
KNEW_BEFORE = (log.Facts, "was_committed", lambda *_: False)
GIVEN_TWICE = (groups.Facts, "members_of", as_one)
BEGUN_ANEW = (coordinators, "_begun_anew", lambda _: 0)
LAST_ANSWERS_ONLY = (
    groups.Facts,
    "_is_of_this_place",
    lambda self, life, question: self._is_last(life, question),
)
NEVER_TOLD_AGAIN = (coordinators, "_is_told_again", lambda *_: False)
CROSSED = (coordinators, "_crossed", lambda _: 0)
HEEDS_ALL = (log.Facts, "heeded", lambda self, life, at: _heeded(self, life, at)[-1:])
TELLS_OF_NOW = (storage.LogOracle, "_is_still_so", lambda *_: True)
ANSWERED_LAST = (waiting, "_asked", last_answers)
NO_PAUSES = (commits, "Pause", type(None))
AT_ONCE = (waiting, "STEADY", -1)
NEVER_HELD = (log, "held_since", lambda run, node, time: time)
NEVER_STUCK = (liveness, "_was_stuck", lambda *_: False)
NEVER_AT_WORK = (liveness, "_polls", lambda run, node: [(0, run.time)])
NEVER_DELAYED = (liveness, "absences", lambda *_: [])
AS_ANSWERED = (
    coordinators,
    "_fetches",
    lambda found: sorted(_fetches(found), key=lambda told: told.event.id),
)
SAW_THE_END = (storage.LogOracle, "_ends_at", lambda self, end: setattr(self, "is_settled", True))
FAST_ENOUGH = (commits, "_is_too_slow_to_stay_in_sync", lambda *_: False)
BY_ID_ALONE = (log, "_exchange", lambda event: _exchange(event)[:3])
ANY_REPLY_ANSWERS = (groups, "_is_answer", lambda reply, question: question is not None)

ACQUITTED = (
    # A deposed coordinator refuses a request from before a crash, whose ID the pending SyncGroup reuses.
    ("refusal-for-the-life-before", "G3", "variant:reuses-request-ids", "CG-S2", ANY_REPLY_ANSWERS),
    # A fetch has the same ID as an earlier fetch in the other direction, and its reply announces a commit.
    ("same-id-in-both-directions", "E", "variant:counts-its-lives", "RL-S9", BY_ID_ALONE),
    # Two slow round trips exceed `lag_time`, so both followers leave the ISR long after the last fault.
    ("out-of-sync-in-a-slow-network", "B", "variant:commits-on-a-tick", "RL-L1", FAST_ENOUGH),
    # A read at the log end, before any other reply, reveals how much of the log survived a crash.
    ("read-at-the-end-after-a-crash", "A", "alternative", "LOG-S2", SAW_THE_END),
    # An empty reply waits for a slow disk, and is sent after more records have been appended.
    ("answered-before-an-append", "A", "alternative", "LOG-S1", TELLS_OF_NOW),
    # A leader learns from the reply to its own request that it was deposed, and waits for LeaderAndIsr.
    ("deposed-by-an-answer", "C", "alternative", "RL-S7", HEEDS_ALL),
    # A consumer's request is duplicated, and both copies get a reply.
    ("asked-twice", "B", "reference", "LOG-L1", ANSWERED_LAST),
    # A follower retries while its leader is paused, and gets a reply to each request.
    ("asked-while-it-stood-still", "B", "alternative", "RL-C1", NO_PAUSES),
    # One fetch both makes a batch ready and causes the leader to request an ISR expansion.
    ("ready-for-an-instant", "B", "variant:spreads-the-watermark", "LOG-L1", AT_ONCE),
    # A leader pauses between a commit and its reply, and is deposed during the pause.
    ("answer-held-by-a-pause", "C", "variant:answers-later-in-each-epoch", "RL-S7", NEVER_HELD),
    # A leader reports information from its previous epoch.
    ("elected-again", "B", "reference", "RL-S5", KNEW_BEFORE),
    ("elected-again-soon", "B", "alternative", "RL-S5", KNEW_BEFORE),
    # A generation that was never logged is lost with its coordinator, and its number is reused.
    ("number-given-twice", "G3", "reference", "CG-S4", GIVEN_TWICE),
    ("number-given-twice-by-one-that-died", "G3", "alternative", "CG-S4", GIVEN_TWICE),
    # A coordinator that takes over during a rebalance has no record of that rebalance.
    ("fail-over-in-a-rebalance", "G3", "reference", "CG-L2", BEGUN_ANEW),
    # A member receives UNKNOWN_MEMBER_ID for an older heartbeat. It may act on the error or ignore it.
    ("out-by-an-older-answer", "G3", "alternative", "CG-L2", LAST_ANSWERS_ONLY),
    # The group leader requests its generation again, after another member has already gone silent.
    ("leader-asks-again", "G2", "alternative", "CG-L4", NEVER_TOLD_AGAIN),
    # A JoinGroup is retried while its reply is in flight, and the coordinator treats it as a new join.
    ("question-crosses-answer", "G3", "alternative", "CG-L2", CROSSED),
    # An application waits too long for a commit, and its member has no coordinator to notify that it is leaving.
    ("gone-without-a-coordinator", "G3", "variant:asks-twice", "CG-L2", NEVER_STUCK),
    # A poll that a crash interrupted does not count as waiting time of the next incarnation.
    ("poll-of-the-life-before", "G3", "variant:hands-out-one", "CG-L1", NEVER_AT_WORK),
    # Three replies arrive after the next heartbeat, so the member searches for a coordinator until it is evicted.
    ("answers-behind-the-next-beat", "G2", "variant:gathers-writes", "CG-L1", NEVER_DELAYED),
    # A member's last commit reuses the ID of a commit from its previous incarnation.
    ("one-id-in-two-lives", "G2", "alternative", "CG-L1", BEYOND_DOUBT),
    # An OffsetFetch is duplicated while its coordinator is paused, and answered after another has accepted commits.
    ("asked-again-of-one-that-is-deposed", "G2", "reference", "CG-S3", AS_ANSWERED),
)


def reuse_request_ids(solution: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the alternative's member start its IDs at 0 in every incarnation, which the handout allows."""
    monkeypatch.setattr(solution.module("member"), "crc32", lambda name: 0)


def allow_no_slack(solution: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """Enforce exactly the 150 ms of LOG-L1, because the usual slack alone would excuse the run."""
    monkeypatch.setattr(waiting, "MOMENT", 0)


def allow_no_delay(solution: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let no leader hold a reply on purpose, so that only its pause can excuse the run."""
    monkeypatch.setattr(elections, "PROMPT", 0)


COMPANIONS = {
    "ready-for-an-instant": allow_no_slack,
    "answer-held-by-a-pause": allow_no_delay,
    "answers-behind-the-next-beat": "variant:drops-late-answers",
    "one-id-in-two-lives": reuse_request_ids,
}
"""Maps each run to the variant of another part, or the patch, that it needs."""


@pytest.mark.parametrize(
    ("name", "code", "whose", "promise", "excuse"), ACQUITTED, ids=[row[0] for row in ACQUITTED]
)
def test_a_correct_program_is_not_rejected(
    monkeypatch: pytest.MonkeyPatch, name: str, code: str, whose: str, promise: str, excuse: Any
) -> None:
    companion = COMPANIONS.get(name, "")
    assert_acquitted(monkeypatch, name, "lab2", code, whose, promise, excuse, companion)
