"""Checks the text of a batch script before it is submitted."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping
from typing import Final

from distlab.batch.slurm.arguments import parse_words
from distlab.batch.slurm.options import SRUN
from distlab.batch.slurm.srun import check_step

MISSING_COMMANDS: Final = ("sacct", "salloc", "scancel", "scontrol", "sinfo", "squeue", "sstat")
MODULE_COMMANDS: Final = ("module", "ml")
MODULE_NOTE: Final = (
    "this cluster has no modules, so the programs on your PATH run, whatever their versions"
)


def check_format(script: str) -> None:
    if not script.strip():
        raise ValueError("the script is empty: name a file, or give a command with --wrap")
    if script.startswith("\ufeff"):
        raise ValueError("the script starts with a byte-order mark: save it as UTF-8 without one")
    if not script.startswith("#!"):
        raise ValueError(
            "the script's first line must name an interpreter: add #!/bin/bash, or use --wrap for a command"
        )
    if "\0" in script:
        raise ValueError("the script contains a null character: submit a program with --wrap")
    if "\r\n" in script:
        raise ValueError("the script has DOS line ends (\\r\\n): convert it with dos2unix")


def check_other_directives(script: str) -> None:
    """Slurm translates the directives of two other schedulers, so they cannot be treated as comments."""
    for line in script.split("\n"):
        if found := re.match(r"(#PBS|#BSUB)\s+-", line):
            raise ValueError(
                f"{found[1]} lines are not supported: write them as #SBATCH lines, or add --ignore-pbs"
            )
        if line.strip() and not line.lstrip().startswith("#"):
            return


def check_steps(script: str, job_tasks: str) -> None:
    """Refuse the steps that are sure to be refused later. ``srun`` checks all others when it runs."""
    for line in _certain_lines(script):
        if not re.match(r"(time +)?srun\s", line):
            continue
        try:
            words = shlex.split(line.partition("srun")[2], comments=True)
            values, command = parse_words(words, SRUN)
        except ValueError:
            continue  # only the shell can read this line
        if re.search("[$`]", "".join([*values.values(), *command[:1]])):
            continue
        try:
            check_step(values, job_tasks)
        except ValueError as error:
            raise ValueError(f"{line[:60]!r} cannot run: {error}") from None


def _certain_lines(script: str) -> Iterator[str]:
    """Yield the lines up to the first that may skip or quote later ones, or change their number of tasks."""
    for line in script.replace("\\\n", "").split("\n"):
        if not line.lstrip().startswith("#"):
            if re.search(r"<<|\(\)|^\s*(if|case|function|unset)\b|\bexit\b|SLURM_NTASKS=", line):
                return
            yield line


def command_notes(script: str, environment: Mapping[str, str]) -> Iterator[str]:
    """Yield a note on the commands that a cluster with Slurm has, and this one does not."""
    code = re.sub(r"(?m)^[ \t]*#.*", "", script)
    has_modules = any(name.startswith("BASH_FUNC_module") for name in environment)
    if not has_modules and re.search(r"(?m)^[ \t]*(module|ml)[ \t]+\w", code):
        yield f"ignoring module commands: {MODULE_NOTE}"
    if names := [name for name in MISSING_COMMANDS if re.search(rf"\b{name}\b", code)]:
        yield f"{', '.join(names)} will fail in this job: see distlab jobs --help for equivalents"
