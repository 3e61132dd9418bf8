"""The playground's nodes. ``make live LAB=9 KEEP=1`` runs them until Ctrl-C.

The servers, the root and the Raft under their logs (part 2D) come from the chosen solution. Each solution has its
own data directory, because their files may have different formats.
"""

from __future__ import annotations

import importlib
import os
from pathlib import Path
from typing import Final

from distlab.core.cluster import Cluster, Member
from distlab.grade.playground import Playground, free_ports
from distlab.grade.solution import Solution, load_definition, root
from distlab.live import Pacing
from grading.lab9_store.playground.machine_copies import MachineCopies
from grading.lab9_store.playground.members import GROUPS, MACHINES, load_raft
from grading.lab9_store.playground.session import GATEWAY
from grading.lab9_store.playground.state_view import table

_PORT_NAMES: Final = (GATEWAY, *GROUPS)


def run_folder() -> Path:
    return root() / ".distlab" / "live" / "lab9_store"


def playground(
    solution: Solution,
    folder: Path | None = None,
    data: Path | None = None,
    is_remote: bool = False,
) -> Playground:
    """Return three machines for a run in the empty directory ``folder``, whose disks are links into ``data``."""
    folder = (folder or run_folder()).absolute()
    data = data or folder.with_name(f"{folder.name}.data") / solution.name
    raft = load_raft(solution.name)
    load_definition("lab6_coordination")  # the front uses lab 6's TCP ports
    importlib.import_module(
        f"{__package__}.group_log"
    )  # reports a name clash before any process starts
    machine = importlib.import_module(f"{__package__}.machine")
    names = [f"{name} {each}" for name in _PORT_NAMES for each in MACHINES]
    free = free_ports(names, "DISTLAB_REDIS_PORT", 7000)
    ports = {each: {name: free[f"{name} {each}"] for name in _PORT_NAMES} for each in MACHINES}
    members = {}
    for each in MACHINES:
        if not is_remote:
            (data / each).mkdir(parents=True, exist_ok=True)
            (folder / "nodes" / each).mkdir(parents=True)
            (folder / "nodes" / each / "disk").symlink_to(data / each)
        members[str(each)] = Member(machine.Machine, machine.MachineConfig(ports))
    first = ports[MACHINES[0]]
    disks = "the disks start empty" if is_remote else f"the data stays in {os.path.relpath(data)}"
    return Playground(
        about=[
            f"{len(GROUPS)} groups on {len(MACHINES)} machines serve Redis's clients until Ctrl-C; {raft}",
            f"{disks}; see docs/labs/lab9-redis.md",
            "in another terminal:",
            f"  redis-cli -c -p {first[GROUPS[0]]} set greeting hello",
            f"  redis-cli -p {first[GATEWAY]} mset a 1 b 2 c 3",
            f"  redis-cli -p {first[GATEWAY]} store rebalance g1 g2",
            "kill -9 a machine, for three seconds:",
            f"  .venv/bin/python -m {__package__}.crash m1",
        ],
        cluster=Cluster(members),
        table=table,
        copies=[MachineCopies.of_raft(MACHINES)],
        checked_in=data,
        pacing=Pacing(),
        ports={each: list(ports[each].values()) for each in MACHINES},
    )
