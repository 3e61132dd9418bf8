"""Configures the three Raft nodes (``raft_log.py``) of the servers' log, and chooses their Raft implementation."""

from __future__ import annotations

import importlib
from collections.abc import Sequence
from typing import Final, NamedTuple

from msgspec.structs import replace

from distlab.core import MS, Address
from distlab.core.cluster import Member
from distlab.grade.runs.earlier_labs import load_component

QUORUM: Final = (Address("q1"), Address("q2"), Address("q3"))
"""The addresses of the log's nodes, as listed in ``ServerConfig.log``."""
SNAPSHOT_AFTER: Final = 64
"""The number of batches after which Raft takes a snapshot."""


class Quorum(NamedTuple):
    members: dict[str, Member]
    """The log's nodes by address. Each has the role ``log``, and its probe returns a ``raft_log.LogStatus``."""
    about: str
    """A description of the Raft implementation, for the status display."""


def quorum(
    solution: str, servers: Sequence[str], pace: int = 1, share_processes: bool = False
) -> Quorum:
    """Return the log for these servers, built on the named solution's lab 2D. The reference fills in missing parts.

    ``pace`` multiplies all timeouts. A pace of 1 suits the defaults of ``ServerConfig``; real processes need 3 or
    more. With ``share_processes``, each log node runs in the process that is named after its server.
    """
    raft = load_component("lab2_log", "D", "Raft", solution)
    # raft_log imports lab 2, so it can be imported only after lab 2 is loaded.
    raft_log = importlib.import_module("grading.lab6_coordination.playground.raft_log")
    config = raft_log.RaftLogConfig(
        members=QUORUM,
        heartbeat=30 * MS * pace,
        election=(120 * MS * pace, 240 * MS * pace),
        batch=raft_log.BATCHES_IN_A_MESSAGE,
        snapshot_after=SNAPSHOT_AFTER,
        servers=tuple(map(Address, servers)),
        patience=250 * MS * pace,
    )
    members = {str(node): Member(raft_log.RaftLog, config, "log") for node in QUORUM}
    if share_processes:
        for node, server in zip(QUORUM, config.servers, strict=True):
            own = replace(config, local_server=server, publish_interval=5 * MS)
            members[node] = replace(members[node], config=own, process=server)
    return Quorum(members, f"the log runs on {raft}")
