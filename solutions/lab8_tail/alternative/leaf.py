"""A leaf server with round-robin scheduling and tied requests (part C).

Queries of the same priority take turns, one slice each, so a short query never waits for the whole
of a long one. The batch share is enforced by a cooldown: a batch slice may overtake whenever none
of the previous ``batch_every - 1`` slices did.

A cancellation that finds no query leaves a tombstone. Tombstones are kept in order of arrival and
expire when later messages are handled, so the leaf needs no timers.
"""

from __future__ import annotations

from dataclasses import dataclass

from distlab.core import Address
from labs.lab8_tail.leaf_base import LeafBase
from labs.lab8_tail.protocol import Cancel, Query, Reply, TwinStarted

QueryKey = tuple[str, int, int]


def key_of(message: Query | Cancel | TwinStarted) -> QueryKey:
    """Return the identity of the query that a message refers to."""
    return message.search, message.shard, message.retry


@dataclass
class Job:
    """A query that has neither finished nor been canceled."""

    query: Query
    root: Address
    slices_started: int = 0


class Leaf(LeafBase):
    """Queues queries, and runs their slices on the device."""

    jobs: dict[QueryKey, Job]
    """The jobs of both priorities, in the order of their next turns."""
    tombstones: dict[QueryKey, int]
    """The expiry time of each cancellation that found no query, earliest first."""
    cooldown: int
    """The number of slices that must start before a batch slice may overtake again."""

    def on_start(self) -> None:
        super().on_start()
        self.jobs = {}
        self.tombstones = {}
        self.cooldown = 0

    def on_query(self, query: Query, sender: Address) -> None:
        self._expire_tombstones()
        if key_of(query) not in self.tombstones:
            self.jobs[key_of(query)] = Job(query, sender)
            self._start_next_slice()

    def on_cancel(self, cancel: Cancel, sender: Address) -> None:
        self._drop(key_of(cancel))

    def on_twin_started(self, notice: TwinStarted, sender: Address) -> None:
        job = self.jobs.get(key_of(notice))
        if job is None or job.slices_started == 0:
            self._drop(key_of(notice))

    def slice_finished(self, query: Query, index: int, result: str) -> None:
        """Reply after a query's last slice, or else move the query to the back of the queue."""
        job = self.jobs.pop(key_of(query), None)
        if job is not None:
            if job.slices_started == query.slices:
                self.send(job.root, Reply(query.search, query.shard, result))
            else:
                self.jobs[key_of(query)] = job
        self._start_next_slice()

    def _drop(self, key: QueryKey) -> None:
        """Forget the query, or leave a tombstone in case it has yet to arrive."""
        self._expire_tombstones()
        if self.jobs.pop(key, None) is None:
            self.tombstones.pop(key, None)  # A renewed tombstone must move to the end.
            self.tombstones[key] = self.monotonic() + self.config.max_reordering

    def _expire_tombstones(self) -> None:
        """Discard the tombstones whose queries can no longer arrive."""
        while self.tombstones:
            key, expiry = next(iter(self.tombstones.items()))
            if expiry >= self.monotonic():
                return
            del self.tombstones[key]

    def _start_next_slice(self) -> None:
        """Give the device a slice, if it is idle and a query is waiting."""
        if not self.device_is_idle:
            return
        interactive = next((job for job in self.jobs.values() if not job.query.batch), None)
        batch = next((job for job in self.jobs.values() if job.query.batch), None)
        if interactive and batch and self.cooldown == 0:
            self.cooldown = self.config.batch_every - 1
            self._run(batch)
        elif job := interactive or batch:
            self.cooldown = max(0, self.cooldown - 1)
            self._run(job)

    def _run(self, job: Job) -> None:
        """Start the job's next slice, and notify its twin if that is the first one."""
        query = job.query
        self.run_slice(query, job.slices_started)
        if job.slices_started == 0 and query.twin is not None:
            self.send(query.twin, TwinStarted(*key_of(query)))
        job.slices_started += 1
