"""Exams of a controller: one of three, with honest followers, and brokers that say what they are told to say."""

from __future__ import annotations

from distlab.core import MS, Address, Fail, Message, Ok, Outcome
from distlab.core.effects import Done
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, expect, sent
from grading.lab2_log.controller.unit_tests.decisions import ALL3, P
from grading.lab2_log.quorum.fakes.scripted_peers import Follower
from labs.lab2_log.brokers import (
    Alive,
    AlterPartition,
    Heard,
    LeaderAndIsr,
    PartitionAltered,
    PartitionState,
)
from labs.lab2_log.metadata import ControllerConfig, ElectPreferred
from labs.lab2_log.quorum import AppendEntries

QUORUM = tuple(Address(name) for name in ("k1", "k2", "k3"))


class Controller(Bench):
    """Controller k1. The others follow it at once; brokers live, and hear what they are told."""

    def __init__(self, solution: Solution) -> None:
        self.followers = {name: Follower() for name in QUORUM[1:]}
        self.up = set(ALL3)
        """Brokers that are heard."""
        config = ControllerConfig(members=QUORUM, replicas={P: ALL3})
        super().__init__(solution.module("controller").Controller, config, "k1")

    def reply(self, to: str, message: Message) -> Message | None:
        if to == QUORUM[0]:
            return message
        if to in self.followers:
            return self.followers[Address(to)](message)
        if isinstance(message, LeaderAndIsr) and to in self.up:
            return Heard(P, message.state.version, 1)
        return None

    def pass_time(self, duration: int) -> None:
        """Each broker that is up says so every 40 ms."""
        for _ in range(duration // (40 * MS)):
            for broker in ALL3:
                if broker in self.up:
                    self.deliver(Alive(1, 0), broker)
            self.advance(40 * MS)

    def elect(self) -> Outcome | None:
        """The operator asks for the preferred leader; what k1 has answered within 200 ms."""
        ticket, _ = self.call(ElectPreferred(P))
        self.pass_time(200 * MS)
        return self.outcome(ticket)

    @property
    def state(self) -> PartitionState | None:
        """What is decided."""
        found: PartitionState | None = self.node.probe().cluster.partitions.get(P)
        return found


def _b2_leads(controller: Controller) -> None:
    """b1 was silent, b2 leads, and b1 is in sync again."""
    controller.pass_time(1_000 * MS)
    controller.up.discard("b1")
    controller.pass_time(400 * MS)
    controller.up.add("b1")
    controller.pass_time(80 * MS)
    state = controller.state
    if state is None or state.leader != "b2":
        raise Wrong(
            "The controller did not elect b2 after the leader, b1, had sent no heartbeat for 400 ms.",
            "b2 as the leader",
            state,
        )
    request = AlterPartition(1, P, state.leader_epoch, ALL3, state.version)
    controller.deliver(request, "b2")
    controller.pass_time(80 * MS)


def the_operator_is_answered(solution: Solution) -> None:
    """b1 was silent, b2 leads, and b1 is in sync again: the operator wants it to lead, and hears that it does."""
    controller = Controller(solution)
    refused = controller.elect()
    if not isinstance(refused, Fail):
        raise Wrong(
            "k1 is not the active controller, but it did not reject an ElectPreferred request.",
            "Fail",
            refused or "no reply",
        )
    _b2_leads(controller)
    answered, state = controller.elect(), controller.state
    if state is None or state.leader != "b1":
        raise Wrong(
            "ElectPreferred did not make b1 the leader, although b1 is the first replica and is in the ISR.",
            "b1 as the leader",
            state,
        )
    expect(
        answered,
        Ok("b1"),
        "ElectPreferred made b1 the leader, but the controller did not return that result to the operator.",
    )


def the_operator_waits_in_line(solution: Solution) -> None:
    """The quorum is slow. A leader's request is being written when two operators ask for an election."""
    controller = Controller(solution)
    _b2_leads(controller)
    state = controller.state
    assert state is not None
    followers, controller.followers = controller.followers, {}  # what k1 sends now is lost
    controller.deliver(AlterPartition(2, P, state.leader_epoch, ALL3[:2], state.version), "b2")
    tickets = [controller.call(ElectPreferred(P))[0] for _ in range(2)]
    controller.pass_time(40 * MS)
    for ticket in tickets:
        if isinstance(early := controller.outcome(ticket), Ok):
            why = "k1 returned Ok for ElectPreferred before the quorum had committed the election."
            raise Wrong(why, "no reply yet", early)
    controller.followers = followers
    controller.pass_time(400 * MS)
    for ticket in tickets:
        why = (
            "An ElectPreferred request had to make b1, the first in-sync replica in the replica list, "
            "the leader and return 'b1', but it did not return that. The request arrived while the "
            "controller was committing another decision."
        )
        expect(controller.outcome(ticket) or "no reply", Ok("b1"), why)


def _in_office(solution: Solution) -> tuple[Controller, PartitionState]:
    """k1 has decided for a second, and all is well; what it has decided."""
    controller = Controller(solution)
    controller.pass_time(1_000 * MS)
    state = controller.state
    if state is None or not state.leader:
        raise Wrong(
            "k1 elected no partition leader within 1 s, although it leads the quorum and all brokers send "
            "heartbeats.",
            "a leader",
            "no leader",
        )
    return controller, state


def a_short_silence(solution: Solution) -> None:
    """A broker is fenced after 200 ms of silence. This one is silent for less."""
    controller, before = _in_office(solution)
    controller.up.discard(before.leader)
    controller.pass_time(120 * MS)
    controller.up.add(before.leader)
    controller.pass_time(80 * MS)
    expect(
        controller.state,
        before,
        "The controller changed the partition state after a broker had sent no heartbeat for only 160 ms. "
        "The session timeout is 200 ms.",
    )


def echoes_keep_nobody_alive(solution: Solution) -> None:
    """The leader is back in another life, and falls silent. Words of its former life still arrive."""
    controller, before = _in_office(solution)
    controller.up.discard(before.leader)
    for _ in range(3):
        controller.deliver(Alive(2, 1), before.leader)
        controller.pass_time(40 * MS)
    controller.up.add(before.leader)
    controller.pass_time(800 * MS)
    state = controller.state
    if state is None or state.leader in ("", before.leader):
        why = (
            f"The controller did not replace the leader, {before.leader}, after 800 ms without a valid "
            "heartbeat. Heartbeats from before a broker's restart must not count."
        )
        raise Wrong(why, "another broker as the leader", state)


def leaders_are_answered(solution: Solution) -> None:
    """A leader asks twice at one version, each time for 400 ms. It is granted, and refused; both answers say so."""
    controller, before = _in_office(solution)
    for number, isr in enumerate((before.isr[:2], before.isr), 1):
        request = AlterPartition(number, P, before.leader_epoch, isr, before.version)
        for _ in range(5):
            controller.deliver(request, before.leader)
            controller.pass_time(80 * MS)
        said = controller.said(PartitionAltered, to=before.leader)
        answers = [answer for answer in said if answer.id == number]
        if not any(answer.state == controller.state for answer in answers):
            why = (
                f"The controller did not reply with the current partition state after {before.leader} had "
                f"sent {request!r}."
            )
            got = answers[-1] if answers else "no reply"
            raise Wrong(why, "PartitionAltered with the current state", got)


def what_is_heard_is_not_told_again(solution: Solution) -> None:
    """There were several decisions, and each broker has said that it has heard the last one."""
    controller = Controller(solution)
    _b2_leads(controller)
    controller.pass_time(1_000 * MS)
    for broker in ALL3:
        told = [news.state for news in controller.said(LeaderAndIsr, to=broker)]
        if (times := told.count(controller.state)) > 4:
            why = (
                f"The controller kept resending the latest LeaderAndIsr to {broker}, although {broker} "
                "acknowledged each one immediately."
            )
            raise Wrong(why, "four times at most", f"{times} times")


def it_stood_still(solution: Solution) -> None:
    """k1 stands still for 260 ms, too short a time for another election. What brokers said meanwhile it reads later."""
    controller, before = _in_office(solution)
    controller.time += 260 * MS
    controller.advance(0)
    controller.pass_time(200 * MS)
    expect(
        controller.state,
        before,
        "The active controller was paused for 260 ms, and then changed the partition's leader or replica "
        "sets. It must not conclude that brokers have failed from heartbeats that it missed during its "
        "own pause.",
    )


def a_second_office(solution: Solution) -> None:
    """k1 is deposed, and active again. What it heard in its former office is long ago, and is nobody's silence."""
    controller, before = _in_office(solution)
    term = controller.followers[QUORUM[1]].term + 1
    controller.deliver(AppendEntries(term, 0, 0, (), 0), "k2")
    for _ in range(50):
        controller.pass_time(40 * MS)
        probe = controller.node.probe()
        if probe.is_active and probe.epoch > term:
            break
    controller.advance(60 * MS)
    controller.pass_time(120 * MS)
    why = (
        "k1 changed the partition state needlessly when it became the active controller again. Every "
        "broker had sent a heartbeat at least every 100 ms."
    )
    expect(controller.state, before, why)


def who_is_deposed_is_silent(solution: Solution) -> None:
    """k2 leads the quorum now, and k1 has heard of it. A leader asks both of them."""
    controller, state = _in_office(solution)
    term = controller.followers[QUORUM[1]].term + 1
    controller.deliver(AppendEntries(term, 0, 0, (), 0), "k2")
    request = AlterPartition(1, P, state.leader_epoch, state.isr[:2], state.version)
    for message in (request, Alive(1, 0)):
        effects = controller.deliver(message, state.leader)
        said = [message for broker in ALL3 for message in sent(effects, to=broker)]
        if said:
            raise Wrong(
                "k1 sent a message to a broker after it had been deposed as the active controller.",
                "no message",
                said[0],
            )


def the_operator_does_not_wait_for_ever(solution: Solution) -> None:
    """k1 cannot write anything down, and is deposed. Somebody still waits for an election."""
    controller = Controller(solution)
    _b2_leads(controller)
    term = controller.followers[QUORUM[1]].term + 1
    followers, controller.followers = controller.followers, {}  # what k1 sends now is lost
    ticket, _ = controller.call(ElectPreferred(P))
    controller.deliver(AppendEntries(term, 0, 0, (), 0), "k2")
    if controller.outcome(ticket) is None:
        raise Wrong(
            "k1 was deposed as the active controller, but left an ElectPreferred request pending.",
            "Fail or Info",
            "no outcome",
        )
    controller.followers = followers
    controller.pass_time(800 * MS)
    ends = [e.outcome for e in controller.effects if isinstance(e, Done) and e.ticket == ticket]
    if len(ends) > 1:
        raise Wrong(
            "k1 finished the same ElectPreferred request more than once after it had been deposed.",
            "one outcome",
            ends,
        )
