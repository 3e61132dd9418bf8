"""Bugs of the client: how batches are sent again, what a hole changes, and what is reported."""

from __future__ import annotations

from distlab.core import Fail, Info, Ok
from distlab.grade.mutants import Mutants
from labs.lab2_log import accumulator
from labs.lab2_log.accumulator import Draft, Queue, Waiting, begin_epoch
from labs.lab2_log.brokers import NONE, Produced
from labs.lab2_log.producer import APPENDED_PERHAPS, Introduce, Producer
from labs.lab2_log.producing import (
    MAX_EPOCH,
    OUT_OF_ORDER_SEQUENCE,
    MetadataIs,
    ProducerConfig,
    origin_of,
)

mutant = Mutants("F")

_name = accumulator.name

# -- how they are sent again ------------------------------------------------------------------------------------------


@mutant("PR-S1", replaces="accumulator:foremost")
def counts_those_under_way(queue: Queue, config: ProducerConfig) -> list[Draft]:
    """Counts what is not settled, not how far it is from the oldest: one whose answer is lost is left behind, and the
    broker forgets it."""
    return queue.batches[: accumulator.window(config)]


@mutant("PR-S1")
class NumbersAnew(Producer):
    """Numbers a batch when it is sent, also when it is sent again: no broker can know it."""

    def attempt(self, queue: Queue, draft: Draft) -> None:
        if draft is queue.batches[-1]:
            draft.blob = b""
        super().attempt(queue, draft)


@mutant("PR-C1", replaces="accumulator:window")
def one_by_one(config: ProducerConfig) -> int:
    """Waits for each answer before it sends the next batch, as if batches had no numbers."""
    return 1


@mutant("PR-S4", replaces="accumulator:window")
def five_without_numbers(config: ProducerConfig) -> int:
    """Five under way without numbers: the first is lost and comes again, behind the others."""
    return config.in_flight


@mutant("PR-S1")
class FillsWhatHasLeft(Producer):
    """Adds to a batch that is to be sent again, since there is room: a repeat with more in it is no repeat."""

    def take_back(self, draft: Draft) -> None:
        super().take_back(draft)
        queue = next(queue for queue in self.queues if draft in queue.batches)
        if draft is queue.batches[-1]:
            draft.is_closed = False

    def attempt(self, queue: Queue, draft: Draft) -> None:
        origin = origin_of(draft.blob)
        if origin is not None and not draft.is_closed:
            after, queue.sequence = queue.sequence, origin.sequence
            _name(queue, draft, self.config)
            queue.sequence = max(after, queue.sequence)
        super().attempt(queue, draft)


@mutant("PR-L1")
class FirstErrorIsFinal(Producer):
    """Reports the first error there is: retries are the application's business."""

    def answered(self, queue: Queue, draft: Draft, answer: Produced) -> None:
        if answer.error == NONE:
            super().answered(queue, draft, answer)
            return
        if answer.error not in APPENDED_PERHAPS:
            draft.in_doubt.discard(answer.id)
        self.give_up(queue, answer.error, draft)


@mutant("PR-L1")
class OutOfOrderIsFinal(Producer):
    """Takes OUT_OF_ORDER_SEQUENCE_NUMBER for the end. It only says that another one must come first."""

    def answered(self, queue: Queue, draft: Draft, answer: Produced) -> None:
        if answer.error == OUT_OF_ORDER_SEQUENCE:
            self.give_up(queue, answer.error)
        else:
            super().answered(queue, draft, answer)


@mutant("PR-L1")
class AsksOnceWhoLeads(Producer):
    """Asks for metadata at its start. Leaders change."""

    def look(self) -> None:
        if not self.states:
            super().look()


@mutant("PR-L1")
class HearsThatNobodyLeads(Producer):
    """Stops asking when it has heard who leads, and hears then, in an answer that was late, that nobody does."""

    def on_metadata_is(self, answer: MetadataIs) -> None:
        self.wants_news = True
        super().on_metadata_is(answer)


@mutant("PR-L1")
class BelievesOldNews(Producer):
    """Takes the last answer for the newest: a broker that is behind names the leader of yesterday."""

    def on_metadata_is(self, answer: MetadataIs) -> None:
        self.states = {}
        super().on_metadata_is(answer)


@mutant("PR-C1")
class Hammers(Producer):
    """Tries again at once."""

    def take_back(self, draft: Draft) -> None:
        super().take_back(draft)
        draft.due = self.monotonic()


@mutant("PR-C1")
class ComesBackWithAllOthers(Producer):
    """Waits exactly as long as it was told: producers that failed together come back together."""

    def take_back(self, draft: Draft) -> None:
        super().take_back(draft)
        wait = self.config.retry_backoff << min(draft.attempts - 1, 20)
        draft.due = self.monotonic() + min(wait, self.config.retry_backoff_max)


@mutant("PR-C1")
class NeverWaitsLonger(Producer):
    """Waits equally long before each attempt, however many there were."""

    def take_back(self, draft: Draft) -> None:
        attempts, draft.attempts = draft.attempts, 1
        super().take_back(draft)
        draft.attempts = attempts


@mutant("PR-L1")
class NeverGivesUp(Producer):
    """Tries for ever, and never says so."""

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        if refused is not None:
            super().give_up(queue, why, refused)

    def next_due(self, queue: Queue) -> int | None:
        for draft in queue.batches:
            draft.created = max(draft.created, self.monotonic() - self.config.linger)
        return super().next_due(queue)


@mutant("PR-L1", source="after KIP-91")
class WaitsForALeader(Producer):
    """Counts a batch's time from when it has left. Where nobody leads none leaves, and nobody hears of it."""

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        if queue.batches[0].attempts:
            super().give_up(queue, why, refused)


@mutant("PR-L1")
class DoublesForEver(Producer):
    """Waits twice as long each time, without end: when all is well again, it has just begun to wait."""

    def take_back(self, draft: Draft) -> None:
        super().take_back(draft)
        draft.due = self.monotonic() + (self.config.retry_backoff << min(draft.attempts - 1, 20))


# -- epochs, holes, and what is reported ------------------------------------------------------------------------------


@mutant("PR-S4", code="2F-m12")
class GoesOnOverTheHole(Producer):
    """Gives up the oldest batch and sends the rest under new numbers: in the log there is a hole, and what stands
    behind it was sent when nobody had heard of it."""

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        lost = refused if refused is not None else queue.batches[0]
        rest = [draft for draft in queue.batches if draft is not lost]
        queue.batches = [lost]
        super().give_up(queue, why, refused)
        queue.batches = rest
        for draft in rest:
            draft.blob, draft.request = b"", 0
            draft.created = self.monotonic()


@mutant("PR-L1")
class CountsOn(Producer):
    """Goes on counting after a hole, in the same epoch: what the broker waits for never comes, and all else is
    refused."""

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        epoch, sequence = queue.epoch, queue.sequence
        super().give_up(queue, why, refused)
        queue.epoch, queue.sequence = epoch, sequence


@mutant("PR-S2")
class SameEpochFromZero(Producer):
    """Begins at 0 again after a hole, in the same epoch: the broker takes new records for old ones, and says that it
    has them."""

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        epoch = queue.epoch
        super().give_up(queue, why, refused)
        queue.epoch = epoch


@mutant("PR-S1", code="2F-m7", source="librdkafka #4953")
class AllBeginAnew(Producer):
    """One epoch for all partitions: a hole in one makes the batches of the others be numbered anew, those too that are
    under way."""

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        before = queue.epoch
        super().give_up(queue, why, refused)
        self.all_follow(queue, before)

    def answered(self, queue: Queue, draft: Draft, answer: Produced) -> None:
        before = queue.epoch
        super().answered(queue, draft, answer)
        self.all_follow(queue, before)

    def all_follow(self, queue: Queue, before: int) -> None:
        for other in self.queues:
            if queue.epoch > before and other is not queue and other.epoch < queue.epoch:
                begin_epoch(other)
                other.epoch = queue.epoch


@mutant("PR-L1", code="2F-m8b", source="KIP-360; redpanda #22670")
class ForgottenForGood(Producer):
    """Sends the same batch again and again to a broker that does not know the producer, and never will."""

    def is_missing(self, queue: Queue, draft: Draft) -> bool:
        return False


@mutant("PR-S1")
class TakesItsWord(Producer):
    """Begins anew whenever a broker says that it does not know the producer. It may be one that leads no more, and an
    attempt of before may be in the log."""

    def is_missing(self, queue: Queue, draft: Draft) -> bool:
        return draft is queue.batches[0]


@mutant("PR-S1")
class TrustsEveryRefusal(Producer):
    """Takes each refusal for certain. One copy of the batch came too early, and another one in time."""

    def attempt(self, queue: Queue, draft: Draft) -> None:
        super().attempt(queue, draft)
        draft.early.clear()


@mutant("PR-S2")
class SilenceIsFailure(Producer):
    """Nobody answered: it did not happen."""

    def settle(self, record: Waiting, outcome: Ok | Fail | Info) -> None:
        super().settle(record, Fail(outcome.reason) if isinstance(outcome, Info) else outcome)


@mutant("PR-S2")
class RejectedMeansFailed(Producer):
    """Reports Fail for a batch that times out after every attempt was rejected. A duplicate may still be appended."""

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        if queue.batches and refused is None:
            refused = queue.batches[0]
        super().give_up(queue, why, refused)


@mutant("PR-S2")
class LastWordCounts(Producer):
    """Judges by the last attempt: it was refused, so the record is not in the log. One of before was not answered."""

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        if refused is not None:
            refused.in_doubt.clear()
        super().give_up(queue, why, refused)


@mutant("PR-S2")
class OneOffsetForAll(Producer):
    """Reports where the batch begins, for each record of it."""

    def deliver(self, queue: Queue, draft: Draft, base: int) -> None:
        queue.batches.remove(draft)
        for record in draft.records:
            self.settle(record, Ok([self.queues.index(queue), base]))


@mutant("PR-L1")
class AsksOnlyWhenTold(Producer):
    """Asks who leads when a broker says that it does not. A dead one says nothing."""

    def pump(self, number: int) -> None:
        asking, self.wants_news = self.wants_news, True
        super().pump(number)
        self.wants_news = asking


@mutant("PR-L1")
class AsksOnceForItsId(Producer):
    """Asks once for a producer id. The question may be lost, and so may the answer."""

    def on_introduce(self, _: Introduce) -> None:
        return


@mutant("PR-L1", replaces="accumulator:begin_epoch")
def numbers_the_first_anew(queue: Queue) -> None:
    """Numbers the oldest batch anew when the broker has forgotten the producer, and leaves those behind it in the old
    epoch."""
    rest = queue.batches[1:]
    del queue.batches[1:]
    begin_epoch(queue)
    queue.batches += rest


@mutant("PR-L1", replaces="accumulator:begin_epoch")
def begins_with_epoch_0_again(queue: Queue) -> None:
    """Goes on with epoch 0 behind the last one, under the same id: it is refused for ever."""
    if queue.epoch == MAX_EPOCH:
        queue.epoch = -1
    begin_epoch(queue)


@mutant("PR-L1")
class WaitsForNobody(Producer):
    """Waits for an answer with ``acks`` of 0, too, and sends again what nobody will ever answer."""

    def deliver(self, queue: Queue, draft: Draft, base: int) -> None:
        if base >= 0:
            super().deliver(queue, draft, base)


@mutant("PR-L1")
class AsksForNoOtherId(Producer):
    """Gives up a batch of its last epoch, and asks for no other id: it never sends again."""

    is_giving_up: bool = False

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        self.is_giving_up = True
        super().give_up(queue, why, refused)
        self.is_giving_up = False

    def introduce(self) -> None:
        if not self.is_giving_up:
            super().introduce()


@mutant("PR-L1")
class AllAreGivenUp(Producer):
    """Gives up what waits for all partitions when it gives up one batch."""

    def give_up(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        super().give_up(queue, why, refused)
        for other in self.queues:
            if other.batches:
                super().give_up(other, why)


@mutant("PR-S2")
class NumbersBeginAgain(Producer):
    """Counts its requests from 1 in each life: an answer to the life before is taken for one to this one."""

    def on_start(self) -> None:
        super().on_start()
        self.questions = self.first_id = 0


mutant(
    "PR-S2",
    name="timed-out-is-refused",
    replaces="producer:APPENDED_PERHAPS",
    story="Takes REQUEST_TIMED_OUT for a no. It says that the batch is in the log, and may or may not stay there.",
)(frozenset[int]())
