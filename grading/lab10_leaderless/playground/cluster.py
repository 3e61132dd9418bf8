"""The playground's nodes. ``make live LAB=10 KEEP=1`` runs them until Ctrl-C."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from distlab.core import SECOND, Address, Operation
from distlab.core.cluster import Cluster, Member
from distlab.grade.playground import Playground
from distlab.grade.solution import Solution
from distlab.live import Copies, Pacing
from labs.lab10_leaderless.quorum_protocol import Get, Put, QuorumConfig

REPLICAS: Final = (Address("r1"), Address("r2"), Address("r3"))
CONFIG: Final = QuorumConfig(REPLICAS, n=3, timeout=3 * SECOND)
MAX_BYTES: Final = 1024
"""The limit for a key or a value. It is low because a design may save all its keys in one record."""


def playground(solution: Solution, data: Path | None = None) -> Playground:
    """Return a playground with three replicas, each of which coordinates the operations that it receives."""
    replica = Member(solution.module("quorums").Replica, CONFIG, "replica")
    return Playground(
        about=[
            "3 replicas store keys until Ctrl-C; see docs/labs/lab10-quorums.md#use",
            "an example request:",
            '  {"node": "r1", "op": "Put", "args": {"key": "motto", "value": "hello", "w": 2, "r": 2}}',
        ],
        cluster=Cluster(dict.fromkeys(REPLICAS, replica)),
        data=data,
        parts=("C",),
        copies=[Copies.irreplaceable(REPLICAS)],
        pacing=Pacing(),
        why_invalid=why_invalid,
    )


def why_invalid(operation: Operation) -> str:
    if not isinstance(operation, Get | Put):
        return ""
    for name in ("w", "r"):
        if not 1 <= getattr(operation, name, 1) <= CONFIG.n:
            return f"`args.{name}` must be between 1 and {CONFIG.n}, the number of replicas."
    for name in ("key", "value"):
        if len(getattr(operation, name, "").encode()) > MAX_BYTES:
            return f"`args.{name}` may have at most {MAX_BYTES:,} bytes."
    return ""
