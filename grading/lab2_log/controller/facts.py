"""Indexes a run's trace for the judges of part 2E: announced partition states, ISR proposals and brokers'
incarnations.

The index uses only messages, client calls, and the starts and stops of nodes. A state is identified by its
version.
"""

from __future__ import annotations

from collections import defaultdict

from msgspec import Struct

from distlab.faults import FailSync
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from grading.lab2_log.controller.cluster import CONTROLLERS
from grading.lab2_log.replication import facts as replication
from grading.lab2_log.replication.facts import Life
from labs.lab2_log.brokers import (
    Alive,
    AlterPartition,
    Heard,
    LeaderAndIsr,
    PartitionAltered,
    PartitionState,
    ShutDown,
)


class Said(Struct, frozen=True):
    """A partition state that a controller announced, and the event in which it did so."""

    event: Event
    state: PartitionState


class Lived(Struct):
    """One incarnation of a broker."""

    broker: str
    start: Event
    is_clean: bool
    """Whether the previous incarnation stopped itself in response to ShutDown. This is True for the first
    incarnation.
    """
    markers: frozenset[int]
    """The IDs in the shutdown markers that even a correct broker may find at this start.

    The power can fail just after a marker was written, or before the next incarnation has deleted it.
    """
    number: int = -1
    """The incarnation's ID (``Alive.life``), or -1 if it sent no heartbeat."""
    previous: int = 0
    said: int = 0
    """The ID of the event in which the incarnation sent its first heartbeat."""


class LeadersFacts(replication.Facts):
    """Replication facts for runs in which controllers fail over, so that any proposal for the current version may
    succeed.
    """

    def maybe(self, life: Life, state: PartitionState, at: int) -> list[str]:
        return [
            member
            for event, request in self.proposals[life]
            if event < at and request.version == state.version
            for member in request.isr
            if member not in state.isr
        ]


class Facts:
    """An index of the controllers' messages and the brokers' incarnations in one run."""

    def __init__(self, run: Run) -> None:
        self.said: list[Said] = []
        """All announced partition states, in the order in which they were sent."""
        self.asked: list[tuple[Event, AlterPartition]] = []
        """AlterPartition requests that reached a controller."""
        self.lives: dict[str, list[Lived]] = defaultdict(list)
        self.told: dict[str, int] = {}
        """For each broker, the ID of the event in which it first acknowledged a LeaderAndIsr. From then on, it may
        have records.
        """
        self.first_heartbeats: dict[tuple[str, str, int], Event] = {}
        """Maps (controller, broker, incarnation ID) to the event in which the controller first received such a
        heartbeat.
        """
        self._markers: dict[str, set[int]] = defaultdict(set)
        self._syncs_fail = any(isinstance(f.do, FailSync) for f in run.scenario.plan.faults)
        ended: dict[str, bool] = {}
        shutting: dict[str, int] = {}
        for event in run.trace.events:
            self._note(event, ended, shutting)
        self.versions = self._by_version()

    def _note(self, event: Event, ended: dict[str, bool], shutting: dict[str, int]) -> None:
        node, what = event.node, event.what
        is_controller = node in CONTROLLERS
        if event.kind == Kind.SEND:
            if self._markers[node] and self._has_deleted_markers(event):
                self._markers[node].clear()
            if is_controller and isinstance(what, LeaderAndIsr | PartitionAltered):
                self.said.append(Said(event, what.state))
            elif isinstance(what, Alive) and self.lives[node] and self.lives[node][-1].number < 0:
                life = self.lives[node][-1]
                life.number, life.previous, life.said = what.life, what.previous, event.id
            elif isinstance(what, Heard):
                self.told.setdefault(node, event.id)
        elif event.kind == Kind.DELIVER and is_controller:
            if isinstance(what, AlterPartition):
                self.asked.append((event, what))
            elif isinstance(what, Alive):
                self.first_heartbeats.setdefault((node, event.peer, what.life), event)
        elif event.kind == Kind.START and node.startswith("b"):
            markers = frozenset(self._markers[node])
            self.lives[node].append(Lived(node, event, ended.get(node, True), markers))
        elif event.kind in (Kind.CRASH, Kind.STOP):
            ended[node] = event.kind == Kind.STOP and shutting.get(node) == event.incarnation
            if shutting.get(node) == event.incarnation:
                self._markers[node].add(self.lives[node][-1].number)
        elif event.kind == Kind.CALL and isinstance(what[1], ShutDown):
            shutting[node] = event.incarnation

    def _has_deleted_markers(self, send: Event) -> bool:
        """Return whether the broker has finished starting. A failed sync can undo a deletion much later."""
        return not self._syncs_fail and send.cause != self.lives[send.node][-1].start.id

    def _by_version(self) -> list[Said]:
        """Return the first announcement of each version, sorted by version."""
        first: dict[int, Said] = {}
        for said in self.said:
            first.setdefault(said.state.version, said)
        return [first[version] for version in sorted(first)]

    def was_asked(self, before: Said, after: Said, member: str) -> bool:
        """Return whether a leader proposed ``member`` for the ISR at a version from ``before`` up to, but not
        including, ``after``.
        """
        return any(
            member in request.isr
            and before.state.version <= request.version < after.state.version
            and event.id < after.event.id
            for event, request in self.asked
        )

    def unclean_lives(self) -> list[Lived]:
        """Return the incarnations that follow a crash. Crashes before a broker's first LeaderAndIsr lose nothing and
        are ignored, as are those that leave a valid shutdown marker.
        """
        return [
            life
            for lives in self.lives.values()
            for life in lives
            if not life.is_clean and life.previous not in life.markers
            if self.told.get(life.broker, life.start.id) < life.start.id
        ]


facts = once_per_run(Facts)
leaders_facts = once_per_run(LeadersFacts)


def is_model(run: Run) -> bool:
    """Return whether the run replays a trace of the small model in ``model.py``. Only RL-S9 applies to such a run."""
    return "model" in run.scenario.shape


def isr_of(state: PartitionState) -> str:
    return ", ".join(state.isr) or "none"


def leader_of(state: PartitionState | None) -> str:
    return f"leader {state.leader}" if state is not None and state.leader else "no leader"


def contrast(wanted: PartitionState, got: PartitionState | None) -> tuple[str, str]:
    """Describe the fields in which two states differ, and return the descriptions for ``wanted`` and for ``got``."""
    if got is None:
        return f"a partition state with {leader_of(wanted)}", "no partition state"
    pairs = [(a, b) for a, b in zip(_fields(wanted), _fields(got), strict=True) if a != b]
    return "; ".join(a for a, _ in pairs), "; ".join(b for _, b in pairs)


def _fields(state: PartitionState) -> tuple[str, ...]:
    return (
        leader_of(state),
        f"in-sync replicas {isr_of(state)}" if state.isr else "no in-sync replica",
        f"{elr_of(state)} listed as out of sync but safe to elect"
        if state.elr
        else "no replica listed as out of sync but safe to elect",
        f"leader epoch {state.leader_epoch}",
        f"version {state.version}",
        f"unclean={state.unclean}",
        f"replicas [{', '.join(state.replicas)}]",
        f"partition {state.partition}",
    )


def elr_of(state: PartitionState) -> str:
    return ", ".join(state.elr) or "none"
