"""Kills machines of the running playground: ``python -m grading.lab9_store.playground.crash m1``.

A plain ``kill -9`` counts as a failure of the program, so the machine would stay down.
"""

from __future__ import annotations

import click

from distlab.core import SECOND
from distlab.grade.playground.control import connected
from grading.lab9_store.playground.members import MACHINES


@click.command()
@click.argument("machines", nargs=-1, required=True, type=click.Choice(MACHINES))
@click.option("--for", "seconds", type=click.IntRange(0, 86_400), default=3, help="seconds down")
def crash(machines: tuple[str, ...], seconds: int) -> None:
    """Kill these machines with SIGKILL, and restart them later."""
    with connected("lab9_store") as control:
        for machine in machines:
            control.crash(machine, seconds * SECOND)
    click.echo(f"killed {', '.join(machines)}; back in {seconds} s")


if __name__ == "__main__":
    crash()
