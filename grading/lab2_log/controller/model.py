"""A model of ISR changes, based on AsyncIsr in KIP-497, that is small enough for an exhaustive search.

The model has a leader, two followers and two controllers. One controller is active. The other has been deposed
without noticing, and replies to every request with the initial state. The leader appends a record, the followers
fall behind and catch up, and the leader proposes ISR changes. Messages may be lost, duplicated or reordered.

The model calls only the solution's pure functions, in ``insync.py`` and ``decisions.py``, so it needs no clock
and no disk. A single node represents both the leader and its followers. This is enough because a leader never
overestimates a follower's progress.
"""

from __future__ import annotations

from typing import Any

from msgspec import Struct

from distlab.check import Verdict, broken, kept
from distlab.core import SECOND, Address, Node, Timer
from distlab.core.cluster import Cluster, Member
from distlab.explore import Scope
from distlab.grade.lab import Exhaustive, Run, Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from labs.lab2_log.brokers import AlterPartition, PartitionAltered, PartitionState
from labs.lab2_log.metadata import Alter, BrokerState, Rules
from labs.lab2_log.metadata import Cluster as Decided
from labs.lab2_log.replicas import Progress

NAMES = ("b1", "b2", "b3")
FOLLOWERS = NAMES[1:]
BEGINNING = PartitionState("p", NAMES, "b1", 1, NAMES, 0)
RETURNS = "b2"
"""The follower that may fall behind and catch up repeatedly. The other follower falls behind at most once."""
NOW, LONG_AGO, LAG = 1_000, 0, 100
CHANGES = 3


class Write(Timer, frozen=True):
    """A timer that makes the leader append a record."""


class Fetch(Timer, frozen=True):
    """A timer that makes a follower fetch all of the leader's records."""

    broker: str


class Back(Timer, frozen=True):
    """A timer that makes a follower resume fetching, without catching up."""

    broker: str


class Away(Timer, frozen=True):
    """A timer that marks a follower as not having fetched for longer than ``lag_time``."""

    broker: str


class View(Struct, frozen=True):
    """The probe of a node in the model: the followers' log end offsets, the high watermark and the partition state."""

    ends: tuple[int, ...]
    high_watermark: int
    state: PartitionState


def with_item(items: tuple[Any, ...], broker: str, item: Any) -> tuple[Any, ...]:
    """Return a copy of ``items``, which has one item per follower, with this follower's item replaced."""
    return tuple(
        item if name == broker else old for name, old in zip(FOLLOWERS, items, strict=True)
    )


def stage(solution: Solution, scenario: Scenario) -> Stage:
    """Return the model's cluster, whose nodes call the solution's functions."""
    insync, decisions = solution.module("insync"), solution.module("decisions")

    class Leader(Node):
        known: PartitionState
        proposal: tuple[str, ...] | None
        ends: tuple[int, ...]
        """Each follower's log end offset."""
        away: tuple[bool, ...]
        """For each follower, whether it has not fetched for longer than ``lag_time``."""
        behind: tuple[bool, ...]
        """For each follower, whether it has not been caught up for longer than ``lag_time``."""
        end: int
        high_watermark: int

        def on_start(self) -> None:
            self.known, self.proposal = BEGINNING, None
            self.ends, self.away, self.behind = (0, 0), (False, False), (False, False)
            self.end = self.high_watermark = 0
            self.set_timer(Write(), SECOND)
            for broker in FOLLOWERS:
                self.set_timer(Fetch(broker), SECOND)
                self.set_timer(Away(broker), SECOND)

        def on_write(self) -> None:
            self.end = 1
            self.commit()

        def on_fetch(self, timer: Fetch) -> None:
            self.ends = with_item(self.ends, timer.broker, self.end)
            self.set_timer(timer, SECOND)
            self.came(timer.broker, is_away=False, is_behind=False)

        def on_away(self, timer: Away) -> None:
            if timer.broker == RETURNS:
                self.set_timer(Back(timer.broker), SECOND)
            else:
                self.cancel_timer(Fetch(timer.broker))
            self.came(timer.broker, is_away=True, is_behind=True)

        def on_back(self, timer: Back) -> None:
            self.set_timer(Away(timer.broker), SECOND)
            self.came(timer.broker, is_away=False, is_behind=True)

        def came(self, broker: str, *, is_away: bool, is_behind: bool) -> None:
            self.away = with_item(self.away, broker, is_away)
            self.behind = with_item(self.behind, broker, is_behind)
            self.review()
            self.commit()

        def review(self) -> None:
            progress = {
                broker: Progress(
                    end, LONG_AGO if is_behind else NOW, self.end, LONG_AGO if is_away else NOW
                )
                for broker, end, is_away, is_behind in zip(
                    FOLLOWERS, self.ends, self.away, self.behind, strict=True
                )
            }
            wanted = insync.wanted_isr(self.known, progress, self.high_watermark, NOW, LAG)
            self.proposal = insync.proposal_now(self.known, self.proposal, wanted)
            if self.proposal is not None:
                request = AlterPartition(1, "p", 1, self.proposal, self.known.version)
                for controller in ("controller", "deposed"):
                    self.send(Address(controller), request)

        def commit(self) -> None:
            """Advance the high watermark to the smallest log end offset in the current and the proposed ISR."""
            members = (*self.known.isr, *(self.proposal or ()))
            ends = [end for name, end in zip(FOLLOWERS, self.ends, strict=True) if name in members]
            self.high_watermark = max(self.high_watermark, min([self.end, *ends]))

        def on_partition_altered(self, answer: PartitionAltered) -> None:
            self.proposal = insync.proposal_after(self.proposal, self.known, answer.state)
            if answer.state.version > self.known.version:
                self.known = answer.state
            self.commit()

        def probe(self) -> View:
            return View(self.ends, self.high_watermark, self.known)

    class Decides(Node):
        decided: PartitionState
        changes: int
        """How often the version has increased. Versions may skip numbers."""

        def on_start(self) -> None:
            self.decided = BEGINNING
            self.changes = 0

        def on_alter_partition(self, request: AlterPartition, sender: Address) -> None:
            cluster = Decided({name: BrokerState(1) for name in NAMES}, {"p": self.decided})
            cluster = decisions.apply(cluster, Alter("b1", request), Rules(1))
            if cluster.partitions["p"].version > self.decided.version:
                self.changes += 1
            self.decided = cluster.partitions["p"]
            self.send(sender, PartitionAltered(request.id, self.decided))

        def probe(self) -> View:
            return View((), 0, self.decided)

    class Deposed(Node):
        def on_alter_partition(self, request: AlterPartition, sender: Address) -> None:
            self.send(sender, PartitionAltered(request.id, BEGINNING))

    members = {
        "leader": Member(Leader, None, "leader"),
        "controller": Member(Decides, None, "controller"),
        "deposed": Member(Deposed, None, "deposed"),
    }
    return Stage(cluster=Cluster(members), until=SECOND)


def everybody_has_it(ends: tuple[int, ...], high_watermark: int, isr: tuple[str, ...]) -> str:
    """Return a failure message if a member of the controller's ISR lacks a committed record, and otherwise an empty
    string.
    """
    for broker, end in zip(FOLLOWERS, ends, strict=True):
        if broker in isr and end < high_watermark:
            return (
                f"The controller lists broker {broker} as an in-sync replica, but {broker} lacks a record "
                f"that the leader has committed. If {broker} were elected, that record would be lost."
            )
    return ""


def _valid(world: Any) -> str | bool:
    leader, decided = world["leader"], world["controller"].decided
    return everybody_has_it(leader.ends, leader.high_watermark, decided.isr) or True


def _came_back(world: Any) -> bool:
    controller = world["controller"]
    return controller.changes >= 2 and len(controller.decided.isr) == 3


def _is_told_late(world: Any) -> bool:
    decided = world["controller"].decided
    return decided.version > world["leader"].known.version and bool(world["leader"].high_watermark)


def scope(cluster: Cluster) -> Scope:
    return Scope(
        cluster=cluster,
        invariants={"every ISR member must have all committed records": _valid},
        prune=lambda world: world["controller"].changes >= CHANGES,
        seen={
            "a follower left the ISR and rejoined it": _came_back,
            "a record was committed and the leader had not yet learned of an ISR change": _is_told_late,
        },
    )


SMALL = Exhaustive(
    name="ISR changes",
    about=(
        "A leader and two followers replicate one record across three ISR changes. Messages may be lost "
        "or duplicated, and a deposed controller also replies."
    ),
    promise="RL-S9",
    scope=scope,
    scenario=Scenario(shape={"model": "AsyncIsr"}),
    budget=60_000,
    is_apart=True,
)


def judge(run: Run) -> Verdict:
    """Check the model's invariant at the end of a run that replays a trace from the search."""
    leader, decided = run.probes.get(Address("leader")), run.probes.get(Address("controller"))
    if not isinstance(leader, View) or not isinstance(decided, View):
        return kept()
    if reason := everybody_has_it(leader.ends, leader.high_watermark, decided.state.isr):
        return broken(reason)
    return kept()
