"""An ApplicationMaster that polls its workers in rounds.

A round ends when all workers have replied or ``config.patience`` has elapsed. The next round's assignments are
computed from the workers' replies alone, so no record of earlier assignments is needed.
"""

from __future__ import annotations

from distlab.core import Address, Node, Timer
from labs.lab3_scheduler.attempts import (
    DECISION,
    Alive,
    AttemptConfig,
    Continue,
    Decision,
    Look,
    Output,
    Seen,
    StartAttempt,
    StopAttempt,
    result_key,
)
from labs.lab3_scheduler.cluster import Task


class Tick(Timer, frozen=True):
    """The heartbeat timer."""


class AppAttempt(Node):
    config: AttemptConfig
    current_attempt: int
    order: StartAttempt | None
    """The request that started the current attempt, or None if no attempt is running."""
    until: int
    round: int
    since: int
    """The monotonic time at which the current round began."""
    plan: dict[str, tuple[Task, ...]]
    """The tasks that each worker is asked to start in this round."""
    answers: dict[str, Seen]
    """The workers' replies in this round."""
    outputs: dict[str, Output]
    is_through: bool

    def on_start(self) -> None:
        self.current_attempt = 0
        self.round = self.monotonic()  # This exceeds the round numbers of earlier incarnations.
        self.order = None

    def on_start_attempt(self, start: StartAttempt) -> None:
        if start.attempt > self.current_attempt:
            self.current_attempt, self.order = start.attempt, start
            self.until = 0
            self.outputs, self.is_through = {}, False
            self.begin_round({})
            self.on_tick()

    def begin_round(self, plan: dict[str, tuple[Task, ...]]) -> None:
        self.round += 1
        self.since = self.monotonic()
        self.plan, self.answers = plan, {}

    @property
    def is_master(self) -> bool:
        return self.order is not None and self.monotonic() < self.until

    def on_tick(self) -> None:
        if self.order is None:
            return
        self.set_timer(Tick(), self.config.heartbeat)
        if self.is_master:
            self.commit(self.order)
            is_late = self.monotonic() - self.since >= self.config.patience
            if is_late or len(self.answers) == len(self.order.workers):
                self.begin_round(self.plan_for(self.order))
        self.send(
            Address(self.config.rm), Alive(self.current_attempt, self.monotonic(), self.is_through)
        )
        for worker in self.order.workers:
            start = self.plan.get(worker, ())
            if worker not in self.answers and (self.is_master or not start):
                self.send(Address(worker), Look(self.current_attempt, self.round, start))

    def plan_for(self, order: StartAttempt) -> dict[str, tuple[Task, ...]]:
        """Assign waiting tasks to the workers that replied in this round. Tasks of the other workers are reassigned."""
        busy = {name for seen in self.answers.values() for name in seen.running}
        waiting = [t for t in order.tasks if t.name not in busy and t.name not in self.outputs]
        plan = {}
        for worker, seen in self.answers.items():
            # A delayed Look of an earlier round can leave a worker with more tasks than slots.
            room = max(self.config.slots - len(seen.running), 0)
            plan[worker], waiting = tuple(waiting[:room]), waiting[room:]
        return plan

    def commit(self, order: StartAttempt) -> None:
        names = [task.name for task in order.tasks]
        if all(name in self.outputs for name in names):
            chosen = Decision(tuple(self.outputs[name] for name in names))
            self.store.put_if_absent(DECISION, chosen.to_bytes())
        if not self.is_through and self.store.exists(DECISION):
            for output in Decision.from_bytes(self.store.get(DECISION)).outputs:
                key = result_key(output.task)
                if not self.store.exists(key):
                    self.store.put_if_absent(key, self.store.get(output.key))
            self.is_through = True

    def on_seen(self, seen: Seen, worker: Address) -> None:
        if (seen.attempt, seen.number) == (self.current_attempt, self.round):
            self.answers[worker] = seen
            self.outputs = {output.task: output for output in seen.done} | self.outputs

    def on_continue(self, message: Continue) -> None:
        if message.attempt == self.current_attempt:
            self.until = max(self.until, message.said + self.config.lease)

    def on_stop_attempt(self, message: StopAttempt) -> None:
        if message.attempt == self.current_attempt:
            self.order = None
