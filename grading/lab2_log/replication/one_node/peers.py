"""The models of a broker's followers, leaders and controller."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import Address, Config, Node, Ok, Operation, Ticket, Timer
from distlab.grade.rules import luck
from grading.lab2_log.replication.cluster import PARTITION
from grading.lab2_log.replication.fakes import Controller
from grading.lab2_log.replication.one_node.histories import EPOCHS, Span, end_of, history
from grading.lab2_log.storage.fakes import codec
from labs.lab2_log.batches import head_at
from labs.lab2_log.brokers import (
    FENCED_LEADER_EPOCH,
    NO_EPOCH,
    NONE,
    NOT_LEADER,
    OFFSET_OUT_OF_RANGE,
    Alive,
    EpochEnd,
    EpochOffset,
    Fetch,
    Fetched,
    LeaderAndIsr,
    OffsetForEpoch,
)

NODE = Address("b1")


class Pace(Operation, frozen=True):
    """Make a follower fetch at this interval, or stop if it is 0. With ``max_bytes=0``, it misses all replies."""

    every: int
    max_bytes: int


class NextFetch(Timer, frozen=True):
    pass


class Follower(Node):
    """Remembers only where its log ends. If it had to truncate, it fails for good instead."""

    pace: Pace
    latest: Fetch
    has_failed: bool

    def on_start(self) -> None:
        self.pace = Pace(0, 0)
        self.latest = Fetch(0, PARTITION, 0, min_bytes=1, replica=self.address, leader_epoch=0)
        self.has_failed = False

    def on_pace(self, pace: Pace, ticket: Ticket) -> None:
        self.pace = pace
        self.on_next_fetch(NextFetch())
        self.finish(ticket, Ok())

    def on_leader_and_isr(self, news: LeaderAndIsr) -> None:
        epoch = news.state.leader_epoch
        if epoch > self.latest.leader_epoch:
            self.latest = replace(self.latest, id=self.latest.id + 1, leader_epoch=epoch)

    def on_next_fetch(self, timer: NextFetch) -> None:
        if self.pace.every and not self.has_failed:
            self.latest = replace(
                self.latest,
                id=self.latest.id + 1,
                max_bytes=max(1, self.pace.max_bytes),
                max_wait=self.pace.every // 2,
            )
            self.send(NODE, self.latest)
            self.set_timer(timer, self.pace.every)

    def on_fetched(self, reply: Fetched) -> None:
        if reply.id != self.latest.id or reply.error or not self.pace.max_bytes:
            return
        self.has_failed |= reply.diverging is not None
        for head in map(head_at, codec.split(reply.records)):
            if head is not None and head.base_offset == self.latest.offset:
                self.latest = replace(self.latest, offset=head.next_offset, last_epoch=head.epoch)


class LeaderConfig(Config, frozen=True):
    seed: int
    epoch: int


class HeldReply(Timer, frozen=True):
    reply: Fetched


def _encoded(span: Span) -> bytes:
    # All records are equal, so only the epochs tell two logs apart.
    batch = codec.batch_of(["v"] * (span.end - span.base), [], 1)
    return codec.place(codec.seal(batch), span.base, span.epoch)


class Leader(Node):
    """Serves a fixed log during one epoch. Its proposals never reach the controller."""

    config: LeaderConfig
    newest_epoch: int

    def on_start(self) -> None:
        self.newest_epoch = NO_EPOCH

    def on_leader_and_isr(self, news: LeaderAndIsr) -> None:
        self.newest_epoch = max(self.newest_epoch, news.state.leader_epoch)

    def on_offset_for_epoch(self, request: OffsetForEpoch) -> None:
        if error := self._refusal(request):
            self.send(NODE, EpochOffset(request.id, PARTITION, error))
        else:
            end = self._up_to(request.epoch)
            self.send(NODE, EpochOffset(request.id, PARTITION, NONE, end.epoch, end.end_offset))

    def on_fetch(self, fetch: Fetch) -> None:
        log = history(self.config.seed)[self.config.epoch]
        reply = Fetched(fetch.id, PARTITION, NONE, log.high_watermark, 0, self.config.epoch)
        rest = [span for span in log.batches if span.end > fetch.offset]
        epochs = {span.epoch for span in log.batches if span.end >= fetch.offset}
        if error := self._refusal(fetch):
            reply = Fetched(fetch.id, PARTITION, error)
        elif fetch.last_epoch not in {NO_EPOCH, *epochs}:
            reply = replace(reply, diverging=self._up_to(fetch.last_epoch))
        elif not 0 <= fetch.offset <= end_of(log.batches):
            reply = replace(reply, error=OFFSET_OUT_OF_RANGE)
        else:
            # A read may stop early, at the end of a segment.
            count = luck(self.config.seed, fetch.offset).randint(1, 3)
            records = b"".join(map(_encoded, rest[:count]))
            if rest and len(records) > fetch.max_bytes:
                records = _encoded(rest[0])
            reply = replace(reply, records=records)
            if len(records) < fetch.min_bytes:
                self.set_timer(HeldReply(reply), max(0, fetch.max_wait))
                return
        self.send(NODE, reply)

    def on_held_reply(self, held: HeldReply) -> None:
        if self.newest_epoch == self.config.epoch:
            self.send(NODE, held.reply)
        else:
            self.send(NODE, Fetched(held.reply.id, PARTITION, NOT_LEADER))

    def _refusal(self, request: Fetch | OffsetForEpoch) -> str:
        if self.newest_epoch != self.config.epoch:
            return NOT_LEADER
        return NONE if request.leader_epoch == self.config.epoch else FENCED_LEADER_EPOCH

    def _up_to(self, epoch: int) -> EpochEnd:
        batches = history(self.config.seed)[self.config.epoch].batches
        last = max((span for span in batches if span.epoch <= epoch), default=Span(NO_EPOCH, 0, -1))
        return EpochEnd(last.epoch, last.end)


class SteadyController(Controller):
    """Elects no leader but the broker under test."""

    def tell(self) -> None:
        super().tell()
        for broker in self.config.brokers:
            if broker != NODE:  # No message between two models is lost.
                self.acknowledged[broker] = self.current.version

    def elect(self, leader: str, isr: tuple[str, ...]) -> None:
        super().elect(NODE, isr)


class ReelectingController(SteadyController):
    """Also starts a new epoch when the leader restarts."""

    seen: set[int]

    def on_start(self) -> None:
        self.seen = set()
        super().on_start()

    def on_alive(self, word: Alive, sender: Address) -> None:
        if self.seen and word.life not in self.seen:
            self.lives[sender] = word.life
            self.elect(NODE, self.current.isr)
        self.seen.add(word.life)
        super().on_alive(word, sender)


class RotatingController(SteadyController):
    """Elects the models in turn. The broker under test is not in the ISR, so their commits need not wait for it."""

    def tell(self) -> None:
        self.current = replace(self.current, isr=self.config.brokers[:EPOCHS])
        super().tell()

    def elect(self, leader: str, isr: tuple[str, ...]) -> None:
        epoch = self.current.leader_epoch + 1
        if epoch < EPOCHS:
            Controller.elect(self, self.config.brokers[epoch], isr)
