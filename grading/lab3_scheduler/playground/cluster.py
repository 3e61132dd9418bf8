"""The nodes of ``make live LAB=3 KEEP=1``, and the choice of the parts that they use."""

from __future__ import annotations

import importlib
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from msgspec import structs

from distlab.batch.protocol import MASTER, ClusterInfo
from distlab.batch.slurm.launch import GENERATED_FILES
from distlab.batch.tables import queue_lines
from distlab.core import SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.live import NotFit
from distlab.grade.playground import Playground
from distlab.grade.solution import Solution, unwritten, withholding
from distlab.live import Copies, Pacing, make_private_folder
from grading.lab3_scheduler import LAB
from grading.lab3_scheduler.playground.dispatcher import Dispatcher
from grading.lab3_scheduler.playground.extension import MANAGER, NODE_LEASE
from grading.lab3_scheduler.playground.manager import KeptManager, KeptManagerConfig
from grading.lab3_scheduler.playground.master import KeptMaster, KeptMasterConfig
from grading.lab3_scheduler.playground.node import KeptNode, KeptNodeConfig
from grading.lab3_scheduler.playground.settings import QueueSettings, Settings, size_text
from grading.lab3_scheduler.playground.spool import DamagedFile


def playground(
    solution: Solution, folder: Path, data: Path | None = None, settings: Settings | None = None
) -> Playground:
    settings = settings or Settings()
    parts = _parts(solution, settings)
    if "B" in parts:
        importlib.import_module("labs.lab3_scheduler.fair")  # a syntax error prevents the start
    else:
        settings = structs.replace(settings, queues=dict.fromkeys(settings.queues, QueueSettings()))
    spool = (data or folder.absolute()) / "jobs"
    _prepare_spool(spool, settings)
    about = [
        f"a scheduler for your commands, until Ctrl-C; nodes: {settings.nodes}, "
        f"each with {size_text(settings.capacity)}",
        _policy(parts),
        "in another terminal:",
        "  .venv/bin/distlab jobs submit echo hello",
        "  .venv/bin/distlab jobs status",
    ]
    if not data:
        about.append("jobs and logs are forgotten at the next start, unless you add DATA=directory")
    elif spool.is_symlink():
        about.append(f"that drive has no private files, so jobs and logs are in {spool.resolve()}")
    if "E1" not in parts:
        about.append("without 3E1, the death of the resource manager restarts all running tasks")
    cluster = _cluster(settings, parts, str(spool))
    copies = [
        Copies([MASTER], folder=spool, unlisted=["*.log", *GENERATED_FILES]),
        # These disks only count their nodes' starts, which matters to a manager that remembers the last one.
        Copies([MANAGER, MASTER, *settings.node_names], needed=0, restarts=[MANAGER]),
    ]
    return Playground(
        about=about,
        cluster=cluster,
        table=_table,
        data=data,
        parts=parts,
        copies=copies,
        pacing=Pacing(heartbeats=("NodeHeartbeat",), detectors=(MANAGER, MASTER)),
    )


def _parts(solution: Solution, settings: Settings) -> list[str]:
    missing = {part.code for part in unwritten(LAB)} if solution.name == "own" else set()
    unavailable = missing.intersection(withholding(LAB).withheld)
    parts = ["A"]
    if "B" not in unavailable:
        parts.append("B")
        if "C" not in unavailable and any(queue.min_cpus for queue in settings.queues.values()):
            parts.append("C")
    if "E1" not in missing:
        parts.append("E1")
    return parts


def _policy(parts: list[str]) -> str:
    if "B" not in parts:
        return "first come, first served: the queues' weights and limits need part 3B"
    return f"fair shares, {'with' if 'C' in parts else 'without'} preemption"


def _prepare_spool(spool: Path, settings: Settings) -> None:
    """Create or check the directory. Write access to it allows running commands, and it holds users' environments."""
    try:
        is_private = make_private_folder(spool)
    except OSError as error:
        raise NotFit(
            f"the jobs cannot be kept in {spool.resolve()} ({error.strerror}). "
            "Restore that directory, or use DATA=directory elsewhere"
        ) from None
    if not is_private:
        raise NotFit(
            f"other users have access to {spool}, so its jobs may not be yours. "
            "Check them and run chmod 700 on that directory, or use DATA=directory elsewhere"
        )
    try:
        Dispatcher(settings, spool)
    except DamagedFile as error:
        raise NotFit(str(error)) from None


def _cluster(settings: Settings, parts: list[str], spool: str) -> Cluster:
    key = os.urandom(32)
    has_failover = "E1" in parts
    manager = KeptManagerConfig(
        key,
        settings.queue_tree(),
        node_lease=NODE_LEASE,
        unused_lease=NODE_LEASE,
        watch=SECOND,
        recovery=SECOND,
        is_fair="B" in parts,
        preempts="C" in parts,
    )
    master = KeptMasterConfig(
        MANAGER, has_failover=has_failover, spool=spool, settings=settings, policy=_policy(parts)
    )
    run_id = os.urandom(8).hex()
    node = KeptNodeConfig(
        MANAGER, key, settings.capacity, has_failover=has_failover, spool=spool, run_id=run_id
    )
    members: dict[str, Member] = {
        MANAGER: Member(KeptManager, manager, "manager", restart_after=SECOND),
        MASTER: Member(KeptMaster, master, "master", restart_after=SECOND),
    }
    for name in settings.node_names:
        members[name] = Member(KeptNode, node, "node", restart_after=SECOND)
    return Cluster(members)


def _table(probes: Mapping[Address, Any]) -> list[str]:
    cluster = probes.get(MASTER)
    return queue_lines(cluster) if isinstance(cluster, ClusterInfo) else []
