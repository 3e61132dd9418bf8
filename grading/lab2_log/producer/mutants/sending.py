"""Mutants of the producer, with bugs in retries, aborted batches and reported outcomes."""

from __future__ import annotations

from distlab.core import MS, Fail, Info, Ok, Ticket, Timer
from distlab.grade.mutants import Mutants
from labs.lab2_log import accumulator
from labs.lab2_log.accumulator import Draft, PendingRecord, Queue, begin_epoch
from labs.lab2_log.brokers import NONE, Produced
from labs.lab2_log.producer import MAYBE_APPENDED, Introduce, Look, Producer
from labs.lab2_log.producing import (
    INVALID_PRODUCER_EPOCH,
    MAX_EPOCH,
    OUT_OF_ORDER_SEQUENCE,
    MetadataIs,
    ProducerConfig,
    Send,
    origin_of,
)

mutant = Mutants("F")

_name = accumulator.assign_sequence

# -- how they are sent again ------------------------------------------------------------------------------------------


@mutant("PR-S1", replaces="accumulator:batches_in_window")
def counts_those_under_way(queue: Queue, config: ProducerConfig) -> list[Draft]:
    """The producer limits the number of unacknowledged batches, but not their distance from the oldest one. The
    broker can then forget a batch whose reply was lost.
    """
    return queue.batches[: accumulator.window(config)]


@mutant("PR-S1")
class NumbersAnew(Producer):
    """The producer gives a retried batch a new sequence number, so the broker cannot detect the duplicate."""

    def send_batch(self, queue: Queue, draft: Draft) -> None:
        if draft is queue.batches[-1]:
            draft.blob = b""
        super().send_batch(queue, draft)


@mutant("PR-C1", replaces="accumulator:window")
def one_by_one(config: ProducerConfig) -> int:
    """The idempotent producer waits for each reply before sending the next batch, instead of pipelining."""
    return 1


@mutant("PR-S4", replaces="accumulator:window")
def five_without_numbers(config: ProducerConfig) -> int:
    """The producer keeps five batches in flight even without idempotence, so a retry is appended after later
    batches.
    """
    return config.in_flight


@mutant("PR-S1")
class FillsWhatHasLeft(Producer):
    """The producer adds records to a batch that it is going to retry, so the retry no longer matches the original."""

    def schedule_retry(self, draft: Draft) -> None:
        super().schedule_retry(draft)
        queue = next(queue for queue in self.queues if draft in queue.batches)
        if draft is queue.batches[-1]:
            draft.is_closed = False

    def send_batch(self, queue: Queue, draft: Draft) -> None:
        origin = origin_of(draft.blob)
        if origin is not None and not draft.is_closed:
            after, queue.sequence = queue.sequence, origin.sequence
            _name(queue, draft, self.config)
            queue.sequence = max(after, queue.sequence)
        super().send_batch(queue, draft)


@mutant("PR-L1")
class FirstErrorIsFinal(Producer):
    """The producer gives up at the first error, even a temporary one."""

    def handle_reply(self, queue: Queue, draft: Draft, answer: Produced) -> None:
        if answer.error == NONE:
            super().handle_reply(queue, draft, answer)
            return
        if answer.error not in MAYBE_APPENDED:
            draft.in_doubt.discard(answer.id)
        self.abort_queue(queue, answer.error, draft)


@mutant("PR-L1")
class OutOfOrderIsFinal(Producer):
    """The producer treats OUT_OF_ORDER_SEQUENCE_NUMBER as permanent, although it only means that an earlier batch
    has not arrived yet.
    """

    def handle_reply(self, queue: Queue, draft: Draft, answer: Produced) -> None:
        if answer.error == OUT_OF_ORDER_SEQUENCE:
            self.abort_queue(queue, answer.error)
        else:
            super().handle_reply(queue, draft, answer)


@mutant("PR-L1")
class AsksOnceWhoLeads(Producer):
    """The producer requests metadata only at startup, so it never learns of a new leader."""

    def refresh_metadata(self) -> None:
        if not self.states:
            super().refresh_metadata()


@mutant("PR-L1")
class HearsThatNobodyLeads(Producer):
    """The producer does not resume its metadata requests when a late reply reports that a partition has no leader."""

    def on_metadata_is(self, answer: MetadataIs) -> None:
        self.needs_metadata = True
        super().on_metadata_is(answer)


@mutant("PR-L1")
class BelievesOldNews(Producer):
    """The producer uses the last metadata reply to arrive instead of the newest version, so it sends to a former
    leader.
    """

    def on_metadata_is(self, answer: MetadataIs) -> None:
        self.states = {}
        super().on_metadata_is(answer)


@mutant("PR-C1")
class Hammers(Producer):
    """The producer retries immediately, without backoff."""

    def schedule_retry(self, draft: Draft) -> None:
        super().schedule_retry(draft)
        draft.due = self.monotonic()


@mutant("PR-C1")
class HardCodedBackoff(Producer):
    """The producer uses the default values of ``retry_backoff`` and ``retry_backoff_max`` instead of its config."""

    def schedule_retry(self, draft: Draft) -> None:
        super().schedule_retry(draft)
        wait = min(20 * MS << min(draft.attempts - 1, 20), 160 * MS)
        draft.due = self.monotonic() + wait - int(self.random.random() * wait / 4)


@mutant("PR-L1")
class RetriesAnInvalidEpoch(Producer):
    """The producer retries a batch after INVALID_PRODUCER_EPOCH, although the broker will never accept it."""

    def handle_reply(self, queue: Queue, draft: Draft, answer: Produced) -> None:
        if answer.error == INVALID_PRODUCER_EPOCH:
            self.schedule_retry(draft)
        else:
            super().handle_reply(queue, draft, answer)


@mutant("PR-C1")
class ComesBackWithAllOthers(Producer):
    """The producer's backoff has no jitter, so producers that failed together retry together."""

    def schedule_retry(self, draft: Draft) -> None:
        super().schedule_retry(draft)
        wait = self.config.retry_backoff << min(draft.attempts - 1, 20)
        draft.due = self.monotonic() + min(wait, self.config.retry_backoff_max)


@mutant("PR-C1")
class NeverWaitsLonger(Producer):
    """The producer's backoff stays constant instead of growing with each attempt."""

    def schedule_retry(self, draft: Draft) -> None:
        attempts, draft.attempts = draft.attempts, 1
        super().schedule_retry(draft)
        draft.attempts = attempts


@mutant("PR-L1")
class NeverGivesUp(Producer):
    """The producer ignores delivery_timeout and retries forever without reporting an outcome."""

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        if refused is not None:
            super().abort_queue(queue, why, refused)

    def next_due(self, queue: Queue) -> int | None:
        for draft in queue.batches:
            draft.created = max(draft.created, self.monotonic() - self.config.linger)
        return super().next_due(queue)


@mutant("PR-L1", source="after KIP-91")
class WaitsForALeader(Producer):
    """The producer applies delivery_timeout only to batches that it has sent, so records for a partition without a
    leader never get an outcome.
    """

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        if queue.batches[0].attempts:
            super().abort_queue(queue, why, refused)


@mutant("PR-L1")
class DoublesForEver(Producer):
    """The producer doubles its backoff without a limit, so it is still waiting long after the faults have ended."""

    def schedule_retry(self, draft: Draft) -> None:
        super().schedule_retry(draft)
        draft.due = self.monotonic() + (self.config.retry_backoff << min(draft.attempts - 1, 20))


# -- epochs, holes, and what is reported ------------------------------------------------------------------------------


@mutant("PR-S4", code="2F-m12")
class GoesOnOverTheHole(Producer):
    """The producer abandons the oldest batch but renumbers and sends the later ones, which leaves an unreported gap
    in the log.
    """

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        lost = refused if refused is not None else queue.batches[0]
        rest = [draft for draft in queue.batches if draft is not lost]
        queue.batches = [lost]
        super().abort_queue(queue, why, refused)
        queue.batches = rest
        for draft in rest:
            draft.blob, draft.request = b"", 0
            draft.created = self.monotonic()


@mutant("PR-L1")
class CountsOn(Producer):
    """After abandoning a batch, the producer continues its sequence numbers in the same epoch, so the broker
    rejects all later batches.
    """

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        epoch, sequence = queue.epoch, queue.sequence
        super().abort_queue(queue, why, refused)
        queue.epoch, queue.sequence = epoch, sequence


@mutant("PR-S2")
class SameEpochFromZero(Producer):
    """After abandoning a batch, the producer restarts at sequence 0 in the same epoch, so the broker acknowledges
    new batches as duplicates without appending them.
    """

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        epoch = queue.epoch
        super().abort_queue(queue, why, refused)
        queue.epoch = epoch


@mutant("PR-S1", code="2F-m7", source="librdkafka #4953")
class AllBeginAnew(Producer):
    """When one partition starts a new producer epoch, the producer also renumbers the other partitions' in-flight
    batches, which duplicates them.
    """

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        before = queue.epoch
        super().abort_queue(queue, why, refused)
        self.all_follow(queue, before)

    def handle_reply(self, queue: Queue, draft: Draft, answer: Produced) -> None:
        before = queue.epoch
        super().handle_reply(queue, draft, answer)
        self.all_follow(queue, before)

    def all_follow(self, queue: Queue, before: int) -> None:
        for other in self.queues:
            if queue.epoch > before and other is not queue and other.epoch < queue.epoch:
                begin_epoch(other)
                other.epoch = queue.epoch


@mutant("PR-L1", code="2F-m8b", source="KIP-360; redpanda #22670")
class ForgottenForGood(Producer):
    """After UNKNOWN_PRODUCER_ID, the producer keeps resending the same batch instead of starting a new epoch."""

    def is_certainly_absent(self, queue: Queue, draft: Draft) -> bool:
        return False


@mutant("PR-S1")
class TakesItsWord(Producer):
    """The producer renumbers a batch after every UNKNOWN_PRODUCER_ID, even if an earlier attempt may have been
    appended.
    """

    def is_certainly_absent(self, queue: Queue, draft: Draft) -> bool:
        return draft is queue.batches[0]


@mutant("PR-S1")
class TrustsEveryRefusal(Producer):
    """The producer trusts the rejection of an attempt sent while an older batch was pending, although a network
    duplicate of that attempt may have been appended.
    """

    def send_batch(self, queue: Queue, draft: Draft) -> None:
        super().send_batch(queue, draft)
        draft.early.clear()


@mutant("PR-S2")
class SilenceIsFailure(Producer):
    """The producer reports Fail for a batch that got no reply, although it may be in the log."""

    def report_outcome(self, record: PendingRecord, outcome: Ok | Fail | Info) -> None:
        super().report_outcome(
            record, Fail(outcome.reason) if isinstance(outcome, Info) else outcome
        )


@mutant("PR-S2")
class RejectedMeansFailed(Producer):
    """Reports Fail for a batch that times out after every attempt was rejected. A duplicate may still be appended."""

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        if queue.batches and refused is None:
            refused = queue.batches[0]
        super().abort_queue(queue, why, refused)


@mutant("PR-S2")
class LastWordCounts(Producer):
    """The producer reports Fail when the last attempt is rejected, although an earlier attempt got no reply and may
    have been appended.
    """

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        if refused is not None:
            refused.in_doubt.clear()
        super().abort_queue(queue, why, refused)


@mutant("PR-S2")
class OneOffsetForAll(Producer):
    """The producer reports the batch's base offset for every record in the batch."""

    def complete_batch(self, queue: Queue, draft: Draft, base: int) -> None:
        queue.batches.remove(draft)
        for record in draft.records:
            self.report_outcome(record, Ok([self.queues.index(queue), base]))


@mutant("PR-L1")
class AsksOnlyWhenTold(Producer):
    """The producer refreshes its metadata only after an error reply, so it keeps sending to a crashed leader."""

    def pump(self, number: int) -> None:
        asking, self.needs_metadata = self.needs_metadata, True
        super().pump(number)
        self.needs_metadata = asking


@mutant("PR-L1")
class AsksOnceForItsId(Producer):
    """The producer never retries InitProducerId, so it is stuck if the request or the reply is lost."""

    def on_introduce(self, _: Introduce) -> None:
        return


@mutant("PR-L1", replaces="accumulator:begin_epoch")
def numbers_the_first_anew(queue: Queue) -> None:
    """After UNKNOWN_PRODUCER_ID, the producer renumbers only the oldest batch and leaves the later ones in the old
    epoch.
    """
    rest = queue.batches[1:]
    del queue.batches[1:]
    begin_epoch(queue)
    queue.batches += rest


@mutant("PR-L1", replaces="accumulator:begin_epoch")
def begins_with_epoch_0_again(queue: Queue) -> None:
    """After the maximum epoch, the producer wraps to epoch 0 with the same ID, so the broker rejects all its
    batches.
    """
    if queue.epoch == MAX_EPOCH:
        queue.epoch = -1
    begin_epoch(queue)


@mutant("PR-L1")
class WaitsForNobody(Producer):
    """With acks=0, the producer still waits for a reply, and keeps retrying because none comes."""

    def complete_batch(self, queue: Queue, draft: Draft, base: int) -> None:
        if base >= 0:
            super().complete_batch(queue, draft, base)


@mutant("PR-L1")
class AsksForNoOtherId(Producer):
    """After abandoning a batch in the maximum epoch, the producer does not request a new ID, so it never sends
    again.
    """

    is_giving_up: bool = False

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        self.is_giving_up = True
        super().abort_queue(queue, why, refused)
        self.is_giving_up = False

    def request_producer_id(self) -> None:
        if not self.is_giving_up:
            super().request_producer_id()


@mutant("PR-L1")
class AllAreGivenUp(Producer):
    """When the producer abandons a batch, it also abandons the batches of all other partitions."""

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        super().abort_queue(queue, why, refused)
        for other in self.queues:
            if other.batches:
                super().abort_queue(other, why)


@mutant("PR-S2")
class NumbersBeginAgain(Producer):
    """The producer restarts its request IDs at 1 after a crash, so it mistakes replies to its previous incarnation
    for current ones.
    """

    def on_start(self) -> None:
        super().on_start()
        self.last_request_id = self.first_id = 0


mutant(
    "PR-S2",
    name="timed-out-is-refused",
    replaces="producer:MAYBE_APPENDED",
    story="The producer treats REQUEST_TIMED_OUT as a definite rejection, although the batch may be in the log.",
)(frozenset[int]())


@mutant("PR-L1")
class HardCodedRequestTimeout(Producer):
    """The producer ignores ``request_timeout`` and always waits for a reply for the default of 250 ms."""

    def send_batch(self, queue: Queue, draft: Draft) -> None:
        super().send_batch(queue, draft)
        draft.due = self.monotonic() + 250 * MS


@mutant("PR-C1")
class HardCodedMetadataRetry(Producer):
    """The producer ignores ``metadata_retry`` and always repeats its requests after the default of 60 ms."""

    def set_timer(self, timer: Timer, after: int) -> None:
        super().set_timer(timer, 60 * MS if isinstance(timer, Introduce | Look) else after)


@mutant("PR-S2")
class SkipsEqualRecords(Producer):
    """The producer mistakes a record for a retry if an equal one is unsettled, and reports it as written."""

    def on_send(self, op: Send, ticket: Ticket) -> None:
        for queue in self.queues:
            for draft in queue.batches:
                if any(record.value == op.value.encode() for record in draft.records):
                    self.finish(ticket, Ok())
                    return
        super().on_send(op, ticket)
