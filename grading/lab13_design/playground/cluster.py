"""The playground's nodes. ``make live LAB=13 KEEP=1`` runs them until Ctrl-C."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from distlab.core import Address, Operation
from distlab.core.cluster import Cluster, Member
from distlab.grade.playground import Playground
from distlab.grade.solution import Solution
from distlab.live import Copies, Pacing
from grading.lab13_design.playground.client import KeptClient, KeptSocketClient
from grading.lab13_design.shared.real_sockets import real_cluster
from labs.lab13_design.client import Append, Get
from labs.lab13_design.protocol import ServerConfig

SERVERS: Final = (Address("s1"), Address("s2"), Address("s3"))
MAX_BYTES: Final = 1024
"""The limit for a key or a value. It is low because a design may send its whole log in one message."""


def playground(solution: Solution, data: Path | None = None) -> Playground:
    """Return a playground with three servers and their client."""
    if solution.is_script("kv"):
        cluster = real_cluster(solution, SERVERS, KeptSocketClient)
        copies = []  # a script writes its files itself, so no inventory can follow them
    else:
        config = ServerConfig(SERVERS)
        server = Member(solution.module("kv").Server, config, "server")
        servers: dict[str, Member] = dict.fromkeys(SERVERS, server)
        cluster = Cluster(servers | {"client": Member(KeptClient, config)})
        copies = [Copies.irreplaceable(SERVERS)]
    return Playground(
        about=[
            "3 servers store lists until Ctrl-C; see docs/labs/lab13.md#use",
            "an example request:",
            '  {"node": "client", "op": "Append", "args": {"key": "cart", "value": "milk", "server": "s1"}}',
        ],
        cluster=cluster,
        data=data,
        parts=("A",),
        copies=copies,
        pacing=Pacing(),
        why_invalid=why_invalid,
    )


def why_invalid(operation: Operation) -> str:
    if not isinstance(operation, Get | Append):
        return ""
    if operation.server not in SERVERS:
        return f"`args.server` must be one of {', '.join(SERVERS)}."
    for name in ("key", "value"):
        if len(getattr(operation, name, "").encode()) > MAX_BYTES:
            return f"`args.{name}` may have at most {MAX_BYTES:,} bytes."
    return ""
