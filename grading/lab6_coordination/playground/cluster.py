"""The playground's nodes and their configuration. ``make live LAB=6 KEEP=1`` runs them until Ctrl-C.

Both the servers (parts 6A to 6C1) and the Raft under their log (part 2D) come from the chosen solution. Each
of the three *replicas* is one process with a gateway, a server and a Raft node, such as g1, s1 and q1.
"""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from distlab.core import MS, SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.playground import HOST, Playground, free_ports
from distlab.grade.solution import Solution
from distlab.live import Copies, Pacing
from grading.lab6_coordination.playground.gateway import Gateway, GatewayConfig, GatewayStatus
from grading.lab6_coordination.playground.kept_server import KeptServer
from grading.lab6_coordination.playground.operations import OperationClient
from grading.lab6_coordination.playground.quorum import QUORUM, quorum
from labs.lab6_coordination.client import ClientConfig
from labs.lab6_coordination.replica import ServerConfig

SERVERS: Final = ("s1", "s2", "s3")
GATEWAYS: Final = (Address("g1"), Address("g2"), Address("g3"))


def playground(solution: Solution, data: Path | None = None) -> Playground:
    """Return a playground with three servers, the three Raft nodes of their log, and three gateways."""
    log = quorum(solution.name, SERVERS, pace=4, share_processes=True)
    config = ServerConfig(QUORUM, tick=100 * MS, beat=200 * MS, retry=150 * MS, patience=SECOND)
    ports, key = free_ports(SERVERS, "DISTLAB_ZOOKEEPER_PORT", 2181), os.urandom(16)
    servers = {s: Member(KeptServer, config, "server", process=s) for s in SERVERS}
    gateways = {
        str(g): Member(Gateway, GatewayConfig({s: ports[s]}, key), process=s)
        for g, s in zip(GATEWAYS, SERVERS, strict=True)
    }
    session = ClientConfig(tuple(map(Address, SERVERS)), timeout=6 * SECOND, redial=100 * MS)
    gateways["client"] = Member(OperationClient, session)
    hosts = ",".join(f"{HOST}:{port}" for port in ports.values())
    members = Copies.of_raft(QUORUM)
    return Playground(
        about=[
            f"three servers for ZooKeeper's clients, until Ctrl-C; {log.about}",
            "in another terminal:",
            f"  zkCli.sh -server {hosts}",
            f'  KazooClient("{hosts}")',
            "kill -9 a replica, for three seconds:",
            f"  .venv/bin/python -m {__package__}.crash s1",
        ],
        cluster=Cluster({**servers, **log.members}),
        gateways=gateways,
        ports={server: [port] for server, port in ports.items()},
        table=table,
        data=data,
        pacing=Pacing(),
        # The log releases what a majority has archived, so the archives need a majority too.
        copies=[members, replace(members, nodes=SERVERS, is_never_empty=False)],
    )


def table(probes: Mapping[Address, Any]) -> list[str]:
    """Return the status lines: one per running server, one for the log, and the gateway's reasons for disconnects."""
    gateways: list[GatewayStatus] = [status for name in GATEWAYS if (status := probes.get(name))]
    closed = sum((Counter(gateway.closed) for gateway in gateways), Counter[str]())
    lines = [
        f"{name}  port {port}  zxid {status.zxid}  "
        f"clients {gateway.clients.get(name, 0)}{'  leads' * (status.leader == name)}"
        for gateway in gateways
        for name, port in gateway.ports.items()
        if (status := probes.get(Address(name)))
    ]
    led = {one.term: q for q in QUORUM if (one := probes.get(q)) and one.role == "leader"}
    lines.append(
        f"the log: {led[max(led)]} leads, in term {max(led)}" if led else "the log: no leader"
    )
    return [*lines, *(f"closed {count} for {why}" for why, count in closed.items())]
