"""Mutants for part G3, which skip or repeat records, or revoke partitions too early or too late."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Fail, Message, Ok, Outcome, Ticket, Timer
from distlab.grade.mutants import Mutants
from labs.lab2_log import places
from labs.lab2_log.groups import (
    COOPERATIVE,
    LOADING,
    NO_GENERATION,
    REBALANCE_IN_PROGRESS,
    Close,
    CommitNow,
    HeartbeatAnswer,
    JoinGroup,
    LeaveGroup,
    MemberConfig,
    OffsetCommitted,
    Owned,
    Poll,
    Position,
    Record,
    Synced,
)
from labs.lab2_log.member import IN, AskAgain, Beat, Member, Refresh
from labs.lab2_log.places import Place, Places

mutant = Mutants("G3")

_to_commit = places.to_commit
_hand_out = places.hand_out
_begin_at = places.begin_at


@mutant("CG-S3", replaces="places:to_commit", code="m8")
def commits_what_is_fetched(of: Places) -> tuple[Position, ...]:
    """The member commits fetched records that it has not delivered yet, so they are skipped if it crashes."""
    positions = {position.partition: position for position in _to_commit(of)}
    for part, place in of.items():
        if place.fetched and place.committed is not None:
            positions[part] = Position(part, place.fetched[-1].offset + 1)
    return tuple(position for _, position in sorted(positions.items()))


@mutant("CG-S3", replaces="places:to_commit")
def commits_what_is_handed_out(of: Places) -> tuple[Position, ...]:
    """The member commits records as soon as it delivers them, before the application has processed them."""
    for place in of.values():
        if place.position is not None:
            place.processed = place.position
    return _to_commit(of)


@mutant("CG-L5", replaces="places:to_commit", kind="cost")
def commits_the_last_one(of: Places) -> tuple[Position, ...]:
    """The member commits the offset of the last processed record instead of the next one, so each rebalance
    redelivers one record.
    """
    return tuple(
        Position(part, max(place.committed or 0, place.processed - 1))
        for part, place in sorted(of.items())
        if place.position is not None
        and place.committed != max(place.committed or 0, place.processed - 1)
    )


@mutant("CG-S3", replaces="places:begin_at", code="m13")
def takes_resets_for_commits(place: Place, offset: int, is_committed: bool) -> None:
    """The member does not commit the position that ``latest`` chose. If it crashes, the next owner resets to a
    later end and skips records.
    """
    _begin_at(place, offset, True)


@mutant("CG-S3", replaces="places:begin_at")
def begins_at_the_beginning(place: Place, offset: int, is_committed: bool) -> None:
    """The member consumes a newly assigned partition from the beginning instead of the committed offset."""
    _begin_at(place, 0, is_committed)


@mutant("CG-S3", replaces="places:begin_at")
def begins_one_later(place: Place, offset: int, is_committed: bool) -> None:
    """The member starts one past the committed offset, so it skips a record."""
    _begin_at(place, offset + 1 if is_committed and offset else offset, is_committed)


@mutant("CG-L5", replaces="places:hand_out", kind="safety")
def one_offset_for_each(of: Places, allowed: Owned, most: int) -> tuple[Record, ...]:
    """The member advances its position by the number of delivered records, so it redelivers records where
    compaction has left gaps.
    """
    before = {part: place.position for part, place in of.items()}
    records = _hand_out(of, allowed, most)
    for part, position in before.items():
        if position is not None:
            of[part].position = position + sum(record.partition == part for record in records)
    return records


@mutant("CG-S3", replaces="places:hand_out")
def drops_what_is_left(of: Places, allowed: Owned, most: int) -> tuple[Record, ...]:
    """The member discards the fetched records that exceed ``max_records`` and moves its position past them."""
    records = _hand_out(of, allowed, most)
    for part in {record.partition for record in records}:
        place = of[part]
        if place.fetched and place.position is not None:
            place.position, place.fetched = place.fetched[-1].offset + 1, []
    return records


@mutant("CG-L3", code="m11", source="KIP-62")
class HeartOfItsOwn(Member):
    """The member keeps sending heartbeats while its application is stuck, so its partitions are never reassigned."""

    def on_beat(self, beat: Beat) -> None:
        self.polled_at = self.monotonic()
        super().on_beat(beat)


@mutant("CG-S2")
class KeepsWhatItLost(Member):
    """A member that was removed from the group keeps consuming its partitions while it rejoins, alongside their new
    owner.
    """

    def reset_membership(self) -> None:
        places = dict(self.places)
        super().reset_membership()
        self.places = places

    def deliver_records(self) -> None:
        must_join, self.must_join = self.must_join, False
        super().deliver_records()
        self.must_join = must_join


@mutant("CG-S4")
class JoinsAtOnce(Member):
    """The member rejoins as soon as it learns of a rebalance, so another member can get a partition that its
    application is still processing.
    """

    def on_heartbeat_answer(self, answer: HeartbeatAnswer, sender: Address) -> None:
        super().on_heartbeat_answer(answer, sender)
        if answer.error == REBALANCE_IN_PROGRESS and self.phase == IN and self.coordinator:
            self.join()


@mutant("CG-S2")
class ReadsWhileItJoins(Member):
    """With an eager assignor, the member keeps consuming its partitions during a rebalance."""

    def revoke(self, parts: Owned) -> None:
        if self.config.assignor == COOPERATIVE or not self.must_join or self.phase != IN:
            super().revoke(parts)

    def apply_assignment(self, assigned: Owned) -> None:
        for part in [part for part in self.places if part not in assigned]:
            del self.places[part]
        super().apply_assignment(assigned)


@mutant("CG-L2", kind="cost", source="KIP-429")
class EagerAlways(Member):
    """With the cooperative assignor, the member releases all partitions before it rejoins, so the whole group stops
    for each rebalance.
    """

    def join(self) -> None:
        self.to_revoke = tuple(self.places)
        super().join()


@mutant("CG-L1")
class KeepsTheSurplus(Member):
    """The member keeps consuming and claiming partitions that its new assignment has revoked."""

    def apply_assignment(self, assigned: Owned) -> None:
        super().apply_assignment(assigned)
        self.to_revoke = ()


@mutant("CG-L2", kind="cost", code="m7", source="KAFKA-13419, KAFKA-13891")
class ResetsOnTheWrongError(Member):
    """The member treats REBALANCE_IN_PROGRESS in reply to SyncGroup as removal from the group, and releases all its
    partitions.
    """

    def handle_error(self, error: str) -> None:
        if error == REBALANCE_IN_PROGRESS and self.phase == "syncing":
            self.cancel_requests()
            self.reset_membership()
            self.advance()
        else:
            super().handle_error(error)


@mutant("CG-S4", source="KIP-792")
class ClaimsTheNewest(Member):
    """The member claims its partitions with the latest generation that it has joined, although it received no
    assignment in that generation.
    """

    def send_request(self, message: object, to: str = "") -> None:
        if isinstance(message, JoinGroup) and message.owned:
            message = JoinGroup(
                message.id,
                message.group,
                message.member,
                message.session_timeout,
                message.rebalance_timeout,
                message.assignor,
                message.topics,
                message.owned,
                self.generation,
            )
        super().send_request(message, to)  # type: ignore[arg-type]


@mutant("CG-S4", source="aiokafka #1176")
class ClaimsWithoutAGeneration(Member):
    """The member's claims carry no generation, so the assignor cannot tell stale claims from current ones."""

    def apply_assignment(self, assigned: Owned) -> None:
        super().apply_assignment(assigned)
        self.owned_generation = NO_GENERATION


@mutant("CG-L5", kind="cost")
class NoLastWords(Member):
    """The member rejoins without committing its processed records, so the next owner processes them again."""

    def try_final_commit(self) -> bool:
        return True


@mutant("CG-L1")
class ClosedWhileJoining(Member):
    """A member that is closed during its first join sends no LeaveGroup, so it is assigned partitions that it never
    consumes.
    """

    def leave(self) -> None:
        if self.generation == NO_GENERATION:
            closing, self.close_ticket = self.close_ticket, None
            if closing is not None:
                self.finish(closing, Ok())
        else:
            super().leave()


@mutant("CG-L1")
class AsksTheCoordinatorOnce(Member):
    """The member never retries a request to the coordinator."""

    def on_ask_again(self, timer: AskAgain) -> None:
        question = self.pending.get(timer.id)
        if question is not None and not question.to:
            question.tries -= 1
            self.set_timer(timer, self.config.retry)
        else:
            super().on_ask_again(timer)


@mutant("CG-S3")
class SaysCommitted(Member):
    """The member completes CommitNow as soon as it has sent the commit, without waiting for the acknowledgement."""

    def on_commit_now(self, op: CommitNow, ticket: Ticket) -> None:
        super().on_commit_now(op, ticket)
        self.finish_commit(Ok())


@mutant("CG-L5", kind="cost", source="Kafka's commitSync raises RebalanceInProgressException")
class NotNow(Member):
    """The member fails CommitNow while it is rejoining, so the next owner processes those records again."""

    def on_commit_now(self, op: CommitNow, ticket: Ticket) -> None:
        super().on_commit_now(op, ticket)
        if self.phase != IN:
            self.finish_commit(Fail("the group rebalances"))


@mutant("CG-L1")
class NeverLooksForMore(Member):
    """The group leader never refreshes topic metadata, so new partitions get no owner."""

    def on_refresh(self, _: Refresh) -> None:
        pass


@mutant("CG-L1")
class OneCoordinator(Member):
    """The member never looks for a new coordinator, even when its first one has failed."""

    def forget_coordinator(self) -> None:
        coordinator = self.coordinator
        super().forget_coordinator()
        self.coordinator = coordinator


@mutant("CG-L2", kind="cost", code="m2")
class JoinsTwice(Member):
    """The member rejoins again right after it has received an assignment, which triggers a needless rebalance."""

    def on_synced(self, answer: Synced, sender: Address) -> None:
        is_news = answer.id in self.pending and not answer.error and answer.generation % 2
        super().on_synced(answer, sender)
        self.must_join = self.must_join or (bool(is_news) and not self.is_leader)


@mutant("CG-L1")
class ClosesInSilence(Member):
    """The member closes without sending LeaveGroup, so the group must wait for its session timeout."""

    def send_request(self, message: Message, to: str = "") -> None:
        if isinstance(message, LeaveGroup):
            self.reset_membership()
            self.finish_close()
        else:
            super().send_request(message, to)


@mutant("CG-L1")
class NeverClosed(Member):
    """The member leaves the group but never completes ``Close``."""

    def finish_close(self) -> None:
        self.pending.clear()
        self.must_join = False


@mutant("CG-L1")
class JoinsTheDefault(Member):
    """The member always uses the default group name instead of the configured one, so two groups are merged."""

    def send_request(self, message: Message, to: str = "") -> None:
        if hasattr(message, "group"):
            message = structs.replace(message, group=MemberConfig().group)
        super().send_request(message, to)


@mutant("CG-L2")
class HardCodedHeartbeat(Member):
    """The member ignores ``config.heartbeat`` and always sends heartbeats at the default interval of 40 ms."""

    def on_beat(self, timer: Beat) -> None:
        super().on_beat(timer)
        self.set_timer(Beat(), 40 * MS)


@mutant("CG-L3")
class HardCodedMaxPollInterval(Member):
    """The member ignores ``max_poll_interval`` and always leaves when the application has not polled for 400 ms."""

    def on_beat(self, timer: Beat) -> None:
        shift = self.config.max_poll_interval - 400 * MS
        self.polled_at -= shift
        super().on_beat(timer)
        self.polled_at += shift


@mutant("CG-S3")
class LoadingCountsAsCommitted(Member):
    """The member treats a commit as acknowledged when the coordinator replies that it is still loading its log."""

    def on_offset_committed(self, answer: OffsetCommitted, sender: Address) -> None:
        is_loading = answer.error == LOADING
        super().on_offset_committed(OffsetCommitted(answer.id) if is_loading else answer, sender)


@mutant("CG-L1")
class DoublesThePollWait(Member):
    """A poll without records waits twice as long as the application allows."""

    def on_poll(self, op: Poll, ticket: Ticket) -> None:
        super().on_poll(structs.replace(op, wait=2 * op.wait), ticket)


class CloseDue(Timer, frozen=True):
    pass


@mutant("CG-L1")
class ClosesLate(Member):
    """The member finishes Close only 150 ms after it has left the group."""

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        if ticket == self.asked and isinstance(self.asking, Close):
            self.set_timer(CloseDue(), 150 * MS)
        else:
            super().finish(ticket, outcome)

    def on_close_due(self, _: CloseDue) -> None:
        assert self.asked is not None
        super().finish(self.asked, Ok())
