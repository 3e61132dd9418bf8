"""Known bugs of part 8C."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.grade.mutants import Mutants
from labs.lab8_tail.leaf import Leaf, key_of
from labs.lab8_tail.protocol import Cancel, Query, TwinStarted

mutant = Mutants("C")


@mutant("TL-L2")
class StrictPriority(Leaf):
    """Batch work runs only when no interactive work waits, so steady interactive load starves it."""

    def _choose_queue(self):
        return self.interactive or self.batch


@mutant("TL-L2")
class BatchJobKeepsDevice(Leaf):
    """Once a batch job has started, all of its slices run before any interactive work (head-of-line blocking)."""

    def _choose_queue(self):
        if self.batch and self.work[self.batch[-1]].slices_started:
            self.batch.rotate()
            return self.batch
        return super()._choose_queue()


@mutant("TL-L2")
class SavesUpBatchShare(Leaf):
    """The share of batch work accumulates while there is none, so a new job overtakes many slices in a row."""

    def _run_next_slice(self):
        before, was_idle = self.since_batch, self.device_is_idle
        super()._run_next_slice()
        if was_idle and self.running_slice and self.running_slice.query.batch:
            self.since_batch = max(0, before - self.config.batch_every + 1)


@mutant("TL-L2")
class BatchShareIsOffByOne(Leaf):
    """Batch work gets a slice after ``batch_every`` interactive slices, which is one slice too late."""

    def _choose_queue(self):
        is_batch_turn = self.since_batch >= self.config.batch_every
        return self.batch if self.batch and is_batch_turn else self.interactive or self.batch


@mutant("TL-L2")
class IdlesAfterCanceledSlice(Leaf):
    """When a slice of a canceled query finishes, the leaf returns early and does not start the next query."""

    def slice_finished(self, query, index, result):
        if key_of(query) in self.work:
            super().slice_finished(query, index, result)


@mutant("TL-S5")
class ForgetsEarlyCancellation(Leaf):
    """The leaf ignores a cancellation for a query that it has not received yet, and later runs that query."""

    def _drop(self, key):
        if key in self.work:
            super()._drop(key)


@mutant("TL-S5")
class RemembersFewCancellations(Leaf):
    """The leaf keeps only the last ten early cancellations, so under load it forgets one before its query arrives."""

    recent: tuple[tuple[str, int, int], ...] = ()

    def _drop(self, key):
        super()._drop(key)
        self.recent = (*self.recent[-9:], key)
        self.canceled &= set(self.recent)


@mutant("TL-S5")
class CancelSkipsRunningQuery(Leaf):
    """A cancellation only removes a query from the queue, so a running query continues with its next slice."""

    def on_cancel(self, cancel: Cancel, sender):
        if self.running_slice is None or key_of(self.running_slice.query) != key_of(cancel):
            super().on_cancel(cancel, sender)


@mutant("TL-S5")
class NoticeOmitsRetry(Leaf):
    """TwinStarted does not carry the retry number, so both copies of a retry run."""

    def send(self, to, message):
        super().send(to, replace(message, retry=0) if isinstance(message, TwinStarted) else message)


@mutant("TL-L3")
class TwinsCancelEachOther(Leaf):
    """A leaf drops a query that it has already started when TwinStarted arrives, so two idle twins both stop."""

    def on_twin_started(self, notice: TwinStarted, sender):
        self._drop(key_of(notice))


@mutant("TL-L3")
class NotifiesTwinOnArrival(Leaf):
    """A leaf sends TwinStarted when it queues a query, so two busy twins both drop their copies."""

    def on_query(self, query: Query, sender):
        if query.twin is not None and not self.device_is_idle:
            self.send(query.twin, TwinStarted(*key_of(query)))
        super().on_query(query, sender)


@mutant("TL-L3")
class CancellationAppliesToRetries(Leaf):
    """The leaf remembers a cancellation without its retry number, so it also drops the root's retry."""

    def on_query(self, query: Query, sender):
        if (query.search, query.shard, 0) not in self.canceled:
            super().on_query(query, sender)


@mutant("TL-L3")
class CancelsAllShardsOfSearch(Leaf):
    """A cancellation removes every query of the search, including those for other shards."""

    def on_cancel(self, cancel: Cancel, sender):
        for key in [key for key in self.work if key[0] == cancel.search] or [key_of(cancel)]:
            self._drop(key)


@mutant("TL-L3")
class QueuedMeansNotStarted(Leaf):
    """TwinStarted drops any query that is in the queue, even if it is waiting between two of its slices."""

    def on_twin_started(self, notice: TwinStarted, sender):
        if self.running_slice is None or key_of(self.running_slice.query) != key_of(notice):
            self._drop(key_of(notice))
