"""The options of ``sbatch`` and ``srun``, and what this cluster does with each.

An option is written as ``name``, ``name=`` if it needs a value, or ``name=?`` if it may have one. ``x/`` in front
gives its short form. An option that is in no table is refused.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, NamedTuple


class Option(NamedTuple):
    name: str
    letter: str
    takes_value: bool
    needs_value: bool
    note: str
    """Why the option is ignored, if it cannot change a result."""
    refusal: str
    """Why the option is refused, and what to do."""


def _table(used: str, noted: Mapping[str, str], refused: Mapping[str, str]) -> dict[str, Option]:
    rows = [(used, "", "")]
    rows += [(words, note, "") for note, words in noted.items()]
    rows += [(words, "", refusal) for refusal, words in refused.items()]
    table = {}
    for words, note, refusal in rows:
        for word in words.split():
            letter, _, rest = word.rpartition("/")
            name = rest.rstrip("=?")
            table[name] = Option(name, letter, "=" in rest, rest.endswith("="), note, refusal)
    return table


_COMMON: Final = """
    D/chdir= c/cpus-per-task= e/error= export= h/help i/input= J/job-name= mem= mem-per-cpu= N/nodes= n/ntasks=
    ntasks-per-node= tasks-per-node= open-mode= o/output= p/partition= Q/quiet usage v/verbose
"""
_NOTED: Final = {
    "this cluster sends no mail": "mail-type= mail-user=",
    "this cluster has no accounts, priorities or reservations": """
        A/account= acctg-freq= comment= L/licenses= mcs-label= nice=? priority= profile= q/qos= reservation=
        time-min= wckey=
    """,
    "all nodes are the same machine, which jobs share": """
        cluster-constraint= M/clusters= C/constraint= contiguous S/core-spec= cores-per-socket= cpu-freq=
        delay-boot= m/distribution= x/exclude= exclusive=? B/extra-node-info= hint= mem-bind= network=
        k/no-kill=? F/nodefile= w/nodelist= ntasks-per-core= ntasks-per-socket= s/oversubscribe power= prefer=
        reboot sockets-per-node= spread-job switches= thread-spec= threads-per-core= tmp= use-min-nodes
    """,
    "a task has the resource limits of the cluster's processes": "propagate=?",
}
_REFUSED: Final = {
    "this cluster has no GPUs or other generic resources. Remove it if the program can run without them": """
        cpus-per-gpu= gpu-bind= gpu-freq= G/gpus= gpus-per-node= gpus-per-socket= gpus-per-task= gres=
        gres-flags= mem-per-gpu= ntasks-per-gpu= tres-per-task=
    """,
    "a job cannot wait for a date or a release. Submit it when it should run, or use --dependency": """
        b/begin= deadline= H/hold
    """,
    "no signal announces the time limit. Run the program with timeout -s SIGNAL instead": "signal=",
    "this cluster has no container images or burst buffers. Start or copy them in the script": """
        bb= bbf= container=
    """,
    "jobs run as the user who started the cluster. Submit them as that user": "gid= uid=",
    "this is not Slurm. See distlab jobs queues for the state of the cluster": "test-only V/version",
}

SBATCH: Final = _table(
    _COMMON
    + """
    a/array= d/dependency= ignore-pbs kill-on-invalid-dep= mincpus= no-requeue O/overcommit parsable requeue t/time=
    W/wait wait-all-nodes= wrap=
    """,
    _NOTED
    | {
        "all nodes have the same features": "batch=",
        "the job gets the variables that --export selects": "get-user-env=?",
    },
    _REFUSED | {"variables cannot come from a file. Name them with --export": "export-file="},
)

SRUN: Final = _table(
    _COMMON
    + """
    cpu-bind= cpu_bind= X/disable-status exact K/kill-on-bad-exit=? mincpus= mpi= O/overcommit overlap
    E/preserve-env quit-on-interrupt u/unbuffered W/wait=
    """,
    _NOTED,
    _REFUSED
    | {
        "a step has no time limit of its own. Run the program with timeout instead": "t/time=",
        "a step's output is not changed. Pipe it through sed 's/^/0: /' instead": "l/label",
        "srun only runs one program in the current job. Run it directly": """
            bcast=? d/dependency= epilog= het-group= I/immediate=? jobid= multi-prog prolog= pty r/relative=
            task-epilog= task-prolog= x11=?
        """,
    },
)

_IRREGULAR_VARIABLES: Final = {
    "SBATCH_ARRAY_INX": "array",
    "SBATCH_MEM_PER_NODE": "mem",
    "SBATCH_TIMELIMIT": "time",
}
_REGULAR_VARIABLES: Final = """
    account constraint container cpus-per-gpu error exclusive export gpus gpus-per-node gpus-per-task gres ignore-pbs
    input job-name mem-per-cpu mem-per-gpu no-requeue open-mode output overcommit partition qos requeue reservation
    signal wait
"""
VARIABLES: Final = _IRREGULAR_VARIABLES | {
    "SBATCH_" + name.upper().replace("-", "_"): name for name in _REGULAR_VARIABLES.split()
}
"""The option of ``sbatch`` that each environment variable sets."""
