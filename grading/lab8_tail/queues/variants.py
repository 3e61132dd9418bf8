"""Correct leaves that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, Address, Timer
from distlab.grade.mutants import Variants
from labs.lab8_tail.leaf import Leaf, key_of
from labs.lab8_tail.protocol import Reply, TwinStarted

variant = Variants("C")


class Dispatch(Timer, frozen=True):
    pass


@variant()
class NewestQueryFirst(Leaf):
    """Serves each priority in LIFO order, which also runs a query's slices without interruption."""

    def _choose_queue(self):
        (queue := super()._choose_queue()).rotate()
        return queue


@variant()
class OldestQueryFirst(Leaf):
    """Finishes the oldest query of a priority before it starts the next one, instead of using round robin."""

    def _choose_queue(self):
        if queue := super()._choose_queue():
            queue.rotate(-queue.index(next(key for key in self.work if key in queue)))
        return queue


@variant()
class DeletesLazily(Leaf):
    """Leaves a canceled query in its queue until it reaches the front, and never forgets a cancellation."""

    def _drop(self, key):
        self.work.pop(key, None)
        self.canceled.add(key)

    def _choose_queue(self):
        for queue in (self.interactive, self.batch):
            while queue and queue[0] not in self.work:
                queue.popleft()
        return super()._choose_queue()


@variant()
class FixedBatchSlots(Leaf):
    """Numbers all slices, and reserves those whose number is a multiple of ``batch_every`` for batch work."""

    slices: int = 0

    def run_slice(self, query, index):
        self.slices += 1
        super().run_slice(query, index)

    def _choose_queue(self):
        if self.slices % self.config.batch_every == 0:
            return self.batch or self.interactive
        return self.interactive or self.batch


@variant()
class CountsOnlyContendedSlices(Leaf):
    """Counts interactive slices only while batch work waits, so a new batch job waits as long as is allowed."""

    def _choose_queue(self):
        if not self.batch:
            self.since_batch = -1
        return super()._choose_queue()


@variant()
class NotifiesTwinAtEverySlice(Leaf):
    """Repeats TwinStarted after starting each slice, in case the first one was lost."""

    def run_slice(self, query, index):
        super().run_slice(query, index)
        if query.twin is not None and index:
            self.send(query.twin, TwinStarted(*key_of(query)))


@variant()
class RepliesDespiteCancellation(Leaf):
    """Replies if a query's last slice was already running when the cancellation arrived."""

    def slice_finished(self, query, index, result):
        if key_of(query) not in self.work and index + 1 == query.slices:
            self.send(Address("root"), Reply(query.search, query.shard, result))
        super().slice_finished(query, index, result)


@variant()
class DispatchesFromTimer(Leaf):
    """Chooses the next slice in a timer handler 1 ms later, which is the limit of *immediately*."""

    is_scheduled: bool = False

    def _run_next_slice(self):
        if not self.is_scheduled:
            self.is_scheduled = True
            self.set_timer(Dispatch(), 1 * MS)

    def on_dispatch(self, timer: Dispatch):
        self.is_scheduled = False
        super()._run_next_slice()
