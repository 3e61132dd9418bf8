"""Runs the statements and commands of a script or of the prompt, and prints their results."""

from __future__ import annotations

import json

import click

from distlab.cli.sql_tool import cluster
from distlab.sql import Connection, OutcomeUnknown
from distlab.sql.lexer import NESTED_COMMENT, first_words, tokens
from distlab.trace.labels import printable

HELP = r"""\use NAME     send the next statements to this database
\status       list the open transactions, including those in doubt
\halt         stop the coordinator after it logs the next commit
\halt before  stop it before it logs the next commit
\recover      restart the coordinator
\quit"""
_NOISE_WORDS = ("TRANSACTION", "WORK", "IMMEDIATE", "DEFERRED")


class BadCommand(Exception):
    """A command or a statement cannot be understood."""


class Shell:
    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.database = connection.databases[0]
        self.may_have_written = False

    def run(self, text: str) -> None:
        """Raises the client's errors, ``BadCommand``, and ``EOFError`` for the command that quits."""
        if text.startswith("\\"):
            self._command(text[1:].partition("--")[0].split())
        else:
            with cluster.explaining_delay():
                self._statement(text)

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
            case ["restrict" | "unrestrict", _]:
                pass  # pg_dump writes these for psql
            case ["quit" | "q"]:
                raise EOFError
            case ["help" | "?"]:
                click.echo(HELP)
            case _:
                raise BadCommand("unknown command; \\help lists the commands")

    def _statement(self, sql: str) -> None:
        for token in tokens(sql):
            if token.kind == NESTED_COMMENT:  # the databases disagree about where it ends
                raise BadCommand("a comment contains a second /*: remove that")
            if token.text == "\\":
                raise BadCommand("a semicolon is missing before the backslash command")
        self.may_have_written &= self.connection.in_transaction
        match [word for word in first_words(sql, 4) if word not in _NOISE_WORDS]:
            case ["BEGIN" | "START"]:
                pass  # the next statement begins a transaction anyway
            case ["COMMIT" | "END"]:
                try:
                    self.connection.commit()
                except KeyboardInterrupt:
                    raise OutcomeUnknown("the commit was interrupted") from None
                click.echo("committed", err=True)
            case ["ROLLBACK" | "ABORT"]:
                self.connection.rollback()
                click.echo("rolled back", err=True)
            case words:
                self.may_have_written |= words[:1] != ["SELECT"]
                self._query(sql)

    def _query(self, sql: str) -> None:
        cursor = self.connection.cursor(self.database).execute(sql)
        if cursor.description:
            for row in ([column[0] for column in cursor.description], *cursor):
                click.echo("\t".join(printable(_text(value)) for value in row))
        elif cursor.rowcount >= 0:
            rows = "1 row" if cursor.rowcount == 1 else f"{cursor.rowcount} rows"
            click.echo(f"{self.database}: {rows}", err=True)


def _text(value: object) -> str:
    if isinstance(value, bytes):
        return f"\\x{value.hex()}"
    if isinstance(value, list | dict):
        return json.dumps(value, default=_text, ensure_ascii=False)
    return "NULL" if value is None else str(value)
