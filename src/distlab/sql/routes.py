"""The two ways from a client to its session in one database. Their methods raise ``Aborted``.

As in XA, a client that can reach PostgreSQL owns its session. It notifies the participant when a branch begins, and
prepares when the participant passes on the coordinator's request. The participant votes and applies the decision,
so a prepared branch does not need its client. Every other session is in the participant's process.
"""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

import msgspec

from distlab.core.values import Fail, Ok, Outcome
from distlab.sql.errors import Aborted, transient
from distlab.sql.link import (
    Abort,
    Enlist,
    Hello,
    Link,
    Notices,
    PrepareAs,
    Report,
    Run,
    ToClient,
    Undo,
)
from distlab.sql.protocol import LOST_STATEMENTS, ROLLED_BACK, Location, session_environment
from distlab.sql.session import (
    LOST_SETTINGS,
    MAX_SECONDS,
    TOO_SLOW,
    Backend,
    History,
    Result,
    Statement,
    require_no_lost_settings,
)

if TYPE_CHECKING:
    from distlab.sql.postgres import PostgresSession


def route_to(database: str, locate: Callable[[], Location]) -> Route:
    location = locate()
    if location.postgres and location.environment == session_environment():
        # Psycopg or the password may be missing, or this process may reach another server under that name.
        with contextlib.suppress(ImportError, Aborted):
            return DirectRoute(database, locate, location)
    return Route(database, locate, location)


class Route:
    """The way through the participant."""

    def __init__(self, database: str, locate: Callable[[], Location], location: Location) -> None:
        self.database = database
        self.is_sqlite = location.postgres is None
        self.notices: list[str] = []
        self.statements = 0
        """The number of the branch's statements that the participant knows of."""
        self._locate = locate
        self._branch = ""
        self._history = History.UNUSED
        self._connect(location)

    def begin(self, branch: str) -> None:
        if self._link.has_ended():
            self._connect(self._locate())
        self._branch = branch
        self.statements = 0

    def execute(self, statement: Statement) -> Result:
        if self._link.has_ended():
            raise Aborted(LOST_STATEMENTS)
        self.statements += 1
        outcome = self._link.ask(Run(self._branch, self.statements, statement))
        result = msgspec.convert(_value(outcome), Result)
        self._history = result.history
        return result

    def awaited(self) -> int | None:
        """Return the descriptor whose input :meth:`serve` must handle during a commit."""
        return self._link.fileno() if self._link.is_open else None

    def serve(self) -> None:
        self._link.receive()

    def end(self, has_committed: bool) -> None:
        """Roll back, unless the branch is prepared. This never raises."""
        if self._branch and not has_committed:
            self._link.ask(Undo(self._branch))
        self._branch = ""

    def close(self) -> None:
        self._link.close()

    def _connect(self, location: Location) -> None:
        self._greet(location, None)

    def _greet(self, location: Location, backend: Backend | None) -> None:
        self._link = Link(self.database, location.socket, self._on_message)
        try:
            _value(self._link.ask(Hello(os.getpid(), backend, self._history)))
        except BaseException:
            self._link.close()
            raise

    def _on_message(self, message: ToClient) -> None:
        if isinstance(message, Notices):
            self.notices += message.texts


class DirectRoute(Route):
    """A session of the client's own, which outlasts a restart of the participant."""

    def __init__(self, database: str, locate: Callable[[], Location], location: Location) -> None:
        self._session = _open_session(location)
        self._abort_reason = self._prepared_name = ""
        self._is_preparing = False
        self._deadline = 0.0
        try:
            super().__init__(database, locate, location)
        except BaseException:
            self._session.close()
            raise

    def begin(self, branch: str) -> None:
        if self._session.is_lost():
            self.close()
            replacement = _open_session(self._locate())
            require_no_lost_settings(self._session.history, replacement)
            self._session = replacement
        super().begin(branch)
        self._abort_reason = self._prepared_name = ""
        self.statements = 1
        self._link.send(Enlist(branch))
        self._session.begin(self._check, self._check)

    def execute(self, statement: Statement) -> Result:
        self._deadline = time.monotonic() + MAX_SECONDS
        try:
            return self._session.execute(statement)
        finally:
            self.notices += self._session.take_notices()
            if self._session.history is History.CONFIGURED and self._session.is_lost():
                raise Aborted(LOST_SETTINGS)  # no retry can succeed
            self._check()  # the participant's reason also explains why it has ended the session

    def awaited(self) -> int | None:
        if self._is_preparing:
            return self._session.connection.fileno()
        return super().awaited() if self._branch else None

    def serve(self) -> None:
        self._deadline = time.monotonic() + MAX_SECONDS
        try:
            self._check()
            if self._is_preparing:
                self._session.finish_prepare()
                self._report("")
            elif self._prepared_name:
                self._session.start_prepare(self._prepared_name)
                self._is_preparing = True
        except Aborted as error:
            self._session.roll_back()
            self._report(str(error))

    def end(self, has_committed: bool) -> None:
        if self._branch:
            self._session.roll_back()
            self._report(ROLLED_BACK)

    def close(self) -> None:
        self._session.close()
        super().close()

    def _connect(self, location: Location) -> None:
        self._greet(location, self._session.backend)

    def _on_message(self, message: ToClient) -> None:
        match message:
            case Abort(self._branch, reason):
                self._abort_reason = reason
            case PrepareAs(self._branch, name):
                self._prepared_name = name

    def _check(self) -> None:
        if self._link.has_ended() or self._abort_reason:
            raise Aborted(self._abort_reason or LOST_STATEMENTS)
        if time.monotonic() > self._deadline:
            raise Aborted(TOO_SLOW)

    def _report(self, reason: str) -> None:
        self._is_preparing = False
        self.notices += self._session.take_notices()
        self._link.send(Report(self._branch, reason))
        self._branch = ""


def _open_session(location: Location) -> PostgresSession:
    from distlab.sql.postgres import PostgresSession  # psycopg is optional

    if not location.postgres:
        raise Aborted(transient("its participant cannot reach the server"))
    session = PostgresSession(location.postgres)
    # The participant enforces the timeouts, but it may be down while this process is paused.
    milliseconds = int(1000 * (location.idle_timeout + 1))
    session.connection.query(
        f"SELECT set_config(name, '{milliseconds}', false) "
        "FROM (VALUES ('idle_in_transaction_session_timeout')) AS one (name) WHERE current_setting(name) = '0'"
    )
    return session


def _value(outcome: Outcome) -> object:
    if isinstance(outcome, Ok):
        return outcome.value
    raise Aborted(outcome.reason if isinstance(outcome, Fail) else transient(outcome.reason))
