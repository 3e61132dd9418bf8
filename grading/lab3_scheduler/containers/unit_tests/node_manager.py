"""Exams of one NodeManager, without an RM and masters."""

from __future__ import annotations

from typing import Any

from msgspec import structs

from distlab.core import MS
from distlab.core.codec import encode
from distlab.core.effects import JobStarted
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, expect, require, sent
from grading.lab3_scheduler.containers.cluster import KEY
from grading.lab3_scheduler.containers.unit_tests.leases import LEASE, TASK, hmac_sha256
from labs.lab3_scheduler import cluster as p

# -- a NodeManager ----------------------------------------------------------------------------------------------------


class NodeBench(Bench):
    """A registered NodeManager; the exam sends the messages of its RM and of a master."""

    def __init__(self, solution: Solution) -> None:
        super().__init__(
            solution.module("node_manager").NodeManager, p.NodeConfig("rm", KEY), "node-1"
        )
        self.advance(25 * MS)
        hello = self.said(p.RegisterNode)
        self.life = hello[0].life if hello else 0
        self.deliver(p.NodeRegistered(self.life, 1), "rm")
        self.answer()

    def answer(self, **more: Any) -> None:
        """Deliver the RM's ``NodeAnswer``."""
        fields = {"kill": (), "void": (), "noted": (), "time": self.time, **more}
        self.deliver(p.NodeAnswer(self.life, 1, **fields), "rm")

    def lease(self, number: int, **changes: Any) -> p.SignedLease:
        fields = {"expiry": self.time + 500 * MS, "life": self.life, **changes}
        lease = structs.replace(LEASE, container=(1 << 40) | number, **fields)
        return p.SignedLease(lease, hmac_sha256(KEY, encode(lease)))

    def launch(self, lease: p.SignedLease, task: p.Task = TASK) -> str:
        """Deliver ``StartContainer``. Returns ``runs``, ``Started`` (nothing is started now), or the refusal's code."""
        effects = self.deliver(p.StartContainer(lease, task), "am-1")
        said = sent(effects, p.Started, p.StartRefused)
        runs = any(isinstance(effect, JobStarted) for effect in effects)
        if len(said) != 1 or said[0].container != lease.lease.container:
            return f"{len(said)} answers"
        if isinstance(said[0], p.StartRefused):
            return said[0].code + (", and runs" if runs else "")
        return "runs" if runs else "Started"

    def beat(self) -> p.NodeHeartbeat:
        """The next heartbeat; an empty one if none is sent."""
        silence = p.NodeHeartbeat(self.life, 0, 0, (), ())
        return [silence, *sent(self.advance(25 * MS), p.NodeHeartbeat)][-1]


def one_container(solution: Solution) -> None:
    """Starts that are repeated, late and forged; containers that are killed, noted and taken back; a new life."""
    node = NodeBench(solution)
    a, b, c, d, e, f = (node.lease(number) for number in range(1, 7))
    other = p.Task("t2")
    forged = structs.replace(b, mac=bytes(32))
    steps = [
        ("a good lease", lambda: node.launch(a), "runs"),
        ("the same once more", lambda: node.launch(a), "Started"),
        ("the same lease with another task", lambda: node.launch(a, other), p.USED),
        ("a forged copy of a lease", lambda: node.launch(forged), p.BAD_SIGNATURE),
        ("the genuine one after it", lambda: node.launch(b), "runs"),
        ("a forged copy of a lease in use", lambda: node.launch(forged), p.BAD_SIGNATURE),
    ]
    check_steps(steps)
    node.finish_job(node.jobs[0])
    beat = node.beat()
    node.answer(noted=(a.lease.container,), void=(b.lease.container, c.lease.container))
    over = p.Completed(a.lease.container, p.Exit.DONE)
    require(over in beat.completed, "a container has ended", repr(over), repr(beat.completed))
    later = node.beat()
    unused = p.Completed(c.lease.container, p.Exit.UNUSED)
    require(
        later.completed == (unused,) and later.running == (b.lease.container,),
        "the RM has noted one end, and asked to take back a container that runs and one that does not",
        f"only {unused}; the other one runs",
        f"{later.completed}, running {later.running}",
    )
    node.answer(kill=(b.lease.container, d.lease.container), noted=(c.lease.container,))
    last = {completed.container: completed.exit for completed in node.beat().completed}
    require(
        last == {b.lease.container: p.Exit.KILLED, d.lease.container: p.Exit.UNUSED},
        "the RM wanted two containers killed, one of which was never started",
        "the one killed, the other one unused",
        repr(last),
    )
    early = node.lease(7, expiry=node.time + 1 * MS)
    node.advance(5 * MS)
    node.answer()  # for programs that know the RM's time from its last message only
    steps = [
        ("a start that comes again when all is over", lambda: node.launch(a), "Started"),
        ("another task when all is over", lambda: node.launch(a, other), p.USED),
        ("a start after the container was taken back", lambda: node.launch(c), p.VOID),
        ("a start after an unused container was killed", lambda: node.launch(d), p.VOID),
        ("a start of a container that was killed", lambda: node.launch(b), "Started"),
        ("a lease that is too late", lambda: node.launch(early), p.EXPIRED),
        ("a good lease after all this", lambda: node.launch(e), "runs"),
    ]
    check_steps(steps)
    effects = node.deliver(p.Resync(node.life, 1, 1), "rm")
    hello = sent(effects, p.RegisterNode) or sent(node.advance(25 * MS), p.RegisterNode)
    old, node.life = node.life, hello[-1].life if hello else node.life
    require(
        node.life > old and not node.jobs,
        "the RM has taken the node for dead",
        "a new life, with nothing running",
        f"life {node.life} after {old}, {len(node.jobs)} containers running",
    )
    expect(hello[-1].running, (), "a node registers a new life: the leases of what runs")
    node.deliver(p.NodeRegistered(old, 1), "rm")
    require(
        sent(node.advance(25 * MS), p.RegisterNode),
        "a node begins a new life, and hears late that the one before was registered",
        "it says on that there is a new one: RegisterNode",
        "it does not",
    )
    node.deliver(p.NodeRegistered(node.life, 1), "rm")
    node.deliver(p.Resync(old, 1, 1), "rm")
    node.deliver(p.NodeAnswer(old, 1, node.time, (), (f.lease.container,), ()), "rm")
    told = node.beat().completed
    require(
        all(end.container != f.lease.container for end in told),
        "a late answer to the life before takes a lease back",
        "it means nothing in this life",
        f"the heartbeat reports {told}",
    )
    foreign = node.lease(8, node="node-2")
    check_steps(
        [
            ("a lease of the life before", lambda: node.launch(f), p.OLD_LIFE),
            ("a lease of this life", lambda: node.launch(node.lease(9)), "runs"),
            ("a lease for another node", lambda: node.launch(foreign), p.WRONG_NODE),
        ]
    )


def long_over(solution: Solution) -> None:
    """What became of a container is known for the whole life, however many have come after it."""
    node = NodeBench(solution)
    used, void = node.lease(1), node.lease(2, expiry=node.time + 60_000 * MS)
    check_steps([("a good lease", lambda: node.launch(used), "runs")])
    node.finish_job(node.jobs[0])
    for _ in range(50):
        node.beat()
        node.answer()
    expect(
        node.beat().completed,
        (p.Completed(used.lease.container, p.Exit.DONE),),
        "a task is done, and 50 answers have not noted it: what the next heartbeat tells",
    )
    node.answer(void=(void.lease.container,))
    for first in range(3, 203, 4):
        for job in list(node.jobs):
            node.finish_job(job)
        node.answer(noted=tuple(each.container for each in node.beat().completed))
        for number in range(first, first + 4):
            node.launch(node.lease(number))
    later = "a start, 200 containers after its own"
    check_steps(
        [
            (f"{later} has ended", lambda: node.launch(used), "Started"),
            (f"{later} was taken back", lambda: node.launch(void), p.VOID),
        ]
    )


def expired_on_the_rms_clock(solution: Solution) -> None:
    """A lease expires by the RM's clock, whatever the node's own clock shows."""
    node = NodeBench(solution)
    node.now = lambda: 10**15  # type: ignore[method-assign]
    check_steps([("the node's clock is years ahead", lambda: node.launch(node.lease(1)), "runs")])
    node.now = lambda: 0  # type: ignore[method-assign]
    hour = 3_600_000 * MS
    ahead = node.lease(2, expiry=node.time + hour + 100 * MS)
    late = node.lease(3, expiry=node.time + hour - 100 * MS)
    node.answer(time=node.time + hour)
    check_steps(
        [
            ("the RM's clock is an hour ahead of ours", lambda: node.launch(ahead), "runs"),
            ("and so the lease has run out", lambda: node.launch(late), p.EXPIRED),
            ("and is not better the second time", lambda: node.launch(late), p.EXPIRED),
        ]
    )
    node.answer()
    check_steps([("nor after an answer that is an hour old", lambda: node.launch(late), p.EXPIRED)])


def another_rm(solution: Solution) -> None:
    """A node follows a new RM: it goes by that one's clock, and obeys the old one no more."""
    node = NodeBench(solution)
    hour = 3_600_000 * MS
    node.answer(time=node.time + hour)
    old = node.lease(1, expiry=node.time + hour + 500 * MS)
    check_steps([("the RM's clock is an hour ahead of ours", lambda: node.launch(old), "runs")])
    node.deliver(p.Resync(node.life, 2, 1), "rm")
    node.deliver(p.NodeRegistered(node.life, 2), "rm")
    node.deliver(p.NodeAnswer(node.life, 2, node.time, (), (), ()), "rm")
    new = node.lease(2, epoch=2)
    check_steps([("and that of the next RM is not", lambda: node.launch(new), "runs")])
    node.deliver(p.NodeRegistered(node.life, 1), "rm")
    unused = node.lease(3, expiry=old.lease.expiry)
    check_steps(
        [("a late word and a lease of the old RM", lambda: node.launch(unused), p.OLD_EPOCH)]
    )
    node.answer(kill=(old.lease.container,))
    require(
        old.lease.container in (running := node.beat().running),
        "an RM that was replaced wants a container killed, and its node knows the new one",
        "it runs on",
        f"running: {running}",
    )


def ended_under_the_rm_before(solution: Solution) -> None:
    """An end that no RM has noted is told to the next one as it was, also if the start comes again."""
    node = NodeBench(solution)
    lease = node.lease(1)
    check_steps([("a good lease", lambda: node.launch(lease), "runs")])
    node.finish_job(node.jobs[0])
    node.deliver(p.Resync(node.life, 2, 1), "rm")
    node.deliver(p.NodeRegistered(node.life, 2), "rm")
    node.launch(lease)  # ``Started`` and ``OLD_EPOCH`` are both true
    expect(
        node.beat().completed,
        (p.Completed(lease.lease.container, p.Exit.DONE),),
        "a task is done, another RM takes over, and the start comes again: what the node tells that RM",
    )


def outlives_its_rms(solution: Solution) -> None:
    """A life goes on while nobody leads, under each new RM, and whatever those before still say."""
    node = NodeBench(solution)
    lease = node.lease(1)
    check_steps([("a good lease", lambda: node.launch(lease), "runs")])
    node.advance(2_000 * MS)
    for epoch, heard in ((2, 1), (4, 2)):
        effects = node.deliver(p.Resync(node.life, epoch, heard), "rm") + node.advance(25 * MS)
        expect(
            [(one.life, one.epoch, one.running) for one in sent(effects, p.RegisterNode)[-1:]],
            [(node.life, epoch, (lease,))],
            f"nobody has led for 2 s, and the RM of epoch {epoch} says Resync: life, epoch and leases",
        )
        node.deliver(p.NodeRegistered(node.life, epoch), "rm")
        node.deliver(p.Resync(node.life, heard, heard), "rm")
        node.deliver(p.Resync(node.life, heard, epoch), "rm")
        require(node.jobs, "an RM that was replaced says Resync", "all runs on", "nothing runs")


def check_steps(steps: list[tuple[str, Any, str]]) -> None:
    for name, step, expected in steps:
        expect(step(), expected, f"a node by itself: {name}")


def lives_rise(solution: Solution) -> None:
    """After each power failure, the node's life has a higher number than all before, also than one after ``Resync``."""
    node = NodeBench(solution)
    lives = [node.life]
    for is_resync in (False, False, False, True, False):
        if is_resync:
            node.deliver(p.NodeRegistered(lives[-1], 1), "rm")
            node.deliver(p.NodeAnswer(lives[-1], 1, node.time, (), (), ()), "rm")
            effects = node.deliver(p.Resync(lives[-1], 1, 1), "rm")
        else:
            node.crash()
            effects = node.start()
        hello = sent(effects + node.advance(25 * MS), p.RegisterNode)
        lives.append(hello[0].life if hello else 0)
    require(
        sorted(set(lives)) == lives,
        "a node loses power three times, hears Resync, and loses power again, with all that is not synced: its lives",
        "each greater than the one before",
        lives,
    )
