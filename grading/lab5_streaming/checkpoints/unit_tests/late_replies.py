"""A unit test of one coordinator among model tasks, whose replies often arrive after their checkpoint was aborted."""

from __future__ import annotations

from random import Random

from distlab.core import MS, SECOND, Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require
from grading.lab5_streaming.checkpoints.judges.coordinator import SLACK
from labs.lab5_streaming.checkpoints import (
    Abort,
    Acknowledge,
    Complete,
    CoordinatorConfig,
    Decline,
    Running,
    Snapshot,
    Trigger,
    complete_key,
    pack,
    part_key,
)

JOB = "job"
TASKS = (Address("numbers-0"), Address("tally-0"), Address("tally-1"))
TIMEOUT = 200 * MS
LONG_TIMEOUT = 3 * SECOND
"""Longer than any fault of a cluster run, where a long timeout therefore never expires."""
ROUND_TRIP = 60 * MS
"""The longest round trip without faults. A reply arrives at most this long after its checkpoint was aborted."""


class Job(Bench):
    """A coordinator whose tasks are slow or decline at random, but do not fail."""

    patience = 0

    def __init__(self, solution: Solution, seed: int, timeout: int) -> None:
        self.timeout = timeout
        self.choices = Random(seed)
        self.interval = self.choices.choice([20, 20, 50]) * MS
        self.remaining = dict(zip(TASKS, sorted(self.choices.choices([3, 4], k=3)), strict=True))
        """How many more checkpoints start before each task has finished."""
        self.replies: list[tuple[int, Address, Acknowledge | Decline]] = []
        """The replies that have not arrived yet, with their arrival times, in order."""
        self.checkpoint = self.started_at = 0
        self.is_in_progress = self.is_declined = self.is_final = False
        self.deadline = SECOND
        """When the checkpoint in progress must have ended, or else when the next one must have started."""
        config = CoordinatorConfig(JOB, TASKS, TASKS[:1], self.interval, self.timeout)
        super().__init__(solution.module("coordinator").Coordinator, config, "coordinator")

    def reply(self, to: str, message: Message) -> None:
        is_current = self.is_in_progress and getattr(message, "checkpoint", 0) == self.checkpoint
        if isinstance(message, Trigger) and not is_current:
            self._begin(message.checkpoint)
        elif isinstance(message, Complete | Abort) and is_current:
            self._end(is_complete=isinstance(message, Complete))

    def _begin(self, checkpoint: int) -> None:
        require(
            not self.is_final,
            f"The coordinator triggered another checkpoint, although checkpoint {self.checkpoint} shows "
            "that every task had already finished.",
            "no more checkpoints",
            f"a Trigger for checkpoint {checkpoint}",
            "CP-C1",
        )
        self.checkpoint, self.is_in_progress, self.is_declined = checkpoint, True, False
        self.started_at, self.deadline = self.time, self.time + self.timeout + SLACK
        for task in TASKS:
            self.remaining[task] -= 1
            delay = self.choices.randrange(MS, ROUND_TRIP)
            if task != TASKS[0] and self.choices.random() < 0.3:
                delay += self.timeout
            reply: Acknowledge | Decline = Acknowledge(checkpoint, self.remaining[task] <= 0)
            if self.choices.random() < 0.2:
                reply = Decline(checkpoint, "the state cannot be serialized")
            earlier = [at for at, sender, _ in self.replies if sender == task]
            self.replies.append((max([self.time + delay, *earlier]), task, reply))
        self.replies.sort(key=lambda each: each[0])

    def _end(self, *, is_complete: bool) -> None:
        took = self.time - self.started_at
        require(
            is_complete or self.is_declined or took >= self.timeout,
            f"The coordinator aborted checkpoint {self.checkpoint}, although no task had declined it and "
            "it had not timed out.",
            f"no abort before the timeout of {self.timeout // MS} ms",
            f"an abort after {took // MS} ms",
            "CP-L1",
        )
        self.is_in_progress, self.deadline = False, self.time + self.interval + SLACK
        self.is_final = is_complete and max(self.remaining.values()) <= 0
        self.replies = [each for each in self.replies if each[0] <= self.time + ROUND_TRIP]
        if self.choices.random() < 0.5:
            # Counted from the abort, the replies reach the next checkpoint even if the coordinator is slow.
            self.replies = [
                (self.time + ROUND_TRIP, task, reply) for _, task, reply in self.replies
            ]

    def _receive(self, task: Address, reply: Acknowledge | Decline) -> None:
        if isinstance(reply, Acknowledge):
            blob = pack(JOB, reply.checkpoint, task, Snapshot(is_over=reply.is_over))
            self.store.put_if_absent(part_key(JOB, reply.checkpoint, task), blob)
        elif self.is_in_progress and reply.checkpoint == self.checkpoint:
            self.is_declined, self.deadline = True, min(self.deadline, self.time + SLACK)
        self.deliver(reply, task)

    def _miss_deadline(self) -> None:
        if self.is_in_progress and self.store.exists(complete_key(JOB, self.checkpoint)):
            self._end(is_complete=True)
            return
        require(
            not self.is_in_progress,
            f"The coordinator neither completed nor aborted checkpoint {self.checkpoint} in time. It must "
            f"do so within {SLACK // MS} ms after a task declines it or its timeout of {self.timeout // MS} ms "
            "expires, even if late replies for an earlier checkpoint arrive.",
            f"Complete or Abort by time {self.deadline // MS} ms",
            "neither message",
            "CP-L1",
        )
        require(
            self.is_final,
            "The coordinator did not trigger the next checkpoint in time. It must do so within the "
            f"interval of {self.interval // MS} ms plus {SLACK // MS} ms after the previous one ended, even "
            "if late replies for that one arrive.",
            f"a Trigger by time {self.deadline // MS} ms",
            "no Trigger",
            "ST-L3",
        )

    def run(self) -> None:
        """Start the job, and deliver the tasks' replies until a little after its final checkpoint."""
        for task in TASKS:
            self.open_session(task)
        for task in TASKS:
            self.deliver(Running(), task)
        end = 2 * max(SECOND, self.timeout)
        while self.time < end and not (self.is_final and self.time >= self.deadline):
            arrivals = [at for at, _, _ in self.replies[:1]]
            self.advance(max(0, min([self.deadline, *arrivals, *self.timers.values()]) - self.time))
            if self.replies and self.replies[0][0] <= self.time:
                self._receive(*self.replies.pop(0)[1:])
            elif self.time >= self.deadline:
                self._miss_deadline()


def change_nothing(solution: Solution) -> None:
    """A late ``Acknowledge`` or ``Decline`` must not change when checkpoints start and end."""
    for seed in range(40):
        Job(solution, seed, TIMEOUT if seed < 36 else LONG_TIMEOUT).run()
