"""Overload control (part D).

After a stall, a server's queue is full of requests whose clients have given up. Serving them makes the new requests
late too, and their retries add more load, so the service stays down although the stall has ended. This is a
metastable failure. The frontend prevents it by limiting retries, and the server by refusing work that cannot finish in
time.
"""

from __future__ import annotations

from collections import deque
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

# BEGIN SOLUTION 8D: define your timers, and the state that you keep for each request and attempt
RETRY_COST = 100
"""The budget is counted in hundredths of a retry, so that it is an exact integer."""


class BackoffTimer(Timer, frozen=True):
    id: str


@dataclass
class OpenRequest:
    """A request that the frontend has not answered yet."""

    request: Request
    user: Address
    deadline: int
    attempts: int = 0
    may_have_run: bool = False


@dataclass
class QueuedAttempt:
    """An attempt that the server has admitted."""

    attempt: Attempt
    frontend: Address
    deadline: int


# END SOLUTION


class Frontend(FrontendBase):
    """Passes each request to its server, and retries within a budget."""

    # BEGIN SOLUTION 8D: declare your fields
    requests: dict[str, OpenRequest]
    budget: int
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 8D: initialize your fields
        self.requests, self.budget = {}, self.config.retry_burst * RETRY_COST
        # END SOLUTION

    def on_request(self, request: Request, sender: Address) -> None:
        # BEGIN SOLUTION 8D: remember the deadline, and send the first attempt
        self.requests[request.id] = OpenRequest(request, sender, self.monotonic() + request.timeout)
        limit = self.config.retry_burst * RETRY_COST
        self.budget = min(self.budget + self.config.retry_percent, limit)
        self._send_attempt(self.requests[request.id])
        # END SOLUTION

    def attempt_ended(self, attempt: Attempt, status: Status) -> None:
        """Handle the server's reply or the attempt's timeout."""
        # BEGIN SOLUTION 8D: retry, or send the response
        entry = self.requests[attempt.id]
        entry.may_have_run |= status is not Status.REFUSED
        # A random backoff keeps the retries of requests that failed together from arriving together.
        backoff = self.random.randint(0, self.config.max_backoff)
        if self._should_retry(entry, status, backoff):
            self.budget -= RETRY_COST
            self.set_timer(BackoffTimer(attempt.id), backoff)
        else:
            self._respond(entry, status)
        # END SOLUTION

    # BEGIN SOLUTION 8D: add the handlers of your timers, and any helper methods that you need
    def on_backoff_timer(self, timer: BackoffTimer) -> None:
        self._send_attempt(self.requests[timer.id])

    def _should_retry(self, entry: OpenRequest, status: Status, backoff: int) -> bool:
        # A refusal means that the server is overloaded, so a retry would only add to its load.
        return (
            status in (Status.FAILED, Status.TIMED_OUT)
            and entry.attempts < self.config.max_attempts
            and self.monotonic() + backoff < entry.deadline
            and self.budget >= RETRY_COST
        )

    def _send_attempt(self, entry: OpenRequest) -> None:
        entry.attempts += 1
        timeout = min(self.config.attempt_timeout, entry.deadline - self.monotonic())
        self.call(entry.request.server, Attempt(entry.request.id, entry.attempts, timeout))

    def _respond(self, entry: OpenRequest, status: Status) -> None:
        if status is Status.REFUSED and entry.may_have_run:
            status = Status.FAILED
        del self.requests[entry.request.id]
        self.send(entry.user, Response(entry.request.id, status))

    # END SOLUTION


class Server(ServerBase):
    """Queues attempts for the database, and sheds those that cannot finish in time."""

    # BEGIN SOLUTION 8D: declare your fields
    queue: deque[QueuedAttempt]
    executing: QueuedAttempt | None
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 8D: initialize your fields
        self.queue, self.executing = deque(), None
        # END SOLUTION

    def on_attempt(self, attempt: Attempt, sender: Address) -> None:
        # BEGIN SOLUTION 8D: queue the attempt, or refuse it
        entry = QueuedAttempt(attempt, sender, self.monotonic() + attempt.timeout)
        if self._should_admit(entry):
            self.queue.append(entry)
            self._execute_next()
        else:
            self._reply(entry, Status.REFUSED)
        # END SOLUTION

    def execution_finished(self, attempt: Attempt, succeeded: bool) -> None:
        """Handle the database's result."""
        # BEGIN SOLUTION 8D: reply, and start the next attempt that is still worth executing
        assert self.executing is not None
        self._reply(self.executing, Status.OK if succeeded else Status.FAILED)
        self.executing = None
        self._execute_next()
        # END SOLUTION

    # BEGIN SOLUTION 8D: add any helper methods that you need
    def _should_admit(self, entry: QueuedAttempt) -> bool:
        """Return whether the attempt is likely to finish in time. This also limits the length of the queue."""
        return self._can_finish(entry, len(self.queue) * self.config.service_time)

    def _can_finish(self, entry: QueuedAttempt, wait: int = 0) -> bool:
        return self.monotonic() + wait + self.config.time_to_finish <= entry.deadline

    def _execute_next(self) -> None:
        while self.database_is_idle and self.queue:
            entry = self.queue.popleft()
            if self._can_finish(entry):
                self.executing = entry
                self.execute(entry.attempt)
            else:
                self._reply(entry, Status.REFUSED)

    def _reply(self, entry: QueuedAttempt, status: Status) -> None:
        self.send(entry.frontend, AttemptReply(entry.attempt.id, entry.attempt.number, status))

    # END SOLUTION
