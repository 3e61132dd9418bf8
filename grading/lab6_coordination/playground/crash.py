"""Kills replicas of the running playground: ``python -m grading.lab6_coordination.playground.crash s1 q2``.

Use this instead of a plain ``kill -9``, which counts as a failure of the node's program and leaves the node down.
"""

from __future__ import annotations

import click

from distlab.grade.playground.control import connected, crash_nodes

_GATEWAYS = ("g1", "g2", "g3")


@click.command()
@click.argument("nodes", nargs=-1, required=True)
@click.option(
    "--for",
    "seconds",
    type=click.IntRange(0, 86_400),
    default=3,
    help="seconds until they are started again",
)
def crash(nodes: tuple[str, ...], seconds: int) -> None:
    """Kill the processes of these nodes with SIGKILL, and restart them later.

    The nodes g1, s1 and q1 share a process, as do those of the other replicas. "gateway" means g1, g2 and g3.
    """
    nodes = tuple(one for node in nodes for one in (_GATEWAYS if node == "gateway" else [node]))
    with connected("lab6_coordination") as control:
        crash_nodes(control, nodes, seconds)


if __name__ == "__main__":
    crash()
