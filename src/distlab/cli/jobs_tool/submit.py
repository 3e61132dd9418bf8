"""``distlab jobs submit``, whose options have the names of Slurm's ``sbatch``."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import click

from distlab.batch.client import Client, submission
from distlab.batch.notation import Array, parse_array, parse_memory, parse_time
from distlab.batch.protocol import MAX_NUMBER
from distlab.cli.jobs_tool.selection import Selection
from distlab.cli.jobs_tool.wait import wait_and_report, wait_with_progress
from distlab.cli.paths import Typed
from distlab.cli.program import INTERRUPTED, PASSED, usage
from distlab.trace.labels import printable

_INTERPRETER = re.compile(r"[a-z]*sh|python[\d.]*|perl|ruby|Rscript|julia|node")
_SLURM_VARIABLES = {
    "SLURM_ARRAY_JOB_ID",
    "SLURM_ARRAY_TASK_ID",
    "SLURM_CPUS_PER_TASK",
    "SLURM_JOB_ID",
    "SLURM_SUBMIT_DIR",
}


# Everything after the program's name belongs to the program, even "--help".
@click.command(context_settings={"allow_interspersed_args": False})
@click.argument("command", nargs=-1, type=click.UNPROCESSED)
@click.option("--wrap", metavar="LINE", help="run this line with sh, in place of COMMAND")
@click.option("-a", "--array", type=parse_array, metavar="1-10", help="run a task for each index")
@click.option(
    "-c",
    "--cpus",
    "--cpus-per-task",
    type=click.IntRange(1, MAX_NUMBER),
    default=1,
    metavar="N",
    help="CPUs of each task",
)
@click.option(
    "--mem", "memory", type=parse_memory, default="0", metavar="2G", help="memory of each task"
)
@click.option(
    "-t",
    "--time",
    "time_limit",
    type=parse_time,
    default="0",
    metavar="5m",
    help="time limit of each task",
)
@click.option("-p", "--queue", "--partition", default="", help="the default is the first queue")
@click.option("-J", "--name", "--job-name", default="", help="the name that status shows")
@click.option(
    "-D",
    "--chdir",
    type=Typed(exists=True, file_okay=False, path_type=Path),
    default=".",
    help="run in this directory",
)
@click.option("--requeue/--no-requeue", default=True, help="whether a lost task runs again")
@click.option("-W", "--wait", is_flag=True, help="wait for the job; Ctrl-C cancels it")
@click.option("--parsable", is_flag=True, hidden=True, expose_value=False)
def submit(
    command: Sequence[str],
    wrap: str | None,
    array: Array | None,
    queue: str,
    name: str,
    chdir: Path,
    wait: bool,
    **options: Any,
) -> int:
    """Submit a command, and print the job's ID.

    It runs without a shell, in your directory and environment. A task's index is in $DISTLAB_TASK_ID.
    """
    if bool(command) == bool(wrap):
        usage("give either a command or --wrap, as in: distlab jobs submit echo hello")
    array = array or Array()
    texts = [wrap] if wrap else [*command, *_scripts(command, chdir)]
    for note in differences_from_sbatch("\n".join(texts), is_array=bool(array.indexes)):
        click.echo(f"distlab: {note}", err=True)
    job = submission(
        ["/bin/sh", "-c", wrap] if wrap else command,
        chdir.resolve(),
        name=printable(name or (wrap or " ".join(command))[:30])[:100],
        queue=printable(queue)[:100],
        array=array.indexes,
        max_running=array.max_running,
        **options,
    )
    client = Client()
    number = client.submit(job)
    try:
        click.echo(number)
        return wait_and_report(client, [Selection(number)]) if wait else PASSED
    except KeyboardInterrupt:
        client.cancel(number)
        next(wait_with_progress(client, [Selection(number)]))
        click.echo(f"\ncanceled job {number}", err=True)
        return INTERRUPTED


def differences_from_sbatch(text: str, *, is_array: bool) -> Iterator[str]:
    """Yield a note for each of Slurm's habits in a command or script that has another result here."""
    if re.search("(?m)^#SBATCH", text):
        yield "#SBATCH lines are ignored: give them as options, or use distlab jobs sbatch"
    used = set(re.findall(r"\bSLURM_[A-Z_]+", text))
    if is_array and "SLURM_JOB_ID" in used:
        yield "all tasks have the same SLURM_JOB_ID: for Slurm's meaning, use distlab jobs sbatch"
    if missing := sorted(used - _SLURM_VARIABLES):
        yield f"submit does not set {', '.join(missing)}: use distlab jobs sbatch"
    if re.search(r"(?m)^[ \t]*srun\s", text):
        yield "submit provides no srun: use distlab jobs sbatch"


def _scripts(command: Sequence[str], directory: Path) -> Iterator[str]:
    """Yield the text of the program, and of its first argument unless that is a data file."""
    yield _script_text(directory / command[0])
    for word in command[1:2]:
        text = _script_text(directory / word)
        if _INTERPRETER.fullmatch(Path(command[0]).name) or re.search("(?m)^#(!|SBATCH)", text):
            yield text


def _script_text(script: Path) -> str:
    with contextlib.suppress(OSError):
        if script.is_file():
            with script.open("rb") as file:
                start = file.read(1 << 16)
            return "" if b"\0" in start else start.decode(errors="replace")
    return ""
