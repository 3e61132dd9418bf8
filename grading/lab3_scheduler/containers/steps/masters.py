"""The checks of one ApplicationMaster. They send the messages of the RM and of a node."""

from __future__ import annotations

from collections.abc import Callable

from msgspec import structs

from distlab.core import MS, SECOND, Ok
from distlab.core.codec import encode
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, expect, require, sent
from grading.lab3_scheduler.containers.cluster import KEY
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.containers.unit_tests.leases import LEASE, SMALL, hmac_sha256
from grading.lab3_scheduler.containers.unit_tests.master import APP, WAIT
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.scheduling import Ask

_LEASE = structs.replace(LEASE, expiry=60 * SECOND)
_GRANT = p.SignedLease(_LEASE, hmac_sha256(KEY, encode(_LEASE)))


class _Master(Bench):
    """An AM that has sent the registration of an application with these tasks."""

    def __init__(self, solution: Solution, *tasks: p.Task) -> None:
        super().__init__(solution.module("master").ApplicationMaster, p.MasterConfig("rm"), "am-1")
        self.answered = 0
        self.ticket, _ = self.call(p.RunApp(p.AppSpec(APP, tasks, "queue-1")))
        self.wait_for(
            lambda: self.said(p.RegisterMaster, to="rm"),
            "RegisterMaster to the RM",
            "It must register each new application.",
        )

    def wait_for(self, has_happened: Callable[[], object], what: str, rule: str) -> None:
        until = self.time + WAIT
        while not has_happened():
            require(
                self.time < until,
                f"The AM did not send {what} in time. {rule}",
                what,
                f"none within {WAIT // MS} ms",
            )
            self.advance(5 * MS)

    def next_request(self) -> p.Allocate:
        """Wait for an ``Allocate`` that has not been answered yet."""
        self.wait_for(
            lambda: any(one.number > self.answered for one in self.said(p.Allocate, to="rm")),
            f"Allocate number {self.answered + 1}",
            "After each reply from the RM, it must send the next Allocate, even if it has no asks.",
        )
        request: p.Allocate = self.said(p.Allocate)[-1]
        return request

    def answer(self, *grants: p.SignedLease, ended: p.Exit | None = None) -> None:
        self.answered = self.next_request().number
        exits = (p.Completed(LEASE.container, ended),) if ended else ()
        self.deliver(p.Allocated(APP, self.answered, 1, grants, exits, ()), "rm")

    def next_asks(self) -> str:
        """Describe the asks of the next request, or of the one after it if it has none."""
        if not self.next_request().asks:
            self.answer()
        return words.requests(self.next_request().asks)

    def admit(self) -> None:
        self.deliver(p.MasterRegistered(APP, 1, 1), "rm")

    def grant_a_lease(self) -> None:
        self.admit()
        self.next_asks()
        self.answer(_GRANT)
        self.wait_for(
            lambda: self.said(p.StartContainer, to="node-1"),
            "StartContainer to node-1",
            "When a lease arrives, it must start a waiting task on the lease's node.",
        )

    def keeps_resending_start(self) -> bool:
        self.advance(WAIT)
        return bool(sent(self.advance(WAIT), p.StartContainer))


def registers_and_asks(solution: Solution) -> None:
    master = _Master(solution, p.Task("t1"), p.Task("t2"))
    first = master.said(p.RegisterMaster)[0]
    expect(
        (first.app, first.queue),
        (APP, "queue-1"),
        "The AM's RegisterMaster names the wrong application or queue.",
    )
    master.wait_for(
        lambda: master.said(p.RegisterMaster)[1:],
        "a second RegisterMaster",
        "It must repeat RegisterMaster until the RM replies.",
    )
    master.admit()
    expect(
        master.next_asks(),
        words.requests([Ask(SMALL, 2)]),
        "The AM's Allocate has the wrong asks. It must list the asks for all waiting tasks.",
    )
    request = master.next_request()
    expect(
        request.epoch,
        1,
        "The AM's Allocate has the wrong epoch. It must carry the epoch from MasterRegistered.",
    )
    master.wait_for(
        lambda: master.said(p.Allocate).count(request) > 1,
        f"a copy of Allocate number {request.number}",
        "It must repeat an Allocate unchanged until the RM replies.",
    )


def starts_a_task(solution: Solution) -> None:
    master = _Master(solution, p.Task("t1"), p.Task("t2", prefers="node-1"))
    master.grant_a_lease()
    expect(
        master.said(p.StartContainer)[0].task.name,
        "t2",
        "The AM started the wrong task. A lease must go to the task whose data is on its node.",
    )
    master.deliver(p.Started(LEASE.container), "node-1")
    expect(
        master.next_asks(),
        words.requests([Ask(SMALL, 1)]),
        "The AM has the wrong asks after one of its two tasks has started. "
        "It must ask only for tasks that have no lease.",
    )


def repeats_a_start(solution: Solution) -> None:
    master = _Master(solution, p.Task("t1"))
    master.grant_a_lease()
    master.wait_for(
        lambda: master.said(p.StartContainer)[1:],
        "a second StartContainer",
        "It must repeat StartContainer until the node replies.",
    )
    master.deliver(p.Started(LEASE.container), "node-1")
    require(
        not master.keeps_resending_start(),
        "The AM kept repeating StartContainer after the node had replied Started.",
        "no more copies",
        "another StartContainer",
    )


def finishes(solution: Solution, replies: int = 1) -> None:
    master = _Master(solution, p.Task("t1"))
    master.grant_a_lease()
    master.deliver(p.Started(LEASE.container), "node-1")
    master.answer(ended=p.Exit.DONE)
    master.wait_for(
        lambda: master.said(p.FinishMaster, to="rm"),
        "FinishMaster to the RM",
        "It must finish the application when all tasks are done.",
    )
    for _ in range(replies):
        master.deliver(p.MasterFinished(APP), "rm")
    master.advance(WAIT)
    expect(
        master.outcome(master.ticket),
        Ok(1),
        "After MasterFinished, RunApp has no outcome or the wrong one. It must return the number of tasks.",
    )


def finishes_once(solution: Solution) -> None:
    finishes(solution, replies=2)


def binds_a_lease_once(solution: Solution) -> None:
    master = _Master(solution, p.Task("t1"), p.Task("t2"))
    master.grant_a_lease()
    for _ in range(2):
        master.deliver(p.Allocated(APP, master.answered, 1, (_GRANT,), (), ()), "rm")
        master.advance(WAIT)
    tasks = {start.task.name for start in master.said(p.StartContainer)}
    expect(
        words.counted(len(tasks), "task"),
        "1 task",
        "The AM started a second task with the lease in a duplicate Allocated.",
    )


def retries_a_refused_task(solution: Solution) -> None:
    """The AM may ask again immediately, or wait for the container's exit."""
    master = _Master(solution, p.Task("t1"))
    master.grant_a_lease()
    master.deliver(p.StartRefused(LEASE.container, p.EXPIRED), "node-1")
    master.answer()
    master.next_request()
    is_released = any(LEASE.container in one.releases for one in master.said(p.Allocate))
    require(
        is_released or not master.keeps_resending_start(),
        "The AM kept sending StartContainer after the node had refused the lease.",
        "a release of the container",
        "another StartContainer",
    )
    master.answer(ended=p.Exit.UNUSED)
    expect(
        master.next_asks(),
        words.requests([Ask(SMALL, 1)]),
        "The AM has the wrong asks after a node refused to start its task. It must ask for one new container.",
    )
