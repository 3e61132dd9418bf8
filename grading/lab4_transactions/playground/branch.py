"""A transaction's work in one database. At most one thread at a time runs the methods that block."""

from __future__ import annotations

import contextlib
import os
import random
import time
from collections.abc import Callable
from enum import StrEnum
from pathlib import Path

from distlab.core import Ticket
from distlab.sql import Aborted
from distlab.sql.errors import transient
from distlab.sql.lexer import is_transaction_control
from distlab.sql.protocol import BranchInfo, Rows, RunSql
from distlab.sql.values import from_wire
from grading.lab4_transactions.playground.database import Database, PreparedName, Session


class Stage(StrEnum):
    IDLE = "is idle"
    RUNNING = "runs a statement"
    SEALED = "waits for Prepare"
    PREPARING = "prepares"
    IN_DOUBT = "is in doubt"
    FINISHING = "applies the decision"
    CLOSING = "rolls back"


class Branch:
    def __init__(
        self,
        branch_id: str,
        database: Database,
        lock_timeout: float,
        is_recovery_due: Callable[[], bool],
        client: int = 0,
    ) -> None:
        self.id = branch_id
        self._database = database
        # The two sides of a deadlock should not give up together.
        self._lock_timeout = lock_timeout * random.uniform(1, 1.5)
        self._is_recovery_due = is_recovery_due
        self._client = client if _exists(client) else 0  # one in another container is invisible
        self._session: Session | None = None
        self.name: PreparedName | None = None
        self.statements = 0
        self.abort_reason = ""
        self.problem = ""
        """Why the decision could not be applied."""
        self.rollbacks: list[Ticket] = []
        self.enter(Stage.IDLE)

    def enter(self, stage: Stage) -> None:
        self.stage = stage
        self._entered = time.monotonic()
        self._waiting_since: float | None = None

    @property
    def seconds(self) -> float:
        return time.monotonic() - self._entered

    @property
    def is_prepared(self) -> bool:
        return self.stage in (Stage.IN_DOUBT, Stage.FINISHING)

    @property
    def has_lost_client(self) -> bool:
        return bool(self._client) and (not _exists(self._client) or _is_zombie(self._client))

    def info(self) -> BranchInfo:
        state = "waits for a lock" if self._waiting_since else self.stage.value
        if self.problem:
            state = f"cannot apply the decision: {self.problem}"
        return BranchInfo(self.id, state, int(self.seconds))

    # -- in a thread ----------------------------------------------------------------------------------------------

    def execute(self, request: RunSql) -> Rows:
        if is_transaction_control(request.sql):
            raise Aborted(
                "transaction control inside one database would break atomicity: commit or roll back the whole"
            )
        if "\0" in request.sql:  # the rest, such as a WHERE clause, would be cut off
            raise Aborted("a statement cannot contain a null character")
        parameters = from_wire(request.parameters)
        self._session = self._session or self._database.begin(self._check)
        return self._session.execute(request.sql, parameters)

    def prepare(self) -> None:
        assert self._session
        assert self.name
        self._session.prepare(self.name)

    def finish(self, commit: bool) -> bool:
        assert self.name
        if self._session is None:
            self._database.resolve(self.name, commit)
            return True
        try:
            return self._session.finish(self.name, commit)
        finally:
            self.close()

    def close(self) -> None:
        if session := self._session:
            self._session = None
            session.close()

    def _check(self, is_waiting: bool) -> None:
        now = time.monotonic()
        if self.abort_reason:
            raise Aborted(self.abort_reason)
        if not is_waiting:
            self._waiting_since = None
        elif self._waiting_since is None or self._is_recovery_due():
            # The timeout is for deadlocks. A transaction in doubt waits for no lock, so it is not part of one.
            self._waiting_since = now
        elif now - self._waiting_since > self._lock_timeout:
            raise Aborted(
                transient(
                    "it waited too long for a lock, perhaps in a deadlock across the databases"
                )
            )


def _exists(pid: int) -> bool:
    try:
        os.getpgid(pid)
    except OSError:
        return False
    return True


def _is_zombie(pid: int) -> bool:
    with contextlib.suppress(OSError):
        return b"State:\tZ" in Path(f"/proc/{pid}/status").read_bytes()
    return False
