"""The commands for a running playground: ``python -m grading.lab12_pipeline.playground --help``."""

from __future__ import annotations

from functools import partial
from typing import Any

import click
import msgspec

from distlab.core import Ok, Operation
from distlab.grade.playground.control import connected, crash_nodes
from distlab.live import ControlClient
from grading.lab12_pipeline.playground.model import CLIENT, OUTPUTS, Audit, ListTotals, Report

_connected = partial(connected, "lab12_pipeline")


def _ask(control: ControlClient, node: str, operation: Operation) -> Any:
    if isinstance(outcome := control.ask(node, operation), Ok):
        return outcome.value
    raise click.ClickException(f"{outcome.reason}. See the terminal in which the pipeline runs.")


@click.group()
def main() -> None:
    """Read, audit or crash the running pipeline."""


@main.command()
@click.argument("output", type=click.Choice(list(OUTPUTS)), default="topic")
def totals(output: str) -> None:
    """Print the committed totals as USER START AMOUNT."""
    with _connected() as control:
        start = 0
        while lines := _ask(control, OUTPUTS[output], ListTotals(start)):
            click.echo("\n".join(lines))
            start += len(lines)


@main.command()
@click.option("--wait", type=click.IntRange(0, 90), default=10, help="seconds to wait for output")
def audit(wait: int) -> None:
    """Compare both outputs with the batch result. Exit with 1 if they differ."""
    with _connected() as control:
        click.echo("reading the log and running the batch job", err=True)
        report = msgspec.convert(_ask(control, CLIENT, Audit(wait)), Report)
    click.echo("\n".join(report.lines()))
    raise SystemExit(0 if report.is_clean else 1)


@main.command()
@click.argument("nodes", nargs=-1, required=True)
@click.option("--for", "seconds", type=click.IntRange(0, 86_400), default=3, help="seconds down")
def crash(nodes: tuple[str, ...], seconds: int) -> None:
    """Kill these nodes with SIGKILL, and restart them later."""
    with _connected() as control:
        crash_nodes(control, nodes, seconds)


if __name__ == "__main__":
    main()
