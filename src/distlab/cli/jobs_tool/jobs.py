"""``distlab jobs``: the group of commands, and those that show or cancel jobs."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click
import msgspec

from distlab.batch import tables
from distlab.batch.client import Client
from distlab.cli.jobs_tool.logs import logs
from distlab.cli.jobs_tool.sbatch import sbatch
from distlab.cli.jobs_tool.selection import Selection, selections
from distlab.cli.jobs_tool.submit import submit
from distlab.cli.jobs_tool.wait import wait, wait_with_progress
from distlab.cli.program import INTERRUPTED, usage

_json_option = click.option("--json", "as_json", is_flag=True, help="print JSON")


class _Group(click.Group):
    def invoke(self, ctx: click.Context) -> Any:
        try:
            Path.cwd()
        except FileNotFoundError:
            usage("the current directory has been deleted: change to another one")
        try:
            return super().invoke(ctx)
        except KeyboardInterrupt:
            click.echo("\nstopped. Jobs continue until you cancel them.", err=True)
            return INTERRUPTED


@click.group(cls=_Group, commands=[submit, sbatch, logs, wait])
def jobs() -> None:
    """Run commands on lab 3's scheduler. JOB is a job's ID such as 7, or one task such as 7_3."""


@jobs.command()
@selections(required=False)
@_json_option
def status(selected: Sequence[Selection], as_json: bool) -> None:
    """List all jobs, or the tasks of these jobs."""
    client = Client()
    found = [client.show(*each) for each in selected] or client.jobs()
    if as_json:
        _print_json(found)
        return
    lines = tables.job_lines(found)
    for job in found:
        if job.tasks:
            lines += ["", *tables.task_lines(job)]
    click.echo("\n".join(lines))


@jobs.command()
@selections(required=True)
def cancel(selected: Sequence[Selection]) -> None:
    """End jobs or tasks, and wait for their processes to exit."""
    client = Client()
    for each in selected:  # an unknown ID cancels nothing
        client.show(*each, with_tasks=False)
    for each in reversed(selected):  # a later job must not start in the place of an earlier one
        client.cancel(*each)
    for job in wait_with_progress(client, selected):
        click.echo(tables.summary_text(job))


@jobs.command()
@_json_option
def queues(as_json: bool) -> None:
    """Show the usage of each queue and node."""
    cluster = Client().cluster()
    if as_json:
        _print_json(cluster)
        return
    lines = [*tables.queue_lines(cluster), "", *tables.node_lines(cluster), "", cluster.policy]
    click.echo("\n".join(lines))


def _print_json(value: object) -> None:
    click.echo(msgspec.json.format(msgspec.json.encode(value)))
