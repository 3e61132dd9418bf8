"""A work queue with leases and a dead-letter queue (part E2; Burns and Oppenheimer, §5.2).

Theory of operation. The queue cannot tell a dead worker from a slow one, so it hands an item out again when its lease
has run out: at least once. The effect is made once because all attempts give the sink the same key.

::

    Put ─> ready ─Take─> leased ─Done──────────────────────────────────> settled
             ▲──runs out───┴──runs out for the last time─> dead letter ─Stored─┘

An attempt is counted on disk before it begins, since an item that kills its worker reports no failure.
"""

from __future__ import annotations

from collections import deque

from msgspec import Struct

from distlab.core import Address, Node, Timer
from labs.lab6_coordination.items import (
    Applied,
    Apply,
    Done,
    Leased,
    Processor,
    Put,
    QueueConfig,
    Stored,
    Take,
)

# BEGIN SOLUTION 6E2: your file, its records, and your timers
FILE = "items"


class Count(Struct, frozen=True):
    """An item's leases so far; None: it is settled."""

    item: str
    attempts: int | None


class RunOut(Timer, frozen=True):
    """The item's lease is over, or its dead letter has no answer."""

    item: str


class Again(Timer, frozen=True):
    """The worker's last message has no answer."""


# END SOLUTION


class Queue(Node):
    """Keeps items until a worker has done them, or the dead-letter queue has them."""

    config: QueueConfig

    # BEGIN SOLUTION 6E2: declare your state
    attempts: dict[str, int | None]
    """Item -> its leases so far; None if it is settled. That is remembered, since a ``Put`` may come again."""
    ready: deque[str]
    """Items that wait for a worker, and some that a late ``Done`` has settled."""
    # END SOLUTION

    def on_start(self) -> None:
        # BEGIN SOLUTION 6E2: recover your state
        self.attempts = {one.item: one.attempts for one in self.disk.recover(FILE, Count)}
        self.ready = deque(item for item, count in self.attempts.items() if count == 0)
        for item, count in self.attempts.items():
            if count:  # its lease may have begun a moment ago
                self.set_timer(RunOut(item), self.config.lease)
        # END SOLUTION

    def on_put(self, put: Put, producer: Address) -> None:
        # BEGIN SOLUTION 6E2: take an item in
        if put.item not in self.attempts:
            self._save(put.item, 0)
            self.ready.append(put.item)
        self.send(producer, Stored(put.item))
        # END SOLUTION

    def on_take(self, take: Take, worker: Address) -> None:
        # BEGIN SOLUTION 6E2: hand an item out
        while self.ready:
            item = self.ready.popleft()
            if (count := self.attempts[item]) is not None:
                self._lease(item, count + 1, worker)
                return
        # END SOLUTION

    def on_done(self, done: Done, worker: Address) -> None:
        # BEGIN SOLUTION 6E2: an item is done
        self._save(done.item, None)
        # END SOLUTION

    def on_stored(self, stored: Stored, dead_letters: Address) -> None:
        # BEGIN SOLUTION 6E2: a dead letter has arrived
        self._save(stored.item, None)
        # END SOLUTION

    # BEGIN SOLUTION 6E2: your timers' handlers, and your own helpers
    def on_run_out(self, timer: RunOut) -> None:
        count = self.attempts[timer.item]
        if count is None:
            return
        if count < self.config.attempts:
            self.ready.append(timer.item)
        else:
            self.send(self.config.dead_letters, Put(timer.item))
            self.set_timer(timer, self.config.retry)

    def _lease(self, item: str, attempt: int, worker: Address) -> None:
        self._save(item, attempt)
        self.send(worker, Leased(item))
        self.set_timer(RunOut(item), self.config.lease)

    def _save(self, item: str, attempts: int | None) -> None:
        self.attempts[item] = attempts
        self.disk.append(FILE, Count(item, attempts))
        self.disk.sync(FILE, "/")

    # END SOLUTION


class Worker(Processor):
    """Takes items, has them processed, and has the sink make their effects."""

    # BEGIN SOLUTION 6E2: declare your state
    item: str | None
    effect: Apply | None
    """The item's effect, from the end of the work until the sink has answered."""
    # END SOLUTION

    def on_start(self) -> None:
        # BEGIN SOLUTION 6E2: assign your state, and begin
        self._become_idle()
        # END SOLUTION

    def on_leased(self, leased: Leased, queue: Address) -> None:
        # BEGIN SOLUTION 6E2: an item has come
        if self.item is None:
            self.item = leased.item
            self.process(leased.item)
        # END SOLUTION

    def processed(self, item: str, output: str) -> None:
        """The work on an item is over."""
        # BEGIN SOLUTION 6E2: make the effect
        self.effect = Apply(self._key(item, output), item, output)
        self.on_again()
        # END SOLUTION

    def on_applied(self, applied: Applied, sink: Address) -> None:
        # BEGIN SOLUTION 6E2: an effect is made
        if self.effect is not None and applied.key == self.effect.key:
            self.send(self.config.queue, Done(self.effect.item))
            self._become_idle()
        # END SOLUTION

    # BEGIN SOLUTION 6E2: your timers' handlers, and your own helpers
    def on_again(self) -> None:
        self.set_timer(Again(), self.config.retry)
        if self.effect is not None:
            self.send(self.config.sink, self.effect)
        elif self.item is None:
            self.send(self.config.queue, Take())

    def _key(self, item: str, output: str) -> str:
        return item

    def _become_idle(self) -> None:
        self.item, self.effect = None, None
        self.on_again()

    # END SOLUTION
