"""The users and the databases of part 8D, and a service without overload control. Times are in milliseconds."""

from __future__ import annotations

from collections import deque

from msgspec import field

from distlab.core import MS, Address, Config, Node, Ok, Operation, Ticket, Timer
from grading.lab8_tail.workload.fakes import LoadGenerator, Series, jittered, series_of
from labs.lab8_tail.rpc import (
    Attempt,
    AttemptReply,
    Execute,
    Executed,
    FrontendBase,
    Request,
    Response,
    ServerBase,
    Status,
)

FRONTEND = Address("front")


class Requests(Series, frozen=True):
    """A series of requests."""

    server: Address = Address("s1")
    timeout: int = 600
    errors: int = 0
    """The database fails this many attempts of each request."""


class Stall(Operation, frozen=True):
    """The database finishes nothing for this long."""

    ms: int


class Users(LoadGenerator):
    def on_requests(self, requests: Requests, ticket: Ticket) -> None:
        self.start_series(requests, ticket, (requests.timeout + 20) * MS)

    def issue(self, series: Requests, request: str) -> None:
        self.send(FRONTEND, Request(request, series.server, series.timeout * MS))

    def on_response(self, response: Response, sender: Address) -> None:
        """The judges read the response from the trace."""


class DatabaseConfig(Config, frozen=True):
    errors: dict[str, int] = field(default_factory=dict)
    """The number of attempts that fail, by the name of the series."""
    ms: float = 8
    """The mean execution time. The messages to and from the database take another 2 ms."""


class ExecutionEnded(Timer, frozen=True):
    server: Address
    executed: Executed


class StallEnded(Timer, frozen=True):
    ticket: Ticket


class Database(Node):
    """Executes attempts. The judges check that a server gives it only one at a time."""

    config: DatabaseConfig
    stalled_until: int

    def on_start(self) -> None:
        self.stalled_until = 0

    def on_stall(self, stall: Stall, ticket: Ticket) -> None:
        self.stalled_until = max(self.stalled_until, self.monotonic() + stall.ms * MS)
        self.set_timer(StallEnded(ticket), stall.ms * MS)

    def on_stall_ended(self, timer: StallEnded) -> None:
        self.finish(timer.ticket, Ok())

    def on_execute(self, execute: Execute, sender: Address) -> None:
        attempt = execute.attempt
        succeeds = attempt.number > self.config.errors.get(series_of(attempt.id)[0], 0)
        time = jittered(self.config.ms, 0.25, attempt.id, attempt.number)
        self.set_timer(ExecutionEnded(sender, Executed(execute.token, succeeds)), time)

    def on_execution_ended(self, timer: ExecutionEnded) -> None:
        if (remaining := self.stalled_until - self.monotonic()) > 0:
            self.set_timer(timer, remaining)
        else:
            self.send(timer.server, timer.executed)


class NaiveFrontend(FrontendBase):
    """The baseline's frontend, which retries every unsuccessful attempt."""

    requests: dict[str, tuple[Request, Address]]

    def on_start(self) -> None:
        super().on_start()
        self.requests = {}

    def on_request(self, request: Request, sender: Address) -> None:
        self.requests[request.id] = request, sender
        self.call(request.server, Attempt(request.id, 1, self.config.attempt_timeout))

    def attempt_ended(self, attempt: Attempt, status: Status) -> None:
        request, user = self.requests[attempt.id]
        if status is not Status.OK and attempt.number < self.config.max_attempts:
            self.call(request.server, Attempt(attempt.id, attempt.number + 1, attempt.timeout))
        else:
            del self.requests[attempt.id]
            self.send(user, Response(attempt.id, status))


class NaiveServer(ServerBase):
    """The baseline's server, which executes every attempt in the order of arrival."""

    queue: deque[tuple[Attempt, Address]]

    def on_start(self) -> None:
        super().on_start()
        self.queue = deque()

    def on_attempt(self, attempt: Attempt, sender: Address) -> None:
        self.queue.append((attempt, sender))
        if self.database_is_idle:
            self.execute(attempt)

    def execution_finished(self, attempt: Attempt, succeeded: bool) -> None:
        status = Status.OK if succeeded else Status.FAILED
        self.send(self.queue.popleft()[1], AttemptReply(attempt.id, attempt.number, status))
        if self.queue:
            self.execute(self.queue[0][0])
