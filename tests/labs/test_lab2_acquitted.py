"""Runs of correct programs that judges of lab 2 once took for wrong."""

from __future__ import annotations

from typing import Any

import pytest

from grading.lab2_log.groups import facts as groups
from grading.lab2_log.groups.judges import coordinators, liveness
from grading.lab2_log.replication import facts as log
from grading.lab2_log.replication.judges import commits, waiting
from grading.lab2_log.storage import facts as storage
from tests.labs.acquittal import assert_acquitted

_rosters = groups.Facts.members_of
_learn = groups.Facts._learn
_heeded = log.Facts.heeded
_asked = waiting._asked
_fetches = coordinators._fetches


def as_one(found: groups.Facts, generation: int, before: int) -> list[tuple[Any, dict[str, Any]]]:
    """All that were ever members of a generation of that number, whoever gave it."""
    rosters = _rosters(found, generation, before)
    everybody = {name: member for _, members in rosters for name, member in members.items()}
    return [(rosters[0][0], everybody)] if rosters else []


def last_answers(run: Any, found: log.Facts, kind: type) -> Any:
    """Each request with its first delivery and its last answer."""
    for first, _, _ in _asked(run, found, kind):
        replies = [given for given in found.answers if given.asked is first]
        yield first, first.time, replies[-1] if replies else None


def learn_beyond_doubt(found: groups.Facts, answer: Any, asked: list[Any]) -> None:
    """Counts only answers whose question can be told."""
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
AT_ONCE = (waiting, "MOMENT", -1)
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

ACQUITTED = (
    # Two slow round trips last longer than `lag_time`: both followers fall out of the ISR, long after the last fault.
    ("out-of-sync-in-a-slow-network", "B", "variant:commits-on-a-tick", "RL-L1", FAST_ENOUGH),
    # A read at the end, before any other answer, says how much a crash has left.
    ("read-at-the-end-after-a-crash", "A", "alternative", "LOG-S2", SAW_THE_END),
    # An empty answer waits for a slow disk, and leaves when more has been appended.
    ("answered-before-an-append", "A", "alternative", "LOG-S1", TELLS_OF_NOW),
    # A leader is told in answer to its own question that it was deposed, and waits for LeaderAndIsr.
    ("deposed-by-an-answer", "C", "alternative", "RL-S7", HEEDS_ALL),
    # A consumer's question comes twice, and is answered twice.
    ("asked-twice", "B", "reference", "LOG-L1", ANSWERED_LAST),
    # A follower asks again while its leader stands still, and gets an answer to each question.
    ("asked-while-it-stood-still", "B", "alternative", "RL-C1", NO_PAUSES),
    # A fetch makes a batch ready, and at that very fetch the leader asks for one more member.
    ("ready-for-an-instant", "B", "variant:spreads-the-watermark", "LOG-L1", AT_ONCE),
    # A leader stands still between a commit and its answer, and is deposed meanwhile.
    ("answer-held-by-a-pause", "C", "variant:answers-later-in-each-epoch", "RL-S7", NEVER_HELD),
    # A leader says in its next epoch what it had learnt in the one before.
    ("elected-again", "B", "reference", "RL-S5", KNEW_BEFORE),
    ("elected-again-soon", "B", "alternative", "RL-S5", KNEW_BEFORE),
    # A generation that is not in the log is forgotten with its coordinator, and its number is given anew.
    ("number-given-twice", "G3", "reference", "CG-S4", GIVEN_TWICE),
    ("number-given-twice-by-one-that-died", "G3", "alternative", "CG-S4", GIVEN_TWICE),
    # A coordinator that takes over in a rebalance knows nothing of it.
    ("fail-over-in-a-rebalance", "G3", "reference", "CG-L2", BEGUN_ANEW),
    # UNKNOWN_MEMBER_ID in answer to a heartbeat that is not the last one: it may be believed, and need not be.
    ("out-by-an-older-answer", "G3", "alternative", "CG-L2", LAST_ANSWERS_ONLY),
    # The leader asks again what its generation is: the silence of another member began before that.
    ("leader-asks-again", "G2", "alternative", "CG-L4", NEVER_TOLD_AGAIN),
    # A JoinGroup is repeated while its answer is under way, and is taken for the next one.
    ("question-crosses-answer", "G3", "alternative", "CG-L2", CROSSED),
    # A program waits for a commit for longer than it may, and its member has nobody to say good-bye to.
    ("gone-without-a-coordinator", "G3", "variant:asks-twice", "CG-L2", NEVER_STUCK),
    # A poll that a crash has ended is no waiting of the next life.
    ("poll-of-the-life-before", "G3", "variant:hands-out-one", "CG-L1", NEVER_AT_WORK),
    # Three answers come behind the next heartbeat: the member looks for a coordinator until it is out.
    ("answers-behind-the-next-beat", "G2", "variant:gathers-writes", "CG-L1", NEVER_DELAYED),
    # A member's last commit has the id of another commit in its life before.
    ("one-id-in-two-lives", "G2", "alternative", "CG-L1", BEYOND_DOUBT),
    # An OffsetFetch comes again while its coordinator stands still, and is answered when another has taken commits.
    ("asked-again-of-one-that-is-deposed", "G2", "reference", "CG-S3", AS_ANSWERED),
)


def reuse_request_ids(solution: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the alternative's member start its IDs at 0 in every incarnation, which the handout allows."""
    monkeypatch.setattr(solution.module("member"), "crc32", lambda name: 0)


BESIDE = {
    "answers-behind-the-next-beat": "variant:drops-late-answers",
    "one-id-in-two-lives": reuse_request_ids,
}
"""Run -> the variant of another part that it needs."""


@pytest.mark.parametrize(
    ("name", "code", "whose", "promise", "excuse"), ACQUITTED, ids=[row[0] for row in ACQUITTED]
)
def test_a_correct_program_is_not_accused(
    monkeypatch: pytest.MonkeyPatch, name: str, code: str, whose: str, promise: str, excuse: Any
) -> None:
    beside = BESIDE.get(name, "")
    assert_acquitted(monkeypatch, name, "lab2", code, whose, promise, excuse, beside)
