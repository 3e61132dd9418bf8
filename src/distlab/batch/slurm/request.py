"""Turns a script and the options of ``sbatch`` into the operation that submits it."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from distlab.batch.notation import Array, parse_array, parse_memory
from distlab.batch.protocol import MAX_NUMBER, After, Dependency, SubmitScript, to_os_text
from distlab.batch.slurm import script as checks
from distlab.batch.slurm.arguments import (
    Values,
    check_support,
    merge,
    read_directives,
    read_variables,
    value_of,
)
from distlab.batch.slurm.environment import exported, host_name, login_variables, without_job
from distlab.batch.slurm.options import SBATCH
from distlab.batch.slurm.values import (
    parse_count,
    parse_dependency,
    parse_limit,
    parse_nodes,
    parse_open_mode,
)

_COPIED: Final = {
    "account": "SLURM_JOB_ACCOUNT",
    "dependency": "SLURM_JOB_DEPENDENCY",
    "export": "SLURM_EXPORT_ENV",
    "ntasks-per-core": "SLURM_NTASKS_PER_CORE",
    "ntasks-per-socket": "SLURM_NTASKS_PER_SOCKET",
    "qos": "SLURM_JOB_QOS",
    "reservation": "SLURM_JOB_RESERVATION",
}
"""The variables that a task has only if the option was given, with the option's value."""


class Request(NamedTuple):
    job: SubmitScript
    values: Values
    """The options from all sources."""
    notes: list[str]


class _Resources(NamedTuple):
    cpus: int
    memory: int
    variables: dict[str, str]


def build_request(
    script: str, command: Sequence[str], given: Values, environment: Mapping[str, str], here: Path
) -> Request:
    """Return the job, without a queue. ``command`` has the script's name and arguments, and ``given`` the options."""
    checks.check_format(script)
    directives, notes = ({}, []) if "wrap" in given else read_directives(script)
    values = merge(directives, read_variables(environment), given)
    if "ignore-pbs" not in values:
        checks.check_other_directives(script)
    notes += check_support(values, SBATCH)
    value_of(values, "kill-on-invalid-dep", _parse_kill, None)
    resources = _resources(values)
    checks.check_steps(script, resources.variables.get("SLURM_NTASKS", ""))

    directory = (here / values.get("chdir", ".")).absolute()
    if not os.path.isdir(directory):  # noqa: PTH112 - Path.is_dir raises for a long name
        raise ValueError(f"--chdir {values.get('chdir')!r}: create this directory first")
    directory = directory.resolve()
    variables = _user_variables(values, environment) | resources.variables
    variables |= {name: values[option] for option, name in _COPIED.items() if option in values}
    variables |= {
        "PWD": str(directory),
        "SLURM_SUBMIT_DIR": str(here),
        "SLURM_SUBMIT_HOST": host_name(),
    }
    notes += checks.command_notes(script, variables)

    array = value_of(values, "array", _parse_array, Array())
    dependency = value_of(values, "dependency", parse_dependency, Dependency())
    is_singleton = any(each.kind is After.SINGLETON for each in dependency.conditions)
    for stream in ("input", "output", "error"):
        value_of(values, stream, _check_file, None)
    output = values.get("output") or ("slurm-%A_%a.out" if array.indexes else "slurm-%j.out")
    job = SubmitScript(
        command=tuple(map(to_os_text, command)),
        directory=to_os_text(str(directory)),
        environment=tuple(to_os_text(f"{name}={value}") for name, value in variables.items()),
        name=_job_name(values.get("job-name") or Path(command[0]).name),
        array=array.indexes,
        # The tasks of an array are jobs with the same name.
        max_running=1 if is_singleton and not dependency.is_any_enough else array.max_running,
        cpus=resources.cpus,
        memory=resources.memory,
        time_limit=value_of(values, "time", parse_limit, 0),
        requeue="no-requeue" not in values,
        script=to_os_text(script),
        input=to_os_text(values.get("input") or os.devnull),
        output=to_os_text(output),
        error=to_os_text(values.get("error") or output),
        appends=value_of(values, "open-mode", parse_open_mode, False),
        dependency=dependency,
    )
    return Request(job, values, notes)


def choose_queue(partition: str, queues: Sequence[str]) -> tuple[str, list[str]]:
    """Return the first of the listed partitions that is a queue, or else the default queue with a note."""
    for name in partition.split(","):
        if name in queues:
            return name, []
    note = f"there is no partition {partition!r}, so the job runs in the queue {queues[0]!r}"
    return queues[0], [note] if partition else []


def _user_variables(values: Values, environment: Mapping[str, str]) -> dict[str, str]:
    own = without_job(environment)
    return login_variables(own) | value_of(values, "export", lambda text: exported(text, own), own)


def _resources(values: Values) -> _Resources:
    """A script runs once, however many tasks it asks for, and gets the CPUs of all of them."""
    value_of(values, "nodes", parse_nodes, 1)
    per_node = value_of(values, "ntasks-per-node", parse_count, 0)
    tasks = value_of(values, "ntasks", parse_count, per_node)
    if per_node and tasks > per_node:
        raise ValueError(
            f"--ntasks={tasks} with --ntasks-per-node={per_node} needs several nodes, but a job can have only one"
        )
    per_task = value_of(values, "cpus-per-task", parse_count, 0)
    cpus = (per_task or 1) * (1 if "overcommit" in values else tasks or 1)
    cpus = min(MAX_NUMBER, max(cpus, value_of(values, "mincpus", parse_count, 1)))
    total = value_of(values, "mem", parse_memory, 0)
    per_cpu = value_of(values, "mem-per-cpu", parse_memory, 0)
    numbers = {
        "SLURM_NTASKS": tasks,
        "SLURM_NPROCS": tasks,
        "SLURM_NTASKS_PER_NODE": per_node,
        "SLURM_TASKS_PER_NODE": tasks or 1,
        "SLURM_CPUS_PER_TASK": per_task,
        "SLURM_MEM_PER_NODE": total,
        "SLURM_MEM_PER_CPU": per_cpu,
        "SLURM_OVERCOMMIT": int("overcommit" in values),
    }
    variables = {name: str(number) for name, number in numbers.items() if number}
    return _Resources(cpus, min(MAX_NUMBER, total or per_cpu * cpus), variables)


def _parse_array(text: str) -> Array:
    return parse_array(text.replace("[", "").replace("]", ""))


def _parse_kill(text: str) -> None:
    if text.lower() != "yes":
        raise ValueError("a job whose dependency has failed is always canceled: write yes")


def _check_file(pattern: str) -> None:
    """These names would open the streams of the node's own process."""
    if pattern.startswith(("/dev/std", "/dev/fd/", "/dev/tty", "/proc/self/")):
        raise ValueError(
            "a job has no terminal: name a file, and follow it with distlab jobs logs -f"
        )


def _job_name(name: str) -> str:
    """Refuse a name that would have to be changed, because it may be part of a file's name."""
    if len(name) > 100 or not isinstance(to_os_text(name), str):
        raise ValueError("a job's name must be UTF-8 text of at most 100 characters: use -J NAME")
    return name
