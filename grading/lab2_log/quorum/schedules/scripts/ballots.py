"""Scripted tests in which the power fails while a new term and vote replace the old ones on disk."""

from __future__ import annotations

from functools import partial
from itertools import product

from distlab.core import MS
from distlab.faults import Survival
from grading.lab2_log.quorum.fakes.scripted_peers import Expect, Rest, Script, Steps
from grading.lab2_log.quorum.schedules.scripts.kinds import Scripted
from grading.lab2_log.quorum.schedules.scripts.memory import SLOW_SYNC, power_fails
from labs.lab2_log.quorum import PreVote, RequestVote, VoteReply


def old_vote_survives(after: int, script: Script) -> Steps:
    """Server s1 votes for s2, and loses power ``after`` microseconds after s3 has asked for its vote in the next term.

    The request with which s3 competed in the first term arrives only then. RF-S6 judges the reply.
    """
    script.say("s2", RequestVote(1, 0, 0))
    yield Expect("s2", VoteReply, within=300 * MS)
    script.say("s3", RequestVote(2, 0, 0))
    yield Rest(after)
    script.say("s3", PreVote(0, 0, 0), to="s2")  # this message triggers the power failure
    yield Rest(20 * MS)
    script.say("s3", RequestVote(1, 0, 0))


SCRIPTS = tuple(
    Scripted(
        f"the power fails while a vote is replaced ({kept.value} kept, {after} ms)",
        "D3",
        "the old term must not come back without its vote",
        partial(old_vote_survives, after * MS),
        700 * MS,
        plan=power_fails(kept),
        noise=SLOW_SYNC,
    )
    for kept, after in product((Survival.NOTHING, Survival.ALL), (10, 30, 50))
)
