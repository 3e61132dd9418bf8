"""Connects a lab's own commands to its running playground."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import click

from distlab.core.values import SECOND
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import lab_argument, root
from distlab.live import ControlClient, NotRunning


@contextmanager
def connected(lab_name: str, advice: str) -> Iterator[ControlClient]:
    """Yield a connection. If nothing is running, fail with ``advice`` and the command that starts the playground."""
    socket_path = root() / ".distlab" / "live" / lab_name / "door"
    try:
        with ControlClient(Path(socket_path.read_text())) as control:
            yield control
    except (FileNotFoundError, NotRunning):
        advice += f" in another terminal: make live LAB={lab_argument(lab_name)} KEEP=1"
        raise click.ClickException(adapt_commands(advice)) from None


def crash_nodes(control: ControlClient, nodes: Sequence[str], seconds: int) -> None:
    """Kill the nodes for this long, and print a confirmation. If a node is unknown, kill none."""
    known = [node.name for node in control.probe().nodes]
    if unknown := [node for node in nodes if node not in known]:
        raise click.UsageError(f"there is no node {unknown[0]!r}; there are {', '.join(known)}")
    for node in nodes:
        control.crash(node, seconds * SECOND)
    click.echo(f"killed {', '.join(nodes)}; back in {seconds} s")
