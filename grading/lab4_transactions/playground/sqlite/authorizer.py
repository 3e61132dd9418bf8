"""Decides what a user's statement may do, and notes what it does. SQLite calls this while it compiles one."""

from __future__ import annotations

import sqlite3
from typing import Final

_READING: Final = (
    sqlite3.SQLITE_SELECT,
    sqlite3.SQLITE_READ,
    sqlite3.SQLITE_FUNCTION,
    sqlite3.SQLITE_RECURSIVE,
)
_CHANGING_ROWS: Final = (sqlite3.SQLITE_INSERT, sqlite3.SQLITE_UPDATE, sqlite3.SQLITE_DELETE)
_RESERVED_PRAGMAS: Final = (
    *("application_id", "schema_version", "max_page_count"),
    # They affect the whole process.
    *(
        "hard_heap_limit",
        "soft_heap_limit",
        "temp_store_directory",
    ),
)
_FIXED_PRAGMAS: Final = {
    "journal_mode": "wal",
    "synchronous": "full",
    "locking_mode": "normal",
    "temp_store": "default",
}
"""They change no result, so a script that sets them can go on."""
_WRITING_PRAGMAS: Final = ("user_version", "auto_vacuum", "default_cache_size")
_MAINTAINING_PRAGMAS: Final = ("optimize", "incremental_vacuum")
_PASSING_PRAGMAS: Final = ("table_", "index_", "foreign_key_", "integrity_", "quick_", "defer_")
"""The prefixes of the pragmas whose argument is no setting of the session."""


class Effects:
    """What one statement does."""

    def __init__(self, verb: str) -> None:
        self._verb = verb
        self.writes = False
        self.configures = False
        self.sets_foreign_keys = False
        """That works only outside a transaction, so the session must do it."""
        self.target = ""
        """The quoted name of the table whose rows it changes."""
        self.warning = ""

    def authorize(
        self, action: int, subject: str | None, argument: str | None, schema: str | None
    ) -> int:
        if action in _READING:
            return sqlite3.SQLITE_OK
        if action == sqlite3.SQLITE_PRAGMA:
            return self._pragma(str(subject).lower(), argument)
        if action == sqlite3.SQLITE_TRANSACTION and subject == "BEGIN":
            return sqlite3.SQLITE_IGNORE  # it has begun already
        if action in (sqlite3.SQLITE_TRANSACTION, sqlite3.SQLITE_ATTACH):
            return sqlite3.SQLITE_DENY
        if (action, subject) == (sqlite3.SQLITE_UPDATE, "sqlite_master") and self._verb != "UPDATE":
            return sqlite3.SQLITE_OK  # SQLite also reports this when a query first uses json_each
        # A query may compile writes that it never runs. The session also counts the changed rows.
        self.writes = self._verb not in ("SELECT", "VALUES", "EXPLAIN")
        self.configures |= schema == "temp" and action == sqlite3.SQLITE_INSERT
        if action in _CHANGING_ROWS and not self.target:
            self.target = '{}."{}"'.format(schema, str(subject).replace('"', '""'))
        return sqlite3.SQLITE_OK

    def _pragma(self, name: str, value: str | None) -> int:
        if name in _MAINTAINING_PRAGMAS or (name in _WRITING_PRAGMAS and value is not None):
            self.writes = True
        elif value is None or name.startswith(_PASSING_PRAGMAS):
            pass
        elif name in _RESERVED_PRAGMAS:
            return sqlite3.SQLITE_DENY
        elif name == "foreign_keys":
            self.sets_foreign_keys = True
        elif name not in _FIXED_PRAGMAS:
            self.configures = True
        elif value.lower() != _FIXED_PRAGMAS[name]:
            self.warning = f"PRAGMA {name} stays {_FIXED_PRAGMAS[name]}"
            return sqlite3.SQLITE_IGNORE
        elif name == "synchronous":  # in a transaction, SQLite refuses even the current value
            return sqlite3.SQLITE_IGNORE
        return sqlite3.SQLITE_OK
