"""A client's session in one database. The same code runs in a client's process and in a participant.

A session lasts for many transactions, so the database itself keeps its settings. This module has the rules that
apply to every kind of database. Its methods block, and raise ``Aborted``.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Iterable
from enum import IntEnum
from typing import ClassVar, Final

import msgspec
from msgspec import Struct

from distlab.sql.errors import Aborted
from distlab.sql.lexer import ENDING_VERBS, verb_of
from distlab.sql.packing import Row, pack, unpack
from distlab.sql.values import to_wire

MAX_RESULT_BYTES: Final = 8 << 20
MAX_RESULT_VALUES: Final = 500_000
MAX_COPY_BYTES: Final = 64 << 20
MAX_NOTICES: Final = 1000
MAX_SECONDS: Final = 120
CHECK_SECONDS: Final = 0.1
TOO_SLOW: Final = f"a statement may run for {MAX_SECONDS} s"
LOST_SETTINGS: Final = (
    "the session was lost, with any settings and temporary objects: connect again, and repeat them"
)

Check = Callable[[], None]
"""A session calls this periodically while it is busy. It raises ``Aborted`` to interrupt the session."""


class History(IntEnum):
    """What a client would lose with its session."""

    UNUSED = 0
    USED = 1
    CONFIGURED = 2
    """The session has settings or temporary objects."""


class Backend(Struct, frozen=True):
    """The process of a PostgreSQL server that runs a session. Its ID alone could be reused."""

    pid: int
    started: int


class Statement(Struct, frozen=True):
    sql: str
    parameters: bytes = pack([()])
    """Packed rows. The statement runs once for each."""
    copy_data: bytes | None = None
    """The input of ``COPY``. Only if it is given may the statement copy from or to the client."""
    is_copy_text: bool = False
    """Whether ``copy_data`` is UTF-8, which must be converted to the session's encoding."""
    as_text: bool = False
    """Whether the database should print the results."""
    settings_apply_now: bool = False
    """Whether ``SET`` begins no transaction, as in psql. It can then choose the next one's isolation level."""


class Result(Struct):
    columns: list[str] = []
    rows: bytes = pack([])
    count: int = -1
    copy_data: bytes = b""
    may_have_written: bool = True
    error: str = ""
    """The statement has failed, but ``ROLLBACK TO`` a savepoint can still save the transaction."""
    history: History = History.USED
    last_row_id: int | None = None


class Session(ABC):
    is_sqlite: ClassVar = False
    backend: Backend | None = None

    def __init__(self) -> None:
        self.history = History.UNUSED
        self.notices: deque[str] = deque(maxlen=MAX_NOTICES)
        self._check: Check = lambda: None
        self._has_savepoint = False
        self._failure = ""

    def begin(self, check: Check, wait: Check) -> None:
        """Start a transaction. ``wait`` is called periodically while that needs a lock."""
        self._check = check
        self._has_savepoint = False
        self._failure = ""

    def execute(self, statement: Statement) -> Result:
        """After an exception, the caller must roll back."""
        verb = verb_of(statement.sql, self.is_sqlite)
        if verb in ENDING_VERBS:
            raise Aborted(
                "transaction control inside one database would break atomicity: commit or roll back the connection"
            )
        if "\0" in statement.sql:  # the rest, such as a WHERE clause, would be cut off
            raise Aborted("a statement cannot contain a null character")
        if verb != "ROLLBACK TO":
            self._require_success()
        self.history = max(self.history, History.USED)
        try:
            result = self._execute(statement, verb, unpack(statement.parameters))
        except Aborted as error:
            self._failure = str(error)
            # Some errors, such as that of INSERT OR ROLLBACK, end the local transaction.
            if not (self._has_savepoint and self.in_transaction):
                raise
            result = Result(error=str(error))
        self._failure = result.error
        self._has_savepoint |= verb == "SAVEPOINT"
        result.history = self.history
        return result

    def take_notices(self) -> list[str]:
        return [self.notices.popleft() for _ in range(len(self.notices))]

    def may_hide_settings(self) -> bool:
        """Return whether a session of this database could have been configured without our noticing."""
        return False

    def _require_success(self) -> None:
        if self._failure:
            raise Aborted(f"an earlier error has aborted this transaction: {self._failure}")

    @abstractmethod
    def _execute(self, statement: Statement, verb: str, parameters: list[Row]) -> Result: ...

    @property
    @abstractmethod
    def in_transaction(self) -> bool: ...

    @abstractmethod
    def prepare(self, name: str) -> None:
        """Make sure that the transaction can commit, even after a crash. It then belongs to the database."""

    @abstractmethod
    def roll_back(self) -> None:
        """End an unprepared transaction, if there is one. This never raises."""

    @abstractmethod
    def is_lost(self) -> bool: ...

    @abstractmethod
    def close(self) -> None: ...


def require_no_lost_settings(lost: History, replacement: Session) -> None:
    """Close the replacement of a lost session and raise ``Aborted``, unless both behave alike."""
    try:
        if lost is History.CONFIGURED or (lost is History.USED and replacement.may_hide_settings()):
            raise Aborted(LOST_SETTINGS)
    except BaseException:
        replacement.close()
        raise


def limited(rows: Iterable[Row]) -> list[Row]:
    """Read the rows, and stop as soon as they are too large."""
    found = []
    size = 0
    for row in rows:
        found.append(row)
        size += len(msgspec.msgpack.encode(list(map(to_wire, row))))
        if size > MAX_RESULT_BYTES or len(found) * max(1, len(row)) > MAX_RESULT_VALUES:
            raise Aborted("a result may have 8 MiB and 500,000 values: add a LIMIT")
    return found
