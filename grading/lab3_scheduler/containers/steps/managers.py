"""The checks of one ResourceManager. They send the messages of a node and of an AM."""

from __future__ import annotations

from distlab.core import SECOND, Message
from distlab.core.codec import encode
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import MOMENT, expect, require, sent
from grading.lab3_scheduler.containers.cluster import KEY
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.containers.unit_tests.leases import SMALL, hmac_sha256
from grading.lab3_scheduler.containers.unit_tests.manager import (
    HEARTBEAT,
    ROOM,
    ROUNDS,
    ManagerBench,
)
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.scheduling import UNKNOWN_LABEL, Ask

_APP = "app-1"
_MASTER = f"master of {_APP}"
_CONFIG = p.ManagerConfig(KEY, node_lease=10 * SECOND, unused_lease=20 * SECOND)
"""No timeout expires in these checks, because timeouts belong to later steps."""


class _Manager(ManagerBench):
    """An RM with one application, and one node that has room for two containers."""

    def __init__(self, solution: Solution) -> None:
        super().__init__(solution, _CONFIG)
        self.register(_APP)

    def request(self, *asks: Ask) -> p.Allocated:
        """Send the next ``Allocate``, and return its reply."""
        number = self.numbers[_APP] = self.numbers.get(_APP, 0) + 1
        effects = self.deliver(p.Allocate(_APP, 1, 1, number, asks, ()), _MASTER)
        replies: list[p.Allocated] = sent(effects, p.Allocated, to=_MASTER)
        require(
            replies,
            "The RM did not reply to an Allocate. It must reply even with nothing to grant.",
            "Allocated",
            "no reply",
        )
        reply = replies[-1]
        expect(
            f"number {reply.number}, epoch {reply.epoch}",
            f"number {number}, epoch 1",
            "The RM's Allocated has the wrong number or epoch. "
            "It must carry the request's number and the RM's epoch.",
        )
        return reply

    def next_beat(self, running: tuple[int, ...] = (), *exits: p.Completed) -> p.NodeAnswer:
        self.advance(HEARTBEAT)
        reply = self.beat(running, *exits)
        require(reply, "The RM did not reply to a node's heartbeat.", "NodeAnswer", "no reply")
        assert reply is not None
        return reply

    def fill_node(
        self, rule: str = "It must grant requested containers that fit on a node."
    ) -> tuple[int, ...]:
        containers = tuple(self.get(_APP, 2))
        expect(
            words.counted(len(containers), "lease"),
            words.counted(len(set(containers)), "lease"),
            "The RM sent the same container's lease more than once. "
            "Each lease must appear in the reply to only one Allocate.",
        )
        expect(
            words.counted(len(containers), "lease"),
            "2 leases",
            f"The RM granted the wrong number of leases. {rule}",
        )
        return containers


def _expect_confirmed(rm: ManagerBench, request: Message, sender: str, reply: Message) -> None:
    for kind in ("new", "repeated"):
        replies = sent(rm.deliver(request, sender) + rm.advance(MOMENT), to=sender)
        expect(
            replies[0] if replies else "no reply",
            reply,
            f"The RM's reply to a {kind} {type(request).__name__} is missing or wrong.",
        )


def registers_a_node(solution: Solution) -> None:
    rm = ManagerBench(solution, _CONFIG)
    _expect_confirmed(rm, p.RegisterNode(3, ROOM, "rack", ""), "node-2", p.NodeRegistered(3, 1))


def admits_an_application(solution: Solution) -> None:
    rm = ManagerBench(solution, _CONFIG)
    _expect_confirmed(
        rm, p.RegisterMaster(_APP, "default"), _MASTER, p.MasterRegistered(_APP, 1, 1)
    )
    expect(
        list(rm.node.probe().apps),
        [_APP],
        "The RM's probe lists the wrong applications. It must list an admitted application.",
    )


def accepts_asks(solution: Solution) -> None:
    rm = _Manager(solution)
    rm.request()
    reply = rm.request(Ask(SMALL), Ask(SMALL, label="gpu"))
    expect(
        [(one.ask.label, one.code) for one in reply.denied],
        [("gpu", UNKNOWN_LABEL)],
        "The RM's denials, shown as (label, error), are wrong. "
        "The queue may not use the label 'gpu', so the RM must deny that ask, and only that one.",
    )


def grants_leases(solution: Solution) -> None:
    rm = _Manager(solution)
    rm.next_beat()
    asked_at = rm.time
    rm.fill_node()
    for reply in rm.said(p.Allocated):
        for signed in reply.grants:
            lease = signed.lease
            expect(
                (lease.app, lease.node, lease.life, lease.resources, lease.epoch),
                (_APP, "node-1", 1, SMALL, 1),
                "A lease has the wrong application, node, incarnation, size or epoch. They are shown in that order.",
            )
            require(
                lease.expiry >= asked_at + 20 * SECOND,
                "A lease expires too early. It must be valid for config.unused_lease (here 20 s) from its grant.",
                f"an expiry of at least {asked_at + 20 * SECOND}",
                f"an expiry of {lease.expiry}",
            )
            require(
                signed.mac == hmac_sha256(KEY, encode(lease)),
                "A lease has the wrong signature. The RM must sign each lease with config.key.",
                "a valid signature",
                "another signature",
            )


def frees_containers(solution: Solution) -> None:
    rm = _Manager(solution)
    containers = sorted(rm.fill_node())
    rm.next_beat(tuple(containers))
    exits = [p.Completed(container, p.Exit.DONE) for container in containers]
    for kind in ("new", "repeated"):
        expect(
            words.containers(sorted(rm.next_beat((), *exits).noted)),
            words.containers(containers),
            f"The RM listed the wrong containers in `noted`. It must acknowledge a {kind} exit.",
        )
    rm.fill_node("Once a node has reported two exits, it must grant those resources again.")
    reported: set[p.Completed] = set()
    for reply in rm.said(p.Allocated):
        reported.update(reply.completed)
    expect(
        words.exits(sorted(reported, key=lambda one: one.container)),
        words.exits(exits),
        "The RM did not report the right exits to the AM. It must report each exit in Allocated.",
    )


def subtracts_undelivered_grants(solution: Solution) -> None:
    for later_priority, rule in (
        (0, "The AM wanted one container. The RM must subtract an undelivered grant from its ask."),
        (
            1,
            "If its ask is gone, an undelivered grant must count toward another ask of the same size and label.",
        ),
    ):
        rm = _Manager(solution)
        leases = rm.request(Ask(SMALL)).grants
        for _ in range(ROUNDS + 2):
            rm.next_beat()
            asks = () if leases else (Ask(SMALL, priority=later_priority),)
            leases += rm.request(*asks).grants
        expect(
            words.counted(len(leases), "lease"),
            "1 lease",
            f"The RM granted the wrong number of leases. {rule}",
        )


def cancels_an_ask(solution: Solution) -> None:
    rm = _Manager(solution)
    containers = rm.fill_node()
    rm.request(Ask(SMALL))
    rm.request()
    rm.next_beat((), *(p.Completed(container, p.Exit.DONE) for container in containers))
    expect(
        words.counted(len(rm.request().grants), "lease"),
        "no leases",
        "The RM granted a lease for an ask that the latest Allocate does not list. "
        "It must cancel such an ask.",
    )


def forgets_a_denied_ask(solution: Solution) -> None:
    rm = _Manager(solution)
    rm.request(Ask(SMALL, label="gpu"))
    expect(
        [one.code for one in rm.request().denied],
        [],
        "The RM denied an ask that the latest Allocate does not list. "
        "The errors of its denials are shown below.",
    )
    rm.fill_node("After it has denied an ask, it must still grant valid ones.")


def finishes_an_application(solution: Solution) -> None:
    rm = _Manager(solution)
    _expect_confirmed(rm, p.FinishMaster(_APP, 1), _MASTER, p.MasterFinished(_APP))


def kills_a_released_container(solution: Solution) -> None:
    rm = _Manager(solution)
    containers = rm.fill_node()
    rm.next_beat(containers)
    rm.allocate(_APP, 0, release=containers[:1])
    for _ in range(2):
        expect(
            words.containers(rm.next_beat(containers).kill),
            words.containers(containers[:1]),
            "A NodeAnswer lists the wrong containers in `kill`. "
            "Each must list a released container until the node reports its exit.",
        )
        expect(
            words.counted(len(rm.allocate(_APP, 1)), "lease"),
            "no leases",
            "The RM granted a released container's resources again before the node had reported its exit.",
        )


def voids_an_undelivered_grant(solution: Solution) -> None:
    rm = ManagerBench(solution, p.ManagerConfig(KEY, node_lease=10 * SECOND, unused_lease=SECOND))
    rm.register(_APP)
    rm.allocate(_APP, 1)
    rm.beat()
    rm.advance(2 * SECOND)
    answer = rm.beat()
    ended = (*answer.void, *answer.kill) if answer else ()
    rm.beat((), *(p.Completed(container, p.Exit.UNUSED) for container in ended))
    rm.allocate(_APP, 0)
    require(
        len(rm.said(p.Allocated)) == 2,
        "The RM did not reply to an Allocate after a container had ended whose grant was undelivered.",
        "Allocated",
        "no reply",
    )
