"""``distlab serve``: runs a user's own nodes as a kept cluster. It needs no course."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import click

from distlab.cli.clusters.data_directory import locked_data
from distlab.cli.clusters.kept import keep_running
from distlab.cli.clusters.members import as_cluster
from distlab.cli.clusters.preparation import forget_earlier, locked_folder, prepare_machine
from distlab.cli.clusters.screens import Head
from distlab.cli.clusters.user_file import import_file
from distlab.cli.paths import Typed
from distlab.cli.program import usage
from distlab.core.cluster import Cluster, Member
from distlab.core.codec import crossed
from distlab.core.errors import BadValue, ScenarioError
from distlab.core.state import config_class
from distlab.core.values import Address, Config
from distlab.grade.playground import Playground
from distlab.hosted.live import on_real_sockets
from distlab.live import Live
from distlab.live.records.portable import class_path
from distlab.live.system.forkserver import fork_server
from distlab.trace.labels import cut


@click.command()
@click.argument("file", type=Typed(exists=True, dir_okay=False, path_type=Path))
@click.option(
    "--data",
    type=Typed(readable=False),
    default="",
    help="keep the nodes' disks in this directory between runs",
)
def serve(file: Path, data: str) -> int:
    """Run your own nodes as real processes until Ctrl-C, and accept JSON requests over ZeroMQ.

    FILE is a Python file whose variable `cluster` maps each address to a Node class or a Member.
    """
    prepare_machine()
    fork_server()  # now, so that its imports run in parallel with those of the file
    cluster = _cluster_in(file)
    runs = Path.cwd() / ".distlab" / "live"
    with locked_folder(runs, file.stem) as folder, contextlib.ExitStack() as stack:
        playground = Playground(about=[], cluster=cluster, table=_probe_lines)
        disks = "the disks start empty; --data DIRECTORY keeps them between runs"
        if data:
            playground.data = stack.enter_context(locked_data(Path(data), file.stem, "own", runs))
            disks = f"the data stays in {os.path.relpath(playground.data)}"
        forget_earlier(folder)
        logs = f"each node prints to {os.path.relpath(folder / 'nodes' / 'NODE' / 'log')}"
        head = Head(f"{file} running until Ctrl-C", "own", [disks, logs])
        return keep_running(playground, head, folder)


def _cluster_in(file: Path) -> Cluster:
    members = getattr(import_file(file), "cluster", None)
    if not isinstance(members, (Mapping, Cluster)):
        usage(f'{file} must define its nodes in a variable: cluster = {{"server": Server}}')
    try:
        cluster = on_real_sockets(as_cluster(members))
        Live(cluster)  # checks that the nodes can run as processes, and starts none
        for address, member in cluster.members.items():
            _check_member(address, member)
    except (ScenarioError, BadValue, TypeError, ValueError) as error:
        usage(f"{file}: {error}")
    return cluster


def _check_member(address: str, member: Member) -> None:
    """Find the mistakes that would otherwise end the node's process before any of the user's code runs."""
    if not isinstance(member.restart_after, int | None):
        raise BadValue(f"restart_after of {address} must be in microseconds, such as 500 * MS")
    wanted = config_class(member.program)
    if wanted is None and member.config is None:
        return
    wanted = wanted or Config
    if not isinstance(member.config, wanted):
        example = f"Member({member.program.__name__}, {wanted.__name__}(...))"
        raise BadValue(f"{address} needs a configuration: write {example}")
    class_path(type(member.config))
    crossed(member.config, type(member.config))


def _probe_lines(probes: Mapping[Address, Any]) -> list[str]:
    return [cut(f"{node}: {probe!r}", 76) for node, probe in probes.items() if probe is not None]
