"""Correct solutions of part 2F whose observable behavior differs from the reference's. The grader must accept them."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS
from distlab.grade.mutants import Variants
from labs.lab2_log import accumulator
from labs.lab2_log.accumulator import Draft, PendingRecord, Queue
from labs.lab2_log.brokers import Produced
from labs.lab2_log.producer import Look, Producer
from labs.lab2_log.producing import MAX_EPOCH, MetadataIs, ProducerConfig

variant = Variants("F")

_add = accumulator.add
_begin_epoch = accumulator.begin_epoch


@variant(replaces="accumulator:window")
def four_under_way(config: ProducerConfig) -> int:
    """Keeps at most four batches in flight, although five are allowed."""
    return min(4, config.in_flight) if config.idempotent else 1


@variant(replaces="accumulator:add")
def leaves_room(queue: Queue, record: PendingRecord, now: int, config: ProducerConfig) -> None:
    """Treats a batch as full at 90% of ``batch_size``."""
    _add(queue, record, now, structs.replace(config, batch_size=config.batch_size * 9 // 10))


@variant(replaces="accumulator:begin_epoch")
def leaves_out_epochs(queue: Queue) -> None:
    """Skips every second epoch."""
    if queue.epoch < MAX_EPOCH:
        queue.epoch += 1
    _begin_epoch(queue)


@variant()
class NumbersWithGaps(Producer):
    """Increases its request IDs in steps of seven."""

    def next_id(self) -> int:
        self.last_request_id += 6
        return super().next_id()


@variant()
class AlwaysLooks(Producer):
    """Requests metadata every 100 ms, even if it knows all leaders."""

    def on_metadata_is(self, answer: MetadataIs) -> None:
        super().on_metadata_is(answer)
        if not self.needs_metadata:
            self.needs_metadata = True
            self.set_timer(Look(), 100 * MS)


@variant()
class VariesBothWays(Producer):
    """Varies each backoff by up to 20% in both directions, whereas the reference only shortens it."""

    def schedule_retry(self, draft: Draft) -> None:
        super().schedule_retry(draft)
        wait = self.config.retry_backoff << min(draft.attempts - 1, 20)
        most = self.config.retry_backoff_max
        varied = int(min(wait, most) * (0.8 + 0.4 * self.random.random()))
        draft.due = self.monotonic() + min(varied, most)


@variant()
class FailsOnlyWhatNeverLeft(Producer):
    """Reports Info for every aborted batch that was sent, even if a broker rejected it permanently."""

    def abort_queue(self, queue: Queue, why: str, refused: Draft | None = None) -> None:
        super().abort_queue(queue, why)


@variant()
class HearsOnlyTheLastAttempt(Producer):
    """Ignores replies to earlier attempts, and learns a batch's offset from the reply to its latest retry."""

    def handle_reply(self, queue: Queue, draft: Draft, answer: Produced) -> None:
        if answer.id == draft.request:
            super().handle_reply(queue, draft, answer)


@variant()
class RetriesAsOftenAsAllowed(Producer):
    """Halves each backoff, which is the limit of PR-C1. Its jitter adds up to 5%."""

    def schedule_retry(self, draft: Draft) -> None:
        super().schedule_retry(draft)
        wait = self.config.retry_backoff << min(draft.attempts - 1, 20)
        half = min(wait, self.config.retry_backoff_max) // 2
        draft.due = self.monotonic() + half + self.random.randint(0, half // 20)
