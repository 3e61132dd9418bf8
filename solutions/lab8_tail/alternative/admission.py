"""Overload control with a retry budget and an adaptive LIFO queue (part D).

The frontend pays for retries from a token bucket when it sends them, and never retries a refusal.
Every attempt and every backoff ends by the request's deadline, so the deadline needs no timer.

The server works in order of arrival while its queue is short. Once the oldest attempt has waited
too long, it serves the newest first, so fresh requests succeed as soon as a stall ends (Maurer,
"Fail at Scale", 2015). A timer refuses each queued attempt when it can no longer finish in time,
which tells the frontend not to retry even while the database is stalled.
"""

from __future__ import annotations

from dataclasses import dataclass

from distlab.core import Address, Timer
from labs.lab8_tail.rpc import (
    Attempt,
    AttemptReply,
    FrontendBase,
    Request,
    Response,
    ServerBase,
    Status,
)

RETRY_COST = 100
"""The tokens that one retry costs. Each first attempt earns ``retry_percent`` tokens."""
CONGESTED_WAIT = 5
"""The queue is congested when its oldest attempt has waited for more service times than this."""


class BackoffOver(Timer, frozen=True):
    """The request may be retried now."""

    id: str


class TooLateToStart(Timer, frozen=True):
    """The queued attempt can no longer finish in time."""

    id: str
    number: int


@dataclass
class OpenRequest:
    """A request that has no response yet."""

    request: Request
    user: Address
    deadline: int
    attempts: int = 0
    status: Status = Status.REFUSED
    """The response that the attempts so far justify."""


@dataclass
class QueuedAttempt:
    """An attempt that the server has accepted."""

    attempt: Attempt
    frontend: Address
    arrived: int


class Frontend(FrontendBase):
    """Passes each request to its server, and retries within a budget."""

    requests: dict[str, OpenRequest]
    tokens: int

    def on_start(self) -> None:
        super().on_start()
        self.requests = {}
        self.tokens = self.config.retry_burst * RETRY_COST

    def on_request(self, request: Request, sender: Address) -> None:
        pending = OpenRequest(request, sender, self.monotonic() + request.timeout)
        self.requests[request.id] = pending
        if self._time_left(pending) <= 0:
            self._respond(pending)
            return
        capacity = self.config.retry_burst * RETRY_COST
        self.tokens = min(self.tokens + self.config.retry_percent, capacity)
        self._send_attempt(pending)

    def attempt_ended(self, attempt: Attempt, status: Status) -> None:
        """Back off if the request is worth retrying, or else respond."""
        pending = self.requests[attempt.id]
        if status != Status.REFUSED:  # A refusal must not hide that an earlier attempt has run.
            pending.status = status
        if status in (Status.FAILED, Status.TIMED_OUT) and self._may_retry(pending):
            longest = min(self.config.max_backoff, self._time_left(pending) // 2)
            self.set_timer(BackoffOver(attempt.id), self.random.randint(0, longest))
        else:
            self._respond(pending)

    def on_backoff_over(self, timer: BackoffOver) -> None:
        pending = self.requests[timer.id]
        if self._may_retry(pending):
            self.tokens -= RETRY_COST
            self._send_attempt(pending)
        else:
            self._respond(pending)

    def _time_left(self, pending: OpenRequest) -> int:
        """Return the time until the request's deadline."""
        return pending.deadline - self.monotonic()

    def _may_retry(self, pending: OpenRequest) -> bool:
        """Return whether the attempt limit, the budget and the deadline allow a retry now."""
        return (
            pending.attempts < self.config.max_attempts
            and self.tokens >= RETRY_COST
            and self._time_left(pending) > 0
        )

    def _send_attempt(self, pending: OpenRequest) -> None:
        """Send the request's next attempt, which ends by the deadline."""
        pending.attempts += 1
        timeout = min(self.config.attempt_timeout, self._time_left(pending))
        self.call(pending.request.server, Attempt(pending.request.id, pending.attempts, timeout))

    def _respond(self, pending: OpenRequest) -> None:
        """Send the response, and forget the request."""
        del self.requests[pending.request.id]
        self.send(pending.user, Response(pending.request.id, pending.status))


class Server(ServerBase):
    """Queues attempts for the database, and sheds those that cannot finish in time."""

    queue: dict[TooLateToStart, QueuedAttempt]
    """The waiting attempts, oldest first, by the timer that refuses them."""
    executing: QueuedAttempt | None

    def on_start(self) -> None:
        super().on_start()
        self.queue = {}
        self.executing = None

    def on_attempt(self, attempt: Attempt, sender: Address) -> None:
        queued = QueuedAttempt(attempt, sender, self.monotonic())
        slack = attempt.timeout - self.config.time_to_finish
        if slack < 0:
            self._reply(queued, Status.REFUSED)
            return
        timer = TooLateToStart(attempt.id, attempt.number)
        self.queue[timer] = queued
        self.set_timer(timer, slack)
        self._execute_next()

    def on_too_late_to_start(self, timer: TooLateToStart) -> None:
        self._reply(self.queue.pop(timer), Status.REFUSED)

    def execution_finished(self, attempt: Attempt, succeeded: bool) -> None:
        """Report the database's result, and start the next attempt."""
        assert self.executing is not None
        self._reply(self.executing, Status.OK if succeeded else Status.FAILED)
        self.executing = None
        self._execute_next()

    def _execute_next(self) -> None:
        """Give an idle database the oldest attempt, or the newest if the queue is congested."""
        if not self.database_is_idle or not self.queue:
            return
        oldest, newest = next(iter(self.queue)), next(reversed(self.queue))
        waited = self.monotonic() - self.queue[oldest].arrived
        chosen = newest if waited > CONGESTED_WAIT * self.config.service_time else oldest
        self.cancel_timer(chosen)
        self.executing = self.queue.pop(chosen)
        self.execute(self.executing.attempt)

    def _reply(self, queued: QueuedAttempt, status: Status) -> None:
        """Send an attempt's outcome to its frontend."""
        self.send(queued.frontend, AttemptReply(queued.attempt.id, queued.attempt.number, status))
