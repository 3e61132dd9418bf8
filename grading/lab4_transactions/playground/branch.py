"""A transaction's work in one database. Its session is in this process, in the client's, or lost in a restart.

The methods run in the node's thread and never block. Each passes its result, or an ``Aborted``, to ``then``.
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable
from enum import StrEnum
from functools import partial
from typing import Any, Final

from distlab.sql import Aborted
from distlab.sql.errors import transient
from distlab.sql.link import Abort, PrepareAs, Reply
from distlab.sql.protocol import BranchInfo
from distlab.sql.session import MAX_SECONDS, TOO_SLOW, Result, Session, Statement
from grading.lab4_transactions.playground.client import Client
from grading.lab4_transactions.playground.database import Activity, Database, Doing, PreparedName
from grading.lab4_transactions.playground.settings import Settings

Then = Callable[[Any], None]
InThread = Callable[[Callable[[], Any], Then], None]

CLIENT_ENDED: Final = "the client has ended"
GRACE_SECONDS: Final = 2
"""The time that a client has to roll back by itself, and so to keep its session."""


class Stage(StrEnum):
    IDLE = "is idle"
    RUNNING = "runs a statement"
    SEALED = "waits for Prepare"
    PREPARING = "prepares"
    IN_DOUBT = "is in doubt"
    FINISHING = "applies the decision"
    CLOSING = "rolls back"


class Branch:
    """The stage and the timeouts of a branch. A prepared one needs nothing else."""

    def __init__(self, branch_id: str, client: Client) -> None:
        self.id = branch_id
        self.client = client
        self.name: PreparedName | None = None
        self.statements = 0
        self.may_be_prepared = False
        self.abort_reason = ""
        self.problem = ""
        """Why the decision could not be applied."""
        self.rollbacks: list[Reply] = []
        # Both sides of a deadlock should not give up together.
        self._patience = random.uniform(1, 1.5)
        self.enter(Stage.IDLE)

    def enter(self, stage: Stage) -> None:
        self.stage = stage
        self._activity = Activity(Doing.IDLE if stage in (Stage.IDLE, Stage.SEALED) else Doing.BUSY)
        self.entered = self._active_since = time.monotonic()

    def observe(self, activity: Activity) -> None:
        if activity != self._activity:
            self._active_since = time.monotonic()
            self._activity = activity

    @property
    def seconds(self) -> float:
        return time.monotonic() - self.entered

    @property
    def is_prepared(self) -> bool:
        return self.stage in (Stage.IN_DOUBT, Stage.FINISHING)

    def info(self) -> BranchInfo:
        state = self.stage.value
        if self.problem:
            state = f"cannot apply the decision: {self.problem}"
        elif self._activity.doing is Doing.WAITING:
            state = "waits for a lock"
        elif self._activity.doing is Doing.BUSY and self.stage is Stage.IDLE:
            state = Stage.RUNNING.value  # in the client's own session
        return BranchInfo(self.id, state, int(self.seconds))

    def check_timeouts(self, settings: Settings, is_recovery_due: bool) -> str:
        """Return the reason to abort, if there is one."""
        if self.client.has_exited:
            return CLIENT_ENDED
        seconds = time.monotonic() - self._active_since
        match self._activity.doing:
            case Doing.IDLE if seconds > settings.idle_timeout:
                return transient(f"the transaction was idle for {settings.idle_timeout:g} s")
            case Doing.BUSY if seconds > MAX_SECONDS:
                return TOO_SLOW
            case Doing.WAITING if is_recovery_due:
                # The timeout is for deadlocks. A transaction in doubt waits for no lock, so it is not part of one.
                self._active_since = time.monotonic()
            case Doing.WAITING if seconds > settings.lock_timeout * self._patience:
                return transient(
                    "it waited too long for a lock, perhaps in a deadlock across the databases"
                )
        return ""

    def interrupt(self, reason: str) -> None:
        """Make the current step end soon. This is repeated until the branch has ended."""
        self.abort_reason = self.abort_reason or reason

    def prepare(self, then: Then) -> None:
        raise NotImplementedError

    def roll_back(self, then: Then) -> None:
        raise NotImplementedError


class HostedBranch(Branch):
    """A branch in a session of the participant. At most one thread at a time uses that session."""

    def __init__(
        self, branch_id: str, client: Client, database: Database, in_thread: InThread
    ) -> None:
        super().__init__(branch_id, client)
        self._database = database
        self._in_thread = in_thread
        self._session: Session | None = None

    def execute(self, statement: Statement, then: Then) -> None:
        self._in_thread(partial(self._execute, statement), then)

    def prepare(self, then: Then) -> None:
        assert self._session
        self._in_thread(partial(self._session.prepare, str(self.name)), then)

    def roll_back(self, then: Then) -> None:
        if self._session:
            self._in_thread(self._session.roll_back, then)
        else:
            then(None)

    def _execute(self, statement: Statement) -> Result:
        if self._session is None:
            self._session = self.client.live_session(self._database)
            self._session.begin(self._check, self._wait)
            self.observe(Activity(Doing.BUSY))
        return self._session.execute(statement)

    def _wait(self) -> None:
        self.observe(Activity(Doing.WAITING))
        self._check()

    def _check(self) -> None:
        if self.abort_reason:
            raise Aborted(self.abort_reason)


class ClientBranch(Branch):
    """A branch in the client's own session. If the client does not obey an abort, the server ends that session.

    The client may have prepared just before, without reporting it. The participant's scans find such a branch.
    """

    def __init__(
        self, branch_id: str, client: Client, database: Database, in_thread: InThread
    ) -> None:
        super().__init__(branch_id, client)
        self.statements = 1
        self._database = database
        self._in_thread = in_thread
        self._then: Then | None = None
        self._deadline = 0.0
        self._is_terminating = False
        self._has_ended = False

    def prepare(self, then: Then) -> None:
        self._then = then
        if self.client.peer:
            self.client.peer.send(PrepareAs(self.id, str(self.name)))

    def roll_back(self, then: Then) -> None:
        if self._has_ended:
            then(None)
        else:
            self._then = then

    def interrupt(self, reason: str) -> None:
        if not self.abort_reason and self.client.peer:
            self.client.peer.send(Abort(self.id, reason))
            self._deadline = time.monotonic() + GRACE_SECONDS
        super().interrupt(reason)
        if time.monotonic() > self._deadline and not self._is_terminating and not self._has_ended:
            assert self.client.backend
            self._is_terminating = True
            terminate = partial(self._database.terminate, self.client.backend)
            self._in_thread(terminate, lambda _: self.report(self.abort_reason))

    def report(self, reason: str) -> None:
        """Note that the session has prepared or, given a reason, rolled back."""
        self._has_ended = True
        then, self._then = self._then, None
        if then:
            then(Aborted(reason) if reason else None)
