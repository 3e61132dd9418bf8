"""Correct managers of actors that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from collections import deque

from distlab.core import MS, Timer
from distlab.grade.mutants import Variants
from labs.lab7_tasks.actors import Actors
from labs.lab7_tasks.tables import State
from labs.lab7_tasks.tasks import Error, ErrorKind

variant = Variants("E")


class InvokeCalls(Timer, frozen=True):
    actor: str


@variant()
class ServesNewestCallerFirst(Actors):
    """When an actor starts, serves the callers' queues in reverse order."""

    def actor_started(self, actor):
        state = self.actors[actor]
        state.queues = dict(reversed(state.queues.items()))
        super().actor_started(actor)


@variant()
class RetriesCallerByCaller(Actors):
    """After a restart, sends the interrupted calls grouped by caller, which keeps only each caller's order."""

    def actor_started(self, actor):
        state = self.actors[actor]
        calls = sorted(state.in_flight, key=lambda task_id: self.tasks[task_id].spec.caller)
        if not state.options.checkpoint_every:  # exact recovery needs the original order
            state.in_flight = deque(calls)
        super().actor_started(actor)


@variant()
class RetainsCallsEarly(Actors):
    """Retains a call when it is submitted, and discards it if it fails without running."""

    def submit_call(self, call):
        super().submit_call(call)
        state = self.actors[call.spec.actor]
        if state.options.checkpoint_every and not state.death:
            self.retain(call)

    def _fail_all_calls(self, state, death):
        for calls in (state.in_flight, *state.queues.values()):
            for task_id in calls:
                self.discard(self.tasks[task_id])
        super()._fail_all_calls(state, death)


@variant()
class FailsQueuedCallsOnKill(Actors):
    """Fails the queued and later calls as soon as the actor is killed for good, before its process has stopped."""

    def kill(self, actor, no_restart):
        super().kill(actor, no_restart)
        state = self.actors[actor]
        if no_restart:
            state.death = state.death or Error(ErrorKind.ACTOR_DIED, actor)
            queues, state.queues = state.queues, {}
            for queue in queues.values():
                for task_id in queue:
                    self.fail(self.tasks[task_id], state.death)


@variant()
class InvokesUntilActorDies(Actors):
    """Keeps sending calls to an actor that was killed but may restart, until its death is reported."""

    def kill(self, actor, no_restart):
        state = self.actors[actor]
        was_started = state.is_started
        super().kill(actor, no_restart)
        state.is_started = was_started and not state.is_killed


@variant()
class LogsOnlyRestartableActors(Actors):
    """Keeps no log for an actor that has no restarts left."""

    def call_finished(self, call):
        super().call_finished(call)
        state = self.actors[call.spec.actor]
        while state.log and state.restarts == state.options.max_restarts:
            self.discard(self.tasks[state.log.popleft()])

    def save_checkpoint(self, actor, checkpoint):
        if checkpoint.last_call in self.actors[actor].log:
            super().save_checkpoint(actor, checkpoint)


@variant()
class InvokesFromTimer(Actors):
    """Sends ready calls from a timer, 3 ms after the latest one became ready."""

    def call_ready(self, call):
        self.set_timer(InvokeCalls(call.spec.actor), 3 * MS)

    def on_invoke_calls(self, timer: InvokeCalls):
        if state := self.actors.get(timer.actor):
            for caller in list(state.queues):
                self._invoke_ready_calls(state, caller)


@variant()
class SendsOneCallAtATime(Actors):
    """Sends a call only after the previous one has finished, so a crash interrupts at most one call."""

    def _invoke_ready_calls(self, state, caller):
        queue = state.queues[caller]
        is_idle = state.is_started and not state.in_flight
        if is_idle and queue and self.tasks[queue[0]].state is State.READY:
            state.in_flight.append(queue[0])
            self.invoke(self.tasks[queue.popleft()])

    def call_finished(self, call):
        super().call_finished(call)
        state = self.actors[call.spec.actor]
        for caller in state.queues:
            self._invoke_ready_calls(state, caller)
