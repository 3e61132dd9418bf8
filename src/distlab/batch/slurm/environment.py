"""The environment of a batch script: the user's variables that ``--export`` selects, and Slurm's own."""

from __future__ import annotations

import os
import re
import socket
from collections.abc import Mapping
from itertools import pairwise
from typing import Final

from distlab.batch.protocol import DEFAULT_PATH, SubmitScript
from distlab.batch.slurm.patterns import user_name

SHIMS: Final = "DISTLAB_SHIMS"
"""The variable that names the directory with ``srun`` and the other commands."""
FALLBACKS: Final = "fallbacks"
"""Its subdirectory for the commands that must not hide a user's program of the same name."""
STEPS: Final = "DISTLAB_STEPS"
"""The variable that names a file with one byte for each step that has started."""
REFUSAL: Final = "DISTLAB_REFUSAL"
"""The variable that names the file in which ``srun`` explains why the task must fail."""

TYPED_LOCALE: Final = "DISTLAB_LC_CTYPE"
"""The variable that keeps the script's ``LC_CTYPE`` for ``srun``, because Python replaces the C locale."""

_OF_A_JOB: Final = re.compile(
    "SLURMD_.*|SLURM_((ARRAY|JOB|STEP|SUBMIT|CPUS|MEM_PER|NTASKS|TASK|TASKS)_.*|JOBID|STEPID|NTASKS|NPROCS|NNODES"
    "|NODELIST|NODEID|PROCID|LOCALID|GTIDS|CLUSTER_NAME|RESTART_COUNT|EXPORT_ENV|OVERCOMMIT)"
)
_LOGIN: Final = ("HOME", "USER", "LOGNAME", "SHELL")


def without_job(environment: Mapping[str, str]) -> dict[str, str]:
    """Remove what describes the job that runs this process, because it would be false in the next one."""
    kept = {name: value for name, value in environment.items() if not _OF_A_JOB.fullmatch(name)}
    if (shims := kept.pop(SHIMS, None)) and "PATH" in kept:
        ours = (shims, f"{shims}/{FALLBACKS}")
        kept["PATH"] = ":".join(entry for entry in kept["PATH"].split(":") if entry not in ours)
    return kept


def exported(export: str, environment: Mapping[str, str]) -> dict[str, str]:
    """Return the variables that a value of ``--export`` selects. A later item overrides an earlier one."""
    items = re.findall(r"""(?:"[^"]*"|'[^']*'|[^,])+""", export)
    if not items:
        raise ValueError("write ALL, NONE, or a list such as ALL,NAME=value")
    chosen = {name: value for name, value in environment.items() if name.startswith("SLURM")}
    for item in items:
        is_quoted = len(item) > 1 and item[0] == item[-1] and item[0] in "'\""
        name, has_value, value = (item[1:-1] if is_quoted else item).partition("=")
        if not name:
            raise ValueError("write a variable as NAME or NAME=value")
        if has_value:
            chosen[name] = value
        elif name.upper() == "ALL":
            chosen |= environment
        elif name.upper() in ("NONE", "NIL") and len(items) > 1:
            raise ValueError(f"{name} cannot be combined with variables: list only the variables")
        elif name in environment:
            chosen[name] = environment[name]
    return chosen


def login_variables(environment: Mapping[str, str]) -> dict[str, str]:
    """Return a substitute for the fresh login from which Slurm starts a script that does not export everything."""
    return {"PATH": DEFAULT_PATH} | {
        name: environment[name] for name in _LOGIN if name in environment
    }


def host_name() -> str:
    """Return the name of every node. Scripts connect to it, so it must be the machine's."""
    return socket.gethostname().partition(".")[0]


def task_variables(job: SubmitScript, number: int, task: int, attempt: int) -> dict[str, str]:
    """Return Slurm's variables that the submitter cannot know, or that every task has."""
    variables: dict[str, object] = {
        "SLURM_CLUSTER_NAME": "distlab",
        "SLURM_JOB_NAME": job.name,
        "SLURM_JOB_PARTITION": job.queue,
        "SLURM_JOB_USER": user_name(),
        "SLURM_JOB_UID": os.getuid(),
        "SLURM_JOB_GID": os.getgid(),
    }
    for names, value in (
        ("SLURM_JOB_ID SLURM_JOBID", number + job.id_offset(task)),
        ("SLURM_JOB_NODELIST SLURM_NODELIST SLURMD_NODENAME", host_name()),
        ("SLURM_JOB_NUM_NODES SLURM_NNODES", 1),
        ("SLURM_CPUS_ON_NODE SLURM_JOB_CPUS_PER_NODE", job.cpus),
        ("SLURM_NODEID SLURM_PROCID SLURM_LOCALID SLURM_GTIDS", 0),
    ):
        variables |= dict.fromkeys(names.split(), value)
    if attempt > 1:
        variables["SLURM_RESTART_COUNT"] = attempt - 1
    if job.array:
        steps = {later - earlier for earlier, later in pairwise(job.array)}
        variables |= {
            "SLURM_ARRAY_JOB_ID": number,
            "SLURM_ARRAY_TASK_ID": task,
            "SLURM_ARRAY_TASK_COUNT": len(job.array),
            "SLURM_ARRAY_TASK_MIN": min(job.array),
            "SLURM_ARRAY_TASK_MAX": max(job.array),
            "SLURM_ARRAY_TASK_STEP": steps.pop() if len(steps) == 1 else 1,
        }
    return {name: str(value) for name, value in variables.items()}
