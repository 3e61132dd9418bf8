"""``distlab jobs logs``. It copies the files itself, because a log may be far larger than any message."""

from __future__ import annotations

import os
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path

import click

from distlab.batch.client import Client, Rejected
from distlab.batch.protocol import JobInfo, TaskInfo, log_file, output_links
from distlab.batch.tables import progress_text, task_name
from distlab.cli.jobs_tool.selection import Selection, selections
from distlab.cli.program import usage


@click.command()
@selections(required=True)
@click.option("-f", "--follow", is_flag=True, help="print new output until the job ends")
@click.option("--attempt", type=click.IntRange(1, 10**6), help="print an earlier attempt's output")
def logs(selected: Sequence[Selection], follow: bool, attempt: int | None) -> None:
    """Print the output of each task, in the order of the array."""
    if follow and attempt:
        usage("--follow prints the current attempt: remove it or --attempt")
    client = Client()
    for each in selected:
        job = client.show(*each)
        files = [log_file(job.log_directory, t.task, attempt or t.attempt) for t in job.tasks]
        if attempt and not any(map(Path.exists, files)):
            raise Rejected(f"there is no attempt {attempt}: see distlab jobs status {job.job}")
        positions: dict[Path, int] = {}  # the tasks of a script may share a file
        for task, file in zip(job.tasks, files, strict=True):
            if follow and not task.state.is_final:
                _follow(client, job, task, positions)
            else:
                _print_new_output(file, positions)
        if not follow and not job.state.is_final:
            click.echo(f"distlab: {progress_text(job)}", err=True)


def _follow(client: Client, job: JobInfo, task: TaskInfo, positions: dict[Path, int]) -> None:
    attempt = 0
    polls = client.watch(job.job, task.task)
    while not task.state.is_final:
        next(polls, None)
        (task,) = client.show(job.job, task.task).tasks
        if attempt and task.attempt != attempt:
            click.echo(f"distlab: attempt {task.attempt} of {task_name(job, task)}", err=True)
            positions.clear()  # the new attempt may have rewritten the file
        attempt = task.attempt
        _print_new_output(log_file(job.log_directory, task.task, attempt), positions)


def _print_new_output(log: Path, positions: dict[Path, int]) -> None:
    for file in map(Path.resolve, _files(log)):
        positions[file] = _copy(file, positions.get(file, 0))


def _files(log: Path) -> list[Path]:
    return [*output_links(log), log]


def _copy(log: Path, start: int) -> int:
    """Print the log from ``start``, and return the position of its end."""
    if not log.exists():  # the task has not started
        return 0
    with log.open("rb") as file:
        file.seek(start)
        shutil.copyfileobj(file, sys.stdout.buffer)
        sys.stdout.buffer.flush()
        return file.tell()


def last_lines(log: Path) -> list[str]:
    return [line for file in _files(log) for line in _tail(file)][-5:]


def _tail(log: Path) -> list[str]:
    if not log.exists():
        return []
    with log.open("rb") as file:
        file.seek(max(0, file.seek(0, os.SEEK_END) - 1000))
        return file.read(1000).decode(errors="replace").splitlines()[-5:]
