"""The checks of a leader's proposals."""

from __future__ import annotations

from distlab.core import MS, SECOND
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect
from grading.lab2_log.controller.unit_tests.decisions import ALL3, P
from grading.lab2_log.replication.unit_tests.asking import Broker
from labs.lab2_log.brokers import AlterPartition, PartitionAltered, PartitionState


def proposes_until_answered(solution: Solution) -> None:
    broker = Broker(solution, min_insync=1)
    broker.leads("b1", 0, "b1", "b2")
    broker.wait(SECOND)
    broker.effects.clear()
    broker.wait(2 * SECOND)
    requests = broker.said(AlterPartition)
    expect(
        [(request.isr, request.leader_epoch, request.version) for request in requests[-1:]],
        [(("b1",), 0, 1)],
        "Leader b1 did not keep sending the right proposal, shown as (ISR, epoch, version). "
        "Follower b2 never fetches, and the controller has not replied.",
    )
    for isr, version in ((("b1",), 2), (("b1", "b2"), 1)):
        state = PartitionState(P, ALL3, "b1", 0, isr, version)
        broker.deliver(PartitionAltered(requests[-1].id, state), "controller")
        broker.wait(150 * MS)
        expect(
            broker.view().isr,
            ("b1",),
            "After a PartitionAltered, leader b1 has the wrong ISR. "
            "It must use the ISR with the highest version that it has received.",
        )


def keeps_a_pending_proposal(solution: Solution) -> None:
    broker = Broker(solution, min_insync=1)
    broker.leads("b1", 0, "b1")
    if broker.fetch_until_proposed("b2", 0, 0) is None:
        return
    broker.wait(SECOND)
    broker.produce(1)
    broker.fetch_until_proposed("b3", 1, 0, 0)
    broker.fetch("b3", 1, 0, 0)
    broker.require(
        broker.view().high_watermark == 0,
        "Leader b1 committed a record that b2 lacks, although its proposal to add b2 has had no reply. "
        "The controller may have accepted that proposal, so it is still pending.",
        "high watermark 0",
        f"high watermark {broker.view().high_watermark}",
    )
