"""Checks that a node keeps retrying throughout a long outage."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from distlab.core import MS, SECOND, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, sent
from grading.lab2_log.replication.cluster import IN_TIME
from grading.lab2_log.replication.unit_tests.asking import Broker
from labs.lab2_log.brokers import Fetch, OffsetForEpoch

OUTAGE = 30 * SECOND
"""The failure models allow faults during the first 45 s."""
_STEP = 200 * MS


def first_silence(
    bench: Bench,
    wait: Callable[[int], object],
    kinds: Sequence[type[Message]],
    to: str,
    limit: int,
    outage: int = OUTAGE,
) -> int | None:
    """Let ``outage`` pass. Return how far into it the node first sent no such message for over ``limit``, if ever."""
    began = latest = bench.time
    while bench.time < began + outage:
        seen = len(bench.effects)
        wait(_STEP)
        if sent(bench.effects[seen:], *kinds, to=to):
            latest = bench.time
        elif bench.time - latest > limit:
            return latest - began
    return None


def follower_keeps_asking(solution: Solution) -> None:
    """RL-L1: "Within 1.5 s after the last fault ends, every running replica must be in sync". A follower cannot know
    when a fault ends, so it has to retry at least that often.
    """
    broker = Broker(solution, "b2")
    broker.leads("b1", 0, "b1", "b2")
    since = first_silence(broker, broker.advance, (Fetch, OffsetForEpoch), "b1", IN_TIME)
    broker.require(
        since is None,
        f"Follower b2 got no replies from leader b1. After {(since or 0) // MS} ms, it sent no request for "
        "over 1.5 s, so it could not catch up in time if the network healed then.",
        "a request at least every 1.5 s",
        "no request for over 1.5 s",
    )
