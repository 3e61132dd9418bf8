"""Indexes a run's trace for the judges of parts 2B, 2C and 2E: partition states, fetch requests and brokers'
replies.
"""

from __future__ import annotations

from collections import defaultdict
from typing import Any

from msgspec import Struct

from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.grade.uptime import held_since
from distlab.trace import Event, Kind
from grading.lab2_log.replication.cluster import PARTITION
from grading.lab2_log.storage.fakes import codec
from labs.lab2_log.brokers import (
    ALL,
    ANY_LIFE,
    NONE,
    AlterPartition,
    BrokerProbe,
    EpochOffset,
    Fetch,
    Fetched,
    Heard,
    LeaderAndIsr,
    ListedOffset,
    ListOffsets,
    OffsetForEpoch,
    PartitionAltered,
    PartitionState,
    Produce,
    Produced,
    Replica,
)

_DISTURBANCES = (Kind.CRASH, Kind.STOP, Kind.START, Kind.FAULT)
_REPLY_TO: dict[type, type] = {
    Produce: Produced,
    Fetch: Fetched,
    ListOffsets: ListedOffset,
    OffsetForEpoch: EpochOffset,
}

Life = tuple[str, int]
"""One incarnation of a broker, as (broker name, incarnation number)."""


class Answer(Struct, frozen=True):
    """A reply that a broker sent, together with its request."""

    event: Event
    """The event in which the broker sent the reply."""
    life: Life
    at: int
    """The ID of the event that the broker was handling when it replied. It had received all earlier deliveries."""
    question: Any
    answer: Any
    asked: Event
    """The event in which the request was delivered."""


def _exchange(event: Event) -> tuple[Life, str, int, type | None]:
    """Return a key that the delivery of a request shares with the sending of its reply.

    It includes the class of the reply, because two brokers that fetch from each other in turn may use the same IDs.
    """
    kind = type(event.what)
    reply = kind if event.kind == Kind.SEND else _REPLY_TO.get(kind)
    return (event.node, event.incarnation), event.peer, event.what.id, reply


def _declined(run: Run) -> set[int]:
    """Return the deliveries of a LeaderAndIsr that the broker ignored because it was addressed to another
    incarnation.
    """
    addressed: dict[int, LeaderAndIsr] = {}
    declined = set()
    for event in run.trace.events:
        what = event.what
        if event.kind == Kind.DELIVER and isinstance(what, LeaderAndIsr):
            addressed[event.id] = what
        elif event.kind == Kind.SEND and isinstance(what, Heard) and event.cause in addressed:
            news = addressed[event.cause]
            if news.life not in (ANY_LIFE, what.life) and what.version < news.state.version:
                declined.add(event.cause)
    return declined


class Facts:
    """An index of the messages that each broker received and sent in one run."""

    def __init__(self, run: Run) -> None:
        self.run = run
        self.states: dict[Life, list[tuple[int, PartitionState]]] = defaultdict(list)
        """For each incarnation, the (event ID, partition state) pairs that it received, in order."""
        self.epochs: dict[Life, list[tuple[int, int]]] = defaultdict(list)
        """For each incarnation, the (event ID, leader epoch) pairs of the LeaderAndIsr messages that it received."""
        self.fetches: dict[Life, list[tuple[int, Fetch]]] = defaultdict(list)
        """For each incarnation, the (event ID, request) pairs of the followers' fetches that it received."""
        self.proposals: dict[Life, list[tuple[int, AlterPartition]]] = defaultdict(list)
        self.altered: dict[Life, list[tuple[int, int]]] = defaultdict(list)
        """For each incarnation, the (event ID, request ID) pairs of the PartitionAltered replies that it received."""
        self.news: dict[Life, list[Event]] = defaultdict(list)
        """For each incarnation, the fetches and controller messages that it received, which can advance its high
        watermark.
        """
        self.disturbances: list[Event] = []
        """All events in which a node starts, stops or crashes, or a fault is injected."""
        self.answers: list[Answer] = []
        asked: dict[tuple[Life, str, int, type | None], Event] = {}
        declined = _declined(run)
        for event in run.trace.events:
            life = (event.node, event.incarnation)
            if event.kind in _DISTURBANCES:
                self.disturbances.append(event)
            elif event.kind == Kind.DELIVER and event.id not in declined:
                if isinstance(event.what, (Fetch, LeaderAndIsr, PartitionAltered)):
                    self.news[life].append(event)
                if isinstance(event.what, PartitionAltered):
                    self.altered[life].append((event.id, event.what.id))
                if isinstance(event.what, LeaderAndIsr):
                    self.epochs[life].append((event.id, event.what.state.leader_epoch))
                match event.what:
                    case LeaderAndIsr(_, state) | PartitionAltered(_, state):
                        self.states[life].append((event.id, state))
                    case Fetch(replica=replica) if replica:
                        self.fetches[life].append((event.id, event.what))
                if hasattr(event.what, "id"):
                    asked.setdefault(_exchange(event), event)
            elif event.kind == Kind.SEND and isinstance(event.what, AlterPartition):
                self.proposals[life].append((event.cause, event.what))
            elif event.kind == Kind.SEND and hasattr(event.what, "id"):
                question = asked.get(_exchange(event))
                if question is not None and event.node.startswith("b"):
                    self.answers.append(
                        Answer(
                            event,
                            life,
                            event.cause or event.id,
                            question.what,
                            event.what,
                            question,
                        )
                    )

    def known(self, life: Life, at: int) -> PartitionState | None:
        """Return the newest state that the broker had to apply by event ``at``.

        The broker has to apply a state only once a LeaderAndIsr has announced that state's epoch or a later one.
        """
        epoch = max((epoch for event, epoch in self.epochs[life] if event <= at), default=-1)
        received = [s for event, s in self.states[life] if event <= at and s.leader_epoch <= epoch]
        return max(received, key=lambda state: state.version, default=None)

    def heeded(self, life: Life, at: int) -> list[PartitionState | None]:
        """Return the states that the broker may have been using at event ``at``: :meth:`known`, and the newest one
        received.
        """
        received = [state for event, state in self.states[life] if event <= at]
        newest = max(received, key=lambda state: state.version, default=None)
        known = self.known(life, at)
        return [known] if newest is known else [known, newest]

    def lately_known(self, given: Answer, delay: int) -> list[PartitionState | None]:
        """Return the states that the broker may have used for a reply held for up to ``delay``, newest first."""
        since = held_since(self.run, given.life[0], given.event.time - delay)
        news = [
            event.id
            for event in self.news[given.life]
            if given.asked.id < event.id <= given.at and event.time >= since
        ]
        moments = given.at, *(event - 1 for event in reversed(news))
        return [state for at in moments for state in self.heeded(given.life, at)]

    def has_fetched(self, life: Life, follower: str, epoch: int, offset: int, at: int) -> bool:
        """Return whether the follower had fetched at ``offset`` or later, in this epoch, by event ``at``."""
        return any(
            event <= at
            and fetch.replica == follower
            and fetch.leader_epoch == epoch
            and fetch.offset >= offset
            for event, fetch in self.fetches[life]
        )

    def lacking(self, life: Life, state: PartitionState, offset: int, at: int) -> list[str]:
        """Return the current and proposed ISR members that had not yet fetched at ``offset`` or later in the state's
        epoch.
        """
        return [
            member
            for member in (*state.isr, *self.maybe(life, state, at))
            if member != life[0]
            and not self.has_fetched(life, member, state.leader_epoch, offset, at)
        ]

    def was_committed(self, broker: str, offset: int, at: int) -> bool:
        """Return whether the broker, in any epoch that it led up to event ``at``, knew all records below ``offset``
        to be committed.

        Committed records stay committed, so the broker may report them later, even in another epoch or after a
        restart.
        """
        return any(
            state is not None
            and state.leader == broker
            and not self.lacking(life, state, offset, event.id)
            for life, news in self.news.items()
            if life[0] == broker
            for event in news
            if event.id <= at
            for state in self.heeded(life, event.id)
        )

    def was_enough(self, life: Life, offset: int, least: int, at: int, since: int = 0) -> bool:
        """Return whether an ISR of ``least`` or more replicas had all records below ``offset`` at some event from
        ``since`` to ``at``.

        This is enough to commit the records, even if the ISR changes before the leader sends its reply.
        """
        between = [event.id for event in self.news[life] if since < event.id < at]
        return any(
            state is not None
            and state.leader == life[0]
            and len(state.isr) >= least
            and not self.lacking(life, state, offset, moment)
            for moment in (at, *reversed(between))
            for state in self.heeded(life, moment)
        )

    def maybe(self, life: Life, state: PartitionState, at: int) -> list[str]:
        """Return the replicas that the leader has proposed to add to this version of the ISR, if it has no reply
        yet.
        """
        asked = [
            request
            for event, request in self.proposals[life]
            if event < at and request.version == state.version
        ]
        return [
            m
            for r in asked[-1:]
            if r.id not in self._answered(life, at)
            for m in r.isr
            if m not in state.isr
        ]

    def _answered(self, life: Life, at: int) -> set[int]:
        return {number for event, number in self.altered[life] if event <= at}

    def acknowledged(self, *acks: int) -> list[tuple[Answer, int]]:
        """Return each successful reply to a Produce with one of these ``acks`` values, and the offset after its
        batch.
        """
        found = []
        for answer in self.answers:
            request, reply = answer.question, answer.answer
            is_produced = isinstance(request, Produce) and isinstance(reply, Produced)
            if is_produced and reply.error == NONE and request.acks in (acks or (ALL, 1)):
                count = codec.opened(request.records).last_delta + 1
                found.append((answer, reply.base_offset + count))
        return found

    def served(self) -> list[Answer]:
        """Return all successful replies to fetches. If two requests share an ID, a reply is matched with the first
        of them.
        """
        return [
            answer
            for answer in self.answers
            if isinstance(answer.question, Fetch)
            and isinstance(answer.answer, Fetched)
            and answer.answer.error == NONE
        ]


facts = once_per_run(Facts)


def min_insync(run: Run) -> int:
    least: int = run.scenario.shape.get("min_insync", 2)
    return least


def views(run: Run) -> dict[str, Replica]:
    """Return each running broker's state of the partition at the end of the run, by broker name."""
    return {
        str(name): view
        for name, probe in run.probes.items()
        if isinstance(probe, BrokerProbe) and (view := probe.of(PARTITION)) is not None
    }
