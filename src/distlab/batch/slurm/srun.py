"""The ``srun`` of a batch script. It runs one task, by replacing its own process with the program."""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

from distlab.batch.slurm.arguments import Values, check_support, parse_words, value_of
from distlab.batch.slurm.environment import REFUSAL, STEPS, TYPED_LOCALE, exported
from distlab.batch.slurm.options import SRUN
from distlab.batch.slurm.patterns import expand
from distlab.batch.slurm.streams import open_input, open_output
from distlab.batch.slurm.values import parse_count, parse_nodes, parse_open_mode


def check_step(values: Values, job_tasks: str) -> None:
    """Refuse a step that Slurm would run differently. Without options, it has as many tasks as the job."""
    check_support(values, SRUN)
    value_of(values, "nodes", parse_nodes, 1)
    value_of(values, "cpus-per-task", parse_count, 1)
    default = value_of(values, "ntasks-per-node", parse_count, 1)
    if job_tasks:
        default = parse_count(job_tasks)
    if (tasks := value_of(values, "ntasks", parse_count, default)) > 1:
        raise ValueError(
            f"it would start {tasks} tasks (--ntasks), but this cluster's srun starts only one. "
            "Use an array for independent tasks, or srun -n 1 for each"
        )


def check_step_cpus(values: Values, environment: Mapping[str, str]) -> None:
    """With ``-c`` and no number of tasks, Slurm may start as many as fit into the job."""
    if "SLURM_NTASKS" in environment or values.keys() & {"ntasks", "ntasks-per-node"}:
        return
    cpus = parse_count(environment.get("SLURM_CPUS_ON_NODE", "1"))
    if cpus // value_of(values, "cpus-per-task", parse_count, cpus) > 1:
        raise ValueError("--cpus-per-task leaves room for several tasks: add -n 1 to start one")


def step_environment(values: Values, environment: Mapping[str, str], step: int) -> dict[str, str]:
    export = values.get("export", environment.get("SLURM_EXPORT_ENV", "ALL"))
    variables = exported(export, environment)
    variables |= dict.fromkeys(("SLURM_STEP_ID", "SLURM_STEPID"), str(step))
    ones = ["SLURM_STEP_NUM_TASKS", "SLURM_STEP_NUM_NODES", "SLURM_STEP_TASKS_PER_NODE"]
    if "preserve-env" not in values:
        ones += ["SLURM_NTASKS", "SLURM_NPROCS", "SLURM_TASKS_PER_NODE"]
    variables |= dict.fromkeys(ones, "1")
    variables["SLURM_STEP_NODELIST"] = environment.get("SLURM_JOB_NODELIST", "")
    variables["SLURM_TASK_PID"] = str(os.getpid())
    if "cpus-per-task" in values:
        variables["SLURM_CPUS_PER_TASK"] = values["cpus-per-task"]
    return variables


def main() -> int:
    os.environ.pop("LC_CTYPE", None)
    if locale := os.environ.pop(TYPED_LOCALE, ""):
        os.environ["LC_CTYPE"] = locale
    try:
        _run(sys.argv[1:])
    except (ValueError, OSError) as error:
        reason = f"srun: {error}"
        sys.stderr.write(f"distlab: {reason}\n")
        # Most scripts ignore exit codes, and would complete without a step that Slurm runs.
        if isinstance(error, ValueError) and REFUSAL in os.environ:
            with contextlib.suppress(OSError):
                Path(os.environ[REFUSAL]).write_text(reason, "utf-8", "replace")
        return 2
    return 0


def _run(words: Sequence[str]) -> None:
    values, command = parse_words(words, SRUN)
    if "help" in values or "usage" in values:
        sys.stdout.write("srun [OPTION]... PROGRAM [ARGUMENT]... runs one task in this job\n")
        return
    if not command:
        raise ValueError("name a program, as in: srun hostname")
    if ":" in command:
        raise ValueError("heterogeneous steps (:) are not supported: run each program by itself")
    check_step(values, os.environ.get("SLURM_NTASKS", ""))
    check_step_cpus(values, os.environ)
    appends = value_of(values, "open-mode", parse_open_mode, False)
    variables = step_environment(values, os.environ, _next_step())
    if "chdir" in values:
        os.chdir(values["chdir"])
        variables["PWD"] = str(Path.cwd())
    if values.get("input", "all") not in ("all", "0"):
        os.dup2(open_input(Path(expand(values["input"], variables))), 0)
    for name, descriptors in (("output", (1,) if "error" in values else (1, 2)), ("error", (2,))):
        if values.get(name, "all") not in ("all", "0"):
            file = open_output(Path(expand(values[name], variables)), appends=appends)
            for descriptor in descriptors:
                os.dup2(file, descriptor)
    # Unlike a shell, Slurm also finds a program in the working directory.
    program = shutil.which(command[0], path=f"{os.environ.get('PATH', os.defpath)}:.")
    if not program:
        raise OSError(f"cannot run {command[0]!r}: it is not on the PATH, or is not executable")
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them
        signal.signal(number, signal.SIG_DFL)
    os.execve(program, command, variables)


def _next_step() -> int:
    with Path(os.environ.get(STEPS, os.devnull)).open("ab", buffering=0) as file:
        file.write(b".")
        return max(0, file.tell() - 1)
