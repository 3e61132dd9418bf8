"""The checks of a broker that cannot yet pass the unit tests of parts 2B and 2C."""

from __future__ import annotations

from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, skeleton_function
from grading.lab2_log.replication.judges.waiting import PROMPT
from grading.lab2_log.replication.unit_tests.asking import NEVER, PARTITION, Broker
from labs.lab2_log.brokers import (
    ALL,
    NONE,
    NOT_ENOUGH_REPLICAS,
    Fetch,
    LeaderAndIsr,
    PartitionState,
)
from labs.lab2_log.replicas import Partition

_REPLICAS = ("b1", "b2", "b3")


def rejects_writes(solution: Solution) -> None:
    check = skeleton_function(solution, "leader.check_min_insync", 3)
    state = PartitionState(PARTITION, _REPLICAS, "b1", 0, ("b1", "b2"), 1)
    for acks, min_insync, wanted in (
        (ALL, 2, NONE),
        (ALL, 3, NOT_ENOUGH_REPLICAS),
        (1, 3, NONE),
        (0, 3, NONE),
    ):
        expect(
            repr(check(Partition(PARTITION, "b1", None, state=state), acks, min_insync)),
            repr(wanted),
            f"check_min_insync returned the wrong code for acks={'ALL' if acks == ALL else acks} and "
            f"min_insync={min_insync}, with two in-sync replicas. The code NONE is {NONE!r}.",
        )


def keeps_the_newest_state(solution: Solution) -> None:
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    for isr, version in ((("b1", "b2"), 5), (_REPLICAS, 4)):
        state = PartitionState(PARTITION, _REPLICAS, "b1", 2, isr, version)
        broker.deliver(LeaderAndIsr(1, state), "controller")
        broker.wait(PROMPT)
        expect(
            broker.view().isr,
            ("b1", "b2"),
            "After a LeaderAndIsr, the broker has the wrong ISR. "
            "It must use the announcement with the highest version.",
        )


def names_its_last_epoch(solution: Solution) -> None:
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    for epoch in (1, 3):
        broker.leads("b1", epoch, "b1", "b2")
        broker.produce(1)
        broker.wait(PROMPT)
    broker.leads("b2", 4, "b1", "b2")
    request = broker.await_request()
    expect(
        request.last_epoch if isinstance(request, Fetch) else request and request.epoch,
        3,
        "A follower's first request to a new leader is missing or names the wrong epoch. "
        "It must name the epoch of the follower's last batch.",
    )
