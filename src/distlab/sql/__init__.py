"""Commits SQL in several databases or in none, through lab 4's coordinator. See ``docs/labs/lab4-sql.md``.

::

    with connect() as connection:
        connection.cursor("db1").execute("DELETE FROM stock WHERE id = ?", [7])
        connection.cursor("db2").execute("INSERT INTO sold VALUES (?)", [7])
"""

from distlab.sql.client import Connection, Cursor, connect
from distlab.sql.errors import Aborted, Error, OutcomeUnknown, Unavailable

paramstyle = "qmark"

__all__ = [
    "Aborted",
    "Connection",
    "Cursor",
    "Error",
    "OutcomeUnknown",
    "Unavailable",
    "connect",
    "paramstyle",
]
