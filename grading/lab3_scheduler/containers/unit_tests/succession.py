"""Unit tests of RM failover (part 3E1): leader election, and recovery of the previous RM's state.

Everything that an RM reads from the store was written by the same solution. The tests rely on the keys of the
epoch objects, but not on any object's contents.
"""

from __future__ import annotations

from distlab.core import MS, Message
from distlab.core.effects import Effect
from distlab.grade.simulated import Objects
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import MOMENT, Bench, require, sent
from grading.lab3_scheduler.containers.cluster import KEY, SLACK
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.containers.unit_tests.leases import SMALL
from grading.lab3_scheduler.containers.unit_tests.manager import ROOM, ManagerBench
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.failover import EPOCHS, Leading, epoch_key
from labs.lab3_scheduler.scheduling import Ask

CONFIG = p.ManagerConfig(KEY)
HEARTBEAT = 20 * MS
BEATS = 15
"""The number of heartbeats in two recovery periods of an RM."""


def claims(rm: Bench, epoch: int) -> None:
    """Advance time until the RM has claimed ``epoch``, and fail if that takes more than four election timeouts."""
    # A replaced RM becomes a standby only at its next check of the store.
    until = rm.time + CONFIG.watch + 4 * CONFIG.election
    while not rm.objects.exists(epoch_key(epoch)):
        require(
            rm.time < until,
            "A standby ResourceManager received nothing from the leader for four election timeouts, but it "
            f"did not take over. It must claim the next epoch (number {epoch}) by creating an "
            "object in the shared store.",
            f"the object {epoch_key(epoch)!r} in the store",
            "no such object",
        )
        rm.advance(5 * MS)


# -- Leader election ---------------------------------------------------------------------------------------------


class Candidate(Bench):
    """One of two RMs. Just before its first claim of an epoch, the store's contents are replaced by ``meanwhile``.

    A simulated run cannot produce this race, because no other node runs between two store calls of one handler.
    """

    def __init__(
        self, solution: Solution, name: str, store: Objects, meanwhile: Objects | None = None
    ) -> None:
        self.meanwhile = meanwhile
        """The objects that will replace the store's contents, or None after the replacement."""
        config = p.ManagerConfig(KEY, peers=("rm-2" if name == "rm" else "rm",))
        super().__init__(solution.module("manager").ResourceManager, config, name, store=store)

    def start(self) -> list[Effect]:
        put = self.store.put_if_absent

        def put_too_late(key: str, data: bytes) -> bool:
            if key.startswith(EPOCHS) and self.meanwhile is not None:
                copy(self.meanwhile, self.objects)
                self.meanwhile = None
            return put(key, data)

        self.store.put_if_absent = put_too_late  # type: ignore[method-assign]
        return super().start()


def copy(source: Objects, target: Objects) -> Objects:
    """Replace the objects in ``target`` with those in ``source``, and return ``target``."""
    for key in target.keys(""):
        target.delete(key)
    for key in source.keys(""):
        target.put_if_absent(key, source.get(key))
    return target


def leader(solution: Solution) -> Candidate:
    """Return an RM named ``rm`` that is active in the first epoch."""
    rm = Candidate(solution, "rm", Objects())
    claims(rm, 1)
    rm.advance(MOMENT)
    return rm


def check_no_replies(rm: Bench, who: str, newest: int) -> None:
    """Check that ``rm`` replies to no NM or AM while its peer is active in epoch ``newest``, unless it claims the
    next epoch.
    """
    (leading,) = rm.config.peers
    for epoch in range(newest + 1):
        questions: tuple[tuple[Message, str], ...] = (
            (p.RegisterNode(1, ROOM, "rack", "", epoch), "node-1"),
            (p.NodeHeartbeat(1, epoch or 1, 1, (), ()), "node-1"),
            (p.RegisterMaster("a", "default", 1, epoch), "am-1"),
            (p.Allocate("a", 1, epoch or 1, 1, (), ()), "am-1"),
            (p.FinishMaster("a", 1), "am-1"),
        )
        for question, sender in questions:
            answers = sent(rm.deliver(question, sender), to=sender)
            if rm.objects.exists(epoch_key(newest + 1)):
                return
            require(
                not answers,
                f"A ResourceManager that {who} replied to the message {type(question).__name__}. Only the "
                "active ResourceManager may reply.",
                "no reply",
                words.messages(answers),
            )
            rm.deliver(Leading(newest), leading)


def one_of_two_claims_succeeds(solution: Solution) -> None:
    """An RM that loses the race for an epoch must stay a standby, and must claim the next epoch if the winner goes
    silent.
    """
    winner = leader(solution)
    winner.deliver(p.RegisterMaster("a", "default"), "am-1")
    rm, asked = (Candidate(solution, "rm-2", Objects(), winner.objects) for _ in range(2))
    claims(rm, 1)
    if rm.meanwhile is not None:
        return
    claims(asked, 1)
    check_no_replies(asked, "lost the race to become the leader", 1)
    claims(rm, 2)


def claims_then_reads(solution: Solution) -> None:
    """A new RM must know about every admission and completion that its predecessor confirmed just before the
    failover.
    """
    old = leader(solution)
    old.advance(2 * CONFIG.recovery)
    old.deliver(p.RegisterMaster("over", "default"), "master of over")
    before = copy(old.objects, Objects())
    old.deliver(p.FinishMaster("over", 1), "master of over")
    old.deliver(p.RegisterMaster("admitted", "default"), "master of admitted")
    old.advance(MOMENT)
    rm = Candidate(solution, "rm-2", before, meanwhile=old.objects)
    claims(rm, 2)
    rm.advance(2 * CONFIG.recovery)
    if rm.meanwhile is not None:
        return
    rm.deliver(p.RegisterMaster("admitted", "default", epoch=2), "another master")
    require(
        not (
            any(one.app == "admitted" for one in old.said(p.MasterRegistered))
            and rm.said(p.MasterRegistered)
        ),
        "The new ResourceManager let a second ApplicationMaster register an application that the old "
        "ResourceManager had admitted just before the failover. A new ResourceManager must first record "
        "its takeover in the shared store, and only then read the stored applications.",
        "no acceptance",
        "an acceptance (a MasterRegistered message)",
    )
    require(
        not (old.said(p.MasterFinished) and "over" in rm.node.probe().apps),
        "The new ResourceManager still tracks an application that the old ResourceManager had confirmed "
        "as finished just before the failover. A new ResourceManager must first record its takeover in "
        "the shared store, and only then read the stored applications.",
        "no record of the application",
        "a record of the application",
    )


def silent_unless_it_leads(solution: Solution) -> None:
    """An RM must not reply to any request while it is a standby, or after the store shows that it was replaced."""
    rm = leader(solution)
    claims(Candidate(solution, "rm-2", rm.objects), 2)
    rm.advance(3 * CONFIG.watch)
    check_no_replies(rm, "was replaced 60 ms ago", 2)
    rm.crash()
    rm.start()
    check_no_replies(rm, "restarted while another ResourceManager was active", 2)


def recovers_each_time(solution: Solution) -> None:
    """An RM that becomes active for a second time must wait for a full new recovery period."""
    rm = leader(solution)
    claims(Candidate(solution, "rm-2", rm.objects), 2)
    claims(rm, 3)
    since = rm.time
    rm.deliver(p.RegisterNode(1, ROOM, "rack", "", 3), "node-1")
    rm.deliver(p.RegisterMaster("a", "default", 1, 3), "am-1")
    for number in range(1, 5):
        rm.deliver(p.NodeHeartbeat(1, 3, number, (), ()), "node-1")
        rm.deliver(p.Allocate("a", 1, 3, number, (Ask(SMALL),), ()), "am-1")
        require(
            rm.time - since > 4 * HEARTBEAT or not any(a.grants for a in rm.said(p.Allocated)),
            "A ResourceManager took over for the second time and granted containers too soon. After "
            "every takeover, it must wait a full recovery period so that nodes can report their running "
            "containers.",
            "no grants in the first 100 ms",
            f"a grant after {(rm.time - since) // MS} ms",
        )
        rm.advance(HEARTBEAT)


# -- Recovering the previous RM's state --------------------------------------------------------------------------


class SuccessorBench(ManagerBench):
    """A test harness for an RM whose only node is filled by two running containers of the application ``old``."""

    def __init__(self, solution: Solution) -> None:
        super().__init__(solution)
        self.register("old")
        self.mine = tuple(self.get("old", 2))
        require(
            len(self.mine) == 2,
            "The ResourceManager did not grant exactly the two requested containers, although both fit "
            "on the node.",
            "2 containers granted",
            f"{words.counted(len(self.mine), 'container')} granted",
        )
        self.leases = {s.lease.container: s for one in self.said(p.Allocated) for s in one.grants}
        self.beat(self.mine)

    def comes_back(self) -> None:
        """Crash and restart the RM, then wait until it is active in the next epoch."""
        self.crash()
        self.start()
        self.epoch += 1
        claims(self, self.epoch)
        self.advance(MOMENT)

    def meet_node(self, running: tuple[int, ...]) -> None:
        self.deliver(p.NodeHeartbeat(1, 1, self.beats + 1, running, ()), "node-1")
        leases = tuple(self.leases[number] for number in running)
        self.deliver(p.RegisterNode(1, ROOM, "rack", "", self.epoch, leases), "node-1")

    def meet_master(self, app: str, holding: tuple[int, ...] = ()) -> None:
        self.deliver(p.RegisterMaster(app, "default", 1, self.epoch, holding), f"master of {app}")
        self.epochs[app], self.numbers[app] = self.epoch, 0


def epochs_rise(solution: Solution) -> None:
    """An RM must claim the next epoch after every restart, including epochs above 10."""
    rm = SuccessorBench(solution)
    while rm.epoch < 12:
        rm.comes_back()


def old_words_are_not_taken(solution: Solution) -> None:
    """The RM of epoch 3 must not accept a registration that was addressed to epoch 2."""
    rm = SuccessorBench(solution)
    rm.comes_back()
    rm.comes_back()
    effects = rm.deliver(p.RegisterNode(1, ROOM, "rack", "", 2), "node-1")
    effects += rm.deliver(p.RegisterMaster("old", "default", 1, 2), "master of old")
    answers = sent(effects + rm.advance(MOMENT), p.NodeRegistered, p.MasterRegistered)
    require(
        not answers,
        "After a failover, the new ResourceManager (epoch 3) accepted a delayed registration that was "
        "addressed to its predecessor (epoch 2). It must ask the sender to register again.",
        "the message Resync (to a node) or MasterUnknown (to an ApplicationMaster)",
        words.messages(answers),
    )


def tells_what_has_ended(solution: Solution) -> None:
    """If a container exits while no RM is active, the new RM must report its correct exit status to the AM that
    holds it.
    """
    for first in ("node", "master"):
        rm = SuccessorBench(solution)
        done, runs = p.Completed(rm.mine[0], p.Exit.DONE), rm.mine[1:]
        rm.comes_back()
        if first == "master":
            rm.meet_master("old", rm.mine)
        rm.meet_node(runs)
        untold = [done]
        for beat in range(BEATS):
            answer = rm.beat(runs, *untold)
            if answer is not None and done.container in answer.noted:
                untold = []
            if first == "node" and not beat:
                rm.meet_master("old", rm.mine)
            rm.allocate("old", 0)
            rm.advance(HEARTBEAT)
        ends = [end for one in rm.said(p.Allocated) for end in one.completed][:1]
        require(
            ends == [done],
            "A container exited while no ResourceManager was active, but the new ResourceManager did not "
            "report it to the ApplicationMaster as DONE. In this test, the "
            f"{'node' if first == 'node' else 'ApplicationMaster'} was the first to register with the new "
            "ResourceManager.",
            words.exits([done]),
            words.exits(ends),
        )


def misses_a_node_without_heartbeats(solution: Solution) -> None:
    """If a node registers with a new RM and then sends no heartbeats, the RM must report its containers as lost."""
    rm = SuccessorBench(solution)
    rm.comes_back()
    rm.meet_node(rm.mine)
    rm.meet_master("old", rm.mine)
    until = rm.time + SLACK
    while not any(one.completed for one in rm.said(p.Allocated)):
        require(
            rm.time < until,
            f"A node registered with a new ResourceManager and then sent no heartbeat for {SLACK // MS} "
            "ms, but the ResourceManager did not report the node's containers to their application as "
            "lost.",
            "containers reported as LOST",
            "no containers reported as ended",
        )
        rm.advance(HEARTBEAT)
        rm.allocate("old", 0)


def what_runs_counts(solution: Solution) -> None:
    """A recovered container must count against its node's capacity, even if its AM is silent or its application has
    finished.
    """
    for whose in ("whose ApplicationMaster has not registered yet", "that has finished"):
        rm = SuccessorBench(solution)
        if whose == "that has finished":
            rm.deliver(p.FinishMaster("old", 1), "master of old")
        rm.comes_back()
        rm.meet_node(rm.mine)
        rm.meet_master("new")
        for _ in range(BEATS):
            rm.beat(rm.mine)
            require(
                not (granted := rm.allocate("new", 2)),
                "The new ResourceManager granted containers on a node that is already full. The "
                "containers that fill it date from before the failover and belong to an application "
                f"{whose}.",
                "no containers granted",
                f"{words.counted(len(granted), 'container')} granted",
            )
            rm.advance(HEARTBEAT)


def configured_election(solution: Solution) -> None:
    """Check that a standby waits for ``config.election`` when that is longer than the default."""
    config = p.ManagerConfig(KEY, peers=("rm",), election=1_000 * MS)
    store = copy(leader(solution).objects, Objects())
    standby = Bench(solution.module("manager").ResourceManager, config, "rm-2", store=store)
    standby.deliver(Leading(1), "rm")
    standby.advance(config.election // 2)
    require(
        not standby.objects.exists(epoch_key(2)),
        f"A standby ResourceManager took over within {standby.time // MS} ms of the leader's last message. It "
        f"must wait for config.election, which is {config.election // MS} ms in this test.",
        "no new epoch in the store",
        f"the object {epoch_key(2)!r} in the store",
    )
