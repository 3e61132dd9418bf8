"""Extracts from a run of part 2G the coordinators' replies, partition ownership, and the progress of each member.

All facts come from messages and application calls. The coordinator's judges start from ``facts(run).by_kind``,
which pairs each reply with its request, and from ``members_of``. A reply whose request is ambiguous is left out.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from typing import Any

from msgspec import Struct

from distlab.core import Ok
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from grading.lab2_log.groups.facts.lookups import assignor as assignor
from grading.lab2_log.groups.facts.lookups import ends_of as ends_of
from grading.lab2_log.groups.facts.lookups import is_cooperative as is_cooperative
from grading.lab2_log.groups.facts.lookups import is_down as is_down
from grading.lab2_log.groups.facts.lookups import settings as settings
from labs.lab2_log.group_log import Lead
from labs.lab2_log.groups import (
    COOPERATIVE,
    ILLEGAL_GENERATION,
    LOADING,
    NONE,
    NOT_COORDINATOR,
    UNKNOWN_MEMBER,
    CommitNow,
    FindCoordinator,
    Handle,
    Heartbeat,
    HeartbeatAnswer,
    Joined,
    JoinGroup,
    LeaveGroup,
    OffsetCommit,
    OffsetCommitted,
    OffsetFetch,
    OffsetsFetched,
    Poll,
    Position,
    Synced,
    SyncGroup,
    TopicPartition,
)

Life = tuple[str, int]
"""A node's address and incarnation number."""

_QUESTION: dict[type, type] = {
    Joined: JoinGroup,
    Synced: SyncGroup,
    HeartbeatAnswer: Heartbeat,
    OffsetCommitted: OffsetCommit,
    OffsetsFetched: OffsetFetch,
}
_OF_MEMBERS = (JoinGroup, SyncGroup, Heartbeat, LeaveGroup, OffsetCommit)
OUT = (UNKNOWN_MEMBER, ILLEGAL_GENERATION)


class Answer(Struct, frozen=True):
    """A coordinator's reply, together with the request that it answers."""

    event: Event
    """The event in which the reply was sent."""
    life: Life
    question: Any
    asked: Event
    """The event in which the request was first delivered."""
    answer: Any


class Tenure(Struct):
    """A period in which one member owns one partition, from the assignment until the member revokes or loses it."""

    life: Life
    part: TopicPartition
    generation: int
    told: Event
    ended: Event | None = None
    begin: int | None = None
    """The committed offset that the member fetched for the partition, if there was one."""
    was_reset: bool = False
    """Whether the coordinator reported that the partition has no committed offset."""
    handed: list[tuple[int, Event]] = []
    """The offset of each record that the member handed out, with the event in which the poll returned."""


class Work(Struct):
    """The records that an application processes in one call of ``Handle``."""

    life: Life
    records: tuple[Any, ...]
    began: Event
    ended: Event | None = None


def _is_answer(reply: Any, question: Any) -> bool:
    """Return whether a reply completes the request that has its ID.

    A reply to an earlier incarnation may have the same ID, and a request that is turned away may be retried.
    """
    is_turned_away = getattr(reply, "error", "") in (LOADING, NOT_COORDINATOR)
    return _QUESTION.get(type(reply)) is type(question) and not is_turned_away


class Facts:
    """The replies, ownership periods, processed records and commits of one run."""

    def __init__(self, run: Run) -> None:
        self.run = run
        self.answers: list[Answer] = []
        self.requests: dict[tuple[Life, str], list[Event]] = defaultdict(list)
        """The delivered requests, by the coordinator's incarnation and the member's name."""
        self.joins: list[Event] = []
        """The deliveries of JoinGroup requests to coordinators."""
        self.elections: list[tuple[int, int, str]] = []
        """The event ID, epoch and coordinator of the first Lead message of each epoch."""
        self.terms: dict[Life, list[int]] = defaultdict(list)
        """For each coordinator incarnation, the IDs of the events in which it learned of a new epoch."""
        self.tenures: list[Tenure] = []
        self.foreign: list[tuple[Event, Any]] = []
        """The records that a member handed out without owning their partition, each with the poll's return event."""
        self.works: list[Work] = []
        self.snatched: list[tuple[Work, Event]] = []
        """Processing that was in progress when a JoinGroup revoked its partition, together with that JoinGroup."""
        self.commits: list[Event] = []
        """The send events of all OffsetCommit requests."""
        self.lied: list[tuple[Event, TopicPartition, Event]] = []
        """The CommitNow calls that returned Ok too early: the return, the uncommitted partition and the event that
        handed it out.
        """
        self.lost: list[tuple[Life, Event]] = []
        """The replies from which a member learned that it had been removed from the group, each with the member's
        incarnation.
        """
        self.claims: list[tuple[Event, tuple[int, ...], tuple[TopicPartition, ...]]] = []
        """For each JoinGroup: its event, the generations of the member's assignments, and assigned partitions that
        it omits.
        """
        self.begun: dict[Life, list[int]] = defaultdict(list)
        """For each member incarnation, the IDs of the events in which it received a successful Joined."""
        self.names: dict[Life, str] = {}
        self._questions: dict[tuple[Life, str, int, type], list[Event]] = defaultdict(list)
        self._owned: dict[Life, dict[TopicPartition, Tenure]] = defaultdict(dict)
        self._sent: dict[tuple[Life, int], Any] = {}
        self._epochs: dict[Life, int] = {}
        self._latest: dict[tuple[Life, type], int] = {}
        """The ID of each member's latest request of each type."""
        self._acked: dict[tuple[Life, TopicPartition], int] = {}
        self.committed: dict[TopicPartition, int] = {}
        """The highest offset of each partition that a coordinator has reported as committed, even in an ambiguous
        reply.
        """
        self._synced: dict[Life, int] = {}
        self._given: dict[Life, list[int]] = defaultdict(list)
        self.shares: dict[Life, Event] = {}
        """For each member incarnation, the delivery of its latest assignment."""
        self._warned: set[Life] = set()
        """The members that have received an error that removes them from the group, and have not rejoined since."""
        self._joining: dict[Life, set[int]] = defaultdict(set)
        """The IDs of the requests that each member sent while waiting for Joined. Their generation may already have
        ended.
        """
        self._asked_to_join: dict[Life, int] = {}
        """The event ID of each member's latest JoinGroup."""
        self._joined: dict[Life, int] = {}
        """The request ID of each member's latest JoinGroup."""
        self._open: dict[int, Any] = {}
        """The pending Handle, Poll and CommitNow calls, by ticket."""
        for event in run.trace.events:
            life = (event.node, event.incarnation)
            if event.kind == Kind.SEND:
                self._send(event, life)
            elif event.kind == Kind.DELIVER:
                self._deliver(event, life)
            elif event.kind == Kind.CALL:
                self._call(event, life)
            elif event.kind == Kind.RETURN:
                self._return(event, life)
            elif event.kind in (Kind.CRASH, Kind.STOP):
                self._end(event, life)
        self.by_kind: dict[type, list[Answer]] = defaultdict(list)
        for answer in self.answers:
            self.by_kind[type(answer.answer)].append(answer)

    # -- coordinators ----------------------------------------------------------------------------------------------

    def _send(self, event: Event, life: Life) -> None:
        what = event.what
        if isinstance(what, Lead):
            if not self.elections or self.elections[-1][1] < what.epoch:
                self.elections.append((event.id, what.epoch, what.coordinator))
        elif event.node.startswith("k"):
            kind = _QUESTION.get(type(what))
            if kind is None:
                return
            asked = self._questions[life, event.peer, what.id, kind]
            self._learn(what, asked)
            if asked and all(a.what == asked[0].what for a in asked):
                self.answers.append(Answer(event, life, asked[0].what, asked[0], what))
        elif event.node.startswith("m"):
            if hasattr(what, "id"):
                if (life, what.id) not in self._sent and self._is_joining(life):
                    self._joining[life].add(what.id)
                self._sent.setdefault((life, what.id), what)
                self._latest[life, type(what)] = what.id
            if isinstance(what, JoinGroup):
                self.names[life] = what.member
                self._asked_to_join[life] = event.id
                self._joined[life] = what.id
                self._lets_go(event, life, what)
            elif isinstance(what, LeaveGroup):
                self._end(event, life)
            elif isinstance(what, OffsetCommit):
                self.commits.append(event)

    def _learn(self, answer: Any, asked: list[Event]) -> None:
        positions: list[Position] = []
        if isinstance(answer, OffsetsFetched):
            positions = [*answer.positions]
        elif isinstance(answer, OffsetCommitted) and answer.error == NONE:
            positions = [position for each in asked for position in each.what.positions]
        for position in positions:
            before = self.committed.get(position.partition, 0)
            self.committed[position.partition] = max(before, position.offset or 0)

    def _lets_go(self, event: Event, life: Life, join: JoinGroup) -> None:
        keeps = join.owned if join.assignor == COOPERATIVE else ()
        owned = self._owned[life]
        share = self.shares[life].what.partitions if life in self.shares else ()
        # A member may ignore an assignment that arrives after it has learned of the next rebalance.
        gone = tuple(p for p in owned if p in share and p not in join.owned and owned[p].handed)
        if life in self._warned:
            self._warned.discard(life)
            gone = ()
        self.claims.append((event, tuple(self._given[life]), gone))
        for part in [part for part in owned if part not in keeps]:
            self.snatched += [
                (work, event)
                for work in self.works
                if work.life == life
                and work.ended is None
                and any(want.partition == part for want in work.records)
            ]
            owned.pop(part).ended = event

    def _deliver(self, event: Event, life: Life) -> None:
        what = event.what
        if event.node.startswith("k"):
            if isinstance(what, Lead) and what.epoch > self._epochs.get(life, -1):
                self._epochs[life] = what.epoch
                self.terms[life].append(event.id)
            if isinstance(what, (*_OF_MEMBERS, OffsetFetch)):
                self._questions[life, event.peer, what.id, type(what)].append(event)
            if isinstance(what, _OF_MEMBERS):
                self.requests[life, what.member].append(event)
            if isinstance(what, JoinGroup):
                self.joins.append(event)
            return
        if not event.node.startswith("m"):
            return
        question = self._sent.get((life, getattr(what, "id", -1)))
        if _is_answer(what, question):
            self._sent[life, what.id] = None  # any further reply to this request is a duplicate
        match what:
            case Joined(error=""):
                self.begun[life].append(event.id)
            case Synced(error="") if isinstance(question, SyncGroup):
                is_news = question.id > self._joined.get(life, 0)
                if is_news and what.generation > self._synced.get(life, -1):
                    self._synced[life] = what.generation
                    self._given[life].append(what.generation)
                    self._gets(event, life, what)
            case OffsetCommitted(error="") if isinstance(question, OffsetCommit):
                for position in question.positions:
                    before = self._acked.get((life, position.partition), 0)
                    self._acked[life, position.partition] = max(before, position.offset or 0)
            case OffsetsFetched(error="") if isinstance(question, OffsetFetch):
                self._begins(life, what)
            case Synced() | HeartbeatAnswer() | OffsetCommitted() if what.error in OUT:
                if question is not None and self._is_of_this_place(life, question):
                    self._warned.add(life)
                    if self._is_last(life, question) and self._owned[life]:
                        self.lost.append((life, event))
                        self._end(event, life)

    # -- members ---------------------------------------------------------------------------------------------------

    def _is_of_this_place(self, life: Life, question: Any) -> bool:
        """Return whether the request is newer than the member's last JoinGroup and FindCoordinator, so its reply may
        apply.
        """
        last = max(self._latest.get((life, kind), 0) for kind in (JoinGroup, FindCoordinator))
        return bool(question.id > last)

    def _is_joining(self, life: Life) -> bool:
        """Return whether the member has sent a JoinGroup and is still waiting for a successful reply."""
        asked = self._asked_to_join.get(life, 0)
        return asked > max(self.begun[life], default=0)

    def _is_last(self, life: Life, question: Any) -> bool:
        """Return whether the member must act on the reply: the request is the latest of its type, sent outside
        a join.
        """
        is_old = question.id in self._joining[life]
        return not is_old and bool(question.id == self._latest[life, type(question)])

    def _gets(self, event: Event, life: Life, synced: Synced) -> None:
        owned = self._owned[life]
        self.shares[life] = event
        for part in synced.partitions:
            if part not in owned:
                owned[part] = Tenure(life, part, synced.generation, event)
                self.tenures.append(owned[part])

    def _begins(self, life: Life, fetched: OffsetsFetched) -> None:
        for position in fetched.positions:
            tenure = self._owned[life].get(position.partition)
            if tenure is not None and not tenure.handed and tenure.begin is None:
                tenure.begin, tenure.was_reset = position.offset, position.offset is None

    def _end(self, event: Event, life: Life) -> None:
        for tenure in self._owned.pop(life, {}).values():
            tenure.ended = event

    def _call(self, event: Event, life: Life) -> None:
        ticket, operation = event.what
        if isinstance(operation, Handle):
            self.works.append(Work(life, operation.records, event))
            self._open[ticket] = self.works[-1]
        elif isinstance(operation, Poll | CommitNow):
            self._open[ticket] = event

    def _return(self, event: Event, life: Life) -> None:
        ticket, outcome = event.what
        opened = self._open.pop(ticket, None)
        if isinstance(opened, Work):
            opened.ended = event
        elif opened is None or not isinstance(outcome, Ok):
            return
        elif isinstance(opened.what[1], CommitNow):
            for part, tenure in self._owned[life].items():
                upto = max(self._acked.get((life, part), 0), tenure.begin or 0)
                if tenure.handed and tenure.handed[-1][0] >= upto:
                    self.lied.append((event, part, tenure.handed[-1][1]))
            for work in [work for work in self.works if work.life == life][-1:]:
                sent = {
                    position.partition: position.offset or 0
                    for commit in self.commits
                    if (commit.node, commit.incarnation) == life
                    for position in commit.what.positions
                }
                self.lied += [
                    (event, want.partition, work.began)
                    for want in work.records
                    if want.offset
                    >= min(self.committed.get(want.partition, 0), sent.get(want.partition, 0))
                ]
        else:
            for record in outcome.value or ():
                mine = self._owned[life].get(record.partition)
                if mine is None:
                    self.foreign.append((event, record))
                else:
                    mine.handed.append((record.offset, event))

    # -- queries -------------------------------------------------------------------------------------------------------

    def coordinator_at(self, event: int) -> tuple[int, str]:
        """Return the epoch and the coordinator that the group log had announced by ``event``."""
        at = bisect_right(self.elections, event, key=lambda e: e[0]) - 1
        _, epoch, who = self.elections[max(at, 0)]
        return epoch, who

    def may_commit(self, tenure: Tenure, event: Event) -> bool:
        """Return whether the member owned the partition at ``event``, or had revoked it to rejoin and was still
        waiting for Joined.
        """
        if event.id < tenure.told.id:
            return False
        if tenure.ended is None or event.id <= tenure.ended.id:
            return True
        since = tenure.ended.id
        has_joined = any(since < begun < event.id for begun in self.begun[tenure.life])
        return isinstance(tenure.ended.what, JoinGroup) and not has_joined

    def term(self, life: Life, event: int) -> int:
        """Return the ID of the event in which the coordinator learned of the epoch that it was in at ``event``."""
        at = bisect_right(self.terms[life], event)
        return self.terms[life][at - 1] if at else 0

    def members_of(self, generation: int, before: int) -> list[tuple[Answer, dict[str, Any]]]:
        """Return the member lists that were sent to leaders of ``generation`` up to event ``before``, each with its
        reply.
        """
        return [
            (a, {m.member: m for m in a.answer.members})
            for a in self.by_kind[Joined]
            if a.answer.error == NONE
            and a.answer.generation == generation
            and a.answer.members
            and a.event.id <= before
        ]


facts = once_per_run(Facts)
