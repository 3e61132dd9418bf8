"""Correct frontends and servers that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS, Timer
from distlab.grade.mutants import Variants
from labs.lab8_tail.admission import RETRY_COST, BackoffTimer, Frontend, Server
from labs.lab8_tail.rpc import Status

variant = Variants("D")


class ResponseTimer(Timer, frozen=True):
    id: str


@variant()
class NewestAttemptFirst(Server):
    """Admits everything, serves the queue in LIFO order, and refuses only the attempts that have expired."""

    def _should_admit(self, entry):
        return True

    def _can_finish(self, entry, wait=0):
        return self.monotonic() < entry.deadline

    def _execute_next(self):
        self.queue.reverse()
        super()._execute_next()
        self.queue.reverse()


@variant()
class BoundedQueue(Server):
    """Queues at most ten attempts, and otherwise refuses only those that have expired."""

    def _should_admit(self, entry):
        return len(self.queue) < 10

    def _can_finish(self, entry, wait=0):
        return self.monotonic() < entry.deadline


@variant()
class ControlledDelay(Server):
    """Like CoDel, limits the wait in the queue to 60 ms once the queue has not been empty for 100 ms."""

    last_empty: int = 0

    def _should_admit(self, entry):
        if not self.queue:
            self.last_empty = self.monotonic()
        return True

    def _can_finish(self, entry, wait=0):
        now = self.monotonic()
        waited = now - (entry.deadline - entry.attempt.timeout)
        return now < entry.deadline and (now - self.last_empty < 100 * MS or waited < 60 * MS)


@variant()
class DropsLateAttemptsSilently(Server):
    """Admits everything, and discards an attempt without a reply if it can no longer finish in time."""

    def _should_admit(self, entry):
        return True

    def _reply(self, entry, status):
        if status is not Status.REFUSED:
            super()._reply(entry, status)


@variant()
class ChargesAfterBackoff(Frontend):
    """Always waits for the backoff, and checks the budget only when it is about to send the retry."""

    def attempt_ended(self, attempt, status):
        budget, self.budget = self.budget, RETRY_COST
        super().attempt_ended(attempt, status)
        self.budget = budget

    def on_backoff_timer(self, timer: BackoffTimer):
        if self.budget < RETRY_COST:
            self._respond(self.requests[timer.id], Status.FAILED)
        else:
            self.budget -= RETRY_COST
            super().on_backoff_timer(timer)


@variant()
class RetriesRefusals(Frontend):
    """Also retries an attempt that the server has refused."""

    def _should_retry(self, entry, status, backoff):
        return super()._should_retry(entry, Status.FAILED, backoff) and status is not Status.OK


@variant()
class RetriesWithoutBackoff(Frontend):
    """Sends a retry immediately."""

    def set_timer(self, timer, after):
        super().set_timer(timer, 0 if isinstance(timer, BackoffTimer) else after)


@variant()
class ShortAttemptTimeouts(Frontend):
    """Divides a request's time among its attempts, but gives each at least 100 ms if that much is left."""

    def call(self, server, attempt):
        share = self.requests[attempt.id].request.timeout // self.config.max_attempts
        super().call(server, replace(attempt, timeout=min(attempt.timeout, max(share, 100 * MS))))


@variant()
class RetryBudgetStartsEmpty(Frontend):
    """Starts without any budget, and never reports a request as refused."""

    def on_start(self):
        super().on_start()
        self.budget = 0

    def _respond(self, entry, status):
        super()._respond(entry, status if status is Status.OK else Status.FAILED)


@variant()
class SlowestFrontend(Frontend):
    """Always backs off for ``max_backoff``, and reports a failure only 1 ms after the deadline."""

    def _should_retry(self, entry, status, backoff):
        return super()._should_retry(entry, status, self.config.max_backoff)

    def set_timer(self, timer, after):
        is_backoff = isinstance(timer, BackoffTimer)
        super().set_timer(timer, self.config.max_backoff if is_backoff else after)

    def _respond(self, entry, status):
        if status is Status.OK:
            super()._respond(entry, status)
        else:
            delay = entry.deadline + 1 * MS - self.monotonic()
            self.set_timer(ResponseTimer(entry.request.id), delay)

    def on_response_timer(self, timer: ResponseTimer):
        super()._respond(self.requests[timer.id], Status.FAILED)
