"""Checks that a node keeps retrying throughout a long outage, and takes its peers back afterward."""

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
    _require_retries(broker)


def follower_keeps_reconciling(solution: Solution) -> None:
    """Like :func:`follower_keeps_asking`, but the follower has a record of an earlier epoch."""
    broker = Broker(solution, "b2")
    broker.leads("b2", 0, "b1", "b2")
    broker.produce(1)
    broker.wait(_STEP)
    broker.leads("b1", 1, "b1", "b2")
    _require_retries(broker)


def follower_returns(solution: Solution) -> None:
    """RL-L1 holds however long the fault has lasted."""
    broker = Broker(solution, min_insync=1)
    broker.leads("b1", 0, "b1", "b2")
    broker.wait(10 * MS)
    broker.fetch("b2", 0, 0)
    broker.wait(SECOND)
    broker.leads("b1", 0, "b1")
    broker.produce(1)
    broker.wait(OUTAGE)
    broker.fetch("b2", 0, 0)
    broker.require(
        broker.fetch_until_proposed("b2", 1, 0, 0),
        "Follower b2 returned after a long outage and caught up, but leader b1 did not ask the "
        "controller to list it as in sync.",
        "a request (AlterPartition) to add b2",
        "no request to add b2",
    )


def _require_retries(broker: Broker) -> None:
    since = first_silence(broker, broker.advance, (Fetch, OffsetForEpoch), "b1", IN_TIME)
    broker.require(
        since is None,
        f"After {(since or 0) // MS} ms without a reply from leader b1, follower b2 sent no request "
        "for over 1.5 s. It must keep trying, because the network may heal.",
        "a request at least every 1.5 s",
        "no request for over 1.5 s",
    )
