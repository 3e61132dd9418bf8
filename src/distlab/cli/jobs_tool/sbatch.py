"""``distlab jobs sbatch``. It reads its own options, because ``#SBATCH`` lines have the same ones."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from pathlib import Path

import click
from msgspec import structs

from distlab.batch.client import Client, current_umask, new_token
from distlab.batch.protocol import MAX_COMMAND_BYTES, JobInfo, State, to_os_text
from distlab.batch.slurm.arguments import Values, parse_words
from distlab.batch.slurm.options import SBATCH
from distlab.batch.slurm.request import build_request, choose_queue
from distlab.cli.jobs_tool.selection import Selection
from distlab.cli.jobs_tool.wait import wait_and_report
from distlab.cli.program import PASSED, usage
from distlab.grade.project.layout import root
from distlab.trace.labels import printable


class _Command(click.Command):
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        return super().parse_args(ctx, ["--", *args])


@click.command(cls=_Command, add_help_option=False)
@click.argument("words", nargs=-1, type=click.UNPROCESSED, metavar="[SCRIPT [ARGUMENT]...]")
@click.pass_context
def sbatch(context: click.Context, words: Sequence[str]) -> int:
    """Submit a Slurm batch script.

    The script is copied, from standard input if none is named. Options come from the command line, then from SBATCH_*
    variables, then from its #SBATCH lines. Slurm's other options are refused, or ignored with a note.

    \b
    -a, --array=1-10%4           run a task for each index, here four at a time
    -c, --cpus-per-task=N        also -n, --ntasks=N and -N, --nodes=1
    --mem=2G, --mem-per-cpu=1G   the memory of each task
    -t, --time=HH:MM:SS          the time limit of each task
    -d, --dependency=afterok:7   also after, afterany, afternotok, aftercorr, singleton
    -o, --output=slurm-%j.out    also -e, --error, -i, --input and --open-mode=append
    --export=ALL,NAME=value      the variables of the job
    -J, --job-name=NAME          also -p, --partition=QUEUE and -D, --chdir=DIRECTORY
    --no-requeue                 never start a task twice
    --wrap=LINE                  run this line with sh, in place of a script
    --parsable                   print only the job's ID
    -W, --wait                   wait for the job, and exit with its exit code
    """
    try:
        given, command = parse_words(words, SBATCH)
        if "help" in given or "usage" in given:
            click.echo(context.get_help())
            return PASSED
        script, command = _read_script(given, command)
        job, values, notes = build_request(script, command, given, os.environ, Path.cwd())
    except ValueError as error:
        usage(printable(str(error)))
    client = Client()
    queues = [queue.name for queue in client.cluster().queues]
    queue, queue_notes = choose_queue(values.get("partition", ""), queues)
    project = to_os_text(str(root()))
    number = client.submit(
        structs.replace(job, queue=queue, umask=current_umask(), token=new_token(), project=project)
    )
    if "quiet" not in values:
        for note in notes + queue_notes:
            click.echo(f"distlab: {printable(note)}", err=True)
    if "parsable" in values:
        click.echo(number)
    elif "quiet" not in values:
        click.echo(f"Submitted batch job {number}")
    if "wait" not in values:
        return PASSED
    wait_and_report(client, [Selection(number)])
    return exit_code(client.show(number))


def exit_code(job: JobInfo) -> int:
    """Return the highest exit code of a task. One that did not exit by itself counts as 1."""
    codes = [PASSED]
    for task in job.tasks:
        if task.state is not State.COMPLETED:
            has_exited = task.reason == f"exit code {task.exit_code}"
            codes.append(task.exit_code if has_exited and task.exit_code else 1)
    return max(codes)


def _read_script(given: Values, command: list[str]) -> tuple[str, list[str]]:
    """Return the script, and its name with its arguments."""
    if "wrap" in given:
        if command:
            raise ValueError("--wrap replaces the script: put the whole line in quotes")
        return f"#!/bin/sh\n{given['wrap']}\n", ["wrap"]
    if command[:1] == [":"]:
        raise ValueError("heterogeneous jobs (:) are not supported: submit each component")
    if not command and (not sys.stdin or sys.stdin.isatty()):
        raise ValueError("name a script, as in: distlab jobs sbatch job.sh")
    try:
        if command and command[0] != "-":
            with _find_script(command[0], given.get("chdir", ".")).open("rb") as file:
                data = file.read(MAX_COMMAND_BYTES + 1)
        else:
            data = sys.stdin.buffer.read(MAX_COMMAND_BYTES + 1) if sys.stdin else b""
            command = ["sbatch", *command[1:]]
    except OSError as error:
        name = command[0] if command else "-"
        raise ValueError(
            f"cannot read {name!r}: {error.strerror}. Name a script, or use --wrap for a command"
        ) from None
    if len(data) > MAX_COMMAND_BYTES:
        raise ValueError("a script may have 1 MiB: move its data to another file")
    return os.fsdecode(data), command


def _find_script(name: str, chdir: str) -> Path:
    directories = [chdir, "."] + ([] if name.startswith(".") else os.get_exec_path())
    for directory in directories:
        if Path(directory, name).exists():
            return Path(directory, name)
    return Path(name)
