"""Known bugs of part 8D."""

from __future__ import annotations

from distlab.grade.mutants import Mutants
from labs.lab8_tail.admission import RETRY_COST, BackoffTimer, Frontend, Server
from labs.lab8_tail.rpc import Attempt, Request, Status

mutant = Mutants("D")


@mutant("TL-S6")
class ChecksDeadlineOnlyOnArrival(Server):
    """The server checks the deadline when it queues an attempt, but not when it starts the attempt."""

    def _execute_next(self):
        if self.database_is_idle and self.queue:
            self.executing = self.queue.popleft()
            self.execute(self.executing.attempt)


@mutant("TL-S6")
class RetryGetsFullTimeout(Frontend):
    """A retry gets the full attempt timeout, even if the request has less time left."""

    def _send_attempt(self, entry):
        if not entry.attempts:
            super()._send_attempt(entry)
            return
        entry.attempts += 1
        attempt = Attempt(entry.request.id, entry.attempts, self.config.attempt_timeout)
        self.call(entry.request.server, attempt)


@mutant("TL-S6")
class ReportsLastStatus(Frontend):
    """The frontend reports a request as refused if its last attempt was refused, although an earlier one ran."""

    def _respond(self, entry, status):
        entry.may_have_run = False
        super()._respond(entry, status)


@mutant("TL-S6")
class RefusesAfterExecution(Server):
    """The server reports an attempt as refused if its deadline passed while the database was executing it."""

    def _reply(self, entry, status):
        super()._reply(entry, Status.REFUSED if self.monotonic() > entry.deadline else status)


@mutant("TL-C4")
class ServerRetriesToo(Server):
    """The server repeats a failed execution once, so the two layers' retries multiply."""

    repeated: Attempt | None = None

    def execution_finished(self, attempt, succeeded):
        has_time = self.executing is not None and self._can_finish(self.executing)
        if not succeeded and attempt != self.repeated and has_time:
            self.repeated = attempt
            self.execute(attempt)
        else:
            super().execution_finished(attempt, succeeded)


@mutant("TL-C4")
class RetryBudgetHasNoCap(Frontend):
    """Unused budget accumulates without limit, so a long healthy period pays for a retry storm."""

    def on_request(self, request: Request, sender):
        budget = self.budget
        super().on_request(request, sender)
        self.budget = budget + self.config.retry_percent


@mutant("TL-C4")
class RetriesEarnBudget(Frontend):
    """Every attempt earns budget, including the retries."""

    def on_backoff_timer(self, timer: BackoffTimer):
        limit = self.config.retry_burst * RETRY_COST
        self.budget = min(self.budget + self.config.retry_percent, limit)
        super().on_backoff_timer(timer)


@mutant("TL-C4")
class TimeoutsRetryForFree(Frontend):
    """Only retries after an error are charged to the budget. Retries after a timeout are not."""

    def attempt_ended(self, attempt, status):
        budget = self.budget
        super().attempt_ended(attempt, status)
        if status is Status.TIMED_OUT:
            self.budget = budget


@mutant("TL-L4")
class RefusesWhenBusy(Server):
    """The server's queue has room for only two attempts, so it refuses part of a small burst."""

    def _should_admit(self, entry):
        return len(self.queue) < 2


@mutant("TL-L4")
class BudgetNeverRefills(Frontend):
    """Requests earn no budget, so the frontend stops retrying for good after the initial burst."""

    def on_request(self, request: Request, sender):
        budget = self.budget
        super().on_request(request, sender)
        self.budget = budget


@mutant("TL-L4")
class BackoffPassesDeadline(Frontend):
    """The frontend checks the deadline only after the backoff, so its response can be late."""

    def _should_retry(self, entry, status, backoff):
        return super()._should_retry(entry, status, 0)

    def on_backoff_timer(self, timer: BackoffTimer):
        if self.monotonic() < (entry := self.requests[timer.id]).deadline:
            super().on_backoff_timer(timer)
        else:
            self._respond(entry, Status.TIMED_OUT)


@mutant("TL-L4")
class RetriesOnlyErrors(Frontend):
    """The frontend retries after an error but not after a timeout, so one lost message fails a request."""

    def _should_retry(self, entry, status, backoff):
        return status is Status.FAILED and super()._should_retry(entry, status, backoff)


@mutant("TL-L5")
class DropsOnlyExpiredAttempts(Server):
    """The server drops only attempts that have already expired, so it keeps starting ones that will finish too late."""

    def _should_admit(self, entry):
        return True

    def _can_finish(self, entry, wait=0):
        return self.monotonic() <= entry.deadline


@mutant("TL-L5")
class StallPoisonsEstimate(Server):
    """The server expects each execution to take as long as the last one. After a stall it refuses every attempt,
    so it never measures again.
    """

    started: int = 0
    estimate: int = 0

    def execute(self, attempt):
        self.started = self.monotonic()
        super().execute(attempt)

    def execution_finished(self, attempt, succeeded):
        self.estimate = self.monotonic() - self.started
        super().execution_finished(attempt, succeeded)

    def _should_admit(self, entry):
        return self._can_finish(entry, (len(self.queue) + 1) * self.estimate)


@mutant("TL-L5")
class StopsAtExpiredAttempt(Server):
    """After it refuses an expired attempt, the server does not try the next one until another attempt arrives."""

    def _should_admit(self, entry):
        return True

    def _execute_next(self):
        if self.database_is_idle and self.queue and not self._can_finish(self.queue[0]):
            self._reply(self.queue.popleft(), Status.REFUSED)
        else:
            super()._execute_next()
