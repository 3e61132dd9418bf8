"""Runs the statements and commands of a script or of the prompt, and prints their results."""

from __future__ import annotations

import re
import sys

import click

from distlab.cli.sql_tool import cluster
from distlab.cli.sql_tool.script import Statement, reads_stdin
from distlab.sql import Aborted, Connection, OutcomeUnknown
from distlab.sql.lexer import first_words, is_session_setting, tokens
from distlab.trace.labels import printable

HELP = r"""\use NAME     send the next statements to this database
\status       list the open transactions, including those in doubt
\halt         stop the coordinator after it logs the next commit
\halt before  stop it before it logs the next commit
\recover      restart the coordinator
\newlog       start a new log when the cluster next starts
\quit"""
_NOISE_WORDS = ("TRANSACTION", "WORK", "IMMEDIATE", "DEFERRED", "EXCLUSIVE")
_MAX_BEGIN_WORDS = 16
_MODE_WORDS = {
    *("ISOLATION", "LEVEL", "SERIALIZABLE", "REPEATABLE", "COMMITTED", "UNCOMMITTED"),
    *("READ", "ONLY", "WRITE", "NOT", "DEFERRABLE", ","),
}
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f]")


class BadCommand(Exception):
    """A command or a statement cannot be understood."""


class Shell:
    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.database = connection.databases[0]
        self.may_have_written = False
        self._begun: set[str] = set()
        """The databases in which the transaction has begun."""
        self._modes: list[str] | None = None
        """The words after ``BEGIN``, if the transaction has one."""
        connection._on_notice = lambda notice: click.echo(printable(notice), err=True)

    def is_sqlite(self) -> bool:
        try:
            return self.connection._route(self.database).is_sqlite
        except Aborted:
            return False  # the next statement reports the problem

    def run(self, statement: Statement) -> None:
        """Raises the client's errors, ``BadCommand``, and ``EOFError`` for the command that quits."""
        if statement.text.startswith("\\"):
            self._command(statement.text[1:].partition("--")[0].split())
        else:
            with cluster.explaining_delay():
                self._statement(statement.text, statement.copy_data)

    def abort(self, reason: str) -> None:
        self.connection._abort(reason)

    def _command(self, words: list[str]) -> None:
        match words:
            case ["use", name]:
                self.database = (
                    name  # even a wrong one, or pasted statements would reach the previous database
                )
                if name not in self.connection.databases:
                    raise BadCommand(f"the databases are {', '.join(self.connection.databases)}")
            case ["status"]:
                click.echo("\n".join(cluster.status()))
            case ["halt"] | ["halt", "after"]:
                click.echo(cluster.halt("after"))
            case ["halt", "before"]:
                click.echo(cluster.halt("before"))
            case ["recover"]:
                click.echo(cluster.recover())
            case ["newlog"]:
                click.echo(cluster.request_new_log())
            case ["restrict" | "unrestrict", _]:
                pass  # pg_dump writes these for psql
            case ["quit" | "q"]:
                raise EOFError
            case ["help" | "?"]:
                click.echo(HELP)
            case _:
                raise BadCommand("unknown command; \\help lists the commands")

    def _statement(self, sql: str, copy_data: str | None) -> None:
        is_sqlite = self.is_sqlite()
        if copy_data is None and reads_stdin(sql):
            raise BadCommand(
                "the data of COPY must start on the next line, and end with the line \\."
            )
        if "\\" in sql and any(token.text == "\\" for token in tokens(sql, 0, is_sqlite)):
            raise BadCommand("a semicolon is missing before the backslash command")
        words = first_words(sql, _MAX_BEGIN_WORDS, is_sqlite)
        match [word for word in words if word not in _NOISE_WORDS]:
            case ["BEGIN" | "START", *modes]:
                self._begin(modes)
            case ["COMMIT" | "END"]:
                self._commit()
                click.echo("committed", err=True)
            case ["ROLLBACK" | "ABORT"]:
                self._forget_transaction()
                self.connection.rollback()
                click.echo("rolled back", err=True)
            case _:
                self._join_transaction(sql)
                self._query(sql, copy_data or "")

    def _begin(self, modes: list[str]) -> None:
        """Note the modes for every database. The next statement begins a transaction anyway."""
        if not _MODE_WORDS.issuperset(modes):
            raise BadCommand("BEGIN takes only modes such as READ ONLY: is its semicolon missing?")
        self._modes = modes or self._modes or []
        if modes:
            for database in sorted(self._begun):
                self._apply_modes(database)

    def _join_transaction(self, sql: str) -> None:
        if self._modes is None and is_session_setting(sql):
            if self.database in self._begun and "transaction" in sql.lower():
                click.echo(
                    "WARNING: a transaction is open, and keeps its modes until COMMIT", err=True
                )
        elif self.database not in self._begun:
            self._begun.add(self.database)
            self._apply_modes(self.database)

    def _apply_modes(self, database: str) -> None:
        if not self._modes:
            return
        try:
            is_sqlite = self.connection._route(database).is_sqlite
        except Aborted as error:
            self.abort(str(error))
            raise
        if not is_sqlite:
            self.connection.cursor(database).execute(f"SET TRANSACTION {' '.join(self._modes)}")
        elif (
            "ONLY" in self._modes
        ):  # it satisfies the other modes, as it runs one transaction at a time
            raise BadCommand(f"{database} is SQLite, which has no BEGIN {' '.join(self._modes)}")

    def _commit(self) -> None:
        self._forget_transaction()
        try:
            self.connection.commit()
        except KeyboardInterrupt:
            raise OutcomeUnknown("the commit was interrupted") from None

    def _forget_transaction(self) -> None:
        self.may_have_written = False
        self._begun = set()
        self._modes = None

    def _query(self, sql: str, copy_data: str) -> None:
        cursor = self.connection.cursor(self.database)
        had_written, self.may_have_written = self.may_have_written, True
        result = cursor._run(
            sql, [()], copy_data, as_text=True, settings_apply_now=self._modes is None
        )
        self.may_have_written = had_written or result.may_have_written
        if result.copy_data:
            _write_copied(result.copy_data)
        if cursor.description:
            for row in (result.columns, *cursor):
                click.echo("\t".join(map(_text, row)))
        elif cursor.rowcount >= 0:
            rows = "1 row" if cursor.rowcount == 1 else f"{cursor.rowcount} rows"
            click.echo(f"{self.database}: {rows}", err=True)


def _write_copied(data: bytes) -> None:
    if not sys.stdout.isatty():
        click.echo(data, nl=False)
        return
    for line in data.decode(errors="replace").splitlines():
        click.echo("\t".join(map(_text, line.split("\t"))))


def _text(value: object) -> str:
    if isinstance(value, bytes):
        return f"\\x{value.hex()}"
    if value is None:
        return "NULL"
    return _CONTROL.sub(lambda found: printable(found[0]), str(value))
