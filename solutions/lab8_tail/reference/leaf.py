"""A leaf server, with priorities and tied requests (part C).

Most of a leaf's tail latency is time spent in its queue. The leaf keeps that queue itself and gives the device only
one slice at a time, so interactive work waits for at most one slice of a long batch job.

A tied request is queued at two leaves. The leaf that starts it first notifies its twin, which then drops its copy.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass

from distlab.core import Address, Timer
from labs.lab8_tail.leaf_base import LeafBase
from labs.lab8_tail.protocol import Cancel, Query, Reply, TwinStarted

# BEGIN SOLUTION 8C: define your timers, and the state that you keep for each query
Key = tuple[str, int, int]


def key_of(message: Query | Cancel | TwinStarted) -> Key:
    """Return the identity of the query that a message refers to."""
    return message.search, message.shard, message.retry


class ForgetTimer(Timer, frozen=True):
    key: Key


@dataclass
class Work:
    """A query that has neither finished nor been canceled."""

    query: Query
    root: Address
    slices_started: int = 0


# END SOLUTION


class Leaf(LeafBase):
    """Queues queries, and runs their slices on the device."""

    # BEGIN SOLUTION 8C: declare your fields
    work: dict[Key, Work]
    interactive: deque[Key]
    """The interactive queries that wait for a slice, in the order in which they get one."""
    batch: deque[Key]
    since_batch: int
    """The number of interactive slices since the last batch slice."""
    canceled: set[Key]
    """The queries whose cancellation may have overtaken them."""
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 8C: initialize your fields
        self.work, self.interactive, self.batch = {}, deque(), deque()
        self.since_batch, self.canceled = 0, set()
        # END SOLUTION

    def on_query(self, query: Query, sender: Address) -> None:
        # BEGIN SOLUTION 8C: queue the query, unless it has already been canceled
        key = key_of(query)
        if key not in self.canceled:
            self.work[key] = Work(query, sender)
            self._queue_of(query).append(key)
            self._run_next_slice()
        # END SOLUTION

    def on_cancel(self, cancel: Cancel, sender: Address) -> None:
        # BEGIN SOLUTION 8C: run no further slice of the query
        self._drop(key_of(cancel))
        # END SOLUTION

    def on_twin_started(self, notice: TwinStarted, sender: Address) -> None:
        # BEGIN SOLUTION 8C: drop this leaf's copy, unless it has started too
        work = self.work.get(key_of(notice))
        # If both copies have started and both stopped now, neither would reply.
        if work is None or work.slices_started == 0:
            self._drop(key_of(notice))
        # END SOLUTION

    def slice_finished(self, query: Query, index: int, result: str) -> None:
        """Handle the end of a slice. After the query's last slice, ``result`` is the query's result."""
        # BEGIN SOLUTION 8C: reply or queue the next slice, and keep the device busy
        key = key_of(query)
        if key in self.work and index + 1 == query.slices:
            self.send(self.work.pop(key).root, Reply(query.search, query.shard, result))
        elif key in self.work:
            self._queue_of(query).append(key)
        self._run_next_slice()
        # END SOLUTION

    # BEGIN SOLUTION 8C: add the handlers of your timers, and any helper methods that you need
    def on_forget_timer(self, timer: ForgetTimer) -> None:
        self.canceled.discard(timer.key)

    def _queue_of(self, query: Query) -> deque[Key]:
        return self.batch if query.batch else self.interactive

    def _drop(self, key: Key) -> None:
        work = self.work.pop(key, None)
        if work is None:
            self.canceled.add(key)
            self.set_timer(ForgetTimer(key), self.config.max_reordering)
        elif key in (queue := self._queue_of(work.query)):
            queue.remove(key)

    def _choose_queue(self) -> deque[Key]:
        is_batch_turn = self.since_batch >= self.config.batch_every - 1
        if self.batch and (is_batch_turn or not self.interactive):
            return self.batch
        return self.interactive

    def _run_next_slice(self) -> None:
        if not self.device_is_idle or not (queue := self._choose_queue()):
            return
        work = self.work[queue.popleft()]
        query = work.query
        self.since_batch = 0 if query.batch else self.since_batch + 1
        if work.slices_started == 0 and query.twin is not None:
            self.send(query.twin, TwinStarted(*key_of(query)))
        self.run_slice(query, work.slices_started)
        work.slices_started += 1

    # END SOLUTION
