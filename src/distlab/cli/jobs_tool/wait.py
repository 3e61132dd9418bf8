"""``distlab jobs wait``."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence

import click

from distlab.batch.client import Client
from distlab.batch.protocol import JobInfo, State, log_file
from distlab.batch.tables import progress_text, summary_text, task_name
from distlab.cli.jobs_tool.logs import last_lines
from distlab.cli.jobs_tool.selection import Selection, selections
from distlab.cli.program import FAILED, PASSED
from distlab.trace.labels import printable

_PROGRESS_SECONDS = 3
_SHOWN_FAILURES = 3


@click.command()
@selections(required=False)
def wait(selected: Sequence[Selection]) -> int:
    """Wait for these jobs, or for all, and fail if a task failed."""
    client = Client()
    return wait_and_report(client, selected or [Selection(job.job) for job in client.jobs()])


def wait_and_report(client: Client, selected: Sequence[Selection]) -> int:
    """Return the exit code. The report goes to standard error, so that ``submit --wait`` prints only the ID."""
    for each in selected:  # an unknown ID is refused before the wait
        client.show(*each, with_tasks=False)
    code = PASSED
    for job in wait_with_progress(client, selected):
        click.echo("\n".join([summary_text(job), *_failures(job)]), err=True)
        if job.state is not State.COMPLETED:
            code = FAILED
    return code


def wait_with_progress(client: Client, selected: Sequence[Selection]) -> Iterator[JobInfo]:
    """Yield each job once it has ended."""
    shown = ""
    shown_at = time.monotonic()
    for each in selected:
        for text in map(progress_text, client.watch(*each)):
            if text != shown and time.monotonic() > shown_at + _PROGRESS_SECONDS:
                click.echo(text, err=True)
                shown = text
                shown_at = time.monotonic()
        yield client.show(*each)


def _failures(job: JobInfo) -> Iterator[str]:
    # A canceled task has a reason only if the user did not cancel it.
    unremarkable = (State.COMPLETED, State.CANCELLED)
    failed = [task for task in job.tasks if task.reason or task.state not in unremarkable]
    for task in failed[:_SHOWN_FAILURES]:
        name = task_name(job, task)
        yield f"  {name} {task.state}: {printable(task.reason)}"
        if lines := last_lines(log_file(job.log_directory, task.task, task.attempt)):
            yield from (f"    | {printable(line.expandtabs())}" for line in lines)
            yield f"    the whole log: distlab jobs logs {name}"
    if more := failed[_SHOWN_FAILURES:]:
        yield f"  and {len(more)} more: distlab jobs status {job.job}"
