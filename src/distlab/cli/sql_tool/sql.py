"""``distlab sql``: reads a script or a terminal, and turns the outcome into an exit code."""

from __future__ import annotations

import contextlib
import importlib
import json
import re
import sys
import warnings
from typing import BinaryIO

import click

from distlab.cli.program import FAILED, INTERRUPTED, PASSED, SETUP, USAGE, NotReady, usage
from distlab.cli.sql_tool.script import statements
from distlab.cli.sql_tool.shell import HELP, BadCommand, Shell
from distlab.live.supervision.control_socket import NotRunning
from distlab.sql import Aborted, Error, OutcomeUnknown, Unavailable, connect
from distlab.trace.labels import printable

OUTCOME_UNKNOWN = 5
_MAX_SCRIPT_BYTES = 64 << 20
_ERRORS = (Error, BadCommand, NotRunning)


@click.command(epilog=f"\b\n{HELP}")
@click.argument("file", type=click.File("rb"), required=False)
@click.option("-c", "--command", "commands", multiple=True, help="run this text in place of a file")
def sql(file: BinaryIO | None, commands: tuple[str, ...]) -> int:
    """Run SQL in lab 4's databases, from FILE or a prompt. Nothing takes effect before COMMIT."""
    if file and commands:
        usage("give either a file or --command")
    scripts = list(commands)
    if file or not (commands or sys.stdin.isatty()):
        scripts = [_read(file or sys.stdin.buffer)]
    try:
        connection = connect()
    except Unavailable as error:
        raise NotReady(str(error)) from None
    with contextlib.closing(connection), warnings.catch_warnings(action="always"):
        warnings.showwarning = lambda message, *_, **__: click.echo(message, err=True)
        shell = Shell(connection)
        with contextlib.suppress(EOFError):
            if not scripts:
                _prompt(shell)
            for script in scripts:
                if code := _run_script(shell, script):
                    return code
        if connection.in_transaction:
            click.echo("rolled back, because there was no COMMIT", err=True)
            return FAILED if shell.may_have_written else PASSED
    return PASSED


def _read(file: BinaryIO) -> str:
    data = file.read(_MAX_SCRIPT_BYTES + 1)
    if len(data) > _MAX_SCRIPT_BYTES:
        usage("a script may have 64 MiB: divide it")
    try:
        text = data.decode(json.detect_encoding(data)).lstrip("\ufeff")
    except UnicodeDecodeError:
        text = _in_declared_encoding(data) or usage(
            f"{file.name} is not in UTF-8: save it with that encoding"
        )
    # SQLite would let a "--" comment run past a lone CR, and swallow a WHERE clause.
    return text if "\n" in text else text.replace("\r", "\n")


def _in_declared_encoding(data: bytes) -> str:
    """Decode the output of pg_dump, which has the encoding of its database."""
    if declared := re.search(rb"(?m)^SET client_encoding = '(\w+)';", data[:4096]):
        with contextlib.suppress(LookupError, UnicodeError):
            return data.decode(declared[1].decode().replace("WIN", "cp"))
    return ""


def _run_script(shell: Shell, script: str) -> int:
    for statement in statements(script, shell.is_sqlite):
        try:
            shell.run(statement)
        except _ERRORS as error:
            return _report(error, f"distlab: line {statement.line}: ")
        except KeyboardInterrupt:
            click.echo(
                f"\nstopped at line {statement.line}; the open transaction is rolled back", err=True
            )
            return INTERRUPTED
    return PASSED


def _prompt(shell: Shell) -> None:
    with contextlib.suppress(ImportError):
        importlib.import_module("readline")  # gives `input` editing and a history
    names = ", ".join(shell.connection.databases)
    click.echo(
        f"Databases: {names}. End each statement with a semicolon. \\help lists the commands."
    )
    pending = ""
    while True:
        mark = "*" if shell.connection.in_transaction else ""
        try:
            line = input("...> " if pending else f"{shell.database}{mark}> ")
            if not pending and line.strip() in ("exit", "quit"):
                return
            may_complete = not pending or ";" in line or "\\" in line
            pending += f"{line}\n"
            if may_complete:
                pending = _run_complete(shell, pending)
        except KeyboardInterrupt:
            click.echo()
            pending = ""
        except UnicodeDecodeError:
            shell.abort("a line was not in UTF-8")
            click.echo("aborted: the line is not in UTF-8", err=True)
            pending = ""


def _run_complete(shell: Shell, text: str) -> str:
    """Run the complete statements, and return the rest."""
    for statement in statements(text, shell.is_sqlite):
        if not statement.is_complete:
            return statement.text
        try:
            shell.run(statement)
        except _ERRORS as error:
            _report(error, "")
            if isinstance(error, BadCommand):  # the pasted lines after it may depend on it
                shell.abort(str(error))
    return ""


def _report(error: Exception, place: str) -> int:
    """Print the error, and return its exit code."""
    text = printable(str(error))
    code = USAGE if isinstance(error, BadCommand) else SETUP
    if isinstance(error, Aborted):
        text = f"aborted: {text}"
        code = FAILED
    elif isinstance(error, OutcomeUnknown):
        text = f"outcome unknown: {text}. Once \\status shows nothing in doubt, check the data before you retry"
        code = OUTCOME_UNKNOWN
    click.echo(place + text, err=True)
    return code
