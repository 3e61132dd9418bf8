"""Connects a lab's own commands to its running playground."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

import click

from distlab.core.values import SECOND
from distlab.grade.project.kept_cluster import connect_to
from distlab.live import ControlClient, NotRunning


@contextmanager
def connected(lab_name: str, advice: str = "") -> Iterator[ControlClient]:
    """Yield a connection, or end the command with a message that says what to do. ``advice`` is not used."""
    try:
        with connect_to(lab_name) as control:
            yield control
    except NotRunning as error:
        raise click.ClickException(str(error)) from None


def crash_nodes(control: ControlClient, nodes: Sequence[str], seconds: int) -> None:
    """Kill the nodes for this long, and print a confirmation. If a node is unknown, kill none."""
    known = [node.name for node in control.probe().nodes]
    if unknown := [node for node in nodes if node not in known]:
        raise click.UsageError(f"there is no node {unknown[0]!r}; there are {', '.join(known)}")
    for node in nodes:
        control.crash(node, seconds * SECOND)
    click.echo(f"killed {', '.join(nodes)}; back in {seconds} s")
