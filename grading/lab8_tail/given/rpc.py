"""The messages and base classes of the overloaded service (part D). Times are in microseconds.

    user --Request--> frontend --Attempt--> server --Execute--> database

Messages carry timeouts rather than deadlines, as in gRPC, so the nodes' clocks do not have to agree.
"""

from __future__ import annotations

from enum import StrEnum

from distlab.core import MS, Address, Config, Message, Node, Timer


class Status(StrEnum):
    """The outcome of a request or of an attempt."""

    OK = "ok"
    REFUSED = "refused"
    """The work has not run and will not run."""
    FAILED = "failed"
    """The work did not succeed, but it may have run."""
    TIMED_OUT = "timed out"
    """No reply arrived in time. The work may have run."""


class Request(Message, frozen=True):
    """User to frontend: an idempotent request."""

    id: str
    """Unique among all requests."""
    server: Address
    """The only server that has the request's data."""
    timeout: int
    """The request's deadline is this long after it arrives at the frontend."""


class Response(Message, frozen=True):
    """Frontend to user: the outcome of a request."""

    id: str
    status: Status


class Attempt(Message, frozen=True):
    """Frontend to server: one attempt to execute a request."""

    id: str
    """The ID of the request."""
    number: int
    """1 for the first attempt, 2 for the first retry, and so on."""
    timeout: int
    """How long the frontend waits for the reply. The attempt's deadline is this long after it arrives."""


class AttemptReply(Message, frozen=True):
    """Server to frontend: the outcome of an attempt, which is ``OK``, ``REFUSED`` or ``FAILED``."""

    id: str
    number: int
    status: Status


class Execute(Message, frozen=True):
    """Server to database: execute this attempt."""

    token: int
    attempt: Attempt


class Executed(Message, frozen=True):
    """Database to server: the execution with this token has ended."""

    token: int
    succeeded: bool


class AttemptTimeout(Timer, frozen=True):
    id: str
    number: int


class FrontendConfig(Config, frozen=True):
    """The configuration of a frontend."""

    attempt_timeout: int = 250 * MS
    """The longest time that the frontend may wait for one attempt."""
    max_attempts: int = 2
    """The maximum number of attempts for one request, including the first."""
    retry_percent: int = 10
    """The retries that are allowed for every 100 first attempts."""
    retry_burst: int = 5
    """The retries that are allowed in any interval in addition to ``retry_percent``."""
    max_backoff: int = 50 * MS
    """The longest time that the frontend may wait before a retry."""


class ServerConfig(Config, frozen=True):
    """The configuration of a server."""

    database: Address
    service_time: int = 10 * MS
    """The mean time from ``execute`` to ``execution_finished`` while the database is healthy."""
    time_to_finish: int = 20 * MS
    """An attempt that starts with at least this much time left is answered in time, if the database is healthy."""


class FrontendBase(Node):
    """An RPC client. Your frontend calls ``call`` and overrides ``attempt_ended``."""

    config: FrontendConfig
    open_attempts: dict[AttemptTimeout, Attempt]

    def on_start(self) -> None:
        self.open_attempts = {}

    def call(self, server: Address, attempt: Attempt) -> None:
        """Send the attempt. ``attempt_ended`` is called exactly once for it, after ``attempt.timeout`` at most."""
        timer = AttemptTimeout(attempt.id, attempt.number)
        self.open_attempts[timer] = attempt
        self.set_timer(timer, max(0, attempt.timeout))
        self.send(server, attempt)

    def attempt_ended(self, attempt: Attempt, status: Status) -> None:
        """Handle the server's reply or the attempt's timeout. A reply that arrives after the timeout is discarded."""

    def on_attempt_reply(self, reply: AttemptReply, sender: Address) -> None:
        timer = AttemptTimeout(reply.id, reply.number)
        if timer in self.open_attempts:
            self.cancel_timer(timer)
            self.attempt_ended(self.open_attempts.pop(timer), reply.status)

    def on_attempt_timeout(self, timer: AttemptTimeout) -> None:
        self.attempt_ended(self.open_attempts.pop(timer), Status.TIMED_OUT)


class ServerBase(Node):
    """A server with one database connection. Your server calls ``execute`` and overrides ``execution_finished``."""

    config: ServerConfig
    running_execution: Execute | None

    def on_start(self) -> None:
        self.running_execution = None

    @property
    def database_is_idle(self) -> bool:
        """Whether the database can accept an attempt. It is already true when ``execution_finished`` is called."""
        return self.running_execution is None

    def execute(self, attempt: Attempt) -> None:
        """Start the attempt on the database, which executes one attempt at a time and cannot be interrupted."""
        # The random token distinguishes this execution from one that was started before a crash.
        self.running_execution = Execute(self.random.getrandbits(30), attempt)
        self.send(self.config.database, self.running_execution)

    def execution_finished(self, attempt: Attempt, succeeded: bool) -> None:
        """Handle the database's result."""

    def on_executed(self, executed: Executed, sender: Address) -> None:
        finished = self.running_execution
        if finished is not None and finished.token == executed.token:
            self.running_execution = None
            self.execution_finished(finished.attempt, executed.succeeded)
