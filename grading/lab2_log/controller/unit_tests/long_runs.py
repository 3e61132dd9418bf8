"""Unit tests of part 2E with longer outages, more writes or more partitions than a cluster's runs."""

from __future__ import annotations

from distlab.core import MS, SECOND, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab2_log.controller.cluster import IN_TIME
from grading.lab2_log.controller.unit_tests.controller import Controller
from grading.lab2_log.controller.unit_tests.decisions import P
from grading.lab2_log.replication.unit_tests.asking import Broker
from grading.lab2_log.replication.unit_tests.outages import OUTAGE, first_silence
from labs.lab2_log.brokers import NO_EPOCH, AlterPartition, LeaderAndIsr


class _CutOffFromB1(Controller):
    def reply(self, to: str, message: Message) -> Message | None:
        return None if to == "b1" else super().reply(to, message)


def announcement_is_resent(solution: Solution) -> None:
    """The handout says that "the controller must resend ``LeaderAndIsr`` until the broker's current incarnation
    acknowledges it". The loss can end at any time, and RL-L4 then leaves 2 s.
    """
    controller = _CutOffFromB1(solution)
    controller.pass_time(SECOND)
    since = first_silence(
        controller, controller.pass_time, (LeaderAndIsr,), "b1", IN_TIME, 10 * SECOND
    )
    require(
        since is None,
        f"After {(since or 0) // MS} ms in which all its messages to the live broker b1 were lost, "
        "the controller did not resend LeaderAndIsr for over 2 s. It must keep resending.",
        "a LeaderAndIsr at least every 2 s",
        "no LeaderAndIsr for over 2 s",
    )


def _require_leaders(controller: Controller, partitions: list[str], when: str) -> None:
    """RL-L4: "A partition must have a leader within 2 s after the last fault ends", and "the elected broker must also
    have learned that it is the leader".
    """
    controller.pass_time(IN_TIME + 40 * MS)
    announced = set()
    for broker in controller.up:
        for message in controller.said(LeaderAndIsr, to=broker):
            announced.add((message.state.partition, broker, message.state.leader_epoch))
    states = controller.node.probe().cluster.partitions
    for partition in partitions:
        state = states.get(partition)
        require(
            state is not None and (partition, state.leader, state.leader_epoch) in announced,
            f"Within 2 s after {when}, the controller informed no running broker that it leads "
            f"partition {partition!r}.",
            "a LeaderAndIsr to the new leader",
            "no such message",
        )


def many_partitions(solution: Solution) -> None:
    partitions = [f"orders-{number}" for number in range(40)]
    controller = Controller(solution, partitions=partitions)
    _require_leaders(controller, partitions, "its start with 40 partitions")
    controller.up.discard("b1")
    _require_leaders(controller, partitions, "broker b1 had stopped")


def brokers_return(solution: Solution) -> None:
    controller = Controller(solution)
    controller.pass_time(SECOND)
    brokers, controller.up = controller.up, set()
    controller.pass_time(OUTAGE)
    controller.up = brokers
    _require_leaders(controller, [P], "all brokers had returned from a long outage")


def _unanswered_proposal(solution: Solution) -> Broker | None:
    """Return a leader that has proposed b2 for the ISR, or None if it does not, which another test reports."""
    broker = Broker(solution, min_insync=1)
    broker.leads("b1", 0, "b1")
    if broker.fetch_until_proposed("b2", 0, 0) is None:
        return None
    broker.steps.append("b1 has asked the controller to list b2 as in sync, and gets no reply")
    return broker


def proposal_is_resent(solution: Solution) -> None:
    """The leader "must resend a pending proposal". The loss can end at any time, and RL-L1 then leaves 2 s."""
    if (broker := _unanswered_proposal(solution)) is None:
        return
    since = first_silence(broker, broker.advance, (AlterPartition,), "controller", IN_TIME)
    broker.require(
        since is None,
        f"After {(since or 0) // MS} ms without a reply, leader b1 did not resend its proposal "
        "(AlterPartition) for over 2 s. The controller can return at any time.",
        "an AlterPartition at least every 2 s",
        "no AlterPartition for over 2 s",
    )


def proposal_never_expires(solution: Solution) -> None:
    """The leader "must treat a proposal as pending until it receives a state with a higher version"."""
    if (broker := _unanswered_proposal(solution)) is None:
        return
    broker.wait(OUTAGE)
    broker.produce(1)
    broker.wait(SECOND)
    mark = broker.view().high_watermark
    broker.require(
        mark == 0,
        "Leader b1 committed a record that follower b2 has not replicated. The controller may have "
        "added b2 to the in-sync replicas, so b1 must wait for b2 until it learns the outcome of its "
        "proposal, however long that takes.",
        "high watermark 0",
        f"high watermark {mark}",
    )


def joins_under_load(solution: Solution) -> None:
    """The leader "must propose a follower for the ISR when, and only when, that follower has fetched within
    ``lag_time`` and has reached both the high watermark and ``epoch_start``", even if it never reaches the log's end.
    """
    broker = Broker(solution, min_insync=1)
    broker.leads("b1", 0, "b1", "b2")
    for offset in range(IN_TIME // (40 * MS)):
        del broker.steps[5:]  # The report lists the first round and the last one.
        broker.produce(1)
        for follower in ("b3", "b2"):
            broker.fetch(follower, offset, 0, 0 if offset else NO_EPOCH)
        broker.wait(40 * MS)
        if any("b3" in proposal.isr for proposal in broker.said(AlterPartition)):
            return
    broker.require(
        False,
        "For 2 s of constant writes, follower b3 was one batch behind leader b1, like the in-sync "
        "follower b2. It had every committed record, but b1 did not ask the controller to list it as in "
        "sync.",
        "a request (AlterPartition) to add b3",
        "no request to add b3",
    )
