"""``distlab drill``: runs lab 9's incident drill. Its subcommands operate a running drill from another terminal."""

from __future__ import annotations

import contextlib
import importlib
import os
import random
import shutil
import signal
import time
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType
from typing import Any

import click

from distlab.cli.clusters.preparation import prepare_machine
from distlab.cli.program import FAILED, PASSED, NotReady, usage
from distlab.cli.state_folder import own_folder, require_project, shown
from distlab.core import Level, Ok, Operation
from distlab.grade.solution import load_definition
from distlab.live import ControlClient, NotRunning, ProgramError
from distlab.live.system.file_locks import exclusive

LAB = "lab9_store"
GATEWAYS = ("gw1", "gw2")
PROCESS = click.Choice((*GATEWAYS, "s1", "s2", "s3"))
SUBSYSTEMS = ("config", "filter", "http", "upstream")
MECHANISMS = (
    "busy-handling",
    "busy-loading",
    "crash",
    "early-timeout",
    "refusal",
    "server-failure",
    "wrong-server",
)
VERSION = click.IntRange(1, 1_000_000)


def _module(name: str) -> ModuleType:
    require_project()
    load_definition(LAB)
    return importlib.import_module(f"grading.{LAB}.playground.drill.{name}")


def _folder() -> Path:
    return own_folder() / "drill"


@click.group(invoke_without_command=True)
@click.option("--seed", type=click.IntRange(0, 2**32), help="selects the incident; default: random")
@click.option("--minutes", type=click.IntRange(1, 120), default=30, help="time limit; default: 30")
@click.pass_context
def drill(context: click.Context, seed: int | None, minutes: int) -> int | None:
    """Start lab 9's incident drill. Use the commands below in a second terminal while it runs."""
    if context.invoked_subcommand is not None:
        return None
    seed = random.randrange(1000) if seed is None else seed
    session, folder = _module("session"), _folder()
    prepare_machine(LAB)
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(exclusive(folder.with_suffix(".lock")))
        except BlockingIOError:
            raise NotReady("a drill is already running here. End it first with Ctrl-C") from None
        shutil.rmtree(folder, ignore_errors=True)
        click.echo(f"Incident drill with seed {seed}. It ends after {minutes} min, or with Ctrl-C.")
        click.echo(f"Logs: {shown(folder)}/nodes/*/log. Commands: distlab drill --help")
        try:
            is_solved = session.run(seed, folder, 60 * minutes, click.echo)
        except ProgramError as error:
            if error.failure.error:  # an exception in our code, not a signal from the user
                raise
            click.echo(
                f"The drill cannot continue without {error.failure.address}: {error.failure.reason}. "
                f"Start again with seed {seed}, and use `distlab drill restart` instead of kill."
            )
            return FAILED
    click.echo(
        "Drill complete: you restored the service and named the cause."
        if is_solved
        else f"The time limit has expired. Use seed {seed} to try this incident again."
    )
    return PASSED if is_solved else FAILED


@contextlib.contextmanager
def _connected() -> Iterator[ControlClient]:
    try:
        with ControlClient(Path((_folder() / "control").read_text("utf-8"))) as client:
            yield client
    except FileNotFoundError, NotRunning:
        raise NotReady(
            "no incident is in progress. Run `distlab drill` in another terminal, and wait for its alert"
        ) from None


def _ask(operation: Operation, node: str = "registry") -> Any:
    with _connected() as client:
        outcome = client.ask(node, operation)
    if not isinstance(outcome, Ok):
        usage(outcome.reason)
    return outcome.value


@drill.command()
def status() -> None:
    """Show the success rate and the processes."""
    outcomes = _ask(_module("service").Measure(), "clients")
    click.echo(f"{sum(outcomes)} of the last {len(outcomes)} requests succeeded.")
    with _connected() as client:
        probed = client.probe()
    for node in probed.nodes:
        check = "ok" if node.name in probed.probes else "no reply"
        click.echo(f"{node.name:<10}{node.state:<10}pid {node.pid or '-':<9}health check: {check}")


@drill.command()
def history() -> None:
    """Show the configuration's changes and its current settings."""
    click.echo(_ask(_module("registry").History()))


@drill.command()
@click.argument("process", type=PROCESS)
@click.argument("name", type=click.Choice([each.name.lower() for each in Level]))
@click.option("--subsystem", type=click.Choice(SUBSYSTEMS), help="default: all")
def level(process: str, name: str, subsystem: str | None) -> None:
    """Set a process's log level, which outlasts restarts."""
    subsystems = (subsystem,) if subsystem else SUBSYSTEMS
    _ask(_module("registry").SetLevel(process, subsystems, int(Level[name.upper()])))
    click.echo(f"The log level of {process} is now {name} for: {', '.join(subsystems)}.")


@drill.command()
@click.argument("gateway", type=click.Choice(GATEWAYS))
def stack(gateway: str) -> int:
    """Show the code that a gateway is executing."""
    with _connected() as client:
        node = next(node for node in client.probe().nodes if node.name == gateway)
    file = _folder() / "nodes" / gateway / "stack"
    size = file.stat().st_size
    if node.state == "up" and node.pid is not None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(node.pid, signal.SIGUSR1)
    for _ in range(20):
        is_written = file.stat().st_size > size
        time.sleep(0.1)  # the dump takes several writes
        if is_written:
            dump = file.read_bytes()[size:].decode(errors="replace")
            click.echo(dump.replace(f"{require_project()}{os.sep}", ""), nl=False)
            return PASSED
    click.echo(f"{gateway} wrote no stack dump. It may be restarting, so try again.", err=True)
    return FAILED


@drill.command()
@click.argument("processes", type=PROCESS, nargs=-1, required=True)
def restart(processes: tuple[str, ...]) -> None:
    """Kill processes, and start them again."""
    with _connected() as client:
        for name in dict.fromkeys(processes):
            client.crash(name, 0)
            click.echo(f"Restarting {name}.")


@drill.command()
@click.argument("version", type=VERSION)
def rollback(version: int) -> None:
    """Publish a new version that undoes one change."""
    click.echo(_ask(_module("registry").Rollback(version)))


@drill.command(context_settings={"ignore_unknown_options": True})  # VALUE may be negative
@click.argument("setting")
@click.argument("value")
def publish(setting: str, value: str) -> None:
    """Publish a new version in which SETTING has the JSON value VALUE."""
    if len(setting + value) > 500 or not (setting + value).isprintable():
        usage("a setting and its value must be printable, and have at most 500 characters together")
    click.echo(_ask(_module("registry").Publish(setting, value)))


@drill.command()
@click.argument("version", type=VERSION)
@click.argument("mechanism", type=click.Choice(MECHANISMS))
def answer(version: int, mechanism: str) -> int:
    """Name the version that caused the incident, and how it did so."""
    if (explanation := _ask(_module("registry").Answer(version, mechanism))) is None:
        click.echo("That is not the cause: the version, the mechanism or both are wrong.")
        return FAILED
    click.echo(f"Correct. {explanation}")
    return PASSED
